#include "sql/schema_text/flat_comments.hpp"

#include "sql/schema_text/marks.hpp"

namespace ddb::sql {

std::string with_flat_comments(std::string_view sql) {
  constexpr std::string_view opening = "/*";
  std::string out{sql};
  if (!sql.contains(opening)) return out;
  for (const std::string_view comment : comments_in(sql)) {
    const auto begin = static_cast<size_t>(comment.data() - sql.data());
    if (sql.substr(0, begin).ends_with(mark_seal)) continue;
    for (size_t at = 0; (at = comment.find(opening, at + opening.size())) != std::string_view::npos;)
      out.insert(begin + at + 1 + (out.size() - sql.size()), " ");
  }
  return out;
}

}  // namespace ddb::sql
