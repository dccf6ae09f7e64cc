#include "pg/query/bind/sources.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "pg/parse/dialect_marks.hpp"
#include "pg/query/bind/comparisons.hpp"
#include "pg/query/bind/conversions.hpp"
#include "pg/query/bind/operators.hpp"
#include "pg/query/bind/relations.hpp"
#include "pg/query/bind/resolutions.hpp"
#include "pg/query/bind/results.hpp"
#include "pg/query/bind/row_functions.hpp"
#include "pg/query/bind/row_hashes.hpp"
#include "pg/query/tree/build.hpp"
#include "pg/query/tree/walk.hpp"

namespace ddb::pg::queries {

namespace {

From bind_derived(Binder& binder, const Node& item, Scope& scope, Source& source) {
  Select inner = binder.query(item["subquery"], item["lateral"] ? &scope : scope.outer);
  resolve_results(binder, inner);
  source.id = binder.aliases.add(item["alias"] ? item["alias"]["aliasname"].text() : "pg_from");  // optional since PostgreSQL 16
  source.stars = {source.id};
  source.has_hidden = inner.is_open();
  if (source.has_hidden && item["lateral"]) unsupported("LATERAL with * of a table that does not exist", item.offset());
  source.columns.reserve(inner.targets.size());
  for (size_t i = 0; const std::string& name : inner.names()) {
    const Target& target = inner.targets[i++];
    if (!source.has_hidden || (!target.is_open() && name == target.name)) source.add(target.name, target.value.kind, name);
  }
  return subquery_source(std::move(inner), source.id);
}

/// Returns all of one side of a join that can be named without a table. A side has one such source.
Source visible_columns(std::span<const Source> side) { return {.columns = side.back().columns, .stars = side.back().stars}; }

void make_optional(std::span<Source> side) {
  for (Source& source : side) {
    source.optional = true;
    for (Column& column : source.columns) column.value.kind.nullable = true;
  }
}

/// True if the condition has `column = ...` for a column of this source, and so rejects a row of NULLs.
bool equates_column_of(const Value& condition, const SourceId& id) {
  return std::ranges::any_of(condition.operands, [&](const Value& part) {
    if (condition.symbol == Operator::logical_and) return equates_column_of(part, id);
    return condition.op == Op::comparison && condition.symbol == Operator::equal && part.op == Op::column && part.source == id;
  });
}

/// For a join with a side whose columns are not known yet. Names that may be merged are left for SQLite to resolve.
void leave_merging_to_sqlite(const Node& item, From& join, Source& left, Source& right) {
  join.natural = bool{item["isNatural"]};
  for (const Node& name : item["usingClause"]) join.merged.emplace_back(name.text());
  const auto may_be_merged = [&](const Column& column) {
    return join.natural || std::ranges::count(join.merged, column.name) > 0;
  };
  for (Source* const side : {&left, &right}) std::erase_if(side->columns, may_be_merged);
}

Value merged_column(Binder& binder, From::Join type, std::vector<Value> both) {
  if (type == From::Join::full) {
    Kind kind = unify(binder, both);
    return completed({.op = Op::pick, .kind = std::move(kind), .name = "coalesce", .operands = std::move(both)});
  }
  const Kind kind = common(binder, both);
  const auto is_common = [&](const Value& side) { return side.type() == kind.type && side.kind.modifier == kind.modifier; };
  const bool takes_right = type == From::Join::right || (type == From::Join::inner && !is_common(both[0]) && is_common(both[1]));
  return convert(binder, both[takes_right ? 1 : 0], kind.type);
}

/// Takes the columns of USING out of both sides, gives the join its condition, and returns the merged columns.
std::vector<Column> merge_columns(Binder& binder, const Node& item, From& join, Source& left, Source& right) {
  std::vector<std::string> names;
  for (const Node& name : item["usingClause"]) names.emplace_back(name.text());
  for (const Column& column : left.columns)
    if (item["isNatural"] && std::ranges::count(right.columns, column.name, &Column::name) > 0) names.push_back(column.name);
  const auto take = [&](Source& side, const std::string& name) {
    const Column* const column = find_column({&side, 1}, name, std::string_view::npos);
    if (column == nullptr)
      stop("42703", fmt::format("column \"{}\" specified in USING clause does not exist in both tables", name));
    Value value = column->value;
    side.columns.erase(side.columns.begin() + (column - side.columns.data()));
    if (binder.context.resolutions != nullptr) binder.context.resolutions->add_merged(value);
    return value;
  };
  std::vector<Column> out;
  std::vector<Value> equalities;
  for (const std::string& name : names) {
    std::vector both{take(left, name), take(right, name)};
    equalities.push_back(apply_operator(binder, "=", both[0], both[1], std::string_view::npos));
    out.push_back({name, merged_column(binder, join.join, std::move(both))});
  }
  join.on = conjunction(std::move(equalities));
  return out;
}

/// Adds the source that a join is. Its sides are those of the scope from `begin` and from `middle` on.
void add_joined(Binder& binder, const Node& item, From& join, Scope& scope, size_t begin, size_t middle) {
  const std::span<Source> both = std::span{scope.sources}.subspan(begin);
  Source left = visible_columns(both.first(middle - begin)), right = visible_columns(both), all;
  const bool merges = item["isNatural"] || item["usingClause"];
  if (merges && binder.context.awaits_tables && std::ranges::count(both, 0, &Source::table) > 0) {
    leave_merging_to_sqlite(item, join, left, right);
    all.stars = {""};
  } else if (merges) {
    all.columns = merge_columns(binder, item, join, left, right);
  } else if (!left.stars.empty() && !right.stars.empty()) {
    all.stars = left.stars;
    all.stars.insert(all.stars.end(), right.stars.begin(), right.stars.end());
  }
  // A found_column would keep SQLite from using an index.
  if (join.join == From::Join::left && join.on && equates_column_of(*join.on, join.right->id)) both.back().has_null_rows = false;
  for (Source& one : both) one.joined = true;
  if (item["alias"]) std::ranges::move(both, std::back_inserter(scope.hidden)), scope.sources.resize(begin);
  if (const Node& alias = item["join_using_alias"]) add_source(binder, {.columns = all.columns, .joined = true}, alias, scope);
  all.columns.reserve(all.columns.size() + left.columns.size() + right.columns.size());
  for (Source* const side : {&left, &right}) std::ranges::move(side->columns, std::back_inserter(all.columns));
  add_source(binder, std::move(all), item["alias"], scope);
}

From bind_join(Binder& binder, const Node& item, Scope& scope) {
  using enum From::Join;
  static constexpr std::pair<std::string_view, From::Join> outer_joins[]{
      {"JOIN_LEFT", left}, {"JOIN_RIGHT", right}, {"JOIN_FULL", full}};
  const bool has_condition = item["quals"] || item["isNatural"] || item["usingClause"];
  From out{.shape = From::Shape::join,
           .join = look_up(outer_joins, item["jointype"].text()).value_or(has_condition ? inner : cross)};
  const size_t begin = scope.sources.size();
  out.left = std::make_shared<const From>(bind_source(binder, item["larg"], scope));
  const size_t middle = scope.sources.size();
  out.right = std::make_shared<const From>(bind_source(binder, item["rarg"], scope));
  if (out.join == left || out.join == full) make_optional(std::span{scope.sources}.subspan(middle));
  if (out.join == right || out.join == full) make_optional(std::span{scope.sources}.subspan(begin, middle - begin));
  if (const Node& quals = item["quals"]) {
    const size_t visible = std::exchange(scope.first_visible, begin);
    out.on = bind_condition(binder, quals, scope);
    scope.first_visible = visible;
  }
  add_joined(binder, item, out, scope, begin, middle);
  return out;
}

}  // namespace

From bind_source(Binder& binder, const Node& item, Scope& scope) {
  const Descent descent{binder.limits};
  if (item.is("JoinExpr")) return bind_join(binder, item, scope);
  const bool not_indexed = item["method"].back().text() == sqlite_mark;
  const Node& given = item.is("RangeTableSample") ? item["relation"] : item;
  if (!given.is("RangeVar") && !given.is("RangeSubselect") && !given.is("RangeFunction")) unsupported("XMLTABLE", item.offset());
  Source source;
  From out = given.is("RangeVar")         ? bind_relation(binder, given, source)
             : given.is("RangeSubselect") ? bind_derived(binder, given, scope, source)
                                          : bind_function_source(binder, given, scope, source);
  out.not_indexed = not_indexed;
  if (not_indexed) item["args"].skip();
  else if (item.is("RangeTableSample")) out = bind_sample(binder, item, std::move(out), source, scope);
  source.has_null_rows = !given.is("RangeFunction") &&
                         std::ranges::all_of(source.columns, [](const Column& one) { return one.value.kind.nullable; });
  add_source(binder, std::move(source), given["alias"], scope);
  return out;
}

std::vector<From> bind_from(Binder& binder, const Node& list, Scope& scope) {
  std::vector<From> out;
  for (const Node& item : list) out.push_back(bind_source(binder, item, scope));
  return out;
}

void add_source(Binder& binder, Source source, const Node& alias, Scope& scope) {
  if (alias) source.name = alias["aliasname"].text();
  const Node& names = alias["colnames"];
  if (names.size() > source.columns.size())
    stop("42P10", fmt::format("table \"{}\" has {} columns available but {} columns specified", source.name,
                              source.columns.size(), names.size()));
  for (size_t i = 0; i < names.size(); ++i) {
    if (source.type != oid::record) source.fields.push_back(source.columns[i].name);
    source.columns[i].name = names.at(i).text();
  }
  if (names) source.stars.clear();
  if (!source.name.empty() && std::ranges::count(scope.sources, source.name, &Source::name) > 0)
    stop("42712", fmt::format("table name \"{}\" specified more than once", source.name));
  if (binder.context.resolutions != nullptr) ++binder.context.resolutions->sources;
  scope.sources.push_back(std::move(source));
}

}  // namespace ddb::pg::queries
