#include "cli/settings.hpp"

#include <algorithm>
#include <cstdlib>
#include <fstream>
#include <string_view>

#include "base/text.hpp"

namespace ddb::cli {

namespace {

/// Of the NAME= that `text` begins with; empty: it does not.
std::string_view assigned_name(std::string_view text) {
  const size_t end =
      std::min(text.find_first_not_of("ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_"), text.size());
  return trimmed(text.substr(end), space_tab_or_cr).starts_with('=') ? text.substr(0, end) : std::string_view{};
}

/// Takes a value off the front of `text`. One without quotes may have blanks, and ends before the next NAME= or a comment.
std::string_view take_value(std::string_view& text) {
  const std::string_view first = trimmed(text, space_tab_or_cr);
  const size_t closing = first.starts_with('"') || first.starts_with('\'') ? first.find(first.front(), 1) : text.npos;
  if (closing != text.npos) {
    text = trimmed(first.substr(closing + 1), space_tab_or_cr);
    return first.substr(1, closing - 1);
  }
  size_t end = text.find_first_of(" \t");
  for (; end != text.npos; end = text.find_first_of(" \t", end + 1)) {
    if (const auto next = text.substr(end + 1); next.starts_with('#') || !assigned_name(next).empty()) break;
  }
  const std::string_view value = trimmed(text.substr(0, end), space_tab_or_cr);
  text = end == text.npos ? std::string_view{} : trimmed(text.substr(end), space_tab_or_cr);
  return value;
}

std::optional<std::string> said_in(const std::string& path, std::string_view name) {
  std::ifstream file{path};
  std::optional<std::string> found;
  for (std::string line; std::getline(file, line);) {
    if (constexpr std::string_view mark = "\ufeff"; line.starts_with(mark)) line.erase(0, mark.size());
    std::string_view text = trimmed(line, space_tab_or_cr);
    if (constexpr std::string_view word = "export "; text.starts_with(word))
      text = trimmed(text.substr(word.size()), space_tab_or_cr);
    for (auto assigned = assigned_name(text); !assigned.empty(); assigned = assigned_name(text)) {
      text.remove_prefix(text.find('=') + 1);
      const std::string_view value = take_value(text);
      if (assigned == name) found = value;
    }
  }
  return found;
}

}  // namespace

std::optional<std::string> setting(const std::string& name) {
  const char* const variable = std::getenv(name.c_str());
  const char* const home = std::getenv("HOME");
  std::optional<std::string> value = variable == nullptr ? std::nullopt : std::optional<std::string>{variable};
  if (!value && home != nullptr) value = said_in(std::string{home} + "/.ddbrc", name);
  if (!value) value = said_in("/etc/ddb/client", name);
  return value && !value->empty() ? value : std::nullopt;
}

}  // namespace ddb::cli
