#include "sqlite/file_name.hpp"

#include <charconv>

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

/// "?a=b&mode=ro#x" has mode=ro.
bool says(std::string_view query, std::string_view option) {
  query = query.substr(0, query.find('#'));
  while (!query.empty()) {
    query.remove_prefix(1);
    const std::string_view one = query.substr(0, query.find('&'));
    if (one == option) return true;
    query.remove_prefix(one.size());
  }
  return false;
}

}  // namespace

std::optional<FileName> file_of(std::string_view name) {
  if (name.empty() || name == ":memory:") return std::nullopt;
  if (!name.starts_with(scheme)) return FileName{std::string{name}};
  name.remove_prefix(scheme.size());
  if (name.starts_with("//")) name.remove_prefix(std::min(name.find('/', 2), name.size()));
  const size_t end = std::min(name.find_first_of("?#"), name.size());
  const std::string_view query = name.substr(end);
  if (says(query, "mode=memory") || end == 0 || name.substr(0, end) == ":memory:") return std::nullopt;
  return FileName{decoded(name.substr(0, end)), says(query, "mode=ro")};
}

std::string shared_name_of(std::string_view name) {
  const size_t end = std::min(name.find_first_of("?#"), name.size());
  return name.starts_with(scheme) && says(name.substr(end), "cache=shared") ? std::string{name.substr(0, end)} : std::string{};
}

}  // namespace ddb::sqlite
