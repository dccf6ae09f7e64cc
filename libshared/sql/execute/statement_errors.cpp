#include "sql/execute/statement_errors.hpp"

#include <sqlite3.h>

#include <utility>

#include "codec/group_key.hpp"
#include "codec/key.hpp"
#include "sql/catalog/definition_locks.hpp"
#include "sql/parse/foreign_messages.hpp"
#include "sql/parse/sqlite_error.hpp"
#include "sql/row/index_entries.hpp"
#include "sql/row/key_literal.hpp"

namespace ddb::sql {

std::unexpected<SqlError> StatementErrors::of_store(Error error) const {
  if (error.code == Code::exists) {
    const auto may_see = [this](const Table& table, uint32_t column) { return privileges_.may_see_values(table, column); };
    if (auto named = unique_violation(*schema(), error.detail, may_see)) error = *std::move(named);
  }
  name_keys(error);
  if ((error.code == Code::unavailable || error.code == Code::unknown_outcome) && !error.detail.empty())
    describe_range(error, name_of_key(*schema(), error.detail).table);
  return std::unexpected(to_sql_error(std::move(error)));
}

std::unexpected<SqlError> StatementErrors::of_action(const Error& error) const {
  const auto of_read = work_.tables().take_error();
  if (auto raised = std::exchange(stack_.frame().raised, std::nullopt)) return std::unexpected(*std::move(raised));
  return of_store(of_read.value_or(error));
}

std::unexpected<SqlError> StatementErrors::of_step() const {
  const int code = sqlite3_extended_errcode(work_.db());
  Error error = sqlite_error(work_.db());
  const auto of_stage = work_.stages().take_error();
  const auto of_read = work_.tables().take_error();
  const auto of_sequence = work_.sequences().take_error();
  const bool lacks_disk = code == SQLITE_FULL || (code & 0xff) == SQLITE_IOERR;  // a quota gives the second
  // SQLite may have rolled back its own transaction, which has the changes of temporary tables.
  if ((code == SQLITE_NOMEM || lacks_disk) && work_.temporary().used() && sqlite3_get_autocommit(work_.db()) != 0)
    txn_.set_lost();
  if (code == SQLITE_NOMEM) error = out_of_memory("a value").error();
  if ((code & 0xff) == SQLITE_IOERR) error = {SqlState::io_error, "cannot use a temporary file: " + error.message};
  if (lacks_disk) error.hint = "name a directory with room for temporary files in TMPDIR";
  if (progress_.has_error()) return std::unexpected(progress_.take_error());
  if (auto raised = std::exchange(stack_.frame().raised, std::nullopt)) return std::unexpected(*std::move(raised));
  if (of_stage) return of_store(*of_stage);
  if (of_sequence) return of_store(*of_sequence);
  if (of_read) return of_store(*of_read);
  return refuse(std::move(error));
}

/// A deadlock names several keys.
void StatementErrors::name_keys(Error& error) const {
  describe_keys(error, [&](BytesView key) -> std::string {
    const KeyName name = name_of_key(*schema(), key);
    if (name.table.empty() || (codec::logical_key(key) != error.detail && error.code != Code::deadlock)) return {};
    if (is_definition_key(key)) return "the definition of table " + name.table;
    const bool may_read = privileges_.may(Right::select, OwnTables::table_of(codec::logical_key(key)));
    return "table " + name.table + (may_read ? ", key " + name.literals + "," : "");
  });
}

}  // namespace ddb::sql
