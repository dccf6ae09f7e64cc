#include "sql/schema_text/expression_text.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "sql/schema_text/marks.hpp"

namespace ddb::sql {

/// The comment stands before the last token, because SQLite drops what follows an expression.
std::string with_source(std::string_view sql, std::string_view source) {
  const std::string escaped = escaped_for_mark(source);
  if (const auto old = mark_text(sql, expression_source_begin))
    return std::string{sql}.replace(static_cast<size_t>(old->data() - sql.data()), old->size(), escaped);
  const std::vector<Token> tokens = tokenize(sql);
  const std::string_view before = sql.substr(0, tokens.at(tokens.size() - 2).offset);
  const bool spaced = before.ends_with(' ');
  return fmt::format("{}{}{}{}{}{}{}", before, spaced ? "" : " ", expression_source_begin, escaped, mark_end, spaced ? " " : "",
                     sql.substr(before.size()));
}

std::optional<std::string> source_of_expression(std::string_view sql) {
  return mark_text(sql, expression_source_begin).transform(unescaped_from_mark);
}

std::string default_with_source(std::string_view sql, std::string source) {
  for (size_t at = source.find("*/"); at != std::string::npos; at = source.find("*/", at)) source.insert(at + 1, " ");
  return fmt::format("({} {}{}{})", sql, default_source_begin, source, mark_end);
}

std::optional<std::string> source_of_default(std::string_view sql) {
  return std::optional<std::string>{mark_text(sql, default_source_begin)};
}

bool is_translated(std::string_view sql) { return has_mark(sql, expression_source_begin) || has_mark(sql, view_source_begin); }

std::string ordered_labels(std::span<const std::string> labels) {
  std::string list;
  for (const std::string& label : labels) list += (list.empty() ? "" : ", ") + quote_text(label);
  return fmt::format("{} {}", label_order_mark, labels.empty() ? "''" : list);
}

ExpressionUses ExpressionUses::decode(const ParsedStatement& create, size_t first) {
  ExpressionUses out;
  struct OpenList {
    size_t* most = nullptr;  // in `functions`; nullptr: it is no call
    size_t items = 1;
  };
  std::vector<OpenList> open;
  size_t* called = nullptr;  // by the token before
  for (size_t i = first; i < create.tokens.size(); ++i) {
    if (create.symbol(i, "(")) open.push_back({std::exchange(called, nullptr), create.symbol(i + 1, ")") ? 0U : 1U});
    if (create.symbol(i, ",") && !open.empty()) ++open.back().items;
    if (create.symbol(i, ")") && !open.empty()) {
      if (size_t* const most = open.back().most) *most = std::max(*most, open.back().items);
      open.pop_back();
    }
    if (create.is(i - 1, "COLLATE")) out.collations.insert(to_lower(create.name(i)));
    const bool calls = create.is_identifier(i) && create.symbol(i + 1, "(") && !create.is(i - 1, "REFERENCES");
    if (!calls || i + 2 == create.tokens.size()) continue;
    const std::string name = to_lower(create.name(i));
    called = &out.functions[name];
    if (name == "pg_call" || name == "pg_call_stable" || name == "pg_immutable") out.routines.insert(create.name(i + 2));
  }
  for (const std::string_view comment : comments_in(create.text)) {
    auto source = source_of_expression(comment);
    out.is_translated |= source.has_value();
    out.orders_labels |= comment == label_order_mark;
    if (!source) source = source_of_default(comment);
    if (source) out.sources.push_back(*std::move(source));
  }
  return out;
}

}  // namespace ddb::sql
