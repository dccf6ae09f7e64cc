// What operators and functions do with arrays.
#include <fmt/format.h>

#include <algorithm>
#include <cstdlib>
#include <ranges>

#include "pg/function/call.hpp"
#include "pg/query/rewrite/forms.hpp"
#include "pg/query/tree/type_rules.hpp"
#include "pg/type/array.hpp"
#include "pg/type/canonical_text.hpp"
#include "pg/type/datetime.hpp"
#include "pg/type/decimal.hpp"
#include "pg/type/scan.hpp"
#include "pg/type/utf8.hpp"

namespace ddb::pg {

namespace {

/// An array, or one of the one element that this is.
std::string array_text_of(const Call& call, int i) {
  if (call.null(i)) return "{}";
  const std::string text = call.text(i);
  const std::string_view bare = without_bounds(text);
  return bare.starts_with('{') && bare.ends_with('}') ? std::string{bare} : array_text({text});
}

/// One behind the other, or one as a part of the other, which has a dimension more.
void array_join(const Call& call) {
  if (call.null(0) && call.null(1)) return;
  const std::string a = array_text_of(call, 0);
  const std::string b = array_text_of(call, 1);
  if (a == "{}" || b == "{}") return call.give(a == "{}" ? placed_as(call.text(1), b) : placed_as(call.text(0), a));
  const auto first = sizes_of(a), second = sizes_of(b);
  if (first.empty() || second.empty()) return call.give(first.empty() ? b : a);
  const auto give = [&](int model, const std::string& elements) { call.give(placed_as(call.text(model), "{" + elements + "}")); };
  const auto inside = [](std::string_view text) { return std::string{text.substr(1, text.size() - 2)}; };
  const auto parts = [](const std::vector<size_t>& sizes) { return std::span{sizes}.subspan(1); };
  if (std::ranges::equal(parts(first), parts(second))) return give(0, inside(a) + "," + inside(b));
  if (std::ranges::equal(parts(first), second)) return give(0, inside(a) + "," + b);
  if (std::ranges::equal(first, parts(second))) return give(1, a + "," + inside(b));
  call.fail(SqlState::array_subscript_error, "cannot concatenate incompatible arrays");
}

Array array_of_one(const std::string& element) { return {element}; }

/// NULL is an element, too.
template <bool in_front>
void array_add(const Call& call) {
  const int whole = in_front ? 1 : 0;
  if (holds_arrays(call.bytes(whole))) return call.fail(refuse("22000", "argument must be empty or one-dimensional array"));
  Array all = array_of(call.bytes(whole));
  all.insert(in_front ? all.begin() : all.end(), call.text_or_null(1 - whole));
  call.give(placed_as(call.text(whole), array_text(all)));
}

std::string order_named(const std::string& type) {
  const auto number = number_in<uint32_t>(type);
  return number ? queries::order_of_field({.type = *number}) : type;
}

/// The arguments of a function that compares elements. Where equal ones may have different texts, as 1.0 and 1.00, the number of their type
/// follows the other arguments, or the orders of a record's fields.
class Comparing {
 public:
  using Element = Array::value_type;
  Comparing(const Call& call, bool typed)
      : call_{call},
        count_{call.count() - (typed ? 1 : 0)},
        equal_{typed ? equality_of(order_named(call.text(count_))) : nullptr} {}

  int count() const { return count_; }
  Element element(int i) const { return call_.text_or_null(i); }
  /// NULL is the same as NULL.
  bool same(const Element& a, const Element& b) const {
    sql::spend();
    return a == b || (a && b && equal_ && equal_(*a, *b));
  }
  bool has(const Array& array, const Element& wanted) const {
    return wanted && std::ranges::any_of(array, [&](const Element& one) { return same(one, wanted); });
  }

