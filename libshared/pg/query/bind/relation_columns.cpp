#include "pg/query/bind/relation_columns.hpp"

#include "pg/query/tree/build.hpp"
#include "sql/parse/lexer.hpp"

namespace ddb::pg::queries {

bool holds_relations(const sql::Column& column) { return sql::equal_nocase(column.type, "regclass"); }

bool is_relation_column(const Binder& binder, const Value& value) {
  if (value.type() != dynamic || (value.op != Op::column && value.op != Op::each) || binder.context.is_stored() ||
      binder.context.is_loose())
    return false;
  const auto& tables = binder.context.schema.tables;
  if (!tables.contains(value.kind.table) || value.kind.place < 1) return false;
  const std::vector<sql::Column>& columns = tables.at(value.kind.table).columns;
  return value.kind.place <= std::ssize(columns) && holds_relations(columns[static_cast<size_t>(value.kind.place) - 1]);
}

bool follows_path(const Context& context) { return !context.view && context.alias_prefix.empty(); }

Value as_relation(const Value& column) {
  const Value in_public = call("to_regclass", regclass, {call("printf", oid::text, {"public.%s", column})});
  return call("coalesce", regclass, {in_public, call("to_regclass", regclass, {column}), column});
}

}  // namespace ddb::pg::queries
