#include "sql/parse/syntax_tree.hpp"

#include <algorithm>
#include <utility>

#include "sql/parse/parse_counts.hpp"
#include "sql/parse/syntax_parser.hpp"

namespace ddb::sql {

namespace {

/// Each part of a WITH is visible in all others, and in itself.
const SyntaxNode* bind_common_table(const ParsedStatement& s, const SyntaxNode& table) {
  for (const SyntaxNode* scope = table.parent; scope != nullptr; scope = scope->parent) {
    if (!(*scope)[0].is(NodeKind::with)) continue;
    const std::string name = s.name(table.token);
    for (const SyntaxNode* const part : (*scope)[0].children)
      if (equal_nocase(s.name(part->token), name)) return part;
  }
  return nullptr;
}

}  // namespace

void SyntaxNode::adopt(SyntaxNode& child) {
  child.parent = this;
  height = std::max<uint16_t>(height, std::min(child.height, tree_height_max) + 1);
  if (kind >= NodeKind::unary) loosest = std::min(loosest, child.loosest);
}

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

SyntaxTree::SyntaxTree(const ParsedStatement& s) : SyntaxTree{s, parse_nodes(s)} { ++parse_counts.syntax_trees; }

SyntaxTree::SyntaxTree(const ParsedStatement& s, std::deque<SyntaxNode> nodes)
    : nodes_{std::move(nodes)}, owners_(s.tokens.size()) {
  for (SyntaxNode& node : nodes_) {
    if (node.is(NodeKind::table) && node.span.first == node.token) node.common_table = bind_common_table(s, node);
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

const SyntaxNode* SyntaxTree::common_table_at(size_t token) const {
  return at(token) != nullptr ? at(token)->common_table : nullptr;
}

bool SyntaxTree::may_have(TokenSpan span, const std::function<bool(const SyntaxNode&)>& test) const {
  if (nodes_.empty()) return !span.empty();
  auto node = std::ranges::partition_point(nodes_, [&](const SyntaxNode& one) { return one.span.last <= span.first; });
  for (; node != nodes_.end() && node->span.last <= span.last; ++node)
    if (node->span.first >= span.first && test(*node)) return true;
  return false;
}

size_t label_of(const SyntaxNode& source) { return source.token != SyntaxNode::no_token ? source.token : source[0].token; }

size_t qualifier_of(const SyntaxNode& node) {
  const bool is_qualified = (node.is(NodeKind::column) || node.is(NodeKind::star)) && node.span.last >= node.span.first + 3;
  return is_qualified ? node.span.last - 3 : SyntaxNode::no_token;
}

const SyntaxNode* join_of(const SyntaxNode& source) {
  const auto& all = source.parent->children;
  return all.front() == &source ? nullptr : *std::prev(std::ranges::find(all, &source));
}

}  // namespace ddb::sql
