// Protects old row versions from garbage collection until a later process reads them (J5).
#pragma once

#include <optional>
#include <string>

#include "backup/connection.hpp"
#include "backup/storage.hpp"

namespace ddb::backup {

/// A daily job may be an hour late.
constexpr Duration hold_usual = std::chrono::hours{25};
/// At least, until a process has read what it has come for.
constexpr Duration hold_while_running = std::chrono::minutes{10};

class Hold {
 public:
  /// Named after this machine and the file or directory that says where to go on, so that operators can tell whose it is.
  static Hold of_path(Connection& connection, const std::string& path);
  /// Named after a bucket, whichever machine writes to it.
  static Hold of_url(Connection& connection, const std::string& url) { return Hold{connection, url}; }
  /// Of the backups that go to standard output.
  static Hold of_streams(Connection& connection) { return Hold{connection, "stream"}; }
  /// One of these three; `storage` null: of_streams().
  static Hold of_storage(Connection& connection, const Storage* storage);

  const Bytes& name() const { return name_; }

  /// Keeps what is visible at `ts` and later, for `time` from now, in place of what it kept; zero: nothing. too_old: some of that may
  /// be gone, and the hold is as it was. refused: the nodes are of a release that would never end it.
  Result<void> place(Timestamp ts, Duration time);
  /// For how long it was last placed; nullopt: it is not there.
  Result<std::optional<Duration>> time();

 private:
  Hold(Connection& connection, const Bytes& name);

  Connection& connection_;
  const Bytes name_;
  bool known_to_nodes_ = false;
};

}  // namespace ddb::backup
