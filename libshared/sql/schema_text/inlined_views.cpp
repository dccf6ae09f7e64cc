#include "sql/schema_text/inlined_views.hpp"

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include "sql/bind/sources.hpp"
#include "sql/parse/lexer.hpp"
#include "sql/parse/schema.hpp"
#include "sql/parse/syntax_tree.hpp"
#include "sql/rewrite/rewriter.hpp"
#include "sql/schema_text/marks.hpp"
#include "sql/schema_text/row_security.hpp"
#include "sql/schema_text/view_text.hpp"
#include "sql/tree/build.hpp"
#include "sql/tree/replacements.hpp"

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
StatementPtr without_marks(const ParsedStatement& query) {
  StatementWriter out{false};
  for (size_t i = 0; i < query.tokens.size(); ++i) {
    out.token(query.tokens[i].kind, query.at(i));
    const std::string_view gap = gap_behind(query, i);
    out.gap(comments_in(gap).empty() ? gap : " ");
  }
  return std::move(out).statement();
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

StatementPtr inlined(const ParsedStatement& s, std::span<const std::string> temporary, Expansion& expansion) {
  const TokenSpan returning = explained_head(s).dml.returning;
  Replacements changes{s};
  std::vector<StatementPtr> queries;  // which the changes borrow
  for (const SyntaxNode& node : s.tree().nodes()) {
    if (!node.is(NodeKind::table) || !node.parent->is(NodeKind::source) || node.common_table != nullptr) continue;
    if (node.span.first != node.token && !same_name(s.name(node.span.first), "temp")) continue;
    // In RETURNING the name of the changed table means the changed row, at any depth.
    if (is_locked_source(s, node.token) || (!returning.empty() && node.token >= returning.first)) continue;
    const auto view = find_view(temporary, s.name(node.token));
    if (!view || !expansion.may_enter(view->name)) continue;
    expansion.open.push_back(view->name), --expansion.views_left;
    const ParsedStatement written = parse_statement(view->sql);
    const ParsedStatement& query = *queries.emplace_back(inlined(*without_marks(written), temporary, expansion));
    expansion.open.pop_back();
    if (query.tree().root() == nullptr || locks_rows(written) || may_hide_source(s, query)) continue;
    changes.replace(node, build::subquery(build::renamed_columns(view->name, view->columns, {query, *query.tree().root()})));
    if (label_of(*node.parent) == node.token) changes.add_alias(*node.parent, view->name);
  }
  return changes.statement();
}

}  // namespace

std::string with_inlined_views(const ParsedStatement& s, std::span<const std::string> temporary) {
  Expansion expansion;
  return std::string{inlined(s, temporary, expansion)->text};
}

}  // namespace ddb::sql
