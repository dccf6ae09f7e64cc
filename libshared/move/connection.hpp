// A blocking connection to PostgreSQL or to ddb, by libpq.
#pragma once

#include <memory>

#include "move/failure.hpp"
#include "move/table.hpp"

struct pg_conn;
struct pg_result;

namespace ddb::move {

/// Rows of texts, in which NULL is empty.
using Answer = std::vector<std::vector<std::string>>;

/// The value of a server's digits. Throws bad_data.
uint64_t to_number(std::string_view digits);

/// A connection string that notices a lost machine after 30 seconds, unless `server` says otherwise. Throws usage.
std::string with_tcp_timeouts(const std::string& server);

/// All sessions write values in the same forms, and have no timeouts. Calls throw a Failure that names the server's kind.
/// For one thread at a time.
class Connection {
 public:
  /// `server` is a connection string, in which the parameter `keyword`, if given, is replaced by `value`.
  explicit Connection(const std::string& server, const char* keyword = nullptr, const char* value = nullptr);

  bool is_ddb() const { return is_ddb_; }
  /// 150004 for 15.4.
  int version() const;

  /// Runs statements, and returns the number of rows that the last one has changed or returned.
  uint64_t run(const std::string& sql);
  /// Runs statements, and returns the rows of the last one.
  Answer query(const std::string& sql);
  /// The first value of query(); empty without a row.
  std::string value(const std::string& sql);
  /// The types of a statement's result. The statement does not run.
  std::vector<uint32_t> describe(const std::string& sql);

  /// Runs COPY FROM STDIN, and returns the number of rows.
  uint64_t copy_in(const std::string& sql, std::string_view lines);
  /// Runs COPY TO STDOUT. If `take` throws, the connection is useless.
  void copy_out(const std::string& sql, const std::function<void(std::string_view line)>& take);

  /// The next message after START_REPLICATION; nullopt: none has come in time.
  std::optional<std::string> receive(std::chrono::milliseconds wait);
  /// Sends a message after START_REPLICATION.
  void send(std::string_view message);

 private:
  using Reply = std::unique_ptr<pg_result, void (*)(pg_result*)>;

  Reply checked(pg_result* result);
  Reply end_copy();
  [[noreturn]] void lost();
  std::string kind() const { return is_ddb_ ? "ddb" : "PostgreSQL"; }

  std::unique_ptr<pg_conn, void (*)(pg_conn*)> connection_;
  bool is_ddb_ = false;
};

}  // namespace ddb::move
