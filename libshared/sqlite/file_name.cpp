#include "sqlite/file_name.hpp"

#include <algorithm>
#include <charconv>
#include <cstdlib>
#include <vector>

#include "sql/parse/lexer.hpp"
#include "sql/parse/schema.hpp"

namespace ddb::sqlite {

namespace {

constexpr std::string_view scheme = "file:";

std::string decoded(std::string_view text) {
  std::string path;
  for (size_t i = 0; i < text.size(); ++i) {
    unsigned char byte = 0;
    const char* const digits = text.data() + i + 1;
    if (text[i] == '%' && i + 2 < text.size() && std::from_chars(digits, digits + 2, byte, 16).ptr == digits + 2) {
      path += static_cast<char>(byte);
      i += 2;
    } else {
      path += text[i];
    }
  }
  return path;
}

/// Of "?a=b&mode=ro#x": the values of a parameter, in order.
std::vector<std::string> values_of(std::string_view query, std::string_view name) {
  std::vector<std::string> values;
  query = query.substr(0, query.find('#'));
  while (!query.empty()) {
    query.remove_prefix(1);
    const std::string_view one = query.substr(0, query.find('&'));
    const size_t equals = one.find('=');
    if (equals != one.npos && decoded(one.substr(0, equals)) == name) values.push_back(decoded(one.substr(equals + 1)));
    query.remove_prefix(one.size());
  }
  return values;
}

bool says(std::string_view query, std::string_view name, std::string_view value) {
  return std::ranges::count(values_of(query, name), value) > 0;
}

/// As sqlite3_uri_boolean().
bool is_on(std::string_view query, std::string_view name) {
  const auto values = values_of(query, name);
  if (values.empty()) return false;
  const std::string value = sql::to_lower(values.front());
  const int base = value.starts_with("0x") ? 16 : 10;
  return value == "on" || value == "yes" || value == "true" ||
         (!value.empty() && sql::is_digit(value.front()) && std::strtol(value.c_str(), nullptr, base) != 0);
}

}  // namespace

std::optional<FileName> file_of(std::string_view name) {
  if (name.empty() || name == ":memory:") return std::nullopt;
  if (!name.starts_with(scheme)) return FileName{std::string{name}};
  name.remove_prefix(scheme.size());
  if (name.starts_with("//")) name.remove_prefix(std::min(name.find('/', 2), name.size()));
  const size_t end = std::min(name.find_first_of("?#"), name.size());
  const std::string_view query = name.substr(end);
  if (says(query, "mode", "memory") || end == 0 || name.substr(0, end) == ":memory:") return std::nullopt;
  return FileName{decoded(name.substr(0, end)), says(query, "mode", "ro") || is_on(query, "immutable")};
}

std::string shared_name_of(std::string_view name) {
  const size_t end = std::min(name.find_first_of("?#"), name.size());
  return name.starts_with(scheme) && says(name.substr(end), "cache", "shared") ? std::string{name.substr(0, end)} : std::string{};
}

}  // namespace ddb::sqlite
