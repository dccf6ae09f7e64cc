// What operators and functions do with arrays.
#include <fmt/format.h>
#include <sqlite3.h>

#include <algorithm>
#include <array>
#include <cstdlib>
#include <utility>

#include "pg/function/call.hpp"
#include "pg/type/array.hpp"
#include "pg/type/canonical_text.hpp"
#include "pg/type/datetime.hpp"
#include "pg/type/decimal.hpp"
#include "pg/type/interval.hpp"
#include "pg/type/json.hpp"
#include "pg/type/letters.hpp"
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
  call.fail("cannot concatenate incompatible arrays");
}

void array_of_one(const Call& call) { call.give(array_text({call.text(0)})); }

/// NULL is an element, too.
template <bool in_front>
void array_add(const Call& call) {
  const int whole = in_front ? 1 : 0;
  Array all = call.null(whole) ? Array{} : array_of(call.text(whole));
  const int one = 1 - whole;
  all.insert(in_front ? all.begin() : all.end(), call.null(one) ? std::nullopt : std::optional{call.text(one)});
  call.give(placed_as(call.text(whole), array_text(all)));
}

/// The arguments of a function that compares elements. Where equal ones may have different texts, as 1.0 and 1.00, the number of their type
/// follows the other arguments.
class Comparing {
 public:
  using Element = Array::value_type;
  Comparing(const Call& call, bool typed)
      : call_{call},
        count_{call.count() - (typed ? 1 : 0)},
        type_{typed ? static_cast<uint32_t>(call.integer(count_)) : oid::text} {}

  int count() const { return count_; }
  Element element(int i) const { return call_.null(i) ? std::nullopt : std::optional{call_.text(i)}; }
  /// NULL is the same as NULL.
  bool same(const Element& a, const Element& b) const {
    if (a == b || !a || !b) return a == b;
    if (type_ == oid::citext) return lower_letters(*a) == lower_letters(*b);
    if (type_ == oid::jsonb) return std::is_eq(compare_json(*a, *b));
    if (const auto x = type_ == oid::interval ? interval_of(*a) : std::nullopt) {
      const auto y = interval_of(*b);
      return y && length_of(*x) == length_of(*y);
    }
    const auto number = type_ == oid::numeric ? Decimal::of(*a) : std::nullopt, other = number ? Decimal::of(*b) : std::nullopt;
    return other && std::is_eq(*number <=> *other);
  }
  bool has(const Array& array, const Element& wanted) const {
    return wanted && std::ranges::any_of(array, [&](const Element& one) { return same(one, wanted); });
  }

 private:
  const Call& call_;
  const int count_;
  const uint32_t type_;
};

template <int whole, bool typed = false>
void array_contains(const Call& call) {
  const Comparing given{call, typed};
  const Array all = leaves_of(call.text(whole));
  call.give(int64_t{std::ranges::all_of(leaves_of(call.text(1 - whole)), [&](const auto& one) { return given.has(all, one); })});
}
template <bool typed>
void array_overlaps(const Call& call) {
  const Comparing given{call, typed};
  const Array all = leaves_of(call.text(0));
  call.give(int64_t{std::ranges::any_of(leaves_of(call.text(1)), [&](const auto& one) { return given.has(all, one); })});
}

/// string_to_array(text, separator[, null]); without a separator each character is an element.
void string_to_array(const Call& call) {
  if (call.null(0)) return;
  const std::string text = call.text(0);
  const std::string separator = call.text(1);
  Array out;
  const auto add = [&](std::string_view part) {
    out.push_back(!call.null(2) && part == call.text(2) ? std::nullopt : std::optional<std::string>{part});
  };
  std::string_view rest = text;
  if (call.null(1)) {
    while (!rest.empty()) {
      const std::string_view before = rest;
      (void)take_utf8(rest);
      add(before.substr(0, before.size() - rest.size()));
    }
  } else if (!rest.empty()) {
    for (size_t at = separator.empty() ? rest.npos : rest.find(separator); at != rest.npos; at = rest.find(separator)) {
      add(rest.substr(0, at));
      rest.remove_prefix(at + separator.size());
    }
    add(rest);
  }
  call.give(array_text(out));
}
void cardinality(const Call& call) {
  if (!call.null(0)) call.give(static_cast<int64_t>(leaves_of(call.text(0)).size()));
}
template <bool typed>
void array_remove(const Call& call) {
  if (call.null(0)) return;
  if (holds_arrays(call.text(0)))
    return call.fail(refuse("0A000", "removing elements from multidimensional arrays is not supported").error());
  const Comparing given{call, typed};
  Array all = array_of(call.text(0));
  std::erase_if(all, [&, wanted = given.element(1)](const auto& one) { return given.same(one, wanted); });
  call.give(placed_as(call.text(0), array_text(all)));
}

std::string with_replaced(const std::string& array, const Comparing& given, size_t dimensions) {
  Array all = array_of(array);
  if (dimensions <= 1) {
    std::ranges::replace_if(all, [&, old = given.element(1)](const auto& one) { return given.same(one, old); }, given.element(2));
    return array_text(all);
  }
  std::string inner;
  for (const auto& one : all) (inner += inner.empty() ? "" : ",") += with_replaced(one.value_or(""), given, dimensions - 1);
  return "{" + inner + "}";
}
template <bool typed>
void array_replace(const Call& call) {
  const std::string array = call.text(0);
  if (!call.null(0)) call.give(placed_as(array, with_replaced(array, {call, typed}, sizes_of(array).size())));
}

