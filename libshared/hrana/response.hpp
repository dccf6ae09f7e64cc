// Encodes the results of statements in Hrana's JSON.
#pragma once

#include <functional>
#include <span>
#include <string>

#include "env/clock.hpp"
#include "sql/session.hpp"

namespace ddb::hrana {

constexpr size_t response_bytes_max = 64 << 20;  // of a pipeline's body; a cursor has no limit

/// A statement that has succeeded.
struct Completion {
  sql::StatementResult result;
  uint64_t rows_read = 0;
  Duration time{};
};

/// {"message": ..., "code": ...}, where the code is SQLite's, and "sqlstate".
std::string error_json(const sql::SqlError& error);
/// The same for an error of the protocol.
std::string error_json(std::string_view code, std::string_view message);

std::string description_json(const sql::Session::Description& description, bool is_readonly);

/// The error of whatever would make a pipeline's body longer than response_bytes_max.
Error response_too_long();

/// Appends the result of one statement to the body of a pipeline.
class ResultWriter final : public sql::RowSink {
 public:
  /// `text`: of the statement; it outlives this.
  ResultWriter(std::string& body, std::string_view text, bool wants_rows)
      : body_{body}, start_{body.size()}, text_{text}, wants_rows_{wants_rows} {}

  /// Errors: response_too_long(), but never for a change: that has had its effect when its RETURNING rows come.
  Result<void> columns(std::span<const sql::ColumnInfo> columns) override;
  Result<void> row(std::span<const sql::ValueView> values) override;

  void finish(const Completion& completion);
  /// Removes what it has appended: the statement has failed.
  void discard() { body_.resize(start_); }

 private:
  Result<void> check_size();

  std::string& body_;
  const size_t start_;
  const std::string_view text_;
  const bool wants_rows_;
  bool is_change_ = false;  // known once the body is too long
};

/// Writes the entries of a cursor, one on each line.
class CursorWriter final : public sql::RowSink {
 public:
  /// Takes whole lines, and may suspend the caller. False: the client is gone.
  using Output = std::function<bool(std::string lines)>;
  explicit CursorWriter(Output output) : output_{std::move(output)} {}

  void begin_step(size_t step, bool wants_rows);
  /// Errors: failed, if the client is gone.
  Result<void> columns(std::span<const sql::ColumnInfo> columns) override;
  Result<void> row(std::span<const sql::ValueView> values) override;
  /// Gives all lines so far to the output. False: the client is gone.
  bool end_step(const sql::SqlResult<Completion>& completion);

 private:
  bool flush();

  const Output output_;
  std::string lines_;
  size_t step_ = 0;
  bool wants_rows_ = true;
  bool has_columns_ = false;
};

}  // namespace ddb::hrana
