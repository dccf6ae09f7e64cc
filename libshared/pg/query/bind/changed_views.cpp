#include "pg/query/bind/changed_views.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <ranges>
#include <set>
#include <utility>

#include "pg/query/bind/assignments.hpp"
#include "pg/query/bind/results.hpp"
#include "pg/query/tree/build.hpp"
#include "pg/query/tree/walk.hpp"
#include "pg/type/namespaces.hpp"
#include "sql/schema_text/object_descriptor.hpp"
#include "sql/schema_text/view_path.hpp"

namespace ddb::pg::queries {

namespace {

Value moved_to_excluded(const Value& value, const SourceId& table) {
  Value out = mapped(value, {.value = [&](const Value& one) { return moved_to_excluded(one, table); }});
  if (out.op == Op::column && out.source == table) out.source = excluded_source;
  return out;
}

/// Finds the columns of one view that a change reads and writes. An empty name stands for the whole view.
class ViewUses {
 public:
  ViewUses(const ChangedView& level, const Change& change) : level_{level}, change_{change} {
    if (change.verb == Change::Verb::erase) found_.emplace(sql::Right::erase, "");
    if (change.verb == Change::Verb::insert && change.columns.empty()) found_.emplace(sql::Right::insert, "");
    for (const std::string& column : change.columns) add_stored(sql::Right::insert, column);
    for (const Assignment& one : change.upsert ? change.upsert->assignments : change.assignments)
      for (const std::string& column : one.columns) add_stored(sql::Right::update, column);
    if (change.upsert)
      for (const Value& key : change.upsert->keys) add_stored(sql::Right::select, key.name);
  }

  void add_reads(const auto& tree) {
    walk(tree,
         {.value =
              [this](const Value& value) { return (value.has(Trait::column) || value.has(Trait::subquery)) && !add_read(value); },
          .from = [this](const From& from) { return add_source(from), true; }});
  }
  void append_to(sql::ViewPath& path) const {
    for (const auto& [right, column] : found_) path.uses.push_back({level_.view->name, right, column});
  }

 private:
  void add_stored(sql::Right right, const std::string& stored) {
    const auto shows_it = [&](const Column& one) { return one.value.op == Op::column && one.value.name == stored; };
    const auto column = std::ranges::find_if(level_.columns, shows_it);
    found_.emplace(right, column != level_.columns.end() ? column->name : "");
  }

  /// A subquery of a view that is not recognized as one of its columns.
  void add_source(const From& from) {
    if (!from.view_path.empty()) found_.emplace(sql::Right::select, "");
  }

  bool add_read(const Value& value) {
    for (const auto& [name, shown] : level_.columns)
      if (shown.op == value.op &&
          (same(shown, value) || (change_.upsert && same(moved_to_excluded(shown, change_.target), value))))
        return found_.emplace(sql::Right::select, name), true;
    if (value.op == Op::column && (value.source == change_.target || value.source == excluded_source))
      add_stored(sql::Right::select, value.name);
    return false;
  }

