// Portals and cursors: statements with their parameters, and rows that wait for the next Execute or FETCH.
#pragma once

#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "pg/execute/receiver.hpp"
#include "pg/protocol/cursor_window.hpp"
#include "pg/protocol/output.hpp"
#include "pg/protocol/rows.hpp"
#include "pg/session/sql_connection.hpp"
#include "sql/row/spill_queue.hpp"

namespace ddb::pg {

class PortalRows;

/// What a portal has that DECLARE has made, or that FETCH has named.
struct CursorState {
  CursorWindow window;
  std::string declaration = {};
  bool hold = false;                      // WITH HOLD
  std::shared_ptr<Statement> keyed = {};  // runs in place of the portal's statement; null: there is none, nor are the next two
  std::string table = {};                 // as queries::KeyedQuery's
  size_t key_size = 0;
  bool awaits_commit = false;  // WITH HOLD, of a transaction that may still roll back
  /// Expires with the work of its DECLARE, at a rollback to an earlier savepoint. nullopt: that is not to be undone.
  std::optional<std::weak_ptr<void>> declared = {};
};

struct Portal {
  std::shared_ptr<Statement> statement;
  std::vector<sql::Parameter> parameters = {};
  Formats formats = {};
  bool describe = false;   // RowDescription is due, with the first row's types
  bool is_simple = false;  // of the simple protocol, where a FETCH has the formats of its cursor
  bool started = false;
  std::shared_ptr<const Statement::Described> described = {};  // null: no columns so far
  sql::SpillQueue held{MemoryUse::result};                     // rows beyond what was asked for, for held_values()
  std::shared_ptr<PortalRows> later = {};                      // computes those behind them, as long as that waits
  std::unique_ptr<CursorState> cursor = {};
  std::string tag = {};  // of a statement that changed rows, for when the last of them has gone; empty: a query

  const std::vector<Field>& fields() const;
  /// How many values at the end of each row are a key for WHERE CURRENT OF, which the client does not get.
  size_t key_size() const { return cursor ? cursor->key_size : 0; }
};

/// A row waits as values, because each FETCH may ask for another format, under other settings. They borrow from `row`.
SqlResult<std::vector<sql::ValueView>> held_values(BytesView row);

/// Rows of a portal: the first `rows_max` go out, the others wait in it, or for its next Execute or FETCH to have them computed.
class PortalRows final : public Receiver {
 public:
  PortalRows(SessionState& state, SqlConnection& connection, Output& output, Portal& portal, uint64_t rows_max)
      : state_{state}, connection_{connection}, output_{output}, portal_{portal}, rows_max_{rows_max} {}

  Result<void> columns(std::span<const sql::ColumnInfo> columns) override;
  Result<void> cursor_columns(std::span<const Field> fields) override;
  Result<void> row(std::span<const sql::ValueView> values) override;
  bool full() override { return waits_ = !all_ && sent_ >= rows_max_ && to_hold_ == 0; }
  void take_all() override { all_ = true; }
  void end(const SqlError* error) override;
  /// They are not all computed. Then `more` of them go out next.
  bool waits() const { return waits_; }
  /// How many have: up to `more`. Errors: of the query.
  SqlResult<uint64_t> go_on(uint64_t more);
  /// Has up to `more` rows computed, which wait in the portal. Errors: of the query.
  SqlResult<void> hold(uint64_t more);
  void finish() override;
  uint64_t sent() const override { return sent_; }
  void are_of(const std::shared_ptr<Statement>& statement) override { portal_.statement = statement; }
  std::optional<SqlError> take_refusal() override { return std::exchange(refusal_, {}); }

 private:
  void settle(std::span<const sql::ValueView> first_row);
  Result<void> stop(SqlError refusal);

  SessionState& state_;
  SqlConnection& connection_;
  Output& output_;
  Portal& portal_;
  uint64_t rows_max_;
  uint64_t sent_ = 0;
  uint64_t to_hold_ = 0;
  bool settles_ = false;                                 // there are columns whose types are not settled yet
  std::optional<std::vector<sql::ColumnInfo>> columns_;  // these; nullopt: the statement's own
  std::optional<SqlError> refusal_;
  bool all_ = false;
  bool waits_ = false;
  std::optional<SqlError> error_;  // that has ended it since
};

}  // namespace ddb::pg
