// Paths of Unix sockets. An existing file is replaced only if it is a socket without a listener.
#pragma once

#include <sys/types.h>

#include <string>
#include <utility>

#include "base/result.hpp"

namespace ddb::net {

/// While it lives, no other program of ours binds or removes a local socket in the directory of `path`. One who keeps the
/// directory locked for longer than a second is not waited for.
class LocalSocketLock {
 public:
  explicit LocalSocketLock(const std::string& path);
  ~LocalSocketLock();
  LocalSocketLock(const LocalSocketLock&) = delete;
  LocalSocketLock& operator=(const LocalSocketLock&) = delete;

 private:
  int directory_;
};

/// Makes room for a socket at `path`, under the lock. cannot_create: a living program listens there, or it is no socket; neither is touched.
Result<void> clear_dead_socket(const std::string& path);

/// Tells a socket from another one that took its name later.
using SocketFile = std::pair<dev_t, ino_t>;
SocketFile socket_file(const std::string& path);
/// Unless the name is another's by now.
void remove_socket(const std::string& path, const SocketFile& file);

}  // namespace ddb::net