  const ChangedView& level_;
  const Change& change_;
  std::set<std::pair<sql::Right, std::string>> found_;
};

/// As in PostgreSQL, a change that reads any column reads all that each view uses of the next one.
sql::ViewPath path_through(const ChangedViews& views, const Select& statement) {
  sql::ViewPath path;
  for (size_t i = 0; i < views.size(); ++i) {
    if (views[i].view->id >= temporary_ids) continue;  // it has the caller's rights
    ViewUses uses{views[i], *statement.change};
    if (path.uses.empty()) uses.add_reads(statement);
    // The conditions of temporary views are the caller's own.
    const bool is_first = path.uses.empty();
    if (is_first || std::ranges::count(path.uses, sql::Right::select, &sql::ViewPath::Use::right) > 0) {
      for (size_t above = is_first ? 0 : i - 1; above < i; ++above) {
        for (const Column& column : views[above].columns) uses.add_reads(column.value);
        if (views[above].condition) uses.add_reads(*views[above].condition);
      }
    }
    uses.append_to(path);
  }
  return path;
}

/// It cannot fail, and so tells nothing of a hidden row.
bool is_leakproof(const Value& condition) {
  return (condition.op == Op::comparison || condition.op == Op::among || condition.op == Op::within) &&
         std::ranges::all_of(condition.operands, [](const Value& one) {
           return one.op == Op::column || one.form == Form::constant || one.form == Form::untyped || one.form == Form::parameter;
         });
}

/// SE14: what may fail or have an effect is evaluated only for the rows that the barriers below it let through.
std::optional<Value> condition_through(const ChangedViews& views, const std::optional<Value>& own) {
  std::optional<Value> all, barrier;
  const auto add = [&](const std::optional<Value>& condition) {
    for (const Value& one : condition ? conjuncts(*condition) : std::vector<Value>{})
      add_condition(
          all, !barrier || is_leakproof(one) ? one : node(Op::choice, {.type = oid::boolean, .nullable = true}, {*barrier, one}));
  };
  for (const ChangedView& level : std::views::reverse(views)) {
    add(level.condition);
    if (sql::query_of(*level.view).options.is_barrier()) barrier = all;
  }
  add(own);
  return all;
}

/// The innermost view is checked first. nullopt: none has to be.
std::optional<Value> check_through(const ChangedViews& views, const sql::Schema& schema) {
  using Check = sql::ViewOptions::Check;
  std::optional<Value> out;
  bool cascades = false;
  for (const auto& [view, columns, condition] : views) {
    const Check check = sql::query_of(*view).options.check;
    cascades |= check == Check::cascaded;
    if (!condition || (!cascades && check == Check::none)) continue;
    const std::string message = fmt::format("new row violates check option for view \"{}\"", place_of(schema, view->name).name);
    out = node(Op::choice, {.type = oid::int4},
               {*condition, out.value_or(integer_constant(0)), call("raise_error", oid::int4, {message, "44000"})});
  }
  return out;
}

void add_view_defaults(Binder& binder, const std::vector<Column>& defaults, Change& change) {
  for (const auto& [name, given] : defaults) {
    if (std::ranges::count(change.columns, name) > 0) continue;
    const Value value = value_for(binder, given, *change.table, *change.table->find_column(name));
    Select rows = change.rows ? *change.rows : Select{.shape = Select::Shape::values, .rows = {{}}};
    if (rows.targets.empty()) {
      for (std::vector<Value>& row : rows.rows) row.push_back(value);
    } else {
      rows = wrapped(binder, std::move(rows));
      rows.targets.push_back({name, value});
    }
    change.rows = shared(std::move(rows));
    change.columns.push_back(name);
  }
}

}  // namespace

void apply_views(Binder& binder, const ChangedViews& views, const Source& rows, Change& change, Select& statement) {
  const bool inserts = change.verb == Change::Verb::insert;
  // SQLite's OR REPLACE would delete rows that the view does not show.
  sql::ViewPath path = change.policy == Change::Policy::none ? path_through(views, statement) : sql::ViewPath{};
  if (inserts) add_view_defaults(binder, rows.defaults, change);
  if (views.empty()) return;
  // A mark needs a token behind it.
  if (!inserts) statement.where = condition_through(views, statement.where).value_or(truth_constant(true));
  if (change.verb != Change::Verb::erase) change.check = check_through(views, binder.context.schema);
  path.is_lenient = !binder.context.strictness.forbids(sql::Leniency::view_privilege);
  path.has_check = change.check.has_value();
  change.view_path = binder.view_paths.add(std::move(path));
}

Source as_excluded(Source rows) {
  for (Column& column : rows.columns) column.value = moved_to_excluded(column.value, rows.id);
  rows.id = excluded_source;
  return rows;
}

}  // namespace ddb::pg::queries