/// Where an element is, from the place on that a third argument may give; nullopt: the result is NULL, or the call has failed.
std::optional<std::vector<int64_t>> places_of(const Call& call, bool typed) {
  const std::string text = call.text(0);
  if (holds_arrays(text))
    call.fail(refuse("0A000", "searching for elements in multidimensional arrays is not supported").error());
  if (call.null(0) || holds_arrays(text)) return std::nullopt;
  const Comparing given{call, typed};
  const Comparing::Element wanted = given.element(1);
  std::vector<int64_t> out;
  for (int64_t place = text.contains('{') ? first_place(text) : 1; const auto& one : array_of(text)) {
    if ((given.count() < 3 || place >= call.integer(2)) && given.same(one, wanted)) out.push_back(place);
    ++place;
  }
  return out;
}
template <bool typed>
void array_position(const Call& call) {
  if (const auto places = places_of(call, typed); places && !places->empty()) call.give(places->front());
}
template <bool typed>
void array_positions(const Call& call) {
  if (const auto places = places_of(call, typed)) call.give(fmt::format("{{{}}}", fmt::join(*places, ",")));
}
/// a[first:last], of which either may be NULL: from the beginning, to the end.
void array_slice(const Call& call) {
  if (call.null(0)) return;
  const Array all = array_of(call.text(0));
  const auto size = static_cast<int64_t>(all.size());
  const int64_t first = call.null(1) ? 1 : std::max<int64_t>(call.integer(1), 1);
  const int64_t last = call.null(2) ? size : std::min(call.integer(2), size);
  call.give(first > last ? "{}" : array_text({all.begin() + first - 1, all.begin() + last}));
}
/// array_fill(x, '{2,3}'): two arrays of three each.
void array_fill(const Call& call) {
  if (call.null(1) || (call.count() > 2 && call.null(2))) return call.fail("dimension array or low bound array cannot be null");
  const Array sizes = array_of(call.text(1));
  std::vector<int64_t> places;
  for (const auto& bound : array_of(call.text(2))) {
    if (!bound) return call.fail("dimension values cannot be null");
    places.push_back(std::strtoll(bound->c_str(), nullptr, 10));
  }
  if (call.count() > 2 && places.size() != sizes.size())
    return call.fail(refuse("2202E", "wrong number of array subscripts").error());
  std::string out;
  for (size_t i = sizes.size(); i-- > 0;) {
    if (!sizes[i]) return call.fail("dimension values cannot be null");
    const int64_t size = std::strtoll(sizes[i]->c_str(), nullptr, 10);
    const size_t each = std::max<size_t>(out.empty() ? call.text(0).size() : out.size(), 1);
    if (size < 0 || static_cast<size_t>(size) > result_bytes_max / each)
      return call.fail("array size exceeds the maximum allowed: not supported");
    if (size == 0) return call.give("{}");
    if (out.empty()) {
      out = array_text(Array(static_cast<size_t>(size), call.null(0) ? std::nullopt : std::optional{call.text(0)}));
      continue;
    }
    const std::string inner = std::exchange(out, "{");
    for (int64_t one = 0; one < size; ++one) (out += one > 0 ? "," : "") += inner;
    out += "}";
  }
  call.give(out.empty() ? "{}" : placed_at(places, out));
}
/// Without so many at its end.
void trim_array(const Call& call) {
  Array all = array_of(call.text(0));
  const auto size = static_cast<int64_t>(all.size());
  if (holds_arrays(call.text(0))) return call.fail("trim_array() of arrays of arrays is not supported");
  if (call.integer(1) < 0 || call.integer(1) > size)
    return call.fail("number of elements to trim must be between 0 and " + std::to_string(size));
  all.resize(static_cast<size_t>(size - call.integer(1)));
  call.give(array_text(all));
}
/// width_bucket(x, bounds): how many of these, which are sorted, are not above it.
void bucket_in(const Call& call) {
  const std::string text = call.text(0);
  const auto number = Decimal::of(text);
  const auto moment = timestamp_number(text);
  const auto is_above = [&](const std::string& bound) {
    const auto other = number ? Decimal::of(bound) : std::nullopt;
    const auto then = moment ? timestamp_number(bound) : std::nullopt;
    return other ? *other > *number : then ? *then > *moment : bound > text;
  };
  int64_t count = 0;
  for (const auto& bound : array_of(call.text(1))) {
    if (!bound) return call.fail("thresholds array must not contain NULLs");
    if (is_above(*bound)) break;
    ++count;
  }
  call.give(count);
}

/// Of a stored value, and its type's number.
void formed(const Call& call) {
  const auto type = static_cast<uint32_t>(call.integer(1));
  const std::string json = type == oid::jsonb ? call.text(0) : "";  // 1 is stored as a number
  call.give_value(codec::to_view(in_canonical_form(type == oid::jsonb ? ValueView{std::string_view{json}} : call.view(0), type)));
}

void real(const Call& call) { call.give_value(written_real(call.real(0))); }

constexpr std::array of_arrays{
    Function{"pg_formed", 2, strict<formed>},
    Function{"pg_real", 1, strict<real>},
    Function{"array_fill", entry<array_fill>},
    Function{"trim_array", strict<trim_array>},
    Function{"width_bucket", 2, strict<bucket_in>},
    Function{"array_replace", entry<array_replace<false>>},
    Function{"array_position", entry<array_position<false>>},
    Function{"array_positions", entry<array_positions<false>>},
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
    Function{"array_position_as", 3, entry<array_position<true>>},
    Function{"array_position_as", 4, entry<array_position<true>>},
    Function{"array_positions_as", 3, entry<array_positions<true>>},
};

}  // namespace

std::span<const Function> array_functions() { return of_arrays; }

}  // namespace ddb::pg
