#include "sql/bind/scopes.hpp"

#include <string>
#include <string_view>
#include <utility>

namespace ddb::sql {

namespace {

/// The SELECT or change of which the node is a clause; nullptr: there is none. The ORDER BY of a compound counts for its first SELECT.
const SyntaxNode* owner_of_clause(const SyntaxNode& node) {
  const SyntaxNode& around = *node.parent;
  if (around.is(NodeKind::query)) return node.is(NodeKind::order_by) ? around.child(NodeKind::select) : nullptr;
  if (around.is(NodeKind::change)) return node.is(NodeKind::with) || node.is(NodeKind::query) ? nullptr : &around;
  return around.is(NodeKind::select) ? &around : nullptr;
}

const SyntaxNode* find_labelled(const ParsedStatement& s, const SyntaxNode& from, std::string_view label) {
  for (const SyntaxNode* const source : from.children) {
    if (!source->is(NodeKind::source)) continue;
    if (s.is_name(label_of(*source)) && equal_nocase(s.name(label_of(*source)), label)) return source;
    const SyntaxNode* const nested = source->child(NodeKind::nested_join);
    if (const SyntaxNode* const inner = nested != nullptr ? find_labelled(s, (*nested)[0], label) : nullptr) return inner;
  }
  return nullptr;
}

}  // namespace

std::vector<EnclosingScope> scopes_around(const SyntaxNode& node) {
  std::vector<EnclosingScope> scopes;
  bool is_in_from = false, is_certain = true;
  for (const SyntaxNode* at = &node; at->parent != nullptr; at = at->parent) {
    is_in_from |= at->is(NodeKind::subquery) && at->parent->is(NodeKind::source);
    is_certain &= !at->is(NodeKind::common_table) && !at->is(NodeKind::nested_join);
    const SyntaxNode* const owner = owner_of_clause(*at);
    if (owner != nullptr && !std::exchange(is_in_from, false)) scopes.push_back({owner, at, is_certain});
  }
  return scopes;
}

const SyntaxNode* select_around(const SyntaxNode& node) {
  for (const SyntaxNode* at = &node; at->parent != nullptr; at = at->parent)
    if (const SyntaxNode* const owner = owner_of_clause(*at); owner != nullptr && owner->is(NodeKind::select)) return owner;
  return nullptr;
}

const SyntaxNode* source_named_at(const ParsedStatement& s, size_t qualifier) {
  const SyntaxNode* const node = s.tree().at(qualifier);
  if (node == nullptr) return nullptr;
  const std::string label = s.name(qualifier);
  for (const EnclosingScope& scope : scopes_around(*node)) {
    const SyntaxNode* const from = scope.owner->is(NodeKind::select) ? scope.owner->child(NodeKind::from) : nullptr;
    if (const SyntaxNode* const source = from != nullptr ? find_labelled(s, *from, label) : nullptr) return source;
  }
  return nullptr;
}

}  // namespace ddb::sql
