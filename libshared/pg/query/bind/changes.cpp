#include "pg/query/bind/changes.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <set>
#include <utility>

#include "pg/parse/dialect_marks.hpp"
#include "pg/query/bind/assignments.hpp"
#include "pg/query/bind/changed_relation.hpp"
#include "pg/query/bind/changed_views.hpp"
#include "pg/query/bind/containers.hpp"
#include "pg/query/bind/conversions.hpp"
#include "pg/query/bind/cursor_rows.hpp"
#include "pg/query/bind/ordering.hpp"
#include "pg/query/bind/partial_values.hpp"
#include "pg/query/bind/partitions.hpp"
#include "pg/query/bind/results.hpp"
#include "pg/query/bind/sources.hpp"
#include "pg/query/bind/upsert.hpp"
#include "pg/query/bind/with.hpp"
#include "pg/query/tree/build.hpp"
#include "pg/query/tree/walk.hpp"
#include "sql/numbering/sequence.hpp"
#include "sql/rewrite/rewriter.hpp"
#include "sql/tree/stored_texts.hpp"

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

/// SQLite numbers a row whose INTEGER PRIMARY KEY is given as NULL. To PostgreSQL that is an error, unless a trigger may fill it.
bool is_required_key(const Context& context, const sql::Table& table, const sql::Column& column) {
  return column.id == table.rowid_alias && context.strictness.is_of_client() && !context.is_stored();
}

Value inserted_value(Binder& binder, const Node& insert, Value value, const sql::Table& table, const sql::Column& column) {
  const bool may_be_null = value.form != Form::constant && value.form != Form::untyped;
  const bool is_null = value.form == Form::null;
  value = value_for(binder, std::move(value), table, column);
  if (is_overridden(insert, column)) return default_for(table, column, Change::Verb::insert, value.offset);
  if (!may_be_null || !is_required_key(binder.context, table, column)) return value;
  const sql::Strictness& strictness = binder.context.strictness;
  if (is_null ? strictness.allows(sql::Leniency::null_key) : !strictness.forbids(sql::Leniency::null_key))
    return watch_parameter(binder, sql::Leniency::null_key, value), value;
  if (has_trigger_before_insert(binder.context.schema, table)) return binder.keys.may_be_null = true, value;
  const std::string message =
      fmt::format(R"(null value in column "{}" of relation "{}" violates not-null constraint)", column.name, table.identity.name);
  return call("coalesce", value.kind, {value, call("raise_error", dynamic, {message, "23502"})});
}

bool names_parts(const Node& names) {
  return std::ranges::any_of(names, [](const Node& one) { return bool{one["indirection"]}; });
}

/// Returns the column of each value. `insert`: an INSERT, or such an action of a MERGE. `count`: of the values in a row.
InsertedColumns inserted_columns(const Node& insert, const sql::Table& table, size_t count, const Scope& scope) {
  const bool merges = insert.is("MergeWhenClause");
  const Node& names = insert[merges ? "targetList" : "cols"];
  InsertedColumns out;
  for (const Node& target : names) out.push_back(&changed_column(table, target, scope));
  if (std::set(out.begin(), out.end()).size() < out.size())
    for (size_t i = 0; i < out.size(); ++i)
      if (!names.at(i)["indirection"] && std::ranges::count(out, out[i]) > 1)
        stop("42701", "a column is specified more than once", names.at(0).offset());
  // Without names, the values of SQLite's own dumps leave generated columns out.
  const bool has_default = merges || std::ranges::any_of(insert["selectStmt"]["valuesLists"].at(0), is_default);
  for (const Column& shown : scope.sources.front().columns) {
    if (names || out.size() == count) break;
    const sql::Column& column = column_behind(shown, table);
    if (column.generated == sql::Generated::no || has_default) out.push_back(&column);
  }
  if (count > out.size()) stop("42601", "INSERT has more expressions than target columns", insert["relation"].offset());
  if (count < out.size()) stop("42601", "INSERT has more target columns than expressions", insert["relation"].offset());
  return out;
}

