#include "sql/schema/redefinition.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "sql/parse/head.hpp"
#include "sql/parse/statement.hpp"
#include "sql/row/sqlite_versions.hpp"
#include "sql/schema/alter_table.hpp"
#include "sql/schema/shadow_catalog.hpp"
#include "sql/schema/shadow_reader.hpp"
#include "sql/schema_text/table_descriptor.hpp"

namespace ddb::sql {

namespace {

/// Why the table cannot keep its rows; empty: it can.
std::string obstacle_to_redefinition(const Table& before, const Table& after) {
  if (!std::ranges::equal(before.columns, after.columns, {}, &Column::name, &Column::name)) return "its columns differ";
  const TableDescriptor &was = descriptor_of(before), &is = descriptor_of(after);
  const auto stored_as = [](const Column& column) {
    return column.affinity == Affinity::integer ? Affinity::numeric : column.affinity;
  };
  for (size_t i = 0; i < before.columns.size(); ++i) {
    const Column &a = before.columns[i], &b = after.columns[i];
    if (stored_as(a) != stored_as(b) || (before.strict && a.affinity != b.affinity)) return "the type of " + a.name + " differs";
    if (a.collation != b.collation) return "the collation of " + a.name + " differs";
    if (a.generated != b.generated || !has_same_tokens(was.column(a.name).generation, is.column(b.name).generation))
      return "the expression of " + a.name + " differs";
  }
  if (before.clustering != after.clustering || before.primary_key != after.primary_key ||
      before.rowid_alias != after.rowid_alias || before.autoincrement != after.autoincrement)
    return "its primary key differs";
  if (before.strict != after.strict) return "it differs in STRICT";
  const auto same_index = [](const Index& a, const Index& b) { return a.id == b.id && a.columns == b.columns; };
  return std::ranges::equal(before.indexes, after.indexes, same_index) ? "" : "its UNIQUE constraints differ";
}

Result<Table> table_with_text(const Table& table, const std::string& create, const Schema& schema) {
  const ParsedStatement s = parse_statement(create);
  const bool is_one = s.is(0, "CREATE") && s.is(1, "TABLE") && s.head.object == std::vector{table.name} &&
                      s.head.create_as.select.empty() && is_blank(s.text.substr(s.tail));
  if (!is_one) return fail(SqlState::syntax_error, "the new text is no CREATE TABLE of " + table.name);
  const Schema before{
      .version = schema.version, .next_id = schema.next_id, .tables = {{table.id, table}}, .views = {}, .triggers = {}};
  Schema changed = before;
  changed.tables.edit(table.id).sql = create;
  if (auto can = can_declare(changed.tables.at(table.id)); !can) return std::unexpected(can.error());
  const auto shadow = ShadowCatalog::open(changed);
  if (!shadow) return std::unexpected(shadow.error());
  auto read = read_schema((*shadow)->connection(), before);
  if (!read) return std::unexpected(read.error());
  Table after = std::move(read->tables.edit(table.id));
  const std::string why = obstacle_to_redefinition(table, after);
  if (why.empty()) return after;
  return fail(Code::refused, "table " + table.name + " cannot keep its rows under the new text: " + why,
              "use ALTER TABLE, or copy the rows into a new table");
}

/// The ALTER TABLE of each CHECK and NOT NULL that only `after` has.
std::vector<std::string> new_constraints(const Table& before, const Table& after) {
  const std::string alter = "ALTER TABLE main." + quote_name(before.name);
  std::vector<std::string> steps;
  for (size_t i = 0; i < after.columns.size(); ++i) {
    const Column& column = after.columns[i];
    if (column.not_null && !before.columns[i].not_null && column.id != after.rowid_alias)
      steps.push_back(alter + " ALTER COLUMN " + quote_name(column.name) + " SET NOT NULL");
  }
  const auto named = named_constraints(after, {}), taken = named_constraints(before, {});
  for (size_t i = 0; i < named.size(); ++i) {
    const std::string &name = named[i].name, &text = descriptor_of(after).checks[i].sql;
    if (std::ranges::any_of(descriptor_of(before).checks, [&](const auto& old) { return has_same_tokens(old.sql, text); }))
      continue;
    // Its own name lets the check after the commit find it again, unless an older one has that name.
    const bool is_taken = std::ranges::any_of(taken, [&](const auto& one) { return same_name(one.name, name); });
    steps.push_back(fmt::format("{} ADD CONSTRAINT {} {}", alter, quote_name(is_taken ? name + " (new)" : name), text));
  }
  return steps;
}

}  // namespace

Result<Table> redefined(const Table& table, const std::string& create, const Schema& schema) {
  auto after = table_with_text(table, create, schema);
  if (!after) return after;
  const auto steps = new_constraints(table, *after);
  if (steps.empty()) return after;
  return fail(Code::refused, "the new text of " + table.name + " has a new CHECK or NOT NULL", "first run " + steps.front());
}

Result<std::vector<std::string>> redefinition_steps(const Table& table, const std::string& create, const Schema& schema) {
  const auto after = table_with_text(table, create, schema);
  if (!after) return std::unexpected(after.error());
  auto steps = new_constraints(table, *after);
  steps.push_back("ALTER TABLE main." + quote_name(table.name) + " SET DEFINITION " + quote_text(create));
  return steps;
}

}  // namespace ddb::sql
