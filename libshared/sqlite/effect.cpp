#include "sqlite/effect.hpp"

#include <algorithm>
#include <string>

#include "sql/numbering/database_numbers.hpp"
#include "sql/parse/access_statement.hpp"
#include "sql/parse/schema.hpp"
#include "sql/write/temporary_triggers.hpp"
#include "sqlite/calls.hpp"

namespace ddb::sqlite {

namespace {

bool starts_with_word(std::string_view sql, std::string_view word) {
  sql.remove_prefix(std::min(sql.find_first_not_of(" \t\r\n"), sql.size()));
  return sql::equal_nocase(sql.substr(0, word.size()), word);
}

bool defines_name(const sql::Schema& schema, const std::string& name) {
  const auto is_named = [&](const auto& object) { return sql::same_name(object.name, name); };
  return schema.find_table(name) != nullptr || schema.find_object(name) != nullptr ||
         std::ranges::any_of(schema.tables, [&](const auto& one) { return std::ranges::any_of(one.second.indexes, is_named); }) ||
         schema.trigger_id(name) != 0;
}

/// A temporary view counts as the cluster's: its triggers may write there.
bool is_temporary_table(const sql::Session& session, std::string_view database, std::string_view name) {
  return !sql::same_name(database, "main") && !session.temporary_text(name).empty();
}

Effect effect_of_definition(const sql::ParsedStatement& s, const sql::Session& session) {
  using enum sql::StatementKind;
  const sql::Head& head = s.head;
  if (head.kind == alter) {
    const bool has_database = s.symbol(3, ".");
    const bool is_temporary = is_temporary_table(session, has_database ? s.name(2) : "", s.name(has_database ? 4 : 2));
    return is_temporary ? Effect::temporary : Effect::defines;
  }
  if (head.object.empty()) return Effect::defines;
  const std::string database = head.object.size() == 2 ? head.object.front() : "";
  if (head.temporary || sql::same_name(database, "temp")) return Effect::temporary;
  if (head.kind == drop && is_temporary_table(session, database, head.object.back())) return Effect::temporary;
  const bool is_conditional = s.is(2, "IF") || s.is(3, "IF");
  const bool is_idle = is_conditional && defines_name(*session.present_schema(), head.object.back()) == (head.kind == create);
  return is_idle ? Effect::none : Effect::defines;
}

}  // namespace

bool begins_with_lock(const sql::ParsedStatement& s) {
  return s.is(0, "BEGIN") && (s.is(1, "IMMEDIATE") || s.is(1, "EXCLUSIVE"));
}

bool changes_rows(sql::StatementKind kind) {
  using enum sql::StatementKind;
  return kind == insert || kind == update || kind == erase;
}

bool may_write(sql::StatementKind kind) {
  using enum sql::StatementKind;
  return changes_rows(kind) || kind == create || kind == drop || kind == alter;
}

bool may_write(const sql::Head& head) {
  return may_write(head.kind) ||
         (head.kind == sql::StatementKind::pragma && head.pragma.assigns && sql::DatabaseNumbers::has(head.pragma));
}

Effect effect_of(std::string_view sql, const sql::Session& session, sqlite3* inner) {
  // Most statements need no parsing.
  if (starts_with_word(sql, "SELECT")) return Effect::queries;
  if (starts_with_word(sql, "COMMIT")) return Effect::none;
  const bool changes = starts_with_word(sql, "INSERT") || starts_with_word(sql, "UPDATE") || starts_with_word(sql, "DELETE");
  if (changes && own.sqlite3_db_filename(inner, "temp") == nullptr) return Effect::changes;

  const sql::ParsedStatement s = sql::parse_statement(sql);
  if (sql::access_statement(s)) return Effect::grants;
  using enum sql::StatementKind;
  switch (s.head.kind) {
    case select: return Effect::queries;
    case insert:
    case update:
    case erase: {
      const bool is_temporary = is_temporary_table(session, s.head.dml.schema, s.head.dml.table);
      return is_temporary && !sql::TemporaryTriggers::lead_to_stored_tables(inner) ? Effect::temporary : Effect::changes;
    }
    case create:
    case drop:
    case alter: return effect_of_definition(s, session);
    case begin: return begins_with_lock(s) && !session.in_transaction() ? Effect::locks : Effect::none;
    case rollback:
    case rollback_to: return Effect::rolls_back;
    case pragma:
      if (!sql::DatabaseNumbers::has(s.head.pragma)) return Effect::none;
      return s.head.pragma.assigns ? Effect::changes : Effect::queries;
    default: return s.is(0, "TRUNCATE") ? Effect::defines : Effect::none;
  }
}

}  // namespace ddb::sqlite