/// Binds one list of VALUES, and expands its stars. DEFAULT is a bare node of Op::column_default.
std::vector<Value> bind_given_row(Binder& binder, const Node& list, Scope& scope) {
  if (std::ranges::none_of(list, is_default)) return bind_expanded(binder, list, scope);
  std::vector<Value> out;
  for (const Node& item : list) {
    if (ends_with_star(item)) unsupported("* beside DEFAULT", item.offset(), "leave that column out");
    out.push_back(is_default(item) ? Value{.op = Op::column_default, .offset = item.offset()} : binder.expression(item, scope));
  }
  return out;
}

/// Returns one value for each column that the row gives whole or in parts, and at least one. Sets Change::columns to those.
std::vector<Value> assembled_row(Binder& binder, const Node& insert, std::vector<Value> given, Change& change,
                                 const Scope& changed) {
  const sql::Table& table = *change.table;
  const Node& names = insert[insert.is("MergeWhenClause") ? "targetList" : "cols"];
  Scope scope{.outer = changed.outer};
  std::vector<std::pair<const sql::Column*, Value>> row;
  for (size_t i = 0; const sql::Column* const column : inserted_columns(insert, table, given.size(), changed)) {
    const Node& steps = names.at(i)["indirection"];
    Value& value = given[i++];
    if (value.op == Op::column_default && steps) stop("0A000", "cannot set a part of a value to DEFAULT", value.offset);
    if (value.op == Op::column_default && column->generated != sql::Generated::no) continue;
    const auto known = std::ranges::find(row, column, &decltype(row)::value_type::first);
    Value& whole = known != row.end() ? known->second : row.emplace_back(column, null_value(stored_kind(table, *column))).second;
    whole = steps ? with_part(binder, steps, whole, std::move(value), scope) : std::move(value);
  }
  if (row.empty()) row.emplace_back(&first_stored_column(table), Value{.op = Op::column_default});
  std::vector<Value> out;
  change.columns.clear();
  for (auto& [column, value] : row) {
    change.columns.push_back(column->name);
    if (const Value* const own = value.op == Op::column_default ? view_default(changed, *column) : nullptr) value = *own;
    binder.keys.has_default |= value.op == Op::column_default && column->id == table.rowid_alias;
    out.push_back(value.op == Op::column_default ? default_for(table, *column, Change::Verb::insert, value.offset)
                                                 : inserted_value(binder, insert, std::move(value), table, *column));
  }
  return out;
}

/// `scope`: in which the lists were bound.
void set_inserted_lists(Change& change, Select rows, const Scope& scope) {
  if (scope.aggregates > 0) stop("42803", "aggregate functions are not allowed in VALUES");
  const bool expands = std::ranges::any_of(rows.rows.front(), [](const Value& one) { return one.has(Trait::row_call); });
  change.rows = shared(expands ? select_of(rows.rows.front()) : std::move(rows));
}

/// For lists whose items are not one for each column.
void bind_assembled_values(Binder& binder, const Node& insert, Change& change, const Scope& changed) {
  const Node& lists = insert["selectStmt"]["valuesLists"];
  Scope scope{.outer = changed.outer, .takes_rows = lists.size() == 1};
  Select rows{.shape = Select::Shape::values};
  for (const Node& list : lists) {
    rows.rows.push_back(assembled_row(binder, insert, bind_given_row(binder, list, scope), change, changed));
    if (rows.rows.back().size() != rows.rows.front().size()) stop("42601", "VALUES lists must all be the same length");
  }
  set_inserted_lists(change, std::move(rows), scope);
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
  const auto has_record = [](const Node& list) {
    return std::ranges::any_of(list, [](const Node& item) { return !item.is("A_Const") && ends_with_star(item); });
  };
  if (names_parts(insert["cols"]) || std::ranges::any_of(lists, has_record))
    return bind_assembled_values(binder, insert, change, changed);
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
      plain_kinds[place] = stored_kind(table, *columns[place]);
  const auto bind_item = [&](const Node& item, size_t place) {
    if (const Kind& kind = plain_kinds[place]; is_stored_as_written(item, kind))
      return (is_integer(kind.type) ? number_constant : text_constant)(std::string{item.at(0).text()}, kind.type);
    const sql::Column& column = *columns[place];
    if (const Value* const own = is_default(item) ? view_default(changed, column) : nullptr)
      return value_for(binder, *own, table, column);
    binder.keys.has_default |= is_default(item) && column.id == table.rowid_alias;
    if (is_default(item)) return default_for(table, column, Change::Verb::insert, item.offset());
    return inserted_value(binder, insert, binder.expression(item, scope), table, column);
  };
  Select rows{.shape = Select::Shape::values};
  for (const Node& list : lists) {
    rows.rows.emplace_back().reserve(kept.size());
    for (const size_t place : kept) rows.rows.back().push_back(bind_item(list.at(place), place));
  }
  set_inserted_lists(change, std::move(rows), scope);
}

