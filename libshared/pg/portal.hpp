// Portals and cursors: statements with their parameters, and rows that wait for the next Execute or FETCH. Shared by backend's files.
#pragma once

#include "pg/backend.hpp"
#include "pg/held_rows.hpp"
#include "pg/rows.hpp"
#include "sql/pausing_rows.hpp"

namespace ddb::pg {

/// Drivers know it by these words, and by the routine that PostgreSQL names.
constexpr std::string_view stale_plan = "cached plan must not change result type";

struct Backend::Portal {
  std::shared_ptr<Statement> statement;
  std::vector<sql::Parameter> parameters = {};
  Formats formats = {};
  bool describe = false;  // RowDescription is due, with the first row's types
  bool started = false;
  bool hold = false;      // a cursor WITH HOLD
  bool scrolls = false;   // one that may go backwards: all its rows stay in `rows`, and it is at `place`, from 1
  std::vector<Bytes> rows = {};
  size_t place = 0;
  std::vector<Field> fields = {};
  HeldRows held = {};      // DataRows beyond what was asked for
  std::shared_ptr<Rows> later = {};  // computes those behind them, as long as that waits
  bool declared = false;   // by DECLARE: it sees what there was then
  std::string tag = {};    // of a statement that changed rows, for when the last of them has gone; empty: a query
};

/// In PostgreSQL's words. `late`: the statement has taken longer than it may.
void reword(SqlError& error, bool& late);

/// Rows of a portal: the first `rows_max` go out, the others wait in it, or for its next Execute or FETCH to have them computed.
class Backend::Rows final : public sql::PausingRows {
 public:
  Rows(Backend& backend, Portal& portal, uint64_t rows_max) : backend_{backend}, portal_{portal}, rows_max_{rows_max} {}

  Result<void> columns(std::span<const sql::ColumnInfo> columns) override;
  Result<void> row(std::span<const sql::ValueView> values) override;
  bool full() override { return waits_ = !all_ && sent_ >= rows_max_; }
  void take_all() override { all_ = true; }
  void end(const SqlError* error) override;
  /// They are not all computed. Then `more` of them go out next.
  bool waits() const { return waits_; }
  /// How many have: up to `more`. Errors: of the query.
  SqlResult<uint64_t> go_on(uint64_t more);
  /// The statement has succeeded.
  void finish();
  uint64_t sent() const { return sent_; }
  /// Of another statement than the portal's, which runs it.
  void are_of(std::shared_ptr<Statement> statement) { portal_.statement = std::move(statement); }
  /// Why the statement was stopped by its rows.
  std::optional<SqlError> take_refusal() { return std::exchange(refusal_, {}); }

 private:
  void settle(std::span<const sql::ValueView> first_row);
  Result<void> stop(SqlError refusal);

  Backend& backend_;
  Portal& portal_;
  uint64_t rows_max_;
  uint64_t sent_ = 0;
  bool settles_ = false;                                 // there are columns whose types are not settled yet
  std::optional<std::vector<sql::ColumnInfo>> columns_;  // these; nullopt: the statement's own
  std::optional<SqlError> refusal_;
  bool all_ = false;
  bool waits_ = false;
  std::optional<SqlError> error_;  // that has ended it since
};

}  // namespace ddb::pg
