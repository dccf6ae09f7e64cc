#include "pg/query/bind/changed_relation.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <utility>

#include "pg/parse/dialect_marks.hpp"
#include "pg/query/bind/conversions.hpp"
#include "pg/query/bind/partitions.hpp"
#include "pg/query/bind/resolutions.hpp"
#include "pg/query/bind/sources.hpp"
#include "pg/query/tree/build.hpp"
#include "pg/query/tree/declarations.hpp"
#include "pg/query/tree/walk.hpp"
#include "pg/type/namespaces.hpp"
#include "sql/numbering/sequence.hpp"
#include "sql/row/sqlite_versions.hpp"
#include "sql/schema_text/object_descriptor.hpp"
#include "sql/schema_text/partition_tree.hpp"
#include "sql/schema_text/trigger_descriptor.hpp"

namespace ddb::pg::queries {

namespace {

/// A relation, as the rows of the table or the view with triggers that takes its changes.
struct UpdatableView {
  std::shared_ptr<const sql::Table> table;
  Source rows = {};
  ChangedViews views = {};
};

std::string_view event_of(Change::Verb verb) { return std::array{"INSERT", "UPDATE", "DELETE"}.at(static_cast<size_t>(verb)); }

bool has_trigger_for(const sql::View& view, Change::Verb verb, const sql::Schema& schema) {
  return std::ranges::any_of(schema.triggers_and_rules_of(view.name), [&](const sql::Trigger* one) {
    return descriptor_of(*one).event == event_of(verb) && !descriptor_of(*one).is_around_view();
  });
}

/// Each of its rows is one row of one relation, unless it has an aggregate.
bool shows_one_relation(const Node& query) {
  static constexpr auto members =
      std::to_array<std::string_view>({"targetList", "fromClause", "whereClause", "sortClause", "op", "limitOption"});
  return std::ranges::all_of(query, [](const Node& one) { return std::ranges::count(members, one.member()) > 0; }) &&
         query["fromClause"].size() == 1 && query["fromClause"].at(0).is("RangeVar");
}

/// RETURNING knows it only by its own name, so that is its alias.
Source changed_source(Binder& binder, const sql::Table& table) {
  (void)binder.aliases.add(table.name), (void)binder.aliases.add(excluded_source);
  const sql::View* const view = binder.context.schema.find_view(table.name);
  if (const auto* const partition =
          view != nullptr ? sql::object_as<sql::PartitionDescriptor>(*view) : nullptr)  // the statement will run on its parent
    (void)binder.aliases.add(partition->root);
  return source_of(table, table.name);
}

/// Temporary views and partitions are also among the schema's tables. nullptr: it is no view to PostgreSQL.
const sql::View* changed_view_named(const sql::Schema& schema, const std::string& name) {
  const sql::Table* const table = schema.find_table(name);
  if (table == nullptr) return schema.find_view(name);
  return schema.temporary_views.contains(table->id) ? &schema.temporary_views.at(table->id) : nullptr;
}

UpdatableView changed_table(Binder& binder, const sql::Table& table) {
  return {{std::shared_ptr<void>{}, &table}, changed_source(binder, table)};
}

/// Returns an expression of a view in which subqueries have the rights of that view.
Value with_rights_of(Binder& binder, const sql::View& view, const Value& value) {
  if (!value.has(Trait::subquery) || view.id >= temporary_ids) return value;
  const std::string mark = binder.view_paths.add({.uses = {{view.name}}});
  Mapper marking;
  marking.from = [&](const From& from) {
    From out = mapped(from, marking);
    if (out.shape == From::Shape::relation && out.view_path.empty() && (out.table != nullptr || out.view != nullptr))
      out.view_path = mark;
    return out;
  };
  return mapped(value, marking);
}

/// They come before those of the views below, which only an INSERT falls back on.
void bind_view_defaults(Binder& binder, const sql::View& view, Change::Verb verb, UpdatableView& changed) {
  const std::vector<std::string>& texts = sql::query_of(view).options.defaults;
  std::vector<Column>& all = changed.rows.defaults;
  if (verb != Change::Verb::insert) all.clear();
  for (size_t i = 0; i < std::min(texts.size(), changed.rows.columns.size()); ++i) {
    const Column& column = changed.rows.columns[i];
    if (texts[i].empty() || (verb != Change::Verb::insert && column.value.op != Op::column)) continue;
    const auto tree = Tree::of(fmt::format("SELECT {}", texts[i]));
    if (!tree) stop(tree.error());
    Scope none;
    Value value = binder.view_expression(tree->root()["targetList"].at(0)["val"], none, texts[i]);
    all.insert(all.begin(), {column_behind(column, *changed.table).name, std::move(value)});
  }
}

/// nullopt: it cannot be changed.
std::optional<UpdatableView> table_behind(Binder& binder, const sql::View& view, Change::Verb verb, size_t depth) {
  constexpr size_t depth_max = 16;
  const sql::Schema& schema = binder.context.schema;
  std::optional<UpdatableView> out;
  // In a trigger's body SQLite decides each time.
  if (binder.context.is_stored() || has_trigger_for(view, verb, schema)) {
    out =
        UpdatableView{std::make_shared<const sql::Table>(view_as_table(schema, view.name, binder.context.columns_of_view(view)))};
    out->rows = changed_source(binder, *out->table);
    bind_view_defaults(binder, view, verb, *out);
    return out;
  }
  if (const auto can = sql::can_evaluate(view); !can) stop("0A000", can.error().message);  // SV2
  const auto tree = binder.context.query_of_view(view);
  if (!tree || depth == depth_max || !shows_one_relation(tree->root())) return std::nullopt;
  const Node &query = tree->root(), &relation = query["fromClause"].at(0);
  const std::string name = Context{schema}.stored_name(relation["schemaname"].text(), relation["relname"].text());
  const sql::Table* const table = schema.find_table(name);
  if (const sql::View* const inner = changed_view_named(schema, name)) out = table_behind(binder, *inner, verb, depth + 1);
  else if (table != nullptr && !table->text && !sql::Sequence::of(*table) && schema.find_object(name + "$query") == nullptr)
    out = changed_table(binder, *table);
  if (!out) return std::nullopt;

  Scope scope{.sources = {std::exchange(out->rows, {.name = view.name, .id = out->table->name, .is_view = true})}};
  Source& below = scope.sources.front();
  below.name = (relation["alias"] ? relation["alias"]["aliasname"] : relation["relname"]).text();
  for (size_t i = 0; i < std::min(relation["alias"]["colnames"].size(), below.columns.size()); ++i)
    below.columns[i].name = relation["alias"]["colnames"].at(i).text();
  const auto read = [&](const Node& node) { return with_rights_of(binder, view, binder.view_expression(node, scope, view.sql)); };
  std::optional<Value> condition;
  if (const Node& where = query["whereClause"]) condition = as_condition(binder, read(where));
  if (verb != Change::Verb::insert && means_no_rows(relation, table)) condition = truth_constant(false);
  std::vector<Column>& columns = out->rows.columns;
  for (const Node& target : query["targetList"]) {
    if (target["val"]["fields"].back().is("A_Star")) columns.insert(columns.end(), below.columns.begin(), below.columns.end());
    else columns.push_back({"", as_one_value(resolved(binder, read(target["val"])))});
  }
  const std::vector<NamedKind> names = binder.context.columns_of_view(view);
  const bool has_window = std::ranges::any_of(columns, [](const Column& one) { return one.value.has(Trait::window); });
  if (names.size() != columns.size() || scope.aggregates > 0 || has_window) return std::nullopt;
  for (size_t i = 0; i < names.size(); ++i) columns[i].name = names[i].name;
  out->views.insert(out->views.begin(), {&view, columns, std::move(condition)});
  out->rows.defaults = std::move(below.defaults);
  bind_view_defaults(binder, view, verb, *out);
  return out;
}

UpdatableView updatable_view(Binder& binder, const sql::View& view, Change::Verb verb) {
  try {
    if (auto found = table_behind(binder, view, verb, 0)) return *std::move(found);
  } catch (const Refusal& refusal) {
    if (!refusal.error.sqlstate.starts_with("42")) throw;
  }
  const char* const words = std::array{"insert into", "update", "delete from"}.at(static_cast<size_t>(verb));
  stop(refuse("55000", fmt::format("cannot {} view \"{}\"", words, view.name),
              fmt::format("change its table, or give it an INSTEAD OF {} trigger", event_of(verb)))
           .error());
}

Change::Policy policy_of(const Node& relation) {
  const auto* const mark =
      std::ranges::find(conflict_marks, relation[relation["catalogname"] ? "catalogname" : "schemaname"].text());
  return mark == conflict_marks.end() ? Change::Policy::none : static_cast<Change::Policy>(mark - conflict_marks.begin() + 1);
}

}  // namespace

ChangedViews bind_changed_relation(Binder& binder, const Node& relation, Change& change, Scope& scope) {
  const Context& context = binder.context;
  change.policy = policy_of(relation);
  const bool has_space = change.policy == Change::Policy::none || relation["catalogname"];
  const std::string_view name = relation["relname"].text();
  if (!relation["schemaname"] && binder.variables != nullptr && binder.variables->table(name))
    stop("0A000", fmt::format("relation \"{}\" cannot be the target of a modifying statement", name), relation.offset());
  const std::string own = context.stored_name(has_space ? relation["schemaname"].text() : "", name);
  const sql::View* const view = context.columns_of_view ? changed_view_named(context.schema, own) : nullptr;
  const sql::Table* const table = context.schema.find_table(own);
  if (table == nullptr && view == nullptr) stop("42P01", fmt::format("relation \"{}\" does not exist", own), relation.offset());
  UpdatableView found = view != nullptr ? updatable_view(binder, *view, change.verb) : changed_table(binder, *table);
  change.table = found.table;
  change.target = change.table->name;
  if (own != name) found.rows.name = name;
  if (change.table->text) found.rows.table = 0;
  add_source(binder, std::move(found.rows), relation["alias"], scope);
  if (context.resolutions != nullptr)  // without an alias, its name qualifies columns as that of a policy's row does
    context.resolutions->add_relation(relation["alias"] ? &relation : nullptr, own, scope.sources.back());
  return std::move(found.views);
}

std::optional<std::vector<bool>> writable_columns(Binder& binder, const sql::View& view, Change::Verb verb,
                                                  bool with_triggers) try {
  const UpdatableView found = updatable_view(binder, view, verb);
  const auto is_for_verb = [&](const sql::Trigger* one) { return descriptor_of(*one).event == event_of(verb); };
  if (found.table->id == 0 && !with_triggers &&
      std::ranges::none_of(binder.context.schema.rules_of(found.table->name), is_for_verb))
    return std::nullopt;
  std::vector<bool> out;
  for (const Column& column : found.rows.columns) out.push_back(column.value.op == Op::column && !column.value.is_hidden());
  return verb == Change::Verb::erase || std::ranges::count(out, true) > 0 ? std::optional{out} : std::nullopt;
} catch (const Refusal&) {
  return std::nullopt;
}

const sql::Column& column_behind(const Column& column, const sql::Table& table) {
  if (column.value.op != Op::column || column.value.is_hidden())
    stop("0A000", fmt::format("cannot change column \"{}\", which the view computes", column.name));
  return table.columns.at(column.value.place());
}

const sql::Column& changed_column(const sql::Table& table, const Node& target, const Scope& scope) {
  static const sql::Column rowid{.name = "rowid", .type = "bigint", .default_sql = {}, .missing = {}};
  const std::string_view name = target["name"].text();
  const Source& rows = scope.sources.front();
  if (rows.is_view) {
    if (const Column* const shown = find_column({&rows, 1}, name, target.offset())) return column_behind(*shown, table);
  } else if (const sql::Column* const column = table.find_column(name); column != nullptr || name == rowid.name) {
    return column != nullptr ? *column : rowid;
  }
  stop("42703", fmt::format("column \"{}\" of relation \"{}\" does not exist", name, rows.is_view ? rows.name : table.name),
       target.offset());
}

const Value* view_default(const Scope& scope, const sql::Column& column) {
  const std::vector<Column>& all = scope.sources.front().defaults;
  const auto found = std::ranges::find(all, column.name, &Column::name);
  return found != all.end() ? &found->value : nullptr;
}

}  // namespace ddb::pg::queries
