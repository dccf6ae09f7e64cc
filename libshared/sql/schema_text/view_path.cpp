#include "sql/schema_text/view_path.hpp"

#include <fmt/format.h>

#include <charconv>
#include <utility>

#include "sql/schema_text/marks.hpp"

namespace ddb::sql {

std::string ViewPaths::add(ViewPath path) {
  all.push_back(std::move(path));
  return fmt::format(" {}{}{}", view_path_begin, all.size() - 1, mark_end);
}

const ViewPath* ViewPaths::behind(const ParsedStatement& s, size_t name) const {
  const std::string_view digits = mark_text_behind(s, name, view_path_begin).value_or("");
  size_t number = all.size();
  std::from_chars(digits.data(), digits.data() + digits.size(), number);
  if (number >= all.size() || (all[number].is_for_target && name + 1 != explained_head(s).dml.target.last)) return nullptr;
  return &all[number];
}

const ViewPath* path_of_target(const ParsedStatement& s, const ViewPaths* paths) {
  if (paths == nullptr) return nullptr;
  const TokenSpan target = explained_head(s).dml.target;
  return target.empty() ? nullptr : paths->behind(s, target.last - 1);
}

}  // namespace ddb::sql
