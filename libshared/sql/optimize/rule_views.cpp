// Puts the queries of views in their place, where the other rules can see them.
#include <algorithm>

#include "sql/optimize/rewrite.hpp"
#include "sql/parse/node_search.hpp"
#include "sql/read/view_definition.hpp"

namespace ddb::sql::optimize {

namespace {

/// Turns the column list of CREATE VIEW v(a, b) into aliases. False: that could change what a name in the query means.
bool rename_results(const ParsedStatement& s, const SyntaxNode& query, const SyntaxNode& names, Replacements& changes) {
  const auto is_arm = [](const SyntaxNode* one) { return one->is(NodeKind::select) || one->is(NodeKind::values); };
  if (!query[0].is(NodeKind::select) || std::ranges::count_if(query.children, is_arm) > 1) return false;
  const SyntaxNode& results = query[0][0];
  if (names.children.size() != results.children.size() || results.child(NodeKind::star) != nullptr) return false;
  for (size_t i = 0; i < names.children.size(); ++i) {
    const SyntaxNode &result = results[i], &value = result[0];
    const bool has_alias = result.token != SyntaxNode::no_token;
    const std::string name = s.name(names[i].token);
    const std::string own = has_alias ? s.name(result.token) : value.is(NodeKind::column) ? s.name(value.token) : "";
    if (same_name(own, name)) continue;
    const auto is_affected = [&](const SyntaxNode& one) {
      if (!one.is(NodeKind::column) || one.token != one.span.first) return false;
      return same_name(s.name(one.token), name) || (has_alias && same_name(s.name(one.token), own));
    };
    if (s.tree().may_have({results.span.last, query.span.last}, is_affected)) return false;
    changes.replace(result, build::result({s, value}, name));
  }
  return true;
}

/// True if a temporary object, or a part of WITH anywhere in the statement, has this name.
bool is_shadowed(const Rewrite& rewrite, const std::string& name) {
  const auto& is_temporary = rewrite.names.relations().is_temporary;
  return (is_temporary && is_temporary(name)) || rewrite.s.tree().may_have(rewrite.s.all(), [&](const SyntaxNode& node) {
    return node.is(NodeKind::common_table) && same_name(rewrite.s.name(node.token), name);
  });
}

/// nullopt: it would mean something else in the statement.
std::optional<Subtree> query_of_view(Rewrite& rewrite, const View& view) {
  const StatementPtr create = view_definition(view, rewrite.names.relations().schema, rewrite.functions.db());
  const SyntaxNode* const root = create->tree().root();
  const SyntaxNode* const query = root != nullptr ? root->child(NodeKind::query) : nullptr;
  const auto would_change = [&](const SyntaxNode& node) {
    return node.is_relation() && is_shadowed(rewrite, create->name(node.token));
  };
  if (query == nullptr || create->tree().may_have(query->span, would_change)) return std::nullopt;
  Replacements changes{*create};
  const SyntaxNode* const names = root->child(NodeKind::names);
  if (names != nullptr && !rename_results(*create, *query, *names, changes)) return std::nullopt;
  rewrite.keep(create);
  return changes.of(*query);
}

}  // namespace

void inline_views(Rewrite& rewrite, const Block& block) {
  for (const Source& source : block.sources) {
    const bool is_read = source.view != nullptr && !source.item->is(NodeKind::target);
    const auto query = is_read ? query_of_view(rewrite, *source.view) : std::nullopt;
    if (!query) continue;
    rewrite.changes.replace(*source.item, build::subquery(*query));
    if (!source.has_alias) rewrite.changes.add_alias(*source.item->parent, source.label);
  }
}

}  // namespace ddb::sql::optimize
