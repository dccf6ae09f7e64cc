// Keeps a server's TLS keys current (SE2).
#pragma once

#include <string>

#include "cli/log.hpp"
#include "net/loop.hpp"

namespace ddb::cli {

/// Logs why peers will refuse the certificate of this process, if they will. The process must have keys.
void tell_key_concern(Log& log);

/// Reloads the keys of the process within two seconds after their files have changed, and logs the outcome. For the loop's thread.
class KeyWatch {
 public:
  KeyWatch(net::Loop& loop, Log& log);
  KeyWatch(const KeyWatch&) = delete;
  KeyWatch& operator=(const KeyWatch&) = delete;

  /// Reloads them now, also the first ones (SE4).
  void reload();

 private:
  void poll_later();
  void load();

  Log& log_;
  net::Timer timer_;
  std::string trouble_;  // as last logged
};

}  // namespace ddb::cli
