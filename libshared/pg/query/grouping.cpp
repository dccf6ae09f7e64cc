#include "pg/query/grouping.hpp"

#include "pg/query/comparisons.hpp"
#include "pg/query/writers.hpp"

namespace ddb::pg::queries {

namespace {

using KeySets = std::vector<std::vector<size_t>>;

constexpr size_t key_sets_max = 64;  // each is a query of its own

void check_count(size_t sets) {
  if (sets > key_sets_max) stop("54001", fmt::format("more than {} groupings are not supported", key_sets_max));
}

/// Each of one with each of the other.
KeySets crossed(const KeySets& some, const KeySets& others) {
  check_count(some.size() * others.size());
  KeySets out;
  for (const auto& one : some) {
    for (const auto& other : others) {
      out.push_back(one);
      out.back().insert(out.back().end(), other.begin(), other.end());
    }
  }
  return out;
}

/// (a, b) is two keys; ROW(a, b) is one.
bool is_key_list(const Node& item) { return item.is("RowExpr") && item["row_format"].text() == "COERCE_IMPLICIT_CAST"; }

/// SQLite would take a number for a place.
std::string key_text(const Value& key) { return key.form == Form::constant ? "NULL" : ordered(key).sql; }

}  // namespace

GroupWriter::GroupWriter(Writers& all)
    : conversions_{all.conversions},
      limits_{all.limits},
      aliases_{all.aliases},
      selects_{all.selects},
      expressions_{all.expressions},
      volatility_{all.volatility} {}

/// A key may name a result by its number, or by a name that no column has. The node is nullptr for a part of a star.
std::pair<const Node*, Value> GroupWriter::group_key(const Node& key, const Node& select, Scope& scope) {
  const std::string_view name =
      key["fields"].size() == 1 && !scope.has_column(key["fields"].at(0).text()) ? key["fields"].at(0).text() : "";
  const Node* meant = &key;
  int64_t place = key["ival"].number();
  for (const Node& item : select["targetList"]) {
    if (place <= 0 && name.empty()) break;
    std::vector<Target> all;
    if (place > 0 && item["val"]["fields"].back().is("A_Star")) selects_.star(item["val"], scope, all);
    if (place > 0 && std::cmp_less_equal(place, all.size())) {
      const Value& column = all[static_cast<size_t>(place) - 1].value;
      if (scope.grouping) scope.grouping->note_key(nullptr, column.sql);
      return {nullptr, column};
    }
    const bool is_named = !name.empty() && (item["name"] ? item["name"].text() : result_name(item["val"])) == name;
    if ((all.empty() && place == 1) || is_named) {
      meant = &item["val"];
      break;
    }
    place -= place > 0 ? std::max<int64_t>(std::ssize(all), 1) : 0;
  }
  if (meant->is("A_Const") && meant == &key) stop("42P10", "GROUP BY position is not in select list", key.offset());
  const size_t aggregates = scope.aggregates;
  Value value = conversions_.resolved(expressions_.expression(*meant, scope));
  if (scope.aggregates > aggregates) stop("42803", "aggregate functions are not allowed in GROUP BY", meant->offset());
  if (scope.grouping) scope.grouping->note_key(meant, value.sql);
  return {meant, std::move(value)};
}

std::string GroupWriter::group_by(const Node& select, Scope& scope) {
  (void)select["groupDistinct"];
  std::string out;
  for (const Node& item : select["groupClause"])
    for (const Node& key : is_key_list(item) ? std::span<const Node>{item["args"]} : std::span{&item, 1})
      append(out, key_text(Comparisons{conversions_}.in_one_form(group_key(key, select, scope).second)));
  if (volatility_.varies(out)) scope.needs_groups = true;
  return out.empty() ? out : " GROUP BY " + out;
}

void GroupWriter::begin_groups(const Node& select, Scope& scope) {
  Groups groups{.alias = aliases_.add("pg_groups"), .sets = {{}}};
  for (const Node& item : select["groupClause"]) groups.sets = crossed(groups.sets, grouping_sets(item, select, groups, scope));
  for (auto& set : groups.sets) std::ranges::sort(set), set.erase(std::ranges::unique(set).begin(), set.end());
  if (select["groupDistinct"])
    std::ranges::sort(groups.sets), groups.sets.erase(std::ranges::unique(groups.sets).begin(), groups.sets.end());
  if (scope.keeps_rows) groups.sets.clear();
  std::vector<Value*> varying;
  for (Value& key : groups.columns)
    if (volatility_.varies(key.sql) && scope.row_calls == 0) varying.push_back(&key);
  scope.once += volatility_.computed_once(varying);
  scope.groups = std::move(groups);
}

KeySets GroupWriter::grouping_sets(const Node& item, const Node& select, Groups& groups, Scope& scope) {
  const Descent descent{limits_};
  if (is_key_list(item)) {
    KeySets out{{}};
    for (const Node& key : item["args"]) out = crossed(out, grouping_sets(key, select, groups, scope));
    return out;
  }
  if (!item.is("GroupingSet")) {
    const auto [node, value] = group_key(item, select, scope);
    // Two results are two keys, even if they compute the same.
    const auto is_result = [&](const Node* key) {
      return std::ranges::any_of(select["targetList"], [&](const Node& one) { return &one["val"] == key; });
    };
    const auto is_other = [&](size_t at) {
      return groups.columns[at].sql != value.sql || (groups.keys[at] != node && is_result(node) && is_result(groups.keys[at]));
    };
    size_t place = 0;
    while (place < groups.columns.size() && is_other(place)) ++place;
    if (place == groups.columns.size()) groups.keys.push_back(node), groups.columns.push_back(value);
    return {{place}};
  }
  const std::string_view kind = item["kind"].text();
  KeySets out = kind == "GROUPING_SET_SETS" ? KeySets{} : KeySets{{}};
  for (const Node& part : item["content"]) {
    KeySets own = grouping_sets(part, select, groups, scope);
    if (kind == "GROUPING_SET_CUBE") own.emplace_back(), out = crossed(out, own);
    else if (kind == "GROUPING_SET_ROLLUP") out.insert(out.begin(), crossed({out.front()}, own).front());
    else out.insert(out.end(), own.begin(), own.end());
    check_count(out.size());
  }
  return out;
}

/// `rows`: FROM and WHERE. A set's number is in pg_set, and count(*) makes a row even of none.
std::string GroupWriter::groups_source(Scope& scope, const std::string& rows) {
  const Groups& groups = *scope.groups;
  const auto is_named_by_place = [&](size_t place) {
    return place < groups.keys.size() && scope.outer != nullptr && scope.outer->is_read_by(groups.columns[place].sql);
  };
  std::string out;
  if (groups.sets.empty()) {
    for (size_t place = 0; place < groups.columns.size(); ++place)
      out += fmt::format("{} AS c{}, ", groups.columns[place].sql, place);
    out = fmt::format("SELECT {}0 AS pg_set{}", out, rows);
  }
  for (size_t number = 0; number < groups.sets.size(); ++number) {
    const std::vector<size_t>& set = groups.sets[number];
    std::string list, keys;
    for (size_t place = 0; place < groups.columns.size(); ++place) {
      const bool is_absent = place < groups.keys.size() && std::ranges::count(set, place) == 0;
      const Value value = is_named_by_place(place) ? ordered(groups.columns[place]) : groups.columns[place];
      const std::string sql = order_of(value.kind).empty() ? without_collation(value).sql : value.sql;
      list += fmt::format("{} AS c{}, ", is_absent ? "NULL" : sql, place);
    }
    for (const size_t place : set)
      append(keys, is_named_by_place(place) ? std::to_string(place + 1) : key_text(groups.columns[place]));
    append(out, fmt::format("SELECT {}{} AS pg_set, count(*){}{}{}", list, number, rows, keys.empty() ? "" : " GROUP BY ", keys),
           " UNION ALL ");
  }
  return fmt::format("({}) AS {}", out, groups.alias);
}

std::optional<size_t> GroupWriter::key_of(const Node& node, Scope& scope) {
  const auto& keys = scope.groups->keys;
  if (const auto itself = std::ranges::find(keys, &node); itself != keys.end()) return itself - keys.begin();
  for (size_t place = 0; place < keys.size(); ++place)
    if (keys[place] != nullptr && !node.is("A_Const") && is_same(node, *keys[place], scope)) return place;
  return std::nullopt;
}

bool GroupWriter::is_same(const Node& a, const Node& b, Scope& scope) {
  if (a.type() != b.type()) return false;
  if (a.is("ColumnRef")) {
    const auto named = [&](const Node& reference) -> const Column* {
      const Node& names = reference["fields"];
      if (names.size() == 1) return find_column(scope.sources, names.back().text(), reference.offset());
      const Source* const source = scope.source(names.at(names.size() - 2).text()).second;
      return source == nullptr ? nullptr : find_column({source, 1}, names.back().text(), reference.offset(), true);
    };
    const Column *const first = named(a), *const second = named(b);
    if (first != nullptr && second != nullptr) return first->sql == second->sql;
  }
  const auto is_like = [&](const Node& x, const Node& y) {
    return x.member() == y.member() && (x.member() == "location" || is_same(x, y, scope));
  };
  return a.text() == b.text() && std::ranges::equal(a, b, is_like);
}

Value GroupWriter::grouping(const Node& node, Scope& scope) {
  scope.needs_groups = true;
  Value out{.sql = "", .kind = {.type = oid::int4, .nullable = false}};
  if (!scope.groups) return node.skip(), out.sql = "0", out;
  std::vector<int64_t> bits(scope.groups->sets.size());
  for (const Node& argument : node["args"]) {
    const auto key = key_of(argument, scope);
    if (!key)
      stop("42803", "arguments to GROUPING must be grouping expressions of the associated query level", argument.offset());
    for (size_t set = 0; set < bits.size(); ++set)
      bits[set] = bits[set] * 2 + (std::ranges::count(scope.groups->sets[set], *key) == 0 ? 1 : 0);
  }
  node.skip();
  for (size_t set = 0; set < bits.size(); ++set) out.sql += fmt::format(" WHEN {} THEN {}", set, bits[set]);
  out.sql = fmt::format("CASE {}.pg_set{} END", scope.groups->alias, out.sql);
  return out;
}

}  // namespace ddb::pg::queries
