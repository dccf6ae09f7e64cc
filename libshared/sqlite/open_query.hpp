// One run of a query whose rows are computed in batches, as the program steps through them.
#pragma once

#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "sql/session.hpp"
#include "sqlite/answer.hpp"
#include "sqlite/cluster_client.hpp"

namespace ddb::sqlite {

/// Needs the loop lock while it waits. It must be stopped then before it, or its session, is destroyed.
class OpenQuery {
 public:
  struct Batch {
    size_t rows = 256;
    bool ends_early = true;  // if its rows are large or slow

    static Batch exactly(size_t rows) { return {rows, false}; }
  };
  /// The rows go to `answer`, which must outlive it.
  OpenQuery(Answer& answer, Batch batch) : answer_{answer}, batch_{batch} {}

  /// As Session::execute(), up to the end of the first batch. An error after some rows is kept for error(), unless another attempt may help.
  sql::SqlResult<sql::StatementResult> start(sql::Session& session, std::string_view sql,
                                             std::span<const sql::Parameter> parameters);
  /// From the next start() on it computes all rows at once, unless its batches are exact.
  void prefer_all() { prefers_all_ = batch_.ends_early; }
  /// Of a query that waits: the next batch.
  void fetch();
  /// The next batch is to be the last one. That of a query that may be endless ends with an error after a gigabyte.
  void take_rest(bool may_be_endless);
  /// No more rows are wanted.
  void stop();
  /// The same, and error() is this one.
  void fail(sql::SqlError error);
  /// Runs a waiting query anew in another session, which reads the same snapshot. If that gives the same rows so far, the query goes on there.
  bool move_to(Seat seat);

  const Answer& answer() const { return answer_; }
  /// Of a query that waits.
  const std::string& sql() const { return sql_; }
  bool waits() const { return rows_ != nullptr; }
  bool has_moved() const { return seat_.session != nullptr; }
  bool is_complete() const { return is_complete_; }
  /// It follows the last row.
  const std::optional<sql::SqlError>& error() const { return error_; }

 private:
  class Rows;
  void note_end();
  void leave_seat();

  Answer& answer_;
  const Batch batch_;
  bool prefers_all_ = false;
  std::string sql_;
  std::vector<sql::Parameter> parameters_;
  Seat seat_;  // once it has moved
  sql::Session* session_ = nullptr;
  std::shared_ptr<Rows> rows_;
  bool is_complete_ = false;
  std::optional<sql::SqlError> error_;
};

}  // namespace ddb::sqlite
