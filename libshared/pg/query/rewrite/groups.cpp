#include "pg/query/rewrite/groups.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <numeric>

#include "base/assert.hpp"
#include "pg/query/rewrite/comparisons.hpp"
#include "pg/query/rewrite/forms.hpp"
#include "pg/query/rewrite/frame.hpp"
#include "pg/query/rewrite/results.hpp"
#include "pg/query/rewrite/volatility.hpp"
#include "pg/query/tree/build.hpp"
#include "pg/query/tree/constants.hpp"
#include "pg/query/tree/correlation.hpp"
#include "pg/query/tree/walk.hpp"

namespace ddb::pg::queries {

namespace {

Value as_group_key(const Value& key) { return resembles_place(key) ? null_value() : ordered(key); }

bool has_own_aggregate(const Value& value) {
  if (value.own.has(Trait::aggregate)) return value.source.empty();
  return value.has(Trait::aggregate) && std::ranges::any_of(value.operands, has_own_aggregate);
}

/// True for a node that the SELECT which makes the groups cannot compute.
bool needs_finished_groups(const Value& value, const Frame& frame) {
  const auto has_it = [&](const Value& key) { return any_node(key, [&](const Value& part) { return same(part, value); }); };
  switch (value.op) {
    case Op::grouping: return true;
    case Op::row_call: return std::ranges::none_of(frame.bound.group, has_it);  // SQLite would join its rows before it aggregates
    case Op::quantified:  // its last operand moves into a subquery, and so does a test that is no comparison
      return (value.symbol == Operator::none ? value : value.operands[value.operands.size() - 1]).has(Trait::aggregate);
    default: return value.clauses && !value.source.empty() && frame.has_source(value.source);  // an aggregate within a subquery
  }
}

/// Returns the query of one grouping set. count(*) makes a row even of none.
Select set_query(const Rewriter& rewriter, const Groups& groups, size_t number, Select rows) {
  const std::vector<size_t>& set = groups.sets[number];
  for (size_t place = 0; place < groups.columns.size(); ++place) {
    Value value = groups.columns[place];
    if (place < groups.keys && std::ranges::count(set, place) == 0) {
      value = null_value();
    } else if (place < groups.keys && reads_outer(value, rows.from)) {  // SQLite takes such a key only by its place
      value = ordered(std::move(value));
      rows.group.push_back(integer_constant(static_cast<int64_t>(place) + 1));
    } else if (place < groups.keys) {
      rows.group.push_back(as_group_key(value));
    }
    rows.targets.push_back({groups.column(place).name, as_result(rewriter, std::move(value))});
  }
  rows.targets.push_back({set_column, integer_constant(static_cast<int64_t>(number))});
  rows.targets.push_back({"", with_clauses(call("count", oid::int8, {star_value()}))});
  rows.aggregates = true;
  return rows;
}

/// Gives the query the columns as its results.
Select with_group_columns(Select rows, const Groups& columns) {
  for (const Value& value : columns.columns) rows.targets.push_back({columns.column(rows.targets.size()).name, value});
  rows.targets.push_back({set_column, integer_constant(0)});
  return rows;
}

/// Has `input` compute all that the value needs of a single row.
Value read_from_input(Groups& input, const Value& value) {
  if (!value.has(Trait::aggregate)) return value.has(Trait::column) || value.varies() ? input.lift(value) : value;
  return mapped(value, {.value = [&](const Value& part) { return read_from_input(input, part); }});
}

/// All grouping sets have to see the same volatile rows. Returns a part of WITH that keeps them, and makes `groups` and `rows` read it.
Common kept_input(Groups& groups, Select& rows) {
  Groups input{.id = groups.id + "_input"};
  for (Value& value : groups.columns) value = read_from_input(input, value);
  Select all = with_group_columns(std::move(rows), input);
  rows = {.from = {From{.shape = From::Shape::common, .id = input.id, .name = input.id}}};
  return {.name = input.id, .id = input.id, .query = shared(std::move(all)), .storage = Common::Storage::materialized};
}

size_t place_of_key(const Select& bound, const Value& value) {
  return static_cast<size_t>(std::ranges::find_if(bound.group, [&](const Value& key) { return same(key, value); }) -
                             bound.group.begin());
}

}  // namespace

bool needs_groups(const Rewriter& rewriter) {
  const Select& bound = rewriter.frame->bound;
  if (!bound.aggregates) return false;
  const auto is_hard_key = [&](const Value& key) { return key.varies() || reads_outer(key, bound.from); };
  if (!bound.sets.empty() || std::ranges::any_of(bound.group, is_hard_key)) return true;
  // SQLite aggregates only if GROUP BY or a result says so.
  if (bound.group.empty() && std::ranges::none_of(bound.targets, has_own_aggregate, &Target::value)) return true;
  const auto needs_them = [&](const Value& clause) {
    return any_node(clause, [&](const Value& value) { return needs_finished_groups(value, *rewriter.frame); });
  };
  return std::ranges::any_of(bound.targets, needs_them, &Target::value) ||
         std::ranges::any_of(bound.order, needs_them, &SortKey::value) || (bound.having && needs_them(*bound.having));
}

std::vector<Value> rewrite_group_by(Rewriter& rewriter) {
  std::vector<Value> out;
  for (const Value& key : rewriter.frame->bound.group)
    out.push_back(as_group_key(in_one_form(rewriter, resolved(rewriter, rewriter.value(key)))));
  return out;
}

void begin_groups(Rewriter& rewriter) {
  Frame& frame = *rewriter.frame;
  Groups groups{.id = rewriter.aliases.add("pg_groups"), .keys = frame.bound.group.size(), .sets = frame.bound.sets};
  if (groups.sets.empty() && frame.bound.aggregates) {
    std::vector<size_t>& all = groups.sets.emplace_back(groups.keys);
    std::iota(all.begin(), all.end(), 0);
  }
  for (const Value& key : frame.bound.group) groups.columns.push_back(resolved(rewriter, rewriter.value(key)));
  std::vector<Value*> varying;
  for (Value& key : groups.columns)
    if (key.varies() && frame.row_functions.empty()) varying.push_back(&key);
  compute_once(rewriter, varying, frame.once);
  frame.groups = std::move(groups);
}

From groups_source(const Rewriter& rewriter, Select rows) {
  Groups groups = *rewriter.frame->groups;
  if (groups.sets.empty()) return subquery_source(with_group_columns(std::move(rows), groups), groups.id);
  Select all{.shape = Select::Shape::compound};
  if (groups.sets.size() > 1 && (effects_of(rows).varies() || std::ranges::any_of(groups.columns, &Value::varies)))
    all.with.push_back(kept_input(groups, rows));
  for (size_t number = 0; number < groups.sets.size(); ++number)
    all.terms.push_back({.query = shared(set_query(rewriter, groups, number, rows)), .all = true});
  all.targets = all.terms.front().query->targets;
  return subquery_source(groups.sets.size() == 1 ? *all.terms.front().query : all, groups.id);
}

std::optional<Value> repeated_key(const Rewriter& rewriter, const Value& bound) {
  if (bound.op <= Op::star) return std::nullopt;  // a constant is no key here, and a column finds its own
  for (const Frame* frame = rewriter.frame; frame != nullptr; frame = frame->outer) {
    if (!frame->reads_groups() || (frame != rewriter.frame && (bound.varies() || !bound.has(Trait::column)))) continue;
    if (const size_t place = place_of_key(frame->bound, bound); place < frame->groups->keys) return frame->groups->column(place);
  }
  return std::nullopt;
}

Value rewrite_grouping(const Rewriter& rewriter, const Value& bound) {
  const Frame* const owner = owner_of(rewriter, bound.source);
  if (owner == nullptr || !owner->reads_groups()) stop("42803", "grouping operations are not allowed here", bound.offset);
  const Frame& frame = *owner;
  std::vector branches{column_value(frame.groups->id, set_column)};
  for (int64_t number = 0; const std::vector<size_t>& set : frame.groups->sets) {
    int64_t bits = 0;
    for (const Value& key : bound.operands)
      bits = bits * 2 + (std::ranges::count(set, place_of_key(frame.bound, key)) == 0 ? 1 : 0);
    branches.push_back(integer_constant(number++));
    branches.push_back(integer_constant(bits));
  }
  return case_of(bound.kind, std::move(branches));
}

}  // namespace ddb::pg::queries
