// One connection to a server of PostgreSQL's protocol, by libpq. Its calls wait in a fiber.
#pragma once

#include <cstdint>
#include <initializer_list>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

#include "bench/table_source.hpp"
#include "client/fiber.hpp"

struct pg_result;

namespace ddb::bench {

/// The result of a statement, as text. That of a failed statement has no rows.
class PgRows {
 public:
  explicit PgRows(pg_result* result = nullptr);

  int size() const;
  /// Empty for NULL, and for a row that is not there. Valid as long as this.
  std::string_view text(int row, int column) const;
  /// Zero in these cases.
  uint64_t number(int row, int column) const;
  /// The rows that the statement returned, changed or copied.
  uint64_t count() const;

 private:
  friend class PgClient;
  std::unique_ptr<pg_result, void (*)(pg_result*)> result_;
};

/// The first error is kept, and all statements after it are skipped until finish(): so a transaction reads as its statements.
class PgClient {
 public:
  struct Parameter {
    Parameter(std::string value) : text{std::move(value)} {}
    Parameter(std::string_view value) : text{value} {}
    template <class Number>
      requires std::is_integral_v<Number>
    Parameter(Number value) : text{std::to_string(value)} {}
    std::string text;
  };

  /// `server`: a connection string of libpq.
  PgClient(net::Loop& loop, client::Fibers& fibers, std::string server);
  ~PgClient();
  PgClient(const PgClient&) = delete;
  PgClient& operator=(const PgClient&) = delete;

  /// Whatever has not ended after this time from now fails, and closes the connection. Zero: no limit.
  void limit(Duration time);

  /// Unless it is connected; statements do so themselves.
  void connect();
  /// A statement is prepared when the connection first meets its text.
  PgRows query(std::string_view sql, std::span<const Parameter> parameters);
  PgRows query(std::string_view sql, std::initializer_list<Parameter> parameters = {}) {
    return query(sql, std::span{parameters.begin(), parameters.size()});
  }
  /// The same; it is an error unless exactly one row is returned or changed.
  PgRows one(std::string_view sql, std::initializer_list<Parameter> parameters = {});
  /// One COPY of the parts in [first, end). Returns the number of rows.
  uint64_t copy(const TableSource& table, uint64_t first, uint64_t end);

  /// For an error that the caller has found.
  void fail(Code code, std::string message);
  bool failed() const;
  /// Rolls back a transaction that is still open, and returns and forgets the error, whose message names the statement.
  /// conflict, deadlock: the transaction may be repeated. exists: a duplicate key. not_found: no such table. unavailable: no
  /// connection. unknown_outcome: the connection broke, or the time is over. usage: `server` is malformed. Otherwise by SQLSTATE.
  Result<void> finish();

 private:
  struct Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace ddb::bench
