#include "sql/schema_text/comments.hpp"

#include "sql/schema_text/create_text.hpp"
#include "sql/schema_text/marks.hpp"

namespace ddb::sql {

std::string comment_behind(const ParsedStatement& create, size_t token) {
  return unescaped_from_mark(mark_text(gap_behind(create, token), comment_begin).value_or(""));
}

std::string with_comment_behind(const ParsedStatement& create, size_t token, std::string_view text) {
  return with_mark_behind(create, token, comment_begin, text);
}

std::string with_comment(const ParsedStatement& create, std::string_view column, std::string_view text) {
  return with_comment_behind(create, column.empty() ? element_list(create).first - 1 : column_definition(create, column).first,
                             text);
}

}  // namespace ddb::sql
