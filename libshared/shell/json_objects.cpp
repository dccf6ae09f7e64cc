#include "shell/json_objects.hpp"

#include <algorithm>

namespace ddb::shell {

namespace {

constexpr std::string_view json_blanks = " \t\r\n";
constexpr size_t layout_bytes = 64 << 10;  // that tell the layout, unless the first object is longer

}  // namespace

std::optional<bool> has_objects_in_lines(std::string_view beginning, bool whole) {
  const size_t first = beginning.find_first_not_of(json_blanks);
  if (first == std::string_view::npos) return whole ? std::optional{true} : std::nullopt;
  if (beginning[first] == '[') return false;
  if (beginning[first] != '{') return true;
  JsonObjects objects;
  size_t ended = 0;
  std::optional<size_t> irregular;  // the first object that has no line of its own, from 0
  char before = '\0';               // the last character that is no blank
  bool new_line = true;
  for (size_t at = first; at < beginning.size() && (ended == 0 || at < layout_bytes); ++at) {
    const char c = beginning[at];
    new_line = new_line || c == '\n' || c == '\r';
    if (json_blanks.contains(c)) continue;
    const bool continues = new_line && objects.inside_object();
    if (continues && ended == 0 && c != '{' && !irregular) return false;
    // Where no value can follow, a line that begins an object shows that the line before it is damaged.
    if (continues && c == '{' && !std::string_view{":[,"}.contains(before)) return ended == 0 || irregular != 0U;
    const auto heard = objects.hear(c);
    if (heard == JsonObjects::Heard::wrong) return irregular != 0U;
    if (!irregular && (continues || (heard == JsonObjects::Heard::begins && (!new_line || before == ',')))) irregular = ended;
    ended += heard == JsonObjects::Heard::ends ? 1 : 0;
    before = c;
    new_line = false;
  }
  if (ended == 0 && !whole) return std::nullopt;
  return !irregular || *irregular >= ended;
}

JsonObjects::Heard JsonObjects::hear(char c) {
  if (in_string_) {
    in_string_ = escaped_ || c != '"';
    escaped_ = !escaped_ && c == '\\';
    return Heard::nothing;
  }
  if (depth_ > 0) {
    in_string_ = c == '"';
    if (c == '{' || c == '[') ++depth_;
    if (c == '}' || c == ']') --depth_;
    return depth_ == 0 ? Heard::ends : Heard::nothing;
  }
  if (c == '{') {
    depth_ = 1;
    return Heard::begins;
  }
  if (c == '[' && !in_array_) in_array_ = true;
  else if (c == ']' && in_array_) in_array_ = false;
  else if (c != ',' && !json_blanks.contains(c)) return Heard::wrong;
  return Heard::nothing;
}

}  // namespace ddb::shell
