// One run of a query whose rows are computed in batches, as the program steps through them.
#pragma once

#include <cstddef>
#include <functional>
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
                                             std::span<const sql::Parameter> parameters, sql::StatementOptions options = {});
  /// From the next start() on it computes all rows at once, unless its batches are exact.
  void prefer_all() { prefers_all_ = batch_.ends_early; }
  /// Of a query that waits: the next batch.
  void fetch();
  /// The next batch is to be the last one. A query that may be endless is cut after a gigabyte, and has an error() then.
  void take_rest(bool may_be_endless);
  /// Of a query that is cut: `run` leads to another start(), which passes over the rows so far. Errors: refused, if these differ.
  using Run = std::function<sql::SqlResult<sql::StatementResult>(const std::string& sql, const std::vector<sql::Parameter>&)>;
  sql::SqlResult<void> go_beyond_cut(const Run& run);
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
  bool is_cut() const { return is_cut_; }
  /// It follows the last row.
  const std::optional<sql::SqlError>& error() const { return error_; }

 private:
  class Rows;
  /// What the program has got of an earlier run.
  struct Given {
    size_t rows = 0;
    uint64_t digest = 0;
  };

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
  bool is_cut_ = false;
  Given given_;
  size_t rest_bytes_max_ = size_t{1} << 30;
  std::optional<sql::SqlError> error_;
};

}  // namespace ddb::sqlite
