#include "sql/schema/comments.hpp"

#include "sql/parse/marks.hpp"
#include "sql/schema/alter_table.hpp"

namespace ddb::sql {

namespace {

/// The text behind the token that a comment belongs to, up to the next one.
struct Gap {
  size_t begin = 0;
  size_t end = 0;
};

Gap gap_of(const ParsedStatement& create, std::string_view column) {
  size_t at = 0;
  if (column.empty()) {
    while (at < create.tokens.size() && !create.symbol(at, "(")) ++at;
  } else {
    const TokenSpan definition = column_definition(create, column);
    at = definition.empty() ? create.tokens.size() : definition.first;
  }
  if (at + 1 >= create.tokens.size()) return {};
  return {create.tokens[at].end(), create.tokens[at + 1].offset};
}

/// The comment with its marks.
Gap find_comment(const ParsedStatement& create, const Gap& gap) {
  const std::string_view text = create.text.substr(gap.begin, gap.end - gap.begin);
  const size_t begin = text.find(comment_begin);
  const size_t end = begin == text.npos ? text.npos : text.find("*/", begin);
  if (end == text.npos) return {};
  return {gap.begin + begin, gap.begin + end + 2};
}

}  // namespace

std::string comment_on(const ParsedStatement& create, std::string_view column) {
  const Gap there = find_comment(create, gap_of(create, column));
  if (there.end == 0) return {};
  const size_t first = there.begin + comment_begin.size(), last = std::max(first, there.end - mark_end.size());
  return unescaped_from_mark(create.text.substr(first, last - first));
}

std::string with_comment(const ParsedStatement& create, std::string_view column, std::string_view text) {
  const std::string said = escaped_for_mark(text);
  const Gap gap = gap_of(create, column);
  const Gap there = find_comment(create, gap);
  const size_t begin = there.end == 0 ? gap.begin : there.begin;
  const size_t end = there.end == 0 ? gap.begin : there.end;
  const std::string comment = text.empty() ? "" : std::string{comment_begin} + said + std::string{mark_end};
  std::string out{create.text.substr(0, begin)};
  if (there.end == 0 && !comment.empty() && !column.empty()) out += ' ';
  out += comment;
  if (there.end == 0 && !comment.empty() && column.empty()) out += ' ';
  return out + std::string{create.text.substr(end)};
}

}  // namespace ddb::sql
