// Deletes the rows of one table that one rule says have expired, by ordinary statements of a session.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "sql/schema_text/expiry_rule.hpp"
#include "sql/session.hpp"

namespace ddb::sql {

constexpr std::chrono::milliseconds expiry_lock_timeout{250};

/// Whether the error only says that another transaction was in the way.
bool is_contention(const Error& error);

/// Runs the transactions that delete. They are serializable, and wait for a lock no longer than expiry_lock_timeout.
class ExpiryDeleter {
 public:
  virtual ~ExpiryDeleter() = default;
  /// Returns the session that has the transaction.
  virtual SqlResult<Session*> begin() = 0;
  /// Runs a DELETE in SQLite's dialect, and returns the number of its rows.
  virtual SqlResult<uint64_t> erase(std::string_view statement, std::span<const Parameter> parameters) = 0;
  virtual SqlResult<void> commit() = 0;
  /// Does nothing if no transaction is open.
  virtual void rollback() = 0;
};

struct ExpiryOptions {
  uint32_t batch_rows = 200;      // of one transaction
  uint32_t round_rows = 100'000;  // that one query finds; no snapshot is held while they are deleted
  /// Called after each transaction with the number of rows that it has tried. It may wait. False: stop.
  std::function<bool(size_t rows)> pace = {};
  LocalToUtc to_utc = {};
  std::shared_ptr<ExpiryDeleter> deleter = {};  // nullptr: the session that finds the rows deletes them
};

struct ExpiryCounts {
  uint64_t expired = 0;  // found
  uint64_t deleted = 0;
  uint64_t no_time = 0;                  // values other than NULL; only count() finds these
  uint64_t failed = 0;                   // rows that a foreign key, a trigger or a lock has kept
  std::optional<Error> first_failure{};  // one by contention only if there is no other
};

/// A row is deleted only by a transaction that finds the rule unchanged, and a time in the row that has expired. Errors of both calls: of the
/// session, other than those that single rows cause.
class TableExpiry {
 public:
  /// Borrows `session`, which has no open transaction. `now`: Unix microseconds.
  TableExpiry(Session& session, const Table& table, ExpiryRule rule, int64_t now, ExpiryOptions options = {});

  /// Reads the whole column, and changes nothing.
  Result<void> count();
  /// Ends early, without an error, if the rule or the table changes, or the pace says so. failed: the column has times in another form than the rule says.
  Result<void> erase();
  const ExpiryCounts& counts() const { return counts_; }

 private:
  using Row = std::vector<Value>;  // the time, and then the key

  bool has_expired(const ValueView& value) const;
  Result<std::vector<Row>> find(const Value& from, bool is_included);
  Result<void> check_form();
  Result<bool> erase_batch(std::span<const Row> rows);
  SqlResult<bool> try_batch(std::span<const Row> rows);
  SqlResult<uint64_t> erase_rows(std::span<const Row> rows);

  Session& session_;
  const uint64_t table_id_;
  const std::string table_name_;
  const ExpiryRule rule_;
  const int64_t cutoff_;  // Unix microseconds: what is earlier has expired
  const ExpiryOptions options_;
  const std::shared_ptr<ExpiryDeleter> deleter_;
  std::vector<std::string> columns_;  // of a Row, quoted
  size_t order_ = 1;                  // the one of them that rows are read by
  bool has_more_ = false;             // the last query was ended before its last row
  ExpiryCounts counts_;
};

}  // namespace ddb::sql
