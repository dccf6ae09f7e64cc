#include "pg/query/rewrite/changes.hpp"

#include <algorithm>
#include <utility>

#include "pg/query/rewrite/frame.hpp"
#include "pg/query/rewrite/ordering.hpp"
#include "pg/query/rewrite/results.hpp"
#include "pg/query/rewrite/returning.hpp"
#include "pg/query/rewrite/sources.hpp"
#include "pg/query/tree/build.hpp"
#include "pg/query/tree/walk.hpp"
#include "pg/type/defaults.hpp"
#include "sql/numbering/sequence.hpp"
#include "sql/row/sqlite_versions.hpp"
#include "sql/schema_text/default_text.hpp"
#include "sql/schema_text/row_security.hpp"
#include "sql/tree/stored_texts.hpp"

namespace ddb::pg::queries {

namespace {

void rewrite_assignments(Rewriter& rewriter, std::vector<Assignment>& assignments) {
  for (Assignment& one : assignments) {
    if (one.value.op != Op::scalar) {
      one.value = rewriter.value(one.value);
      continue;
    }
    Select row = rewriter.query(*one.value.query);
    for (Target& target : row.targets) target.value = called("pg_sole", target.value, oid::unknown);
    one.value = scalar_query(std::move(row), {});
  }
}

bool has_star(const Select& select) {
  for (size_t i = 0; select.shape == Select::Shape::plain && i < select.targets.size(); ++i)
    if (is_star(std::span{select.targets}.subspan(i))) return true;
  return !select.terms.empty() && has_star(*select.terms.front().query);
}

/// A plain list has no results of its own: each value already has the form of its column.
Select rewrite_inserted_list(Rewriter& rewriter, Select list) {
  for (std::vector<Value>& row : list.rows)
    for (Value& value : row)
      if (value.op > Op::blob || rewriter.context.is_stored()) value = rewriter.value(value);
  return list;
}

void rewrite_inserted_rows(Rewriter& rewriter, Change& change) {
  Select rows = change.rows->targets.empty() ? rewrite_inserted_list(rewriter, *change.rows) : rewriter.query(*change.rows);
  // SQLite would take ON CONFLICT for the ON of a join.
  if (change.upsert && !rows.limit && rows.shape != Select::Shape::values) rows.limit = integer_constant(-1);
  // In a trigger both tables may get more columns.
  change.lists_columns |= !rewriter.context.is_stored() || !has_star(rows);
  change.rows = shared(std::move(rows));
}

void rewrite_upsert(Rewriter& rewriter, const Select& bound, Upsert& upsert) {
  rewrite_assignments(rewriter, upsert.assignments);
  if (upsert.where) upsert.where = rewriter.condition(*upsert.where);
  const auto asks = [](const Target& target) {
    return any_node(target.value, [](const Value& one) { return one.op == Op::was_updated; });
  };
  if (upsert.assignments.empty() || std::ranges::none_of(bound.targets, asks)) return;
  const Value yes = integer_constant(1);
  upsert.where =
      call("iif", oid::boolean,
           {upsert.where.value_or(yes), keeping(yes, *bound.change->table, upsert.assignments, {yes}, was_updated_number), 0});
}

/// Views and parts of WITH may read any table.
bool may_reread_table(const Change& bound) {
  bool found = false;
  const Visitor visitor{.from = [&](const From& from) {
    found |= from.shape <= From::Shape::common && (from.table == nullptr || from.table->text || from.table == bound.table.get());
    return true;
  }};
  for (const Assignment& one : bound.assignments) walk(one.value, visitor);
  return found;
}

bool has_single_key(const sql::Table& table, const sql::Schema& schema) {
  if (table.id == 0) return false;  // a view whose triggers make the change
  const auto& key = table.declared_key();
  // The view of a partition has no rowids, and neither has the query that applies a table's policies.
  const bool hides_rowids = table.identity.kind == sql::ObjectKind::partition || sql::RowSecurity::of(schema, table.name).enabled;
  if (hides_rowids && key[0].column == sql::rowid_column) return false;
  return key.size() == 1 &&
         (table.clustering != sql::Clustering::primary_key || table.primary_key.empty() || table.column(key[0].column)->not_null);
}

/// SQLite's DELETE has no USING.
void move_sources_into_where(Select& erase, const sql::Table& table, const sql::Schema& schema, const std::vector<Value>& kept) {
  const bool by_key = has_single_key(table, schema);
  const Value key = by_key ? key_values(table, table.declared_key(), table.name).front() : integer_constant(1);
  Select rows = select_from({keeping(key, table, {}, kept)}, std::exchange(erase.from, {}));
  rows.where = erase.where;
  if (by_key)
    rows.from.insert(rows.from.begin(), From{.id = table.name, .name = table.name, .view_path = erase.change->view_path});
  erase.where = by_key ? in_query(key, std::move(rows)) : scalar_query(std::move(rows), {});
}

}  // namespace

Select rewrite_change(Rewriter& rewriter, const Select& bound) {
  const auto change = std::make_shared<Change>(*bound.change);
  // An earlier part of WITH may have had sources with these ids.
  rewriter.columns.erase(change->target), rewriter.columns.erase(excluded_source);
  Frame frame{rewriter, bound};
  Select out{.shape = Select::Shape::change, .from = rewrite_from(rewriter), .change = change};
  if (bound.where) out.where = rewriter.condition(*bound.where);
  if (!bound.order.empty()) sort(rewriter, out, rewrite_sort_keys(rewriter, bound.order));
  limit(rewriter, bound, out);
  rewrite_assignments(rewriter, change->assignments);
  if (change->rows) rewrite_inserted_rows(rewriter, *change);
  if (change->upsert) rewrite_upsert(rewriter, bound, *change->upsert);
  auto [targets, kept] = rewrite_returning(rewriter, *change);
  if (change->check) change->check = targets.back().value, targets.pop_back();
  out.targets = std::move(targets);
  // Only with FROM does SQLite compute all new values before it changes a row.
  if (out.from.empty() && (!kept.empty() || may_reread_table(*bound.change))) out.from.push_back(subquery_source(select_of({1})));
  if (change->verb == Change::Verb::erase && !out.from.empty())
    move_sources_into_where(out, *change->table, rewriter.context.schema, kept);
  if (change->verb != Change::Verb::update || kept.empty()) return out;
  if (std::ranges::any_of(change->assignments, [](const Assignment& one) { return one.columns.size() > 1; }))
    unsupported("RETURNING of another table's column or of changed rows, where a subquery sets several columns,",
                bound.change->assignments.front().value.offset);
  Value& first = change->assignments.front().value;
  first = keeping(first, *change->table, change->assignments, kept);
  return out;
}

Value rewrite_default(const Rewriter& rewriter, const Value& bound) {
  const sql::Schema& schema = rewriter.context.schema;
  const sql::Table& table = schema.tables.at(bound.kind.table);
  const sql::Column& column = *stored_column(schema, bound.kind);
  const auto stored = [&](const std::string& text) { return stored_expression(sql::parsed_once(schema, text), bound.kind); };
  if (bound.draws_key()) return stored(nextval_text(sql::key_sequence_name(schema, table)));
  if (column.default_sql.empty()) return null_value(bound.kind);
  if (const std::string moment = own_moment(column); !moment.empty()) return stored(moment);
  const auto literal = sql::DefaultLiteral::decode(column.default_sql);
  const auto typed = literal.kind == sql::DefaultLiteral::Kind::text ? typed_default(column.type, literal.text) : std::nullopt;
  return stored(typed ? *typed : sql::runnable_default(table, column));
}

}  // namespace ddb::pg::queries
