#include "pg/type/array.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <utility>

#include "sql/parse/lexer.hpp"

namespace ddb::pg {

namespace {

bool is_space(char c) { return c == ' ' || (c >= '\t' && c <= '\r'); }

bool is_whole(std::string_view text) {
  int64_t value = 0;
  const auto [end, error] = std::from_chars(text.begin(), text.end(), value);
  return !text.empty() && error == std::errc{} && end == text.end() && fmt::format("{}", value) == text;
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
    while (at < text.size() && is_space(text[at])) ++at;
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
    if (accept(':') && !(first = last, number(last))) return {};
    if (!accept(']')) return {};
    out.lower.push_back(first), out.upper.push_back(last);
  }
  if (out.lower.empty() || !accept('=') || !accept('{')) return {};
  out.size = at - 1;
  return out;
}

}  // namespace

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
  std::string bounds;
  for (size_t i = 0; const size_t size : sizes_of(array)) {
    const int64_t first = i < places.size() ? places[i++] : 1;
    bounds += fmt::format("[{}:{}]", first, first + static_cast<int64_t>(size) - 1);
  }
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
  for (size_t i = 0; i < sizes.size(); ++i)
    if (std::cmp_not_equal(bounds.upper[i] - bounds.lower[i] + 1, sizes[i])) return false;
  return true;
}

codec::Value element_value(const std::optional<std::string>& element) {
  if (!element) return {};
  int64_t number = 0;
  if (!is_whole(*element)) return *element;
  std::from_chars(element->data(), element->data() + element->size(), number);
  return number;
}

Array array_of(std::string_view text) {
  text = without_bounds(text);
  while (!text.empty() && is_space(text.front())) text.remove_prefix(1);
  while (!text.empty() && is_space(text.back())) text.remove_suffix(1);
  Array out;
  if (!text.empty() && text.find_first_not_of(" 0123456789") == text.npos) {  // pg_index.indkey: "1 2"
    for (size_t end = 0; !text.empty(); text.remove_prefix(std::min(end + 1, text.size()))) {
      end = std::min(text.find(' '), text.size());
      out.emplace_back(text.substr(0, end));
    }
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
    while (element.size() > written && is_space(element.back())) element.pop_back();
    out.push_back(!quoted && sql::equal_nocase(element, "null") ? std::nullopt : std::optional{element});
    element.clear();
    quoted = any = false;
    written = 0;
  };
  size_t depth = 0;  // of arrays within, which stay as they are
  for (size_t i = 0; i < text.size(); ++i) {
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
    } else if (inside || any || !is_space(c)) {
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
    if (!element) {
      out += "NULL";
      continue;
    }
    const bool plain = !element->empty() && !sql::equal_nocase(*element, "null") && element->find_first_of("{},\"\\ \t\n\r\f\v") == std::string::npos;
    if (plain) {
      out += *element;
      continue;
    }
    out += '"';
    for (const char c : *element) {
      if (c == '"' || c == '\\') out += '\\';
      out += c;
    }
    out += '"';
  }
  return out + "}";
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
    } else if (!texts && is_whole(*element)) {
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
