#include "pg/query/bind/ordering.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "pg/query/bind/conversions.hpp"
#include "pg/query/bind/row_hashes.hpp"
#include "pg/query/tree/build.hpp"
#include "pg/query/tree/walk.hpp"

namespace ddb::pg::queries {

namespace {

/// Returns the result that ORDER BY 2 or ORDER BY name means; SIZE_MAX: none.
size_t named_target(const Node& key, const std::vector<Target>& targets) {
  if (const Node& number = key["ival"]) {
    if (number.number() < 1 || std::cmp_greater(number.number(), targets.size()))
      stop("42P10", fmt::format("ORDER BY position {} is not in select list", number.text()), key.offset());
    return static_cast<size_t>(number.number()) - 1;
  }
  size_t found = SIZE_MAX;
  for (size_t i = 0; key["fields"].size() == 1 && i < targets.size(); ++i) {
    if (targets[i].name != key["fields"].at(0).text()) continue;
    if (found != SIZE_MAX && !same(targets[found].value, targets[i].value))
      stop("42702", fmt::format("ORDER BY \"{}\" is ambiguous", targets[i].name), key.offset());
    found = std::min(found, i);
  }
  return found;
}

SortKey ascending_key(Binder& binder, const Node& given, Scope& scope, const std::vector<Target>* targets) {
  if (given["ival"] && targets != nullptr && std::ranges::any_of(*targets, &Target::is_open))  // SQLite will count the columns
    return {completed({.op = Op::number, .kind = {.type = dynamic}, .literal = std::string{given["ival"].text()}})};
  const size_t target = targets == nullptr ? SIZE_MAX : named_target(given, *targets);
  Value value = target == SIZE_MAX ? binder.expression(given, scope) : (*targets)[target].value;
  if (!value.is_row()) value = resolved(binder, std::move(value));
  if (value.type() == oid::tsvector || value.type() == oid::tsquery)
    unsupported("sorting by a tsvector or a tsquery", given.offset(), "cast it to text");
  if (binder.has_row_version) check_row_version_use(tuple({value}), given.offset());
  return {.value = std::move(value), .target = target};
}

}  // namespace

std::vector<SortKey> bind_sort_keys(Binder& binder, const Node& list, Scope& scope, const std::vector<Target>* targets) {
  std::vector<SortKey> out;
  for (const Node& item : list) {
    SortKey& key = out.emplace_back(ascending_key(binder, item["node"], scope, targets));
    const std::string_view direction = item["sortby_dir"].text(), nulls = item["sortby_nulls"].text(),
                           symbol = item["useOp"].back().text();
    if (symbol == "~<~" || symbol == "~>~" || symbol == "*<" || symbol == "*>")
      unsupported(fmt::format("ORDER BY ... USING {}", symbol), item.offset(), "use COLLATE \"C\"");
    if (item["useOp"] && symbol != "<" && symbol != ">")
      stop("42809", fmt::format("operator {} is not a valid ordering operator", symbol), item.offset());
    key.descending = direction == "SORTBY_DESC" || symbol == ">";
    key.nulls_first = nulls == "SORTBY_NULLS_DEFAULT" ? key.descending : nulls == "SORTBY_NULLS_FIRST";
  }
  return out;
}

void bind_distinct_on(Binder& binder, const Node& list, Select& select, Scope& scope) {
  const auto is_among = [](const SortKey& key, std::span<const SortKey> keys) {
    return std::ranges::any_of(keys, [&](const SortKey& other) { return same(key.value, other.value); });
  };
  std::vector<SortKey> first, &keys = select.order;
  for (const Node& item : list) first.push_back(ascending_key(binder, item, scope, &select.targets));
  size_t& count = select.distinct_keys;
  while (count < keys.size() && is_among(keys[count], first)) ++count;
  for (const SortKey& key : first)
    if (!is_among(key, std::span{keys}.first(count))) keys.insert(keys.begin() + static_cast<ptrdiff_t>(count++), key);
}

void bind_limit(Binder& binder, const Node& node, Select& select, Scope* outer) {
  Scope scope{.outer = outer};
  select.with_ties = node["limitOption"].text() == "LIMIT_OPTION_WITH_TIES";
  if (const Node& count = node["limitCount"]) select.limit = bind_as(binder, oid::int8, count, scope);
  if (const Node& skipped = node["limitOffset"]) select.offset = bind_as(binder, oid::int8, skipped, scope);
  const auto is_refused = [&](const std::optional<Value>& amount, sql::Leniency leniency) {  // to SQLite, negative means none
    if (amount && amount->form == Form::parameter) watch_parameter(binder, leniency, *amount);
    return amount && amount->op == Op::number && amount->literal.starts_with('-') && !binder.context.strictness.allows(leniency);
  };
  if (is_refused(select.limit, sql::Leniency::negative_limit)) stop("2201W", "LIMIT must not be negative");
  if (is_refused(select.offset, sql::Leniency::negative_offset)) stop("2201X", "OFFSET must not be negative");
  if (scope.aggregates > 0) stop("42803", "aggregate functions are not allowed in LIMIT", node["limitCount"].offset());
  if (select.limit && !select.with_ties && select.limit->form == Form::constant)
    select.single = select.single || select.limit->literal == "0" || select.limit->literal == "1";
}

}  // namespace ddb::pg::queries
