#include "sql/schema_text/kind_text.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "sql/schema_text/marks.hpp"

namespace ddb::sql {

namespace {

/// How a kind is written. Earlier releases go by the columns.
struct KindText {
  ObjectKind kind;
  std::string_view word;
  std::string_view columns = {};
};
constexpr auto kind_texts =
    std::to_array<KindText>({{ObjectKind::view, "view"},
                             {ObjectKind::enumeration, "enumeration", "enum_label"},
                             {ObjectKind::composite, "composite", "attribute_name, attribute_type"},
                             {ObjectKind::range, "range", "range_subtype"},
                             {ObjectKind::domain, "domain", "domain_definition"},
                             {ObjectKind::routine, "routine", "function_text"},
                             {ObjectKind::schema, "schema", "schema_name"},
                             {ObjectKind::collation, "collation", "text_order, lc_collate, lc_ctype, icu_locale"},
                             {ObjectKind::extension, "extension", "version"}});

}  // namespace

std::string KindView::text() const {
  const KindText& written = *std::ranges::find(kind_texts, kind, &KindText::kind);
  const std::string remark = comment.empty() ? "" : fmt::format(" {}{}{}", comment_begin, escaped_for_mark(comment), mark_end);
  return fmt::format("CREATE VIEW {}{} {}{}{} ({}){} AS {}", may_exist ? "IF NOT EXISTS " : "", quote_name(name), kind_begin,
                     written.word, mark_end, written.columns, remark, query);
}

ObjectKind stated_kind(const ParsedStatement& create) {
  const size_t as = token_before_query(create) + 1;
  if (as >= create.tokens.size()) return ObjectKind::unstated;
  const auto* const found =
      std::ranges::find(kind_texts, mark_text(create.cut({0, as + 1}), kind_begin).value_or(""), &KindText::word);
  return found == kind_texts.end() ? ObjectKind::unstated : found->kind;
}

size_t token_before_query(const ParsedStatement& create) { return find_word(create, {0, create.tokens.size()}, "AS") - 1; }

std::optional<std::vector<std::string>> listed_texts(const ParsedStatement& query) {
  if (!query.is(0, "VALUES")) return std::nullopt;
  std::vector<std::string> texts;
  for (size_t i = 1; i < query.tokens.size(); ++i) {
    if (query.tokens[i].kind == TokenKind::string) texts.push_back(query.name(i));
    else if (!query.symbol(i, "(") && !query.symbol(i, ")") && !query.symbol(i, ",")) return std::nullopt;
  }
  return texts;
}

std::optional<std::string> selected_text(const ParsedStatement& query) {
  if (query.tokens.size() != 2 || query.tokens[1].kind != TokenKind::string) return std::nullopt;
  return query.name(1);
}

}  // namespace ddb::sql
