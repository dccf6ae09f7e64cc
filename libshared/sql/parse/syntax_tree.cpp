#include "sql/parse/syntax_tree.hpp"

#include <algorithm>

#include "sql/parse/syntax_parser.hpp"

namespace ddb::sql {

const SyntaxNode* SyntaxNode::child(NodeKind wanted) const {
  const auto found = std::ranges::find(children, wanted, &SyntaxNode::kind);
  return found == children.end() ? nullptr : *found;
}

TokenSpan SyntaxNode::span_of(NodeKind wanted) const {
  const SyntaxNode* const found = child(wanted);
  return found == nullptr ? TokenSpan{} : found->span;
}

const SyntaxNode& SyntaxNode::unwrapped() const { return is(NodeKind::parentheses) ? children.front()->unwrapped() : *this; }

const SyntaxNode& SyntaxNode::clause() const {
  const SyntaxNode* node = this;
  while (node->is_expression() && node->parent != nullptr) node = node->parent;
  return *node;
}

bool SyntaxNode::is_in_condition() const {
  const NodeKind around = clause().kind;
  return around == NodeKind::where || around == NodeKind::on || around == NodeKind::having;
}

std::vector<const SyntaxNode*> SyntaxNode::operands(NodeKind connective) const {
  std::vector<const SyntaxNode*> out, waiting{this};
  while (!waiting.empty()) {
    const SyntaxNode& next = waiting.back()->unwrapped();
    waiting.pop_back();
    if (next.is(connective)) waiting.insert(waiting.end(), next.children.rbegin(), next.children.rend());
    else out.push_back(&next);
  }
  return out;
}

SyntaxTree::SyntaxTree(const ParsedStatement& s) : s_{s}, nodes_{parse_nodes(s)}, owners_(s.tokens.size()) {
  for (const SyntaxNode& node : nodes_) {
    size_t token = node.span.first;
    for (const SyntaxNode* const child : node.children) {
      while (token < child->span.first) owners_[token++] = &node;
      token = child->span.last;
    }
    while (token < node.span.last) owners_[token++] = &node;
  }
}

const SyntaxNode* SyntaxTree::expression(TokenSpan span) const {
  const SyntaxNode* node = at(span.first);
  while (node != nullptr && node->span.last < span.last) node = node->parent;
  return node != nullptr && node->is_expression() && node->span.first == span.first && node->span.last == span.last ? node
                                                                                                                    : nullptr;
}

/// Each part of a WITH is visible in all others, and in itself.
const SyntaxNode* SyntaxTree::common_table_at(size_t token) const {
  const SyntaxNode* const table = at(token);
  if (table == nullptr || !table->is(NodeKind::table) || table->span.first != table->token) return nullptr;
  const std::string name = s_.name(token);
  for (const SyntaxNode* scope = table->parent; scope != nullptr; scope = scope->parent) {
    if (!(*scope)[0].is(NodeKind::with)) continue;
    for (const SyntaxNode* const part : (*scope)[0].children)
      if (equal_nocase(s_.name(part->token), name)) return part;
  }
  return nullptr;
}

}  // namespace ddb::sql
