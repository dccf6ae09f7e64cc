#include "sql/tree/replacements.hpp"

#include <utility>

#include "base/assert.hpp"
#include "sql/parse/schema.hpp"
#include "sql/tree/build.hpp"

namespace ddb::sql {

namespace {

/// Adds the subtree behind its keywords, if it is a clause, or else behind a comma.
void append_subtree(const Subtree& subtree, std::vector<Subtree::Piece>& pieces) {
  const std::vector<Subtree::Piece> keywords = build::keywords_of(subtree.kind());
  pieces.append_range(keywords);
  if (keywords.empty()) pieces.push_back({.kind = TokenKind::symbol, .text = ",", .gap = {}});
  pieces.push_back({.child = subtree});
}

}  // namespace

Replacements::Change& Replacements::change(const SyntaxNode& node) {
  for (const SyntaxNode* above = &node; above != nullptr && affected_.insert(above).second;) above = above->parent;
  return changes_[&node];
}

const Replacements::Change* Replacements::find(const SyntaxNode& node) const {
  const auto found = changes_.find(&node);
  return found == changes_.end() ? nullptr : &found->second;
}

void Replacements::replace_by_list(const SyntaxNode& item, std::vector<Subtree> subtrees) {
  DDB_ASSERT(!subtrees.empty() || item.parent->is(NodeKind::select));
  change(item).instead = std::move(subtrees);
}

void Replacements::add_behind(const SyntaxNode& node, Subtree subtree) { change(node).behind.push_back(std::move(subtree)); }

void Replacements::add_alias(const SyntaxNode& node, std::string alias) {
  DDB_ASSERT(node.is(NodeKind::result) || node.is(NodeKind::source));
  DDB_ASSERT(node.token == SyntaxNode::no_token);
  change(node).alias = std::move(alias);
}

void Replacements::rename_function(const SyntaxNode& call, std::string name) {
  DDB_ASSERT(call.is(NodeKind::call));
  change(call).function = std::move(name);
}

void Replacements::add_condition(const SyntaxNode& select, Subtree condition, bool is_first) {
  const SyntaxNode* const where = select.child(NodeKind::where);
  if (where == nullptr) return add_behind(*select.child(NodeKind::from), build::clause(NodeKind::where, {std::move(condition)}));
  build::Subtrees subtrees{of((*where)[0]), std::move(condition)};
  if (is_first) std::swap(subtrees.front(), subtrees.back());
  replace((*where)[0], build::all_of(std::move(subtrees)));
}

void Replacements::merge(Replacements other) {
  DDB_ASSERT(other.s_ == s_);
  changes_.merge(other.changes_);
  affected_.merge(other.affected_);
}

bool Replacements::replaces(const SyntaxNode& node) const {
  const Change* const own = find(node);
  return own != nullptr && own->instead.has_value();
}

Subtree Replacements::of(const SyntaxNode& node) const {
  if (!affected_.contains(&node)) return {*s_, node};
  const Change* const own = find(node);
  if (own != nullptr && own->instead) {
    DDB_ASSERT(own->instead->size() == 1);
    return own->instead->front();
  }
  std::vector<Subtree::Piece> pieces;
  size_t token = node.span.first;
  const auto copy_tokens = [&](size_t end) {
    for (; token < end; ++token) {
      const bool is_named = token == node.token, is_renamed = is_named && own != nullptr && !own->function.empty();
      pieces.push_back({.kind = is_renamed ? TokenKind::word : s_->tokens[token].kind,
                        .text = is_renamed ? own->function : std::string{s_->at(token)},
                        .gap = gap_before(token),
                        .is_named_token = is_named});
    }
  };
  for (const SyntaxNode* const child : node.children) {
    const Change* const changed = find(*child);
    if (changed == nullptr || !changed->instead || !changed->instead->empty()) copy_tokens(child->span.first);
    add_child(*child, pieces);
    token = child->span.last;
    if (own == nullptr || own->alias.empty() || child != node.children.front()) continue;
    pieces.push_back({.text = "AS"});
    pieces.push_back({.kind = TokenKind::quoted, .text = quote_name(own->alias), .is_named_token = true});
  }
  copy_tokens(node.span.last);
  return {node, std::move(pieces)};
}

void Replacements::add_child(const SyntaxNode& child, std::vector<Subtree::Piece>& pieces) const {
  const Change* const own = find(child);
  if (own == nullptr || !own->instead) {
    pieces.push_back({.child = of(child), .gap = gap_before(child.span.first)});
  } else if (!own->instead->empty()) {
    pieces.push_back(
        {.child = build::as_operand(own->instead->front(), child.parent->kind), .gap = gap_before(child.span.first)});
    for (size_t i = 1; i < own->instead->size(); ++i) append_subtree((*own->instead)[i], pieces);
  }
  for (size_t i = 0; own != nullptr && i < own->behind.size(); ++i) append_subtree(own->behind[i], pieces);
}

std::string_view Replacements::gap_before(size_t token) const {
  if (token == 0) return {};
  const size_t begin = s_->tokens[token - 1].end();
  return s_->text.substr(begin, s_->tokens[token].offset - begin);
}

}  // namespace ddb::sql
