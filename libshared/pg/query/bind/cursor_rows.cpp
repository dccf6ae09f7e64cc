#include "pg/query/bind/cursor_rows.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "pg/parse/source_text.hpp"
#include "pg/query/bind/operators.hpp"
#include "pg/query/bind/scope.hpp"
#include "pg/query/bind/variables.hpp"
#include "pg/query/tree/build.hpp"
#include "pg/query/tree/refusal.hpp"
#include "pg/query/tree/signatures.hpp"
#include "pg/type/name_resolver.hpp"

namespace ddb::pg::queries {

namespace {

/// Empty: nothing names one of its rows.
std::vector<std::string> cursor_key_of(const sql::Table& table, const sql::Schema& schema) {
  std::vector<std::string> out;
  for (const sql::KeyColumn& part : table.primary_key) out.push_back(table.column(part.column)->name);
  const bool is_view = schema.find_view(table.name) != nullptr || schema.temporary_views.contains(table.id);
  if (out.empty() && !is_view && table.find_column("rowid") == nullptr) out.emplace_back("rowid");
  return out;
}

bool may_combine_rows(const Node& node) {
  if (node.is("FuncCall")) {
    const auto lines = signatures_of(node["funcname"].back().text());
    if (lines.empty() || std::ranges::count(lines, Role::scalar, &Signature::role) < std::ssize(lines)) return true;
  }
  return std::ranges::any_of(node, may_combine_rows);
}

}  // namespace

KeyedQuery KeyedQuery::of(const std::string& query, const sql::Schema& schema,
                          const std::optional<std::vector<std::string>>& path) {
  const auto tree = kept_tree(query);
  if (tree == nullptr) return {query};
  const Node &root = tree->root(), &from = root["fromClause"].at(0), &last = root["targetList"].back();
  if (root["fromClause"].size() != 1 || !from.is("RangeVar") || from["alias"]["colnames"] ||
      last.offset() == std::string_view::npos || !root.is("SelectStmt") || root["withClause"] || root["distinctClause"] ||
      root["groupClause"] || root["havingClause"] ||
      (!root["lockingClause"] && (may_combine_rows(root["targetList"]) || may_combine_rows(root["sortClause"]))))
    return {query};
  const sql::Table* const table =
      schema.find_table(NameResolver{schema, path}.relation(from["schemaname"].text(), from["relname"].text()));
  // A role with rights on some columns may lack that on the key.
  const auto is_of_column = [&](const sql::Grant& grant) {
    return grant.object == table->id && grant.column != sql::all_columns;
  };
  if (table == nullptr || (schema.access && std::ranges::any_of(schema.access->grants, is_of_column))) return {query};
  KeyedQuery out{query};
  std::string results;
  for (const std::string& column : cursor_key_of(*table, schema))
    results +=
        fmt::format(", {}.{} AS pg_key{}", sql::quote_name((from["alias"] ? from["alias"]["aliasname"] : from["relname"]).text()),
                    sql::quote_name(column), ++out.key_size);
  if (results.empty()) return out;
  const SourceText source{query};
  out.text.insert(source.tokens()[source.last_of_result(source.token_at(last.offset()))].end(), results + " ");
  out.table = table->name;
  return out;
}

Value bind_current_of(Binder& binder, const Node& statement, const Change& change, Scope& scope) {
  const Node& node = statement["whereClause"];
  node.skip();
  const size_t offset = statement["relation"].offset();
  const std::vector<std::string> key = cursor_key_of(*change.table, binder.context.schema);
  if (scope.sources.front().is_view) unsupported("WHERE CURRENT OF on a view", offset);
  if (key.empty()) unsupported("WHERE CURRENT OF on this relation", offset, "use a table with a primary key");
  for (const Node& assigned : statement["targetList"])
    if (std::ranges::count(key, assigned["name"].text()) > 0)  // the cursor would lose its row
      unsupported("changing the primary key WHERE CURRENT OF", assigned.offset(),
                  "fetch the key of the row, and compare with it");
  const std::string name{node["cursor_name"].text()};
  const auto variable = binder.variables != nullptr ? binder.variables->find({&name, 1}, offset) : std::nullopt;
  std::vector<Value> conditions;
  for (const std::string& part : key) {
    const Source& source = scope.sources.front();
    const Value column =
        scope.column(source.name, part, offset).value_or(column_value(source.id, part, {.type = oid::int8}));  // rowid
    Value current =
        call("pg_current_key", column.kind, {variable.value_or(text_constant(name)), change.table->name, conditions.size()});
    current.kind.table = 0;
    conditions.push_back(apply_operator(binder, "=", column, std::move(current), offset));
  }
  return conjunction(std::move(conditions));
}

}  // namespace ddb::pg::queries
