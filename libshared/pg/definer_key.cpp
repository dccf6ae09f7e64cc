// Primary keys that are added and dropped.
#include <fmt/format.h>

#include <algorithm>

#include "pg/catalog/catalog.hpp"
#include "pg/definer.hpp"
#include "pg/type/defaults.hpp"
#include "pg/type/types.hpp"
#include "sql/catalog/add_primary_key.hpp"
#include "sql/catalog/foreign_key.hpp"
#include "sql/catalog/rebuild_table.hpp"
#include "sql/catalog/sequence.hpp"
#include "sql/parse/head.hpp"

namespace ddb::pg {

namespace {

/// Statements that write the table anew with the key; none: SQL has to do it, which also words what is wrong.
std::vector<std::string> rebuilt_with_key(const sql::Schema& schema, const sql::Table& table, const sql::AddPrimaryKey& key) {
  sql::Schema keyed = schema;
  uint64_t next_id = schema.next_id;
  const auto clustered = sql::clustered_by(key, schema, next_id);
  if (!clustered) return {};
  keyed.tables.edit(table.id).sql = clustered->sql;
  const sql::Column& column = clustered->columns.front();
  const auto rebuild = sql::rebuild_for(
      fmt::format("ALTER TABLE {0} ALTER {1} TYPE {2}{3} USING {1}", sql::quote_name(table.name), sql::quote_name(column.name),
                  column.type, sql::is_decimal_column(column) ? " COLLATE decimal" : ""),
      keyed);
  if (!rebuild || !*rebuild) return {};
  std::vector<std::string> out = (*rebuild)->before;
  out.push_back((*rebuild)->copy);
  out.insert(out.end(), (*rebuild)->after.begin(), (*rebuild)->after.end());
  return out;
}

}  // namespace

/// SQL reorders the rows after the commit, while others work. Nobody else knows a table that this transaction has created or rewritten, so
/// it gets its key at once, for the ON CONFLICT and the foreign keys that follow.
SqlResult<bool> Backend::Definer::add_key(const std::string& sql, bool alone) {
  const auto key = sql::parse_add_primary_key(sql);
  auto schema = backend_.schema();
  const sql::Table* table = key ? schema->find_table(key->table) : nullptr;
  if (table == nullptr) return false;
  std::vector<std::string> statements;
  for (const std::string& name : key->columns)
    if (const sql::Column* const column = table->find_column(name); column != nullptr && !column->not_null)
      statements.push_back("ALTER TABLE " + sql::quote_name(table->name) + " ALTER COLUMN " + sql::quote_name(name) +
                           " SET NOT NULL");
  const auto refers = [&](const sql::ForeignKey& one) { return one.parent == table; };
  std::vector<std::string> rest;
  if (!backend_.surroundings_.schema()->tables.contains(table->id) && std::ranges::none_of(sql::foreign_keys(*schema), refers)) {
    if (auto done = execute(std::exchange(statements, {})); !done) return std::unexpected(done.error());
    schema = backend_.schema();
    rest = rebuilt_with_key(*schema, *schema->find_table(key->table), *key);
  }
  if (rest.empty()) rest = {sql};
  statements.insert(statements.end(), rest.begin(), rest.end());
  if (auto done = backend_.run_together(statements, alone); !done) return std::unexpected(done.error());
  return true;
}

SqlResult<bool> Backend::Definer::drop_numbering_key(const std::string& sql, const std::string& table,
                                                     const std::string& constraint) {
  const auto schema = backend_.schema();
  const sql::Table* const found = schema->find_table(table);
  const sql::Column* const column = found == nullptr ? nullptr : found->column(found->rowid_alias);
  if (column == nullptr || sql::Sequence::of(*found) || !sql::same_name(indexes_of(*found).front().name, constraint))
    return false;
  if (auto begun = backend_.begin_implicit(); !begun) return std::unexpected(begun.error());
  const std::string sequence = sequence_name(found->name, column->name), quoted = sql::quote_text(sql::quote_name(sequence));
  const auto drawn = first_row(fmt::format("SELECT max(coalesce(sequence_last_value({}), 0), coalesce(max({}), 0)) FROM {}",
                                           quoted, sql::quote_name(column->name), sql::quote_name(table)));
  if (!drawn) return std::unexpected(drawn.error());
  const std::string alter = "ALTER TABLE " + sql::quote_name(table) + " ALTER COLUMN " + sql::quote_name(column->name);
  std::vector<std::string> statements{
      sql,
      sql::Sequence{.owned = true}.create_text(sequence),
      alter + " TYPE " + std::string{type_of(declared_type(declaration_of(*found, *column)).oid).name},
      alter + " DROP NOT NULL",  // whose name is key_mark()
      alter + " SET NOT NULL",
      alter + " SET DEFAULT (" + nextval_text(sequence) + ")"};
  if (const int64_t last = std::get<int64_t>(drawn->at(0)); last > 0)
    statements.push_back(fmt::format("SELECT setval({}, {})", quoted, last));
  if (auto done = execute(statements); !done) return std::unexpected(done.error());
  return true;
}

}  // namespace ddb::pg
