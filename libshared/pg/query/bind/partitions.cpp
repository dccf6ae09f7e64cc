#include "pg/query/bind/partitions.hpp"

#include "pg/query/tree/build.hpp"
#include "pg/query/tree/walk.hpp"
#include "sql/parse/syntax_tree.hpp"
#include "sql/schema_text/index_descriptor.hpp"
#include "sql/schema_text/partition_tree.hpp"
#include "sql/schema_text/table_descriptor.hpp"

namespace ddb::pg::queries {

namespace {

/// Returns stored SQL over a row of the table, with the columns of the source as operands, so that rewrites find them.
Value over_source(const std::string& stored, const sql::Table& table, const Source& source) {
  const sql::ParsedStatement s = sql::parse_statement(stored);
  std::vector<Value> pieces;
  size_t done = 0;
  const auto add_text = [&](size_t end) {
    pieces.push_back(completed({.op = Op::stored, .literal = stored.substr(done, end - done)}));
  };
  for (const sql::SyntaxNode& name : s.tree().nodes()) {
    const sql::Column* const column = name.is(sql::NodeKind::column) ? table.find_column(s.name(name.token)) : nullptr;
    if (column == nullptr) continue;
    add_text(s.tokens[name.token].offset);
    pieces.push_back(source.columns.at(table.position(column->id)).value);
    done = s.tokens[name.token].end();
  }
  add_text(stored.size());
  return node(Op::stored, {.type = oid::int8}, std::move(pieces));
}

/// True where an outer join has found no row of the source.
Value is_unmatched(const Source& source, Scope& scope) {
  std::vector<Value> tests;
  for (const Value row = scope.row(source.name).value(); const Value& part : row.operands) tests.push_back(null_test(part));
  return conjunction(std::move(tests));
}

}  // namespace

Value bind_table_oid(const Binder& binder, const Source& source, Scope& scope) {
  constexpr int64_t first_oid = 16384;  // as oid_of(), which leaves out the database in the upper half
  const int64_t shift = first_oid + static_cast<int32_t>(source.table) - static_cast<int64_t>(source.table);
  const sql::Schema& schema = binder.context.schema;
  const sql::Table* const table = schema.tables.contains(source.table) ? &schema.tables.at(source.table) : nullptr;
  Value id = integer_constant(static_cast<int64_t>(source.table), oid::int8);
  if (table != nullptr && descriptor_of(*table).partition_key) {
    if (binder.context.view || binder.context.is_stored())
      unsupported("tableoid of a partitioned table in a definition", std::string_view::npos, "use it in the query itself");
    id = over_source("(" + partition_id_sql(schema, table->name) + ")", *table, source);
  }
  Value number = infix(id, Operator::plus, integer_constant(shift, oid::int8), oid::oid);
  return source.optional ? case_when({.type = oid::oid}, {negated(is_unmatched(source, scope)), number}) : number;
}

bool means_no_rows(const Node& relation, const sql::Table* table) {
  return table != nullptr && !relation.peek("inh") && descriptor_of(*table).partition_key;
}

const std::vector<sql::KeyColumn>& primary_key_of(const sql::Table& table) {
  for (const sql::Index& index : table.indexes)
    if (table.identity.kind == sql::ObjectKind::partition && table.primary_key.empty() && descriptor_of(index).uniqueness.primary)
      return index.columns;
  return table.primary_key;
}

From emptied_source(const From& relation, const Source& source) {
  std::vector<Value> nulls;
  for (const Column& column : source.columns) nulls.push_back(null_value(column.value.kind));
  Select none = select_of(std::move(nulls));
  for (size_t i = 0; i < none.targets.size(); ++i) none.targets[i].name = source.columns[i].name;
  none.where = truth_constant(false);
  return subquery_source(std::move(none), relation.id);
}

}  // namespace ddb::pg::queries
