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

}  // namespace

codec::Value element_value(const std::optional<std::string>& element) {
  if (!element) return {};
  int64_t number = 0;
  if (!is_whole(*element)) return *element;
  std::from_chars(element->data(), element->data() + element->size(), number);
  return number;
}

Array array_of(std::string_view text) {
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
  const size_t begin = array.find_first_not_of(' ');
  const size_t first = begin == array.npos ? begin : array.find_first_not_of(' ', begin + 1);
  return first != array.npos && array[begin] == '{' && array[first] == '{';
}

std::string plain_array(std::string_view text) {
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
