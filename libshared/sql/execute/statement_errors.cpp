#include "sql/execute/statement_errors.hpp"

#include <sqlite3.h>

#include <charconv>
#include <utility>

#include "codec/group_key.hpp"
#include "codec/key.hpp"
#include "sql/catalog/definition_locks.hpp"
#include "sql/row/index_entries.hpp"
#include "sql/row/key_literal.hpp"

namespace ddb::sql {

namespace {

/// Decodes the pairs of hexadecimal digits that the text begins with.
Bytes leading_hex(std::string_view text) {
  Bytes bytes;
  for (; text.size() >= 2; text.remove_prefix(2)) {
    unsigned byte = 0;
    if (std::from_chars(text.data(), text.data() + 2, byte, 16).ptr != text.data() + 2) break;
    bytes.push_back(static_cast<char>(byte));
  }
  return bytes;
}

}  // namespace

std::unexpected<SqlError> StatementErrors::of_store(Error error) const {
  if (error.code == Code::exists) {
    const auto may_see = [this](const Table& table, uint32_t column) { return privileges_.may_see_values(table, column); };
    if (auto named = unique_violation(*schema(), error.detail, may_see)) error = *std::move(named);
  }
  const bool has_waited = error.code == Code::unavailable && error.message.starts_with("key ");
  if (error.code == Code::conflict || error.code == Code::deadlock || error.code == Code::busy || has_waited) name_keys(error);
  if (error.code == Code::unavailable || error.code == Code::unknown_outcome) {
    const size_t range = error.detail.empty() ? std::string::npos : error.message.find(" has no leader that answers");
    const std::string table = range == std::string::npos ? "" : name_of_key(*schema(), error.detail).table;
    if (!table.empty()) error.message.insert(range, ", with rows of table " + table + ",");
  }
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
  auto of_type = work_.typed().take_error();
  // SQLite may have rolled back its own transaction, which has the changes of temporary tables.
  if ((code == SQLITE_NOMEM || code == SQLITE_FULL) && work_.temporary().used() && sqlite3_get_autocommit(work_.db()) != 0)
    txn_.set_lost();
  if (code == SQLITE_NOMEM) error = out_of_memory("a value").error();
  if (code == SQLITE_FULL) error.hint = "name a directory with room for temporary files in TMPDIR";
  if (progress_.has_error()) return std::unexpected(progress_.take_error());
  if (auto raised = std::exchange(stack_.frame().raised, std::nullopt)) return std::unexpected(*std::move(raised));
  if (of_type) return std::unexpected(*std::move(of_type));
  if (of_stage) return of_store(*of_stage);
  if (of_sequence) return of_store(*of_sequence);
  if (of_read) return of_store(*of_read);
  error.message = strip_stage_names(without_check_guard(std::move(error.message)));
  return std::unexpected(to_sql_error(std::move(error), code));
}

/// A deadlock names several keys.
void StatementErrors::name_keys(Error& error) const {
  constexpr std::string_view word = "key ";
  std::string& message = error.message;
  for (size_t at = message.find(word); at != std::string::npos; at = message.find(word, at)) {
    const Bytes key = leading_hex(std::string_view{message}.substr(at + word.size()));
    const KeyName name = name_of_key(*schema(), key);
    std::string words{word};
    if (!name.table.empty() && (codec::logical_key(key) == error.detail || error.code == Code::deadlock)) {
      words = (is_definition_key(key) ? "the definition of table " : "table ") + name.table;
      if (!is_definition_key(key) && privileges_.may(Right::select, OwnTables::table_of(codec::logical_key(key))))
        words += ", key " + name.literals + ",";
      message.replace(at, word.size() + 2 * key.size(), words);
    }
    at += words.size();
  }
}

}  // namespace ddb::sql
