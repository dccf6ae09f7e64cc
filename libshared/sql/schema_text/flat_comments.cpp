#include "sql/schema_text/flat_comments.hpp"

#include "sql/parse/edits.hpp"
#include "sql/schema_text/marks.hpp"

namespace ddb::sql {

std::string with_flat_comments(std::string_view sql) {
  constexpr std::string_view opening = "/*";
  if (!sql.contains(opening)) return std::string{sql};
  Edits edits{sql};
  for (const std::string_view comment : comments_in(sql)) {
    const auto begin = static_cast<size_t>(comment.data() - sql.data());
    if (sql.substr(0, begin).ends_with(mark_seal)) continue;
    for (size_t at = 0; (at = comment.find(opening, at + opening.size())) != std::string_view::npos;)
      edits.insert(begin + at + 1, " ");
  }
  return edits.apply();
}

}  // namespace ddb::sql
