#include "pg/query/bind/changes.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <set>
#include <utility>

#include "pg/parse/dialect_marks.hpp"
#include "pg/query/bind/assignments.hpp"
#include "pg/query/bind/changed_relation.hpp"
#include "pg/query/bind/containers.hpp"
#include "pg/query/bind/conversions.hpp"
#include "pg/query/bind/ordering.hpp"
#include "pg/query/bind/results.hpp"
#include "pg/query/bind/sources.hpp"
#include "pg/query/bind/upsert.hpp"
#include "pg/query/bind/with.hpp"
#include "pg/query/tree/build.hpp"
#include "pg/query/tree/walk.hpp"
#include "sql/numbering/sequence.hpp"
#include "sql/parse/rewriter.hpp"

namespace ddb::pg::queries {

namespace {

using InsertedColumns = std::vector<const sql::Column*>;

bool is_default(const Node& node) { return node.is("SetToDefault"); }

/// Of a value that an INSERT gives: whether OVERRIDING USER VALUE has the DEFAULT take its place. 428C9: the column takes none.
bool is_overridden(const Node& insert, const sql::Column& column) {
  const sql::Identity identity = sql::identity_of(column);
  const std::string_view overriding = insert["override"].text();
  if (identity == sql::Identity::always && overriding == "OVERRIDING_NOT_SET")
    stop(refuse("428C9", fmt::format("cannot insert a non-DEFAULT value into column \"{}\"", column.name),
                "Use OVERRIDING SYSTEM VALUE to override.")
             .error());
  return identity != sql::Identity::none && overriding == "OVERRIDING_USER_VALUE";
}

/// SQLite numbers a row whose INTEGER PRIMARY KEY is given as NULL. Under ddb.strict that is an error, unless a trigger may fill it.
bool refuses_null_key(const Context& context, const sql::Table& table, const sql::Column& column) {
  const auto is_before = [](const sql::Trigger* one) { return sql::parse_trigger(sql::parse_statement(one->sql)).is_before; };
  return context.strict && !context.is_stored() && column.id == table.rowid_alias &&
         std::ranges::none_of(context.schema.triggers_of(table.name), is_before);
}

Value inserted_value(Binder& binder, const Node& insert, Value value, const sql::Table& table, const sql::Column& column) {
  const bool may_be_null = value.form != Form::constant && value.form != Form::untyped;
  value = value_for(binder, std::move(value), table, column);
  if (is_overridden(insert, column)) return default_for(table, column, Change::Verb::insert, value.offset);
  if (!may_be_null || !refuses_null_key(binder.context, table, column)) return value;
  const std::string message =
      fmt::format(R"(null value in column "{}" of relation "{}" violates not-null constraint)", column.name, table.identity.name);
  return call("coalesce", value.kind, {value, call("raise_error", dynamic, {message, "23502"})});
}

/// `count`: of the values in a row.
InsertedColumns inserted_columns(const Node& insert, const sql::Table& table, size_t count, const Scope& scope) {
  const Node& names = insert["cols"];
  InsertedColumns out;
  for (const Node& target : names) out.push_back(&changed_column(table, target, scope));
  if (std::set(out.begin(), out.end()).size() < out.size()) {
    if (std::ranges::any_of(names, [](const Node& one) { return bool{one["indirection"]}; }))
      unsupported("INSERT into several parts of a column", names.at(0).offset(), "give the whole value");
    stop("42701", "a column is specified more than once", names.at(0).offset());
  }
  // Without names, the values of SQLite's own dumps leave generated columns out.
  const bool has_default = std::ranges::any_of(insert["selectStmt"]["valuesLists"].at(0), is_default);
  for (const Column& shown : scope.sources.front().columns) {
    if (names || out.size() == count) break;
    const sql::Column& column = column_behind(shown, table);
    if (column.generated == sql::Generated::no || has_default) out.push_back(&column);
  }
  if (count > out.size()) stop("42601", "INSERT has more expressions than target columns", insert["relation"].offset());
  if (count < out.size()) stop("42601", "INSERT has more target columns than expressions", insert["relation"].offset());
  return out;
}

/// True if a literal needs no conversion for a column of this kind, as most in a long INSERT.
bool is_stored_as_written(const Node& item, const Kind& kind) {
  if (kind.type == oid::int4 || kind.type == oid::int8) return bool{item["ival"]};
  if (kind.type != oid::text && kind.type != oid::varchar) return false;
  return item["sval"] && (kind.modifier < 0 || std::ssize(item["sval"].text()) <= kind.modifier - 4);
}

/// Columns that get their DEFAULT in every row are left out.
void bind_inserted_values(Binder& binder, const Node& insert, Change& change, const Scope& changed) {
  const sql::Table& table = *change.table;
  const Node& lists = insert["selectStmt"]["valuesLists"];
  const InsertedColumns columns = inserted_columns(insert, table, lists.at(0).size(), changed);
  for (const Node& list : lists)
    if (list.size() != columns.size()) stop("42601", "VALUES lists must all be the same length", list.at(0).offset());
  std::vector<size_t> kept;
  for (size_t i = 0; i < columns.size(); ++i) {
    const bool needs_one = kept.empty() && i + 1 == columns.size() && lists.size() > 1;
    if (needs_one || !std::ranges::all_of(lists, [&](const Node& list) { return is_default(list.at(i)); }))
      kept.push_back(i), change.columns.push_back(columns[i]->name);
  }
  if (kept.empty()) return;
  Scope scope{.outer = changed.outer, .takes_rows = lists.size() == 1};
  std::vector<Kind> plain_kinds(columns.size());  // of the columns that take any value of their type
  for (const size_t place : kept)
    if (!binder.in_definition && sql::identity_of(*columns[place]) == sql::Identity::none)
      if (!insert["cols"].at(place)["indirection"]) plain_kinds[place] = stored_kind(table, *columns[place]);
  const auto bind_item = [&](const Node& item, size_t place) {
    if (const Kind& kind = plain_kinds[place]; is_stored_as_written(item, kind))
      return (is_integer(kind.type) ? number_constant : text_constant)(std::string{item.at(0).text()}, kind.type);
    const sql::Column& column = *columns[place];
    if (is_default(item)) return default_for(table, column, Change::Verb::insert, item.offset());
    Value value = binder.expression(item, scope);
    if (const Node& subscripts = insert["cols"].at(place)["indirection"])
      value = with_element(binder, subscripts, null_value(stored_kind(table, column)), std::move(value), scope);
    return inserted_value(binder, insert, std::move(value), table, column);
  };
  Select rows{.shape = Select::Shape::values};
  for (const Node& list : lists) {
    rows.rows.emplace_back().reserve(kept.size());
    for (const size_t place : kept) rows.rows.back().push_back(bind_item(list.at(place), place));
  }
  if (scope.aggregates > 0) stop("42803", "aggregate functions are not allowed in VALUES");
  const bool expands = std::ranges::any_of(rows.rows.front(), [](const Value& one) { return one.has(Trait::row_call); });
  change.rows = shared(expands ? select_of(rows.rows.front()) : std::move(rows));
}

void bind_inserted_query(Binder& binder, const Node& insert, Change& change, const Scope& changed) {
  Select rows = binder.query(insert["selectStmt"], changed.outer);
  const InsertedColumns columns = inserted_columns(insert, *change.table, rows.targets.size(), changed);
  if (columns.empty()) unsupported("INSERT of a query without columns", insert["relation"].offset());
  edit(binder, rows, [&](Value value, size_t place) {
    return inserted_value(binder, insert, std::move(value), *change.table, *columns[place]);
  });
  for (const sql::Column* const column : columns) change.columns.push_back(column->name);
  change.rows = shared(std::move(rows));
}

void bind_insert(Binder& binder, const Node& insert, Change& change, Scope& scope) {
  const Node& given = insert["selectStmt"];
  (void)insert["override"], (void)given["op"], (void)given["limitOption"];
  const bool is_list =
      given["valuesLists"] && !given["withClause"] && !given["sortClause"] && !given["limitCount"] && !given["limitOffset"];
  given && !is_list ? bind_inserted_query(binder, insert, change, scope) : bind_inserted_values(binder, insert, change, scope);
  change.lists_columns = insert["cols"] || change.columns.size() != change.table->columns.size();
  if (const Node& clause = insert["onConflictClause"]) change.upsert = bind_upsert(binder, clause, *change.table, scope);
}

/// SQLite's ORDER BY and LIMIT of an UPDATE or a DELETE, as marks.hpp spells them.
void bind_change_limit(Binder& binder, const Node& node, Select& select, Scope& scope) {
  const Node& last = node["returningList"].back();
  if (last["name"].text() != sqlite_mark) return;
  select.order = bind_sort_keys(binder, last["val"]["subselect"]["sortClause"], scope);
  bind_limit(binder, last["val"]["subselect"], select, nullptr);
  last.skip();
}

void bind_returning(Binder& binder, const Node& node, Select& select, Scope& scope) {
  const bool outer = std::exchange(binder.returns_inserted, node.is("InsertStmt"));
  select.targets = bind_targets(binder, node["returningList"], scope);
  binder.returns_inserted = outer;
  for (Target& target : select.targets) {
    target.value = resolved(binder, std::move(target.value));
    if (scope.sources.size() > 1) target.star_size = 0;
  }
}

}  // namespace

Select bind_change(Binder& binder, const Node& node, Scope* outer) {
  const bool inserts = node.is("InsertStmt"), updates = node.is("UpdateStmt");
  if (!inserts && !updates && !node.is("DeleteStmt"))
    stop("0A000", "this statement is neither a query nor INSERT, UPDATE or DELETE");
  const auto change = std::make_shared<Change>();
  change->verb = inserts ? Change::Verb::insert : updates ? Change::Verb::update : Change::Verb::erase;
  Select out{.shape = Select::Shape::change, .change = change};
  Scope scope{.outer = outer};
  out.where = bind_changed_relation(binder, node["relation"], *change, scope);
  bind_with(binder, node["withClause"], outer);
  if (inserts) out.where.reset();
  else out.from = bind_from(binder, node[updates ? "fromClause" : "usingClause"], scope);
  if (const Node& where = node["whereClause"]) add_condition(out.where, bind_condition(binder, where, scope));
  bind_change_limit(binder, node, out, scope);
  if (inserts) bind_insert(binder, node, *change, scope);
  if (updates) change->assignments = bind_assignments(binder, node["targetList"], *change->table, scope);
  bind_returning(binder, node, out, scope);
  bool has_window = false;
  walk(out, {.value = [&](const Value& value) { return has_window |= value.has(Trait::window), false; },
             .select = [&](const Select& one) { return &one == &out; }});
  if (scope.aggregates > 0 || has_window) stop("42803", "aggregate and window functions are not allowed here");
  return out;
}

}  // namespace ddb::pg::queries