 private:
  const Call& call_;
  const int count_;
  const Equality equal_;  // empty: by bytes
};

template <int whole, bool typed = false>
void array_contains(const Call& call) {
  const Comparing given{call, typed};
  const Array all = leaves_of(call.text(whole));
  call.give(std::ranges::all_of(leaves_of(call.text(1 - whole)), [&](const auto& one) { return given.has(all, one); }));
}
template <bool typed>
void array_overlaps(const Call& call) {
  const Comparing given{call, typed};
  const Array all = leaves_of(call.text(0));
  call.give(std::ranges::any_of(leaves_of(call.text(1)), [&](const auto& one) { return given.has(all, one); }));
}

/// string_to_array(text, separator[, null]); without a separator each character is an element.
Array string_to_array(std::string_view text, std::optional<std::string_view> separator, std::optional<std::string_view> null) {
  std::vector<std::string_view> parts;
  if (separator && !text.empty()) parts = split_at(text, *separator);
  while (!separator && !text.empty()) parts.push_back(take_characters(text, 1));
  Array out;
  for (const std::string_view part : parts) out.push_back(part == null ? std::nullopt : std::optional<std::string>{part});
  return out;
}
size_t cardinality(std::string_view text) { return leaves_of(text).size(); }
template <bool typed>
SqlResult<std::string> array_remove(const Call& call, std::string_view text) {
  if (holds_arrays(text)) return refuse("0A000", "removing elements from multidimensional arrays is not supported");
  const Comparing given{call, typed};
  Array all = array_of(text);
  std::erase_if(all, [&, wanted = given.element(1)](const auto& one) { return given.same(one, wanted); });
  return placed_as(text, array_text(all));
}

std::string with_replaced(std::string_view array, const Comparing& given, size_t dimensions) {
  Array all = array_of(array);
  for (const Comparing::Element old = given.element(1); auto& one : all) {
    if (dimensions > 1) one = with_replaced(one.value_or(""), given, dimensions - 1);
    else if (given.same(one, old)) one = given.element(2);
  }
  return dimensions > 1 ? nested_array_text(all) : array_text(all);
}
template <bool typed>
std::string array_replace(const Call& call, std::string_view array) {
  return placed_as(array, with_replaced(array, {call, typed}, sizes_of(array).size()));
}

/// Where an element is, from the place on that a third argument may give: all such places, or the first.
template <bool typed, bool all>
void array_positions(const Call& call, std::string_view text) {
  if (holds_arrays(text)) return call.fail(refuse("0A000", "searching for elements in multidimensional arrays is not supported"));
  const Comparing given{call, typed};
  if (given.count() > 2 && call.null(2)) return call.fail(refuse("22004", "initial position must not be null"));
  const Comparing::Element wanted = given.element(1);
  std::vector<int64_t> places;
  for (int64_t place = text.contains('{') ? first_place(text) : 1; const auto& one : array_of(text)) {
    if ((given.count() < 3 || place >= call.integer(2)) && given.same(one, wanted)) places.push_back(place);
    ++place;
  }
  if (all) call.give(fmt::format("{{{}}}", fmt::join(places, ",")));
  else if (!places.empty()) call.give(places.front());
}
/// a[first:last], of which either may be NULL: from the beginning, to the end.
Array array_slice(const Array& all, std::optional<int64_t> from, std::optional<int64_t> to) {
  const int64_t first = std::max<int64_t>(from.value_or(1), 1), last = std::min(to.value_or(INT64_MAX), std::ssize(all));
  return first > last ? Array{} : Array{all.begin() + first - 1, all.begin() + last};
}
/// array_fill(x, '{2,3}'): two arrays of three each.
SqlResult<std::string> array_fill(const Call& call) {
  if (call.null(1) || (call.count() > 2 && call.null(2)))
    return refuse(SqlState::null_value_not_allowed, "dimension array or low bound array cannot be null");
  const Array sizes = array_of(call.text(1));
  std::vector<int64_t> places;
  for (const auto& bound : array_of(call.text(2))) {
    if (!bound) return refuse(SqlState::null_value_not_allowed, "dimension values cannot be null");
    places.push_back(std::strtoll(bound->c_str(), nullptr, 10));
  }
  if (call.count() > 2 && places.size() != sizes.size()) return refuse("2202E", "wrong number of array subscripts");
  std::string out;
  for (const auto& written : sizes | std::views::reverse) {
    if (!written) return refuse(SqlState::null_value_not_allowed, "dimension values cannot be null");
    const auto size = static_cast<size_t>(std::strtoll(written->c_str(), nullptr, 10));
    const size_t each = std::max<size_t>(out.empty() ? call.bytes(0).size() : out.size(), 1);
    if (size > result_bytes_max / each)
      return refuse(SqlState::program_limit_exceeded, "array size exceeds the maximum allowed: not supported");
    if (size == 0) return "{}";
    out = out.empty() ? array_text(Array(size, call.text_or_null(0))) : nested_array_text(Array(size, out));
  }
  return out.empty() ? "{}" : placed_at(places, out);
}
/// Without so many at its end.
SqlResult<std::string> trim_array(std::string_view text, size_t count) {
  Array all = array_of(text);
  if (count > all.size())
    return refuse(SqlState::array_subscript_error,
                  "number of elements to trim must be between 0 and " + std::to_string(all.size()));
  all.resize(all.size() - count);
  return holds_arrays(text) ? nested_array_text(all) : array_text(all);
}
int64_t count_elements(std::string_view array, bool nulls) {
  return std::ranges::count_if(leaves_of(array), [&](const auto& one) { return one.has_value() != nulls; });
}
/// enum_range(first, last) among all labels. NULL stands for an end.
Array enum_slice(const Array& all, const std::optional<std::string>& first, const std::optional<std::string>& last) {
  const auto place = [&](const auto& label) { return std::ranges::find(all, label) - all.begin() + 1; };
  return array_slice(all, first ? place(first) : 1, place(last));
}
/// width_bucket(x, bounds): how many of these, which are sorted, are not above it.
SqlResult<int64_t> bucket_in(std::string_view text, const Array& bounds) {
  const auto number = Decimal::of(text);
  const auto moment = timestamp_number(text);
  int64_t count = 0;
  for (const auto& bound : bounds) {
    if (!bound) return refuse(SqlState::null_value_not_allowed, "thresholds array must not contain NULLs");
    const auto other = number ? Decimal::of(*bound) : std::nullopt;
    const auto then = moment ? timestamp_number(*bound) : std::nullopt;
    if (other ? *other > *number : then ? *then > *moment : *bound > text) break;
    ++count;
  }
  return count;
}

SqlResult<std::string> interval_at(double fraction, const std::vector<Interval>& sorted) {
  if (!(fraction >= 0 && fraction <= 1))
    return refuse("22003", fmt::format("percentile value {} is not between 0 and 1", fraction));
  const double place = fraction * static_cast<double>(sorted.size() - 1);
  const Interval &low = sorted[static_cast<size_t>(place)], &high = sorted[static_cast<size_t>(std::ceil(place))];
  std::optional<Interval> out = times(low, -1);
  if (out) out = plus(high, *out);
  if (out) out = times(*out, place - std::floor(place));
  if (out) out = plus(low, *out);
  return out ? SqlResult<std::string>{interval_text(*out)} : refuse("22008", "interval out of range");
}
/// percentile_cont() of sorted intervals, at one fraction or at an array of them.
void interval_percentile(const Call& call, std::string_view fractions, const Array& texts) {
  std::vector<Interval> sorted;
  for (const auto& text : texts)
    if (const auto one = text ? interval_of(*text) : std::nullopt) sorted.push_back(*one);
  if (sorted.empty()) return;
  const auto at = [&](const std::string& fraction) { return interval_at(number_in<double>(fraction).value_or(NAN), sorted); };
  call.give(fractions.ends_with('}') ? with_each_leaf(fractions, at) : interval_at(call.real_or_nan(0), sorted));
}

/// Of a stored value, and its type's number.
void formed(const Call& call) {
  const auto type = static_cast<uint32_t>(call.integer(1));
  call.give(in_canonical_form(type == oid::jsonb ? ValueView{call.bytes(0)} : call.view(0), type));  // 1 is stored as a number
}

void real(const Call& call) { call.give_value(written_real(call.real(0))); }

}  // namespace

constinit const FunctionList array_functions{
    Function{"pg_formed", 2, strict<formed>},
    Function{"pg_real", 1, strict<real>},
    Function{"array_fill", entry<array_fill>},
    Function{"trim_array", strict<trim_array>},
    Function{"pg_interval_percentile", 2, strict<interval_percentile>},
    Function{"pg_array_leaves", 1, strict<leaves_of>},
    Function{"pg_count_elements", 2, strict<count_elements>},
    Function{"pg_labels_between", 3, entry<enum_slice>},
    Function{"width_bucket", 2, strict<bucket_in>},
    Function{"array_replace", entry<array_replace<false>>},
    Function{"array_position", entry<array_positions<false, false>>},
    Function{"array_positions", entry<array_positions<false, true>>},
    Function{"pg_slice", 3, entry<array_slice>},
    Function{"string_to_array", entry<string_to_array>},
    Function{"cardinality", entry<cardinality>},
    Function{"array_remove", entry<array_remove<false>>},
    Function{"array_append", 2, entry<array_join>},
    Function{"array_prepend", 2, entry<array_join>},
    Function{"array_cat", 2, entry<array_join>},
    Function{"pg_array_join", entry<array_join>},
    Function{"pg_array_alone", 1, strict<array_of_one>},
    Function{"pg_array_append", entry<array_add<false>>},
    Function{"pg_array_prepend", entry<array_add<true>>},
    Function{"pg_array_contains", strict<array_contains<0>>},
    Function{"pg_array_within", strict<array_contains<1>>},
    Function{"pg_array_overlaps", strict<array_overlaps<false>>},
    // The same with the type of the elements.
    Function{"pg_array_contains_as", 3, strict<array_contains<0, true>>},
    Function{"pg_array_within_as", 3, strict<array_contains<1, true>>},
    Function{"pg_array_overlaps_as", 3, strict<array_overlaps<true>>},
    Function{"array_remove_as", 3, entry<array_remove<true>>},
    Function{"array_replace_as", 4, entry<array_replace<true>>},
    Function{"array_position_as", 3, entry<array_positions<true, false>>},
    Function{"array_position_as", 4, entry<array_positions<true, false>>},
    Function{"array_positions_as", 3, entry<array_positions<true, true>>},
};

}  // namespace ddb::pg
