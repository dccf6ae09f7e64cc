#include "pg/query/bind/grouping.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "pg/query/bind/aggregates.hpp"
#include "pg/query/bind/conversions.hpp"
#include "pg/query/bind/partitions.hpp"
#include "pg/query/bind/resolutions.hpp"
#include "pg/query/tree/walk.hpp"

namespace ddb::pg::queries {

namespace {

using KeySets = std::vector<std::vector<size_t>>;

constexpr size_t key_sets_max = 64;  // each is a query of its own
constexpr const char* not_a_group_key = "arguments to GROUPING must be grouping expressions of the associated query level";

void check_set_count(size_t sets) {
  if (sets > key_sets_max) stop("54001", fmt::format("more than {} groupings are not supported", key_sets_max));
}

/// Returns the union of each of `some` with each of `others`.
KeySets crossed(const KeySets& some, const KeySets& others) {
  check_set_count(some.size() * others.size());
  KeySets out;
  for (const auto& one : some) {
    for (const auto& other : others) {
      out.push_back(one);
      out.back().insert(out.back().end(), other.begin(), other.end());
    }
  }
  return out;
}

/// A key may name a result by its number, or by a name that no column has. nullptr: it names none.
Target* grouped_result(const Node& key, Select& select, const Scope& scope) {
  if (key.is("A_Const")) {
    const int64_t place = key["ival"].number();
    if (place < 1 || place > std::ssize(select.targets)) stop("42P10", "GROUP BY position is not in select list", key.offset());
    return &select.targets[static_cast<size_t>(place) - 1];
  }
  const std::string_view name = key["fields"].at(0).text();
  if (key["fields"].size() != 1 || find_column(scope.sources, name, key.offset()) != nullptr) return nullptr;
  const auto found = std::ranges::find(select.targets, name, &Target::name);
  return found == select.targets.end() ? nullptr : &*found;
}

/// Returns its place in Select::group. Two results are two keys, even if they compute the same.
size_t add_group_key(Binder& binder, const Node& key, Select& select, Scope& scope) {
  Target* const result = grouped_result(key, select, scope);
  if (result != nullptr && result->key != SIZE_MAX) return result->key;
  const size_t aggregates = scope.aggregates;
  Value value = result != nullptr ? result->value : binder.expression(key, scope);
  if (!value.is_row()) value = resolved(binder, std::move(value));
  if (result != nullptr ? value.has(Trait::aggregate) && aggregates > 0 : scope.aggregates > aggregates)
    stop("42803", "aggregate functions are not allowed in GROUP BY", value.offset);
  const auto is_it = [&](size_t at) {
    return same(select.group[at], value) && (result == nullptr || std::ranges::count(select.targets, at, &Target::key) == 0);
  };
  size_t place = 0;
  while (place < select.group.size() && !is_it(place)) ++place;
  if (place == select.group.size()) select.group.push_back(value);
  if (result != nullptr) result->key = place;
  return place;
}

KeySets grouping_sets(Binder& binder, const Node& item, Select& select, Scope& scope) {
  const Descent descent{binder.limits};
  if (item.is("RowExpr") && item["row_format"].text() == "COERCE_IMPLICIT_CAST") {  // (a, b) is two keys; ROW(a, b) is one
    KeySets out{{}};
    for (const Node& key : item["args"]) out = crossed(out, grouping_sets(binder, key, select, scope));
    return out;
  }
  if (!item.is("GroupingSet")) return {{add_group_key(binder, item, select, scope)}};
  const std::string_view kind = item["kind"].text();
  KeySets out = kind == "GROUPING_SET_SETS" ? KeySets{} : KeySets{{}};
  for (const Node& part : item["content"]) {
    KeySets own = grouping_sets(binder, part, select, scope);
    if (kind == "GROUPING_SET_CUBE") own.emplace_back(), out = crossed(out, own);
    else if (kind == "GROUPING_SET_ROLLUP") out.insert(out.begin(), crossed({out.front()}, own).front());
    else out.insert(out.end(), own.begin(), own.end());
    check_set_count(out.size());
  }
  return out;
}

class GroupingCheck {
 public:
  GroupingCheck(const Context& context, const Select& select, const Scope& scope)
      : context_{context}, select_{select}, scope_{scope} {}

  void check(const Value& value) const {
    const auto check_subquery = [&](const Select& inner) {
      return walk(inner, {.value = [&](const Value& one) { return visit(one, true); }}), false;
    };
    walk(value, {.value = [&](const Value& one) { return visit(one, false); }, .select = check_subquery});
  }

