#include "sql/schema_text/marks.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace ddb::sql {

namespace {

/// `gap`: what stands between two tokens.
void add_comments_of_gap(std::string_view gap, std::vector<std::string_view>& out) {
  for (size_t begin = 0; (begin = gap.find_first_of("/-")) != std::string_view::npos;) {
    gap.remove_prefix(begin);
    const std::string_view close = gap.front() == '/' ? "*/" : "\n";
    const size_t end = gap.find(close, 2);
    if (end == std::string_view::npos) break;
    if (gap.front() == '/') out.push_back(gap.substr(0, end + close.size()));
    gap.remove_prefix(end + close.size());
  }
}

std::optional<std::string_view> text_of_mark(std::string_view comment, std::string_view begin) {
  if (!comment.ends_with(mark_end)) return std::nullopt;
  return comment.substr(begin.size(), std::max(comment.size() - mark_end.size(), begin.size()) - begin.size());
}

}  // namespace

std::vector<std::string_view> comments_in(std::string_view sql) {
  std::vector<std::string_view> out;
  size_t behind = 0;
  for (const Token& token : tokenize(sql)) {
    add_comments_of_gap(sql.substr(behind, token.offset - behind), out);
    behind = token.end();
  }
  return out;
}

std::string_view find_mark(std::string_view sql, std::string_view mark) {
  if (!sql.contains(mark)) return {};
  for (const std::string_view comment : comments_in(sql))
    if (comment.starts_with(mark)) return comment;
  return {};
}

std::optional<std::string_view> mark_text(std::string_view sql, std::string_view begin) {
  return text_of_mark(find_mark(sql, begin), begin);
}

std::optional<std::string_view> mark_text_behind(const ParsedStatement& s, size_t token, std::string_view begin) {
  std::vector<std::string_view> comments;
  add_comments_of_gap(gap_behind(s, token), comments);
  const auto found = std::ranges::find_if(comments, [&](std::string_view comment) { return comment.starts_with(begin); });
  return found == comments.end() ? std::nullopt : text_of_mark(*found, begin);
}

std::string_view gap_behind(const ParsedStatement& s, size_t token) {
  if (s.tokens.empty() || token >= s.tokens.size() - 1) return {};
  return s.text.substr(s.tokens[token].end(), s.tokens[token + 1].offset - s.tokens[token].end());
}

std::string with_mark_behind(const ParsedStatement& create, size_t token, std::string_view begin, std::string_view text) {
  const std::string comment = text.empty() ? "" : fmt::format("{}{}{}", begin, escaped_for_mark(text), mark_end);
  std::string out{create.text};
  if (const std::string_view old = find_mark(gap_behind(create, token), begin); !old.empty())
    return out.replace(static_cast<size_t>(old.data() - create.text.data()), old.size(), comment);
  return text.empty() ? out
                      : out.insert(create.tokens.at(token).end(), create.symbol(token, "(") ? comment + " " : " " + comment);
}

std::string list_mark(std::string_view begin, const std::vector<std::string>& texts) {
  std::string list;
  for (const std::string& text : texts) list += (list.empty() ? "" : " ") + quote_text(text);
  return list.empty() ? "" : fmt::format(" {}{}{}", begin, escaped_for_mark(list), mark_end);
}

std::string map_mark(std::string_view begin, const std::map<std::string, std::string>& texts) {
  std::vector<std::string> list;
  for (const auto& [key, value] : texts) list.insert(list.end(), {key, value});
  return list_mark(begin, list);
}

std::vector<std::string> list_in_mark(std::string_view sql, std::string_view begin) {
  const auto list = mark_text(sql, begin).transform(unescaped_from_mark);
  if (!list) return {};
  const ParsedStatement s = parse_statement(*list);
  std::vector<std::string> out;
  for (size_t i = 0; i < s.tokens.size(); ++i) out.push_back(s.name(i));
  return out;
}

std::map<std::string, std::string> map_in_mark(std::string_view sql, std::string_view begin) {
  const std::vector<std::string> list = list_in_mark(sql, begin);
  std::map<std::string, std::string> out;
  for (size_t i = 1; i < list.size(); i += 2) out[list[i - 1]] = list[i];
  return out;
}

std::string escaped_for_mark(std::string_view text) {
  std::string out;
  for (const char c : text) {
    if (c == '\\' || (c == '/' && out.ends_with('*')) || (c == '*' && out.ends_with('/'))) out += '\\';
    out += c;
  }
  return out;
}

std::string unescaped_from_mark(std::string_view escaped) {
  std::string out;
  for (size_t i = 0; i < escaped.size(); ++i) {
    if (escaped[i] == '\\' && i + 1 < escaped.size()) ++i;
    out += escaped[i];
  }
  return out;
}

}  // namespace ddb::sql
