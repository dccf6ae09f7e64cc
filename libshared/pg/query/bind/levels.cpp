#include "pg/query/bind/levels.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "pg/query/tree/build.hpp"
#include "pg/query/tree/walk.hpp"

namespace ddb::pg::queries {

namespace {

bool is_group_key(const Select& select, const Value& value) {
  return value.op > Op::parameter && std::ranges::any_of(select.group, [&](const Value& key) { return same(key, value); });
}

/// True if the test holds for a node of the query's results or sort keys, outside of its group keys and subqueries.
bool has_result_node(const Select& select, const ValueTest& test) {
  bool found = false;
  const Visitor visitor{
      .value = [&](const Value& value) { return !is_group_key(select, value) && !(found = found || test(value)); },
      .select = [](const Select&) { return false; }};
  for (const Target& target : select.targets) walk(target.value, visitor);
  for (const SortKey& key : select.order) walk(key.value, visitor);
  return found;
}

class LowerLevel {
 public:
  LowerLevel(Select rows, SourceId id, const Scope& scope) : rows_{std::move(rows)}, id_{std::move(id)}, scope_{scope} {}

  /// Returns the column that has the value. `key`: as Target::key.
  Value column_for(Value value, size_t key = SIZE_MAX) {
    if (value.op != Op::column) value.source.clear();  // an aggregate is no longer within a subquery
    const auto is_it = [&](const Target& one) {
      return one.key == key && same(one.value, value) && (!value.varies() || one.value.offset == value.offset);
    };
    const auto place = std::ranges::find_if(rows_.targets, is_it) - rows_.targets.begin();
    const std::string name = fmt::format("c{}", place);
    if (place == std::ssize(rows_.targets)) rows_.targets.push_back({.name = name, .value = value, .key = key});
    return column_value(id_, name, value.kind, static_cast<int32_t>(place));
  }

  /// Replaces the columns, group keys, aggregates and window functions of the query.
  Value above(const Value& value, bool in_subquery = false) {
    const bool is_own = !value.source.empty()
                            ? scope_.source_with(value.source) != nullptr
                            : !in_subquery && (value.clauses || value.op == Op::grouping || is_group_key(rows_, value));
    if (is_own) return column_for(value);
    const Mapper within{.value = [this](const Value& one) { return above(one, true); }};
    return mapped(value, {.value = [&](const Value& one) { return above(one, in_subquery); },
                          .select = [&](const Select& inner) { return mapped(inner, within); }});
  }

  From source() && { return subquery_source(std::move(rows_), id_); }

 private:
  Select rows_;
  const SourceId id_;
  const Scope& scope_;
};

}  // namespace

Select in_levels(Binder& binder, Select select, const Scope& scope, bool is_sorted) {
  if (!select.windows && select.distinct_keys == 0) return select;
  const auto is_row_call = [](const Value& value) { return value.op == Op::row_call; };
  const bool expands = has_result_node(select, is_row_call);
  // With ORDER BY, PostgreSQL expands the rows that DISTINCT ON has left, unless a key needs them.
  const bool is_distinct_first =
      expands && is_sorted && select.distinct_keys > 0 &&
      std::ranges::none_of(select.order, [](const SortKey& key) { return key.value.has(Trait::row_call); });
  const auto moves_window = [](const Value& value) {
    return (value.query || value.op == Op::quantified) && value.has(Trait::window);
  };
  const bool has_moved_window = has_result_node(select, moves_window);
  if (!is_distinct_first && !(select.windows && expands) && !has_moved_window) return select;
  // Rows that a window needs are expanded first, as in one level.
  if (has_result_node(select, [](const Value& value) { return value.clauses && value.has(Trait::row_call); })) {
    if (has_moved_window)
      unsupported("a function that returns rows within this window", std::string_view::npos, "call it in FROM");
    return select;
  }

  Select out{
      .distinct = std::exchange(select.distinct, false), .targets = std::exchange(select.targets, {}), .order = select.order};
  if (!is_distinct_first) out.distinct_keys = std::exchange(select.distinct_keys, 0), select.order.clear();
  else if (has_moved_window)
    unsupported("this window beside DISTINCT ON and a function that returns rows", std::string_view::npos);
  for (SortKey& key : select.order) key.target = SIZE_MAX;
  LowerLevel lower{std::move(select), binder.aliases.add("pg_level"), scope};
  for (Target& target : out.targets) {
    target.value = target.key != SIZE_MAX ? lower.column_for(target.value, target.key) : lower.above(target.value);
    target.key = SIZE_MAX, target.star_size = 0;
  }
  for (SortKey& key : out.order) key.value = key.target != SIZE_MAX ? out.targets[key.target].value : lower.above(key.value);
  out.from.push_back(std::move(lower).source());
  return out;
}

}  // namespace ddb::pg::queries
