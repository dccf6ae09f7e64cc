// Errors of the store name keys; clients know tables and columns.
#include <charconv>

#include "codec/group_key.hpp"
#include "codec/key.hpp"
#include "sql/catalog/definition_locks.hpp"
#include "sql/executor.hpp"
#include "sql/parse/sql_error.hpp"
#include "sql/row/index_entries.hpp"
#include "sql/row/key_literal.hpp"

namespace ddb::sql {

namespace {

/// As many bytes as the text begins with pairs of digits.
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

SqlError Executor::in_words(Error error) const {
  if (error.code == Code::exists) {
    const auto may_tell = [this](const Table& table, uint32_t column) { return this->may_tell(table, column); };
    if (auto named = unique_violation(*schema_, error.detail, may_tell)) error = *std::move(named);
  }
  const bool has_waited = error.code == Code::unavailable && error.message.starts_with("key ");
  if (error.code == Code::conflict || error.code == Code::deadlock || error.code == Code::busy || has_waited) name_key(error);
  if (error.code == Code::unavailable || error.code == Code::unknown_outcome) {
    const size_t range = error.detail.empty() ? std::string::npos : error.message.find(" has no leader that answers");
    const std::string table =
        range == std::string::npos ? "" : name_of_key(schema_ ? *schema_ : *present_schema(), error.detail).table;
    if (!table.empty()) error.message.insert(range, ", with rows of table " + table + ",");
  }
  return to_sql_error(std::move(error));
}

/// "key 0102... was written by ..." becomes "table account, key 1, was written by ...". A deadlock names several keys.
void Executor::name_key(Error& error) const {
  constexpr std::string_view word = "key ";
  std::string& message = error.message;
  for (size_t at = message.find(word); at != std::string::npos; at = message.find(word, at)) {
    const Bytes key = leading_hex(std::string_view{message}.substr(at + word.size()));
    const KeyName name = name_of_key(schema_ ? *schema_ : *present_schema(), key);
    std::string words{word};
    if (!name.table.empty() && (codec::logical_key(key) == error.detail || error.code == Code::deadlock)) {
      words = (is_definition_key(key) ? "the definition of table " : "table ") + name.table;
      if (!is_definition_key(key) && may(Right::select, OwnTables::table_of(codec::logical_key(key))))
        words += ", key " + name.literals + ",";
      message.replace(at, word.size() + 2 * key.size(), words);
    }
    at += words.size();
  }
}

}  // namespace ddb::sql
