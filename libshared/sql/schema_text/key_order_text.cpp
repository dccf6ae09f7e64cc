#include "sql/schema_text/key_order_text.hpp"

#include <fmt/format.h>

#include "sql/parse/edits.hpp"
#include "sql/rewrite/rewriter.hpp"
#include "sql/schema_text/create_text.hpp"
#include "sql/schema_text/marks.hpp"

namespace ddb::sql {

namespace {

/// The last token of each part of each key, without ASC or DESC.
std::vector<size_t> ends_of_key_parts(const ParsedStatement& s) {
  std::vector<size_t> ends;
  const auto add = [&](TokenSpan list) {
    for (const TokenSpan part : split_row(s, list))
      ends.push_back(part.last - (s.is(part.last - 1, "ASC") || s.is(part.last - 1, "DESC") ? 2 : 1));
  };
  if (s.head.tag == "CREATE INDEX") add(element_list(s));
  for (size_t i = 0; s.head.tag == "CREATE TABLE" && i < s.tokens.size(); ++i)
    if ((s.is(i, "KEY") || s.is(i, "UNIQUE")) && s.symbol(i + 1, "("))
      add({i + 2, skip_parentheses(s, i + 1, s.tokens.size()) - 1});
  return ends;
}

}  // namespace

std::string with_key_orders_hidden(std::string_view create) {
  const ParsedStatement s = parse_statement(create);
  Edits edits{create};
  for (const size_t end : ends_of_key_parts(s))
    if (s.is(end - 1, "COLLATE") && (s.name(end).starts_with("pg_") || involves_language(s.name(end))))
      edits.replace(s.tokens[end - 1].offset, s.tokens[end].end(),
                    fmt::format("{}{}{}", key_order_begin, escaped_for_mark(s.name(end)), mark_end));
  return edits.apply();
}

std::optional<std::string> with_key_orders_restored(const ParsedStatement& create) {
  if (!has_mark(create.text, key_order_begin)) return std::nullopt;
  Edits edits{create.text};
  for (const size_t end : ends_of_key_parts(create)) {
    const std::string_view mark = find_mark(gap_behind(create, end), key_order_begin);
    const auto name = mark_text(mark, key_order_begin);
    if (!name) continue;
    const auto offset = static_cast<size_t>(mark.data() - create.text.data());
    edits.replace(offset, offset + mark.size(), "COLLATE " + quote_name(unescaped_from_mark(*name)));
  }
  return edits.empty() ? std::nullopt : std::optional{edits.apply()};
}

}  // namespace ddb::sql
