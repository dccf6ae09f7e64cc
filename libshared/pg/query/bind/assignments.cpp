#include "pg/query/bind/assignments.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/assert.hpp"
#include "pg/query/bind/changed_relation.hpp"
#include "pg/query/bind/conversions.hpp"
#include "pg/query/bind/partial_values.hpp"
#include "pg/query/bind/relation_columns.hpp"
#include "pg/query/bind/relation_operands.hpp"
#include "pg/query/bind/results.hpp"
#include "pg/query/tree/build.hpp"
#include "pg/type/namespaces.hpp"
#include "sql/numbering/sequence.hpp"
#include "sql/schema_text/typed_table.hpp"
#include "sql/write/typed_values.hpp"

namespace ddb::pg::queries {

namespace {

void check_width(size_t values, const Node& several) {
  if (std::cmp_not_equal(values, several["ncolumns"].number()))
    stop("42601", "number of columns does not match number of values", several["source"].offset());
}

/// (a, b) = (SELECT ...), whose first column is at this place of the list.
Assignment bind_query_assignment(Binder& binder, const Node& list, size_t first, const sql::Table& table, Scope& scope) {
  const Node& several = list.at(first)["val"];
  Select select = wrapped(binder, binder.query(several["source"]["subselect"], &scope));
  check_width(select.targets.size(), several);
  std::vector<std::string> names;
  for (Target& target : select.targets) {
    const sql::Column& column = changed_column(table, list.at(first + names.size()), scope);
    names.push_back(column.name);
    target.value = value_for(binder, std::move(target.value), table, column);
  }
  return {std::move(names), scalar_query(std::move(select), {})};
}

/// Binds what one column gets of `a = x` or `(a, b) = (x, y)`. nullopt: DEFAULT.
std::optional<Value> bind_assigned(Binder& binder, const Node& given, Scope& scope) {
  const Node& source = given["source"];
  const auto count = static_cast<size_t>(given["ncolumns"].number()), place = static_cast<size_t>(given["colno"].number()) - 1;
  const bool is_row = source && (count > 1 || source.is("RowExpr"));  // SQLite takes (a) = (1)
  if (is_row && source["args"].size() != count) {                     // it has a star
    const Value row = binder.expression(source, scope);
    check_width(row.op == Op::row ? row.parts().size() : 0, given);
    return row.parts()[place];
  }
  const Node& node = is_row ? source["args"].at(place) : source ? source : given;
  return node.is("SetToDefault") ? std::nullopt : std::optional{binder.expression(node, scope)};
}

}  // namespace

Kind stored_kind(const sql::Table& table, const sql::Column& column) { return kind_of(declaration_of(table, column), true); }

const sql::Column& first_stored_column(const sql::Table& table) {
  const auto found = std::ranges::find(table.columns, sql::Generated::no, &sql::Column::generated);
  DDB_ASSERT(found != table.columns.end());  // SQLite requires one
  return *found;
}

Value value_for(Binder& binder, Value value, const sql::Table& table, const sql::Column& column) {
  const Kind kind = stored_kind(table, column);
  if (holds_relations(column)) value = as_stored_relation(binder, std::move(value));
  // These can only be checked when the statement runs.
  const bool is_unchecked = value.type() == dynamic || (value.form == Form::parameter && is_array(kind.type));
  value = stored(binder, std::move(value), kind, column);
  if (!is_unchecked || binder.context.is_stored() || !sql::is_typed(table) || !sql::conversion_for(table, column, nullptr))
    return value;
  return call(sql::typed_function, value.kind, {value, sql::type_of_column(table, column), column.name});
}

Value default_for(const sql::Table& table, const sql::Column& column, Change::Verb verb, size_t offset) {
  const bool draws_key = column.id == table.rowid_alias && verb != Change::Verb::insert;
  if (column.generated != sql::Generated::no || (draws_key && table.id >= temporary_ids))
    stop("0A000", fmt::format("DEFAULT is not supported here for column \"{}\"", column.name), offset);
  Kind kind = stored_kind(table, column);
  if (table.id == 0 || column.id == sql::rowid_column) return null_value(kind);
  kind.table = table.id, kind.place = static_cast<int16_t>(table.position(column.id) + 1);
  Value out = node(Op::column_default, kind);
  out.name = column.name, out.number = draws_key ? 1 : 0;
  return out;
}

std::vector<Assignment> bind_assignments(Binder& binder, const Node& list, const sql::Table& table, Scope& scope) {
  std::vector<Assignment> out;
  for (size_t i = 0; i < list.size(); ++i) {
    const sql::Column& column = changed_column(table, list.at(i), scope);
    const Node& given = list.at(i)["val"];
    const bool is_query = given["source"].is("SubLink");
    if (is_query && given["colno"].number() == 1) out.push_back(bind_query_assignment(binder, list, i, table, scope));
    auto value = is_query ? std::nullopt : bind_assigned(binder, given, scope);
    if (given["source"]) given.skip();  // each column has a copy of the whole row
    if (sql::identity_of(column) == sql::Identity::always && (value || is_query))
      stop("428C9", fmt::format("column \"{}\" can only be updated to DEFAULT", column.name));
    if (is_query || (!value && column.generated != sql::Generated::no)) continue;
    if (!value && list.at(i)["indirection"]) stop("0A000", "cannot set a part of a value to DEFAULT", given.offset());
    std::vector<std::string> names{column.name};
    const auto earlier = std::ranges::find(out, names, &Assignment::columns);
    if (const Node& subscripts = list.at(i)["indirection"]; subscripts && value) {
      const Value before =
          earlier != out.end() ? earlier->value : column_value(table.name, column.name, stored_kind(table, column));
      value = with_part(binder, subscripts, before, *std::move(value), scope);
    }
    if (earlier != out.end()) out.erase(earlier);
    if (const Value* const own = value ? nullptr : view_default(scope, column)) value = *own;
    // Only an INSERT into a view falls back on the DEFAULT of its table.
    out.push_back({std::move(names), value ? value_for(binder, *std::move(value), table, column)
                                     : scope.sources.front().is_view
                                         ? null_value()
                                         : default_for(table, column, Change::Verb::update, given.offset())});
  }
  if (list && out.empty()) {  // it sets only generated columns, which any UPDATE computes
    const std::string& name = first_stored_column(table).name;
    out.push_back({{name}, column_value(table.name, name, {.type = dynamic})});
  }
  return out;
}

}  // namespace ddb::pg::queries
