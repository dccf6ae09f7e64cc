#include "pg/type/array.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <utility>

#include "base/assert.hpp"
#include "base/text.hpp"
#include "pg/type/scan.hpp"
#include "pg/type/values.hpp"
#include "sql/parse/long_call.hpp"

namespace ddb::pg {

namespace {

/// Only of the one way to write it.
std::optional<int64_t> whole_number(std::string_view text) {
  const auto number = number_in<int64_t>(text);
  return number && std::to_string(*number) == text ? number : std::nullopt;
}

struct Bounds {
  std::vector<int64_t> lower, upper;
  size_t size = 0;  // in the text, up to the brace; zero: there are none
};

/// [0:1][2]= before an array.
Bounds bounds_of(std::string_view text) {
  Bounds out;
  size_t at = 0;
  const auto accept = [&](char wanted) {
    while (at < text.size() && is_blank(text[at])) ++at;
    return at < text.size() && text[at] == wanted && ++at > 0;
  };
  const auto number = [&](int32_t& value) {
    accept('+');
    const auto [end, error] = std::from_chars(text.begin() + at, text.end(), value);
    at = static_cast<size_t>(end - text.begin());
    return error == std::errc{};
  };
  while (accept('[')) {
    int32_t first = 1, last = 0;
    if (!number(last)) return {};
    const bool has_lower = accept(':');
    if (has_lower) first = last;
    if (has_lower && !number(last)) return {};
    if (!accept(']')) return {};
    out.lower.push_back(first), out.upper.push_back(last);
  }
  if (out.lower.empty() || !accept('=') || !accept('{')) return {};
  DDB_ASSERT(text[at - 1] == '{');
  out.size = at - 1;
  return out;
}

/// `places`: of the first elements; 1 for further dimensions.
std::string bounds_from(std::span<const int64_t> places, std::string_view array) {
  std::string out;
  for (size_t i = 0; const size_t size : sizes_of(array)) {
    const int64_t first = i < places.size() ? places[i++] : 1;
    out += fmt::format("[{}:{}]", first, first + static_cast<int64_t>(size) - 1);
  }
  return out;
}

}  // namespace

std::string bounds_text(std::string_view array) {
  return bounds_from(array.contains('{') ? bounds_of(array).lower : std::vector<int64_t>{0}, array);
}

std::string_view without_bounds(std::string_view text) {
  return text.starts_with('{') ? text : text.substr(bounds_of(text).size);
}

int64_t first_place(std::string_view text, size_t dimension) {
  if (text.starts_with('{')) return 1;
  const Bounds bounds = bounds_of(text);
  return dimension > 0 && dimension <= bounds.lower.size() ? bounds.lower[dimension - 1] : text.contains('{') ? 1 : 0;
}

std::vector<size_t> sizes_of(std::string_view array) {
  std::vector<size_t> out;
  for (std::string text{array}; out.size() < dimensions_read_max;) {
    const Array elements = array_of(text);
    if (elements.empty()) break;
    out.push_back(elements.size());
    if (!holds_arrays(text)) break;
    text = elements.front().value_or("");
  }
  return out;
}

std::string placed_at(std::span<const int64_t> places, std::string array) {
  if (std::ranges::all_of(places, [](int64_t place) { return place == 1; })) return array;
  const std::string bounds = bounds_from(places, array);
  return bounds.empty() ? array : bounds + "=" + array;
}

std::string placed_as(std::string_view model, std::string array, size_t skipped) {
  const std::vector<int64_t> places = bounds_of(model).lower;
  return placed_at(std::span{places}.subspan(std::min(skipped, places.size())), std::move(array));
}

bool fits_bounds(std::string_view text) {
  const size_t begin = text.find_first_not_of(' ');
  if (begin == text.npos || text[begin] != '[' || !text.contains("={")) return true;
  const Bounds bounds = bounds_of(text);
  const std::vector<size_t> sizes = sizes_of(text);
  if (bounds.size == 0 || sizes.size() != bounds.lower.size()) return false;
  DDB_ASSERT(bounds.upper.size() == bounds.lower.size());
  for (size_t i = 0; i < sizes.size(); ++i)
    if (std::cmp_not_equal(bounds.upper[i] - bounds.lower[i] + 1, sizes[i])) return false;
  return true;
}

codec::Value element_value(const std::optional<std::string>& element) {
  if (!element) return {};
  const auto number = whole_number(*element);
  return number ? codec::Value{*number} : *element;
}

Array array_of(std::string_view text) {
  text = trimmed(without_bounds(text));
  Array out;
  if (!text.empty() && text.find_first_not_of(" 0123456789") == text.npos) {  // pg_index.indkey: "1 2"
    for (const std::string_view number : split_at(text, " ")) out.emplace_back(number);
    return out;
  }
  if (text.size() < 2 || text.front() != '{' || text.back() != '}') return {};
  text = text.substr(1, text.size() - 2);
  std::string element;
  bool quoted = false;
  bool inside = false;
  bool any = false;
  size_t written = 0;  // of the element, up to its closing quote: blanks behind it are none of it
  const auto end_element = [&] {
    while (element.size() > written && is_blank(element.back())) element.pop_back();
    out.push_back(!quoted && sql::equal_nocase(element, "null") ? std::nullopt : std::optional{element});
    element.clear();
    quoted = any = false;
    written = 0;
  };
  size_t depth = 0;  // of arrays within, which stay as they are
  for (size_t i = 0; i < text.size(); ++i) {
    sql::spend();
    const char c = text[i];
    if (!inside && c == '{') ++depth;
    if (depth > 0) {
      if (c == '"' && text[i - 1] != '\\') inside = !inside;
      if (!inside && c == '}') --depth;
      element += c;
      any = true;
    } else if (c == '\\' && i + 1 < text.size()) {
      element += text[++i];
      any = true;
    } else if (c == '"') {
      inside = !inside;
      quoted = true;
      written = element.size();
    } else if (c == ',' && !inside) {
      end_element();
    } else if (inside || any || !is_blank(c)) {
      element += c;
      any = true;
    }
  }
  if (!text.empty()) end_element();
  return out;
}

Array leaves_of(std::string_view text) {
  constexpr int dimensions_max = 6;
  Array out = array_of(text);
  std::string first{text};
  for (int dimension = 1; dimension < dimensions_max && holds_arrays(first) && !out.empty(); ++dimension) {
    first = out.front().value_or("");
    for (const auto& inner : std::exchange(out, {})) std::ranges::move(array_of(inner.value_or("")), std::back_inserter(out));
  }
  return out;
}

std::string array_text(const Array& elements) {
  std::string out = "{";
  for (const auto& element : elements) {
    if (out.size() > 1) out += ',';
    sql::spend(element ? 1 + element->size() : 1);
    if (!element) out += "NULL";
    else if (sql::equal_nocase(*element, "null")) put_quoted(out, *element, false);
    else put_item(out, *element, "{},", false);
  }
  return out + "}";
}

std::string nested_array_text(const Array& parts) {
  std::string out = "{";
  for (const auto& part : parts) (out += &part == parts.data() ? "" : ",") += part.value_or("");
  return out + "}";
}

std::string joined_texts(const Array& elements, std::string_view separator) {
  std::string out;
  for (bool any = false; const auto& element : elements)
    if (element) (out += std::exchange(any, true) ? separator : "") += *element;
  return out;
}

SqlResult<Array> with_each(Array elements, const ElementChange& change) {
  for (auto& element : elements) {
    if (!element) continue;
    sql::spend(element->size());
    auto changed = change(*element);
    if (!changed) return std::unexpected(changed.error());
    element = *std::move(changed);
  }
  return elements;
}

SqlResult<std::string> with_each_leaf(std::string_view array, const ElementChange& change, int depth) {
  const bool nested = holds_arrays(array) && depth < 6;
  const auto items =
      with_each(array_of(array), [&](const auto& one) { return nested ? with_each_leaf(one, change, depth + 1) : change(one); });
  if (!items) return std::unexpected(items.error());
  return placed_as(array, nested ? nested_array_text(*items) : array_text(*items));
}

bool holds_arrays(std::string_view array) {
  array = without_bounds(array);
  const size_t begin = array.find_first_not_of(' ');
  const size_t first = begin == array.npos ? begin : array.find_first_not_of(' ', begin + 1);
  return first != array.npos && array[begin] == '{' && array[first] == '{';
}

std::string plain_array(std::string_view text) {
  if (const std::string_view bare = without_bounds(text); bare.size() < text.size()) return placed_as(text, plain_array(bare));
  const size_t begin = text.find_first_not_of(' ');
  if (begin == text.npos || text[begin] != '{' || holds_arrays(text)) return std::string{text};
  return array_text(array_of(text.substr(begin)));
}

std::string array_json(const Array& elements, bool texts) {
  std::string out = "[";
  for (const auto& element : elements) {
    if (out.size() > 1) out += ',';
    if (!element) {
      out += "null";
    } else if (!texts && whole_number(*element)) {
      out += *element;
    } else {
      out += '"';
      for (const char c : *element) {
        if (c == '"' || c == '\\') out += '\\';
        if (static_cast<unsigned char>(c) < 0x20) out += fmt::format("\\u{:04x}", static_cast<int>(c));
        else out += c;
      }
      out += '"';
    }
  }
  return out + "]";
}

}  // namespace ddb::pg
