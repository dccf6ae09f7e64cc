// A stream of Hrana: runs its requests on one connection, and keeps the texts that the client has stored.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "hrana/connection.hpp"
#include "hrana/request.hpp"
#include "hrana/response.hpp"

namespace ddb::hrana {

// Of store_sql, for each stream.
constexpr size_t stored_texts_max = 1000;
constexpr size_t stored_bytes_max = 16 << 20;

/// Used in a fiber, one call at a time. `arrived` is when the HTTP request came: the first statement's timeout counts from then.
class Stream {
 public:
  explicit Stream(Connection& connection) : connection_{connection} {}

  /// Runs all requests, also after errors, and appends the array of their results to `body`.
  void run_pipeline(std::vector<Request> requests, Instant arrived, std::string& body);
  /// Stops early if the client is gone.
  void run_cursor(Batch batch, Instant arrived, CursorWriter& entries);

  /// By a close request.
  bool is_closed() const { return closed_; }

 private:
  enum class Outcome : uint8_t { skipped, ok, error };

  // These append the members of a response besides its type; after an error the caller removes them.
  sql::SqlResult<void> run(Request& request, std::string& body);
  sql::SqlResult<void> run_batch(Batch& batch, std::string& body);
  sql::SqlResult<void> describe(const SqlSource& source, std::string& body);

  sql::SqlResult<void> run_sequence(const SqlSource& source);
  sql::SqlResult<void> store(int32_t id, std::string text);
  void forget(int32_t id);

  sql::SqlResult<void> append_result(Statement& statement, std::string& body);
  sql::SqlResult<Completion> execute(Statement& statement, sql::RowSink& rows);
  sql::SqlResult<std::string_view> text_of(const SqlSource& source) const;
  bool holds(const Condition& condition, const std::vector<Outcome>& outcomes) const;

  Connection& connection_;
  std::map<int32_t, std::string> stored_;
  size_t stored_bytes_ = 0;
  Instant arrived_{};  // of the next statement
  bool closed_ = false;
};

}  // namespace ddb::hrana
