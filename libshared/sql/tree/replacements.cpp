#include "sql/tree/replacements.hpp"

#include <algorithm>
#include <ranges>
#include <utility>

#include "base/assert.hpp"
#include "sql/tree/build.hpp"

namespace ddb::sql {

namespace {

/// What stands between a node of this kind and its neighbour in a list of `parent`.
Replacements::Pieces separator_of(NodeKind item, const SyntaxNode& parent) {
  if (parent.is(NodeKind::definition)) return {{.kind = TokenKind::semicolon, .text = ";", .gap = {}}};
  if (item == NodeKind::select) return {build::word("UNION"), build::word("ALL")};
  return {build::symbol(",")};
}

/// Adds the subtree behind its keywords, if it is a clause, or else behind a separator.
void append_subtree(const Subtree& subtree, const SyntaxNode& parent, Replacements::Pieces& pieces) {
  const Replacements::Pieces keywords = build::keywords_of(subtree.kind());
  pieces.append_range(keywords.empty() ? separator_of(subtree.kind(), parent) : keywords);
  pieces.push_back({.child = subtree});
}

/// A pass may take the outcome of a CASE for the expression in it.
Subtree in_place_of(const SyntaxNode& node, const Subtree& other) {
  if (node.is(NodeKind::outcome) && !other.is(NodeKind::outcome)) return {node, {{.child = other}}};
  return build::as_operand(other, node.parent->kind);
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
  DDB_ASSERT(!subtrees.empty());
  change(item) = {.instead = std::move(subtrees)};
}

void Replacements::wrap(const SyntaxNode& node, Wrapper wrapper) { change(node).wrappers.push_back(std::move(wrapper)); }

void Replacements::remove(const SyntaxNode& clause) {
  const size_t keywords = build::keywords_of(clause.kind).size();
  DDB_ASSERT(keywords > 0);
  change(clause) = {.instead = std::vector<Subtree>{}};
  splice(*clause.parent, {clause.span.first - keywords, clause.span.last});
}

void Replacements::add_behind(const SyntaxNode& node, Subtree subtree) {
  add_clause(*node.parent, node.span.last, std::move(subtree));
}

void Replacements::add_clause(const SyntaxNode& node, size_t token, Subtree clause) {
  Pieces pieces;
  append_subtree(clause, node, pieces);
  splice(node, {token, token}, std::move(pieces));
}

void Replacements::add_before(const SyntaxNode& node, Subtree subtree) {
  Pieces pieces = separator_of(subtree.kind(), *node.parent);
  pieces.insert(pieces.begin(), {.child = std::move(subtree)});
  splice(*node.parent, {node.span.first, node.span.first}, std::move(pieces));
}

void Replacements::add_alias(const SyntaxNode& node, std::string_view alias) {
  DDB_ASSERT(node.is(NodeKind::result) || node.is(NodeKind::source));
  DDB_ASSERT(node.token == SyntaxNode::no_token);
  if (std::exchange(change(node).has_alias, true)) return;
  Subtree::Piece name = build::quoted(alias);
  name.is_named_token = true;
  splice(node, {node[0].span.last, node[0].span.last}, {build::word("AS"), std::move(name)});
}

void Replacements::add_condition(const SyntaxNode& select, Subtree condition, bool is_first) {
  const SyntaxNode* const where = select.child(NodeKind::where);
  if (where == nullptr) return add_behind(*select.child(NodeKind::from), build::clause(NodeKind::where, {std::move(condition)}));
  build::Subtrees subtrees{of((*where)[0]), std::move(condition)};
  if (is_first) std::swap(subtrees.front(), subtrees.back());
  replace((*where)[0], build::all_of(std::move(subtrees)));
}

void Replacements::respell(size_t token, Subtree::Piece other) {
  const SyntaxNode* const owner = s_->tree().at(token);
  if (owner == nullptr) return;
  other.written = {token, token + 1}, other.gap = gap_before(token);
  splice(*owner, {token, token + 1}, {std::move(other)});
}

void Replacements::rename(size_t token, std::string_view name) { respell(token, build::quoted(name)); }

void Replacements::splice(const SyntaxNode& node, TokenSpan span, Pieces pieces) {
  DDB_ASSERT(span.first >= node.span.first && span.first <= span.last && span.last <= node.span.last);
  change(node).splices.push_back({span, std::move(pieces)});
}

void Replacements::qualify(const SyntaxNode& table, std::string_view schema) {
  DDB_ASSERT(table.token == table.span.first);
  splice(table, {table.token, table.token}, {build::word(schema), build::symbol(".")});
}

void Replacements::merge(Replacements other) {
  DDB_ASSERT(other.s_ == s_);
  for (auto& [node, theirs] : other.changes_) {
    Change& own = changes_[node];
    if (!own.instead) own.instead = std::move(theirs.instead);
    own.wrappers.append_range(theirs.wrappers);
    own.splices.append_range(theirs.splices);
    own.has_alias |= theirs.has_alias;
  }
  affected_.merge(other.affected_);
}

bool Replacements::replaces(const SyntaxNode& node) const {
  const Change* const own = find(node);
  return own != nullptr && own->instead.has_value();
}

Subtree Replacements::of(const SyntaxNode& node) const {
  DDB_ASSERT(!replaces(node) || find(node)->instead->size() == 1);
  return affected_.contains(&node) ? first_of(node) : Subtree{*s_, node};
}

std::vector<Subtree> Replacements::of(const std::vector<const SyntaxNode*>& nodes) const {
  return {std::from_range, nodes | std::views::transform([&](const SyntaxNode* node) { return of(*node); })};
}

/// The only function that recurses. Its frame is small, because a tree may be high.
Subtree Replacements::first_of(const SyntaxNode& node, bool defers) const {
  if (defers && node.parent != nullptr && node.parent->is(NodeKind::values))
    return Subtree::deferred(node, [this, &node] { return first_of(node); });
  std::vector<ChangedChild> children;
  for (size_t i = 0; i < node.children.size() && !replaces(node); ++i) {
    const SyntaxNode& child = node[i];
    if (affected_.contains(&child) && (!replaces(child) || !find(child)->instead->empty()))
      children.emplace_back(&child, first_of(child, defers));
  }
  return rebuilt(node, children);
}

Replacements::Splice Replacements::splice_of(const SyntaxNode& child, const Subtree& changed) const {
  const Change* const own = find(child);
  const bool is_other = own != nullptr && (own->instead || !own->wrappers.empty());
  if (is_other && !own->instead && changed.is(NodeKind::conjunction) && child.parent->is(NodeKind::conjunction)) {
    Splice terms{child.span, {}};  // without parentheses, which would show in the name of a result
    for (const Subtree& term : changed.children()) {
      if (!terms.pieces.empty()) terms.pieces.push_back(build::word("AND"));
      terms.pieces.push_back({.child = term});
    }
    return terms;
  }
  Splice out{child.span, {{.child = is_other ? in_place_of(child, changed) : changed, .gap = gap_before(child.span.first)}}};
  for (size_t i = 1; is_other && own->instead && i < own->instead->size(); ++i)
    append_subtree((*own->instead)[i], *child.parent, out.pieces);
  return out;
}

[[gnu::noinline]] Subtree Replacements::rebuilt(const SyntaxNode& node, const std::vector<ChangedChild>& children) const {
  const Change* const own = find(node);
  std::vector<Splice> splices;
  for (const auto& [child, changed] : children) splices.push_back(splice_of(*child, changed));
  if (own != nullptr && !own->instead) splices.append_range(own->splices);
  // At one token, insertions come first. Then the widest splice hides those within it, and among equal ones the last counts.
  const auto rank = [](const Splice& one) { return std::tuple{one.span.first, !one.span.empty(), ~one.span.last}; };
  if (!std::ranges::is_sorted(splices, {}, rank)) std::ranges::stable_sort(splices, {}, rank);  // that would allocate

  Pieces pieces;
  if (!splices.empty()) pieces.reserve(2 * splices.size() + 1);
  size_t token = node.span.first;
  const auto keep_until = [&](size_t end) {
    if (token < end) pieces.push_back({.written = {token, end}, .gap = gap_before(token)});
  };
  for (auto one = splices.begin(); one != splices.end(); ++one) {
    const auto next = std::next(one);
    const bool is_overruled =
        next != splices.end() && !one->span.empty() && next->span.first == one->span.first && next->span.last == one->span.last;
    if (one->span.first < token || is_overruled) continue;
    keep_until(one->span.first);
    pieces.append_range(one->pieces | std::views::as_rvalue);
    token = one->span.last;
  }
  keep_until(node.span.last);
  for (size_t i = 1; i < pieces.size(); ++i)
    if (pieces[i - 1].text == ".") pieces[i].gap = {};

  Subtree out = own != nullptr && own->instead ? own->instead->front()
                : splices.empty()              ? Subtree{*s_, node}
                                               : Subtree{*s_, node, std::move(pieces)};
  for (size_t i = 0; own != nullptr && i < own->wrappers.size(); ++i) out = own->wrappers[i](out);
  return out;
}

size_t Replacements::written_offset(size_t offset) const { return empty() ? offset : sql::written_offset(whole(), *s_, offset); }

std::string_view Replacements::gap_before(size_t token) const {
  if (token == 0) return {};
  const size_t begin = s_->tokens[token - 1].end();
  return s_->text.substr(begin, s_->tokens[token].offset - begin);
}

}  // namespace ddb::sql