 private:
  /// False: nothing below the node needs a check.
  bool visit(const Value& value, bool in_subquery) const {
    const Source* const source = value.source.empty() ? nullptr : scope_.source_with(value.source);
    if (value.op == Op::grouping && (value.source.empty() ? !in_subquery : source != nullptr)) {
      for (const Value& argument : value.operands)
        if (!is_key(argument)) stop("42803", not_a_group_key, argument.offset);
      return false;
    }
    if (!context_.strictness.is_of_client() && context_.resolutions == nullptr)
      return value.has(Trait::aggregate) || value.has(Trait::subquery);
    if (value.clauses && !value.clauses->window) return in_subquery && source == nullptr;
    if (is_key(value) && (!in_subquery || value.op == Op::column)) return false;
    if (value.op != Op::column || source == nullptr || value.is_hidden()) return true;
    if (has_grouped_key(*source)) {
      if (context_.resolutions != nullptr) context_.resolutions->grouped_keys.insert(source->table);
      return true;
    }
    if (!context_.strictness.is_of_client() || context_.strictness.allows(sql::Leniency::ungrouped_column)) return true;
    stop("42803",
         fmt::format("column \"{}.{}\" must appear in the GROUP BY clause or be used in an aggregate function", source->name,
                     source->columns.at(value.place()).name),
         value.offset);
  }
  bool is_key(const Value& value) const {
    return std::ranges::any_of(select_.group, [&](const Value& key) { return same(key, value); });
  }
  bool has_grouped_key(const Source& source) const {
    if (!context_.schema.tables.contains(source.table)) return source.table == system_table;  // whose keys are not known
    const sql::Table& table = context_.schema.tables.at(source.table);
    const auto is_grouped = [&](const sql::KeyColumn& key) {
      return is_key(source.columns.at(table.position(key.column)).value);
    };
    return !primary_key_of(table).empty() && std::ranges::all_of(primary_key_of(table), is_grouped);
  }

  const Context& context_;
  const Select& select_;
  const Scope& scope_;
};

}  // namespace

bool has_grouping_sets(const Node& node) {
  return std::ranges::any_of(node["groupClause"], [](const Node& item) { return item.is("GroupingSet"); });
}

void bind_group_by(Binder& binder, const Node& node, Select& select, Scope& scope) {
  if (!node["groupClause"]) return;
  KeySets sets{{}};
  for (const Node& item : node["groupClause"]) sets = crossed(sets, grouping_sets(binder, item, select, scope));
  for (auto& set : sets) std::ranges::sort(set), set.erase(std::ranges::unique(set).begin(), set.end());
  if (node["groupDistinct"]) std::ranges::sort(sets), sets.erase(std::ranges::unique(sets).begin(), sets.end());
  if (has_grouping_sets(node)) select.sets = std::move(sets);
  // Only by its place does a result tell a key from an equal constant or parameter.
  for (size_t place = 0; place < select.group.size(); ++place) {
    const Value& key = select.group[place];
    if (key.op > Op::parameter || std::ranges::count(select.targets, place, &Target::key) > 0) continue;
    const auto is_it = [&](const Target& one) { return one.key == SIZE_MAX && same(one.value, key); };
    if (const auto result = std::ranges::find_if(select.targets, is_it); result != select.targets.end()) result->key = place;
  }
  for (Target& target : select.targets) {
    if (select.sets.empty() && !target.value.varies()) target.key = SIZE_MAX;
    if (target.key != SIZE_MAX) target.value = select.group[target.key];
    if (select.sets.size() > 1) target.value.kind.nullable = true;
  }
}

Value bind_grouping(Binder& binder, const Node& node, Scope& scope) {
  constexpr size_t arguments_max = 31;
  if (scope.select == nullptr) stop("42803", not_a_group_key, node.offset());
  if (node["args"].size() > arguments_max) stop("54023", "GROUPING must have fewer than 32 arguments", node.offset());
  Value out{
      .op = Op::grouping, .kind = {.type = oid::int4, .nullable = false}, .operands = bind_list(binder, node["args"], scope)};
  out.own |= Trait::aggregate;
  out = completed(std::move(out));
  count_in_owner(out, scope);
  return out;
}

void check_groups(const Binder& binder, const Select& select, const Scope& scope) {
  const GroupingCheck groups{binder.context, select, scope};
  for (const Target& target : select.targets) groups.check(target.value);
  if (select.having) groups.check(*select.having);
  for (const SortKey& key : select.order) groups.check(key.value);
}

}  // namespace ddb::pg::queries
