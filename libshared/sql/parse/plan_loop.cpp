#include "sql/parse/plan_loop.hpp"

#include <algorithm>
#include <charconv>

namespace ddb::sql {

namespace {

/// The text between two marks, or from the first to the end; empty: there is no first one.
std::string_view between_marks(std::string_view text, std::string_view begin, std::string_view end) {
  if (!text.contains(begin)) return {};
  text.remove_prefix(text.find(begin) + begin.size());
  return text.substr(0, text.find(end));
}

}  // namespace

PlanLoop PlanLoop::of(std::string_view line) {
  const std::string_view path = between_marks(between_marks(line, " VIRTUAL TABLE INDEX ", " LEFT-JOIN"), ":", " rows=");
  const std::string_view index = path.substr(0, path.find('('));
  const std::string_view keys = path.contains('(') ? path.substr(index.size(), path.rfind(')') + 1 - index.size()) : "";
  const std::string_view name = between_marks(line, " ", " VIRTUAL TABLE ");
  const bool is_whole = index == "primary key" && keys == "()" && !path.contains(" among ");
  PlanLoop loop;
  loop.kind = index == "automatic" || line.contains(" USING AUTOMATIC ") ? Kind::automatic_index
              : !keys.empty()                                            ? (is_whole ? Kind::whole_table : Kind::index)
              : line.contains(" VIRTUAL TABLE ")                         ? Kind::function
              : line.contains("CONSTANT ROW")                            ? Kind::constant_row
                                                                         : Kind::subquery;
  loop.alias = name.substr(0, std::min(name.find(" USING "), name.find(" LEFT-JOIN")));
  if (loop.kind == Kind::index) loop.index = path.contains(" among ") ? between_marks(path, " among ", " rows=") : index;
  if (keys != "()") loop.keys = keys;
  const std::string_view digits = between_marks(between_marks(line, " VIRTUAL TABLE INDEX ", "\n"), " rows=", " ");
  if (uint64_t rows = 0; std::from_chars(digits.begin(), digits.end(), rows).ec == std::errc{}) loop.rows = rows;
  return loop;
}

}  // namespace ddb::sql
