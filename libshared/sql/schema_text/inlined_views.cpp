#include "sql/schema_text/inlined_views.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <vector>

#include "sql/bind/sources.hpp"
#include "sql/parse/edits.hpp"
#include "sql/parse/lexer.hpp"
#include "sql/parse/schema.hpp"
#include "sql/parse/syntax_tree.hpp"
#include "sql/rewrite/rewriter.hpp"
#include "sql/schema_text/marks.hpp"
#include "sql/schema_text/row_security.hpp"
#include "sql/schema_text/view_text.hpp"

namespace ddb::sql {

namespace {

std::optional<ViewText> find_view(std::span<const std::string> temporary, const std::string& name) {
  for (const std::string& create : temporary)
    if (const Head head = parse_statement(create).head;
        head.tag == "CREATE VIEW" && !head.object.empty() && same_name(head.object.back(), name))
      return view_in(create);
  return std::nullopt;
}

/// The client may have written the comments, and one that looks like the mark of a ViewPath would borrow another role's rights.
std::string without_marks(std::string_view query) {
  Edits edits{query};
  for (const std::string_view comment : comments_in(query)) {
    const auto begin = static_cast<size_t>(comment.data() - query.data());
    edits.replace(begin, begin + comment.size(), " ");
  }
  return edits.apply();
}

bool locks_rows(const ParsedStatement& query) {
  return std::ranges::any_of(sources_of(query), [&](const SourceName& one) { return is_locked_source(query, one.name); });
}

/// Whether a part of a WITH in `s` could take the place of a relation that the query reads.
bool may_hide_source(const ParsedStatement& s, const ParsedStatement& query) {
  const auto sources = sources_of(query);
  return s.tree().may_have(s.all(), [&](const SyntaxNode& node) {
    const auto is_it = [&](const SourceName& one) { return same_name(query.name(one.name), s.name(node.token)); };
    return node.is(NodeKind::common_table) && std::ranges::any_of(sources, is_it);
  });
}

/// SQLite does not resolve an unused part of a WITH, so there a view may read itself, or any number of others.
struct Expansion {
  static constexpr size_t depth_max = 50;

  std::vector<std::string> open = {};  // the views around the present one
  size_t views_left = 1000;

  bool may_enter(const std::string& view) const {
    return views_left > 0 && open.size() < depth_max && std::ranges::count(open, view) == 0;
  }
};

std::string inlined(const ParsedStatement& s, std::span<const std::string> temporary, Expansion& expansion) {
  const TokenSpan returning = explained_head(s).dml.returning;
  Edits edits{s.text};
  for (const SyntaxNode& node : s.tree().nodes()) {
    if (!node.is(NodeKind::table) || !node.parent->is(NodeKind::source) || node.common_table != nullptr) continue;
    if (node.span.first != node.token && !same_name(s.name(node.span.first), "temp")) continue;
    // In RETURNING the name of the changed table means the changed row, at any depth.
    if (is_locked_source(s, node.token) || (!returning.empty() && node.token >= returning.first)) continue;
    const auto view = find_view(temporary, s.name(node.token));
    if (!view || !expansion.may_enter(view->name)) continue;
    expansion.open.push_back(view->name), --expansion.views_left;
    const std::string plain = without_marks(view->sql), query = inlined(parse_statement(plain), temporary, expansion);
    expansion.open.pop_back();
    if (locks_rows(parse_statement(view->sql)) || may_hide_source(s, parse_statement(query))) continue;
    std::string columns;
    for (const std::string& column : view->columns) columns += (columns.empty() ? "(" : ", ") + quote_name(column);
    const std::string name = quote_name(view->name);
    edits.replace(s.tokens[node.span.first].offset, s.tokens[node.token].end(),
                  fmt::format("(WITH {0}{1}{2} AS ({3}) SELECT * FROM {0}){4}", name, columns, columns.empty() ? "" : ")", query,
                              label_of(*node.parent) == node.token ? " AS " + name : ""));
  }
  return edits.apply();
}

}  // namespace

std::string with_inlined_views(const ParsedStatement& s, std::span<const std::string> temporary) {
  Expansion expansion;
  return inlined(s, temporary, expansion);
}

}  // namespace ddb::sql