void bind_inserted_query(Binder& binder, const Node& insert, Change& change, const Scope& changed) {
  Select rows = binder.query(insert["selectStmt"], changed.outer);
  const InsertedColumns columns = inserted_columns(insert, *change.table, rows.targets.size(), changed);
  if (columns.empty() || names_parts(insert["cols"])) {
    edit(binder, rows, [&](Value value, size_t place) {  // a subquery would make texts of its literals
      const bool is_whole = place < columns.size() && !insert["cols"].at(place)["indirection"];
      return is_whole && value.form == Form::untyped ? value_for(binder, std::move(value), *change.table, *columns[place])
                                                     : value;
    });
    rows = wrapped(binder, std::move(rows));
    std::vector<Value> given;
    for (Target& target : rows.targets) given.push_back(std::move(target.value));
    rows.targets = select_of(assembled_row(binder, insert, std::move(given), change, changed)).targets;
    change.rows = shared(std::move(rows));
    return;
  }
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
  if (insert["onConflictClause"] && change.table->id == 0 && !binder.context.is_stored())
    unsupported("ON CONFLICT on a view with an INSTEAD OF trigger or a rule", insert["onConflictClause"].offset(),
                "put it into the trigger");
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

bool has_trigger_before_insert(const sql::Schema& schema, const sql::Table& table) {
  return std::ranges::any_of(schema.triggers_and_rules_of(table.name), [&](const sql::Trigger* one) {
    const sql::TriggerHead head = sql::parse_trigger(*sql::parsed_once(schema, one->sql));
    return head.is_before && head.event == sql::StatementKind::insert;
  });
}

std::vector<Value> bind_merged_row(Binder& binder, const Node& action, Change& change, const Scope& changed) {
  return assembled_row(binder, action, bind_given_row(binder, action["values"], *changed.outer), change, changed);
}

Select bind_change(Binder& binder, const Node& node, Scope* outer) {
  const bool inserts = node.is("InsertStmt"), updates = node.is("UpdateStmt");
  if (!inserts && !updates && !node.is("DeleteStmt"))
    stop("0A000", "this statement is neither a query nor INSERT, UPDATE or DELETE");
  const auto change = std::make_shared<Change>();
  change->verb = inserts ? Change::Verb::insert : updates ? Change::Verb::update : Change::Verb::erase;
  Select out{.shape = Select::Shape::change, .change = change};
  Scope scope{.outer = outer};
  const ChangedViews views = bind_changed_relation(binder, node["relation"], *change, scope);
  bind_with(binder, node["withClause"], outer);
  if (!inserts) out.from = bind_from(binder, node[updates ? "fromClause" : "usingClause"], scope);
  if (const Node& where = node["whereClause"])
    add_condition(out.where, where.is("CurrentOfExpr") ? bind_current_of(binder, node, *change, scope)
                                                       : bind_condition(binder, where, scope));
  if (!inserts && !scope.sources.front().is_view && means_no_rows(node["relation"], change->table.get()))
    add_condition(out.where, truth_constant(false));
  bind_change_limit(binder, node, out, scope);
  if (inserts) bind_insert(binder, node, *change, scope);
  if (updates) change->assignments = bind_assignments(binder, node["targetList"], *change->table, scope);
  bind_returning(binder, node, out, scope);
  bool has_window = false;
  walk(out, {.value = [&](const Value& value) { return has_window |= value.has(Trait::window), false; },
             .select = [&](const Select& one) { return &one == &out; }});
  if (scope.aggregates > 0 || has_window) stop("42803", "aggregate and window functions are not allowed here");
  apply_views(binder, views, scope.sources.front(), *change, out);
  return out;
}

}  // namespace ddb::pg::queries
