#include "sql/schema/stage_ddl.hpp"

#include <algorithm>
#include <utility>

#include "sql/parse/head.hpp"
#include "sql/parse/lexer.hpp"
#include "sql/rewrite/decimal_results.hpp"
#include "sql/rewrite/rewriter.hpp"
#include "sql/row/query.hpp"
#include "sql/row/sqlite_values.hpp"
#include "sql/schema_text/definition_text.hpp"

namespace ddb::sql {

namespace {

Result<std::string> schema_sql(sqlite3* db, std::string_view type, std::string_view name) {
  auto select = Query::prepare(db, "SELECT sql FROM main.sqlite_schema WHERE type = ?1 AND name = ?2");
  if (!select) return std::unexpected(select.error());
  select->bind(1, type);
  select->bind(2, name);
  const auto found = select->next();
  if (!found) return std::unexpected(found.error());
  return select->text(0);
}

Result<void> run(sqlite3* db, std::string_view sql) {
  auto statement = Query::prepare(db, sql);
  if (!statement) return std::unexpected(statement.error());
  const auto stepped = statement->next();
  if (!stepped) return std::unexpected(stepped.error());
  return {};
}

/// What SQLite 3.40's preupdate hook shows of a row WITHOUT ROWID may not be what was there: it asks the column at a value's
/// place in the record, where the key comes first, whether it is REAL, and turns an INTEGER into that. 2^53 + 1 is lost.
bool hook_errs(const Table& table) {
  if (table.has_rowid()) return false;
  std::vector<size_t> record;
  for (const auto& part : table.primary_key) record.push_back(table.position(part.column));
  for (size_t i = 0; i < table.columns.size(); ++i)
    if (std::ranges::find(record, i) == record.end()) record.push_back(i);
  for (size_t i = 0; i < table.columns.size(); ++i)
    if (record[i] != i && table.columns[i].affinity == Affinity::real) return true;
  return false;
}

/// The same table with rowids: its key is UNIQUE and NOT NULL.
std::string with_rowid(std::string_view create_table, const Table& table) {
  TableText text{create_table};
  text.set_options(table.strict ? "STRICT" : "");
  text.demote_primary_key();
  for (const KeyColumn& part : table.primary_key)  // a NOT NULL ON CONFLICT ... is to stay
    if (const auto& column = text.declared().columns.at(table.position(part.column)); column.not_nulls.empty())
      text.append_not_null(column);
  return text.print();
}

/// What CHECKs and generated columns make of decimals.
std::string with_numbers_compared(std::string_view create_table, const Table& table) {
  const auto is_decimal = [&](std::string_view name) {
    const Column* const column = table.find_column(name);
    return column != nullptr && is_decimal_column(*column);
  };
  const ParsedStatement s = parse_statement(create_table);
  Replacements changes{s};
  compare_as_numbers(s, is_decimal, changes);
  return std::string{changes.statement()->text};
}

Result<std::vector<std::string>> renamed_ddl(sqlite3* db, const Table& table) {
  const std::string stage = table.name + "$w";
  if (auto done = run(db, "ALTER TABLE main." + quote_name(table.name) + " RENAME TO " + quote_name(stage)); !done)
    return std::unexpected(done.error());
  auto create = schema_sql(db, "table", stage);
  if (!create) return std::unexpected(create.error());
  if (std::ranges::any_of(table.columns, is_decimal_column)) *create = with_numbers_compared(*create, table);
  std::vector<std::string> ddl{store_generated(hook_errs(table) ? with_rowid(*create, table) : *create)};
  for (const auto& index : table.indexes) {
    if (!index.unique || index.sql.empty()) continue;
    auto sql = schema_sql(db, "index", index.name);
    if (!sql) return std::unexpected(sql.error());
    ddl.push_back(std::move(*sql));
  }
  return ddl;
}

}  // namespace

std::string store_generated(std::string_view create_table) {
  TableText text{create_table};
  for (const TableDescriptor::Column& column : text.declared().columns)
    if (!column.generation.empty() && !column.is_stored) text.make_stored(column);
  return text.print();
}

/// In a database that holds nothing else: a rename has SQLite read every object there is once more.
Result<std::vector<std::string>> stage_ddl(const Table& table) {
  PrivateDb db;
  if (auto done = db.run(table.sql); !done) return std::unexpected(done.error());
  for (const auto& index : table.indexes) {
    if (!index.unique || index.sql.empty()) continue;
    if (auto done = db.run(index.sql); !done) return std::unexpected(done.error());
  }
  return renamed_ddl(db.get(), table);
}

}  // namespace ddb::sql
