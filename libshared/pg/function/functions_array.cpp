// What operators and functions do with arrays.
#include <sqlite3.h>

#include <algorithm>
#include <array>
#include <cstdlib>
#include <utility>

#include "pg/function/call.hpp"
#include "pg/type/array.hpp"
#include "pg/type/datetime.hpp"
#include "pg/type/decimal.hpp"
#include "pg/type/forms.hpp"
#include "pg/type/utf8.hpp"

namespace ddb::pg {

namespace {

/// An array, or one of the one element that this is.
std::string array_text_of(const Call& call, int i) {
  if (call.null(i)) return "{}";
  const std::string text = call.text(i);
  return text.starts_with('{') && text.ends_with('}') ? text : array_text({text});
}
/// Of each dimension, by its first part.
std::vector<size_t> sizes_of(std::string_view array) {
  std::vector<size_t> out;
  std::string text{array};
  while (text.starts_with('{')) {
    const Array elements = array_of(text);
    out.push_back(elements.size());
    text = !elements.empty() && elements.front() && array[out.size()] == '{' ? *elements.front() : "";
  }
  return out;
}

/// One behind the other, or one as a part of the other, which has a dimension more.
void array_join(const Call& call) {
  if (call.null(0) && call.null(1)) return;
  const std::string a = array_text_of(call, 0);
  const std::string b = array_text_of(call, 1);
  if (a == "{}" || b == "{}") return call.give(a == "{}" ? b : a);
  const auto first = sizes_of(a), second = sizes_of(b);
  const auto inside = [](std::string_view text) { return std::string{text.substr(1, text.size() - 2)}; };
  const auto parts = [](const std::vector<size_t>& sizes) { return std::span{sizes}.subspan(1); };
  if (std::ranges::equal(parts(first), parts(second))) return call.give("{" + inside(a) + "," + inside(b) + "}");
  if (std::ranges::equal(parts(first), second)) return call.give("{" + inside(a) + "," + b + "}");
  if (std::ranges::equal(first, parts(second))) return call.give("{" + a + "," + inside(b) + "}");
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
  call.give(array_text(all));
}

bool has(const Array& array, const std::optional<std::string>& element) {
  return element && std::ranges::find(array, element) != array.end();
}
template <int whole>
void array_contains(const Call& call) {
  if (call.null(0) || call.null(1)) return;
  const Array all = array_of(call.text(whole));
  call.give(int64_t{std::ranges::all_of(array_of(call.text(1 - whole)), [&](const auto& element) { return has(all, element); })});
}
void array_overlaps(const Call& call) {
  if (call.null(0) || call.null(1)) return;
  const Array all = array_of(call.text(0));
  call.give(int64_t{std::ranges::any_of(array_of(call.text(1)), [&](const auto& element) { return has(all, element); })});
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
void array_remove(const Call& call) {
  if (call.null(0)) return;
  Array all = array_of(call.text(0));
  std::erase(all, call.null(1) ? std::nullopt : std::optional{call.text(1)});
  call.give(array_text(all));
}

void array_replace(const Call& call) {
  if (call.null(0)) return;
  Array all = array_of(call.text(0));
  std::ranges::replace(all, call.null(1) ? std::nullopt : std::optional{call.text(1)},
                       call.null(2) ? std::nullopt : std::optional{call.text(2)});
  call.give(array_text(all));
}
void array_positions(const Call& call) {
  if (call.null(0)) return;
  const Array all = array_of(call.text(0));
  Array out;
  for (size_t i = 0; i < all.size(); ++i)
    if (call.null(1) ? !all[i].has_value() : all[i] == call.text(1)) out.emplace_back(std::to_string(i + 1));
  call.give(array_text(out));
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
  for (const auto& bound : call.count() > 2 ? array_of(call.text(2)) : Array{})
    if (bound != "1") return call.fail("arrays whose places do not count from 1 are not supported");
  const Array sizes = array_of(call.text(1));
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
  call.give(out.empty() ? "{}" : out);
}
/// Without so many at its end.
void trim_array(const Call& call) {
  Array all = array_of(call.text(0));
  const auto size = static_cast<int64_t>(all.size());
  if (call.text(0).find('{', 1) != std::string::npos) return call.fail("trim_array() of arrays of arrays is not supported");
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
  call.give_value(codec::to_view(in_form(type == oid::jsonb ? ValueView{std::string_view{json}} : call.view(0), type)));
}

void real(const Call& call) { call.give_value(written_real(call.real(0))); }

constexpr std::array of_arrays{
    Function{"pg_formed", 2, strict<formed>},
    Function{"pg_real", 1, strict<real>},
    Function{"array_fill", entry<array_fill>},
    Function{"trim_array", strict<trim_array>},
    Function{"width_bucket", 2, strict<bucket_in>},
    Function{"array_replace", entry<array_replace>},
    Function{"array_positions", entry<array_positions>},
    Function{"pg_slice", 3, entry<array_slice>},
    Function{"string_to_array", entry<string_to_array>},
    Function{"cardinality", entry<cardinality>},
    Function{"array_remove", entry<array_remove>},
    Function{"array_append", 2, entry<array_join>},
    Function{"array_prepend", 2, entry<array_join>},
    Function{"array_cat", 2, entry<array_join>},
    Function{"pg_array_join", entry<array_join>},
    Function{"pg_array_alone", 1, strict<array_of_one>},
    Function{"pg_array_append", entry<array_add<false>>},
    Function{"pg_array_prepend", entry<array_add<true>>},
    Function{"pg_array_contains", entry<array_contains<0>>},
    Function{"pg_array_within", entry<array_contains<1>>},
    Function{"pg_array_overlaps", entry<array_overlaps>},
};

}  // namespace

std::span<const Function> array_functions() { return of_arrays; }

}  // namespace ddb::pg
