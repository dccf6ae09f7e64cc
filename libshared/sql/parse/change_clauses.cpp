#include "sql/parse/change_clauses.hpp"

#include <algorithm>

#include "base/assert.hpp"

namespace ddb::sql {

namespace {

const SyntaxNode& change_with(const ParsedStatement& s, const DmlHead& head) {
  DDB_ASSERT(ChangeClauses::fits(s, head));
  return *s.tree().at(head.verb);
}

/// The tree has no node for an upsert, so the change's own keywords divide its children.
std::vector<ChangeClauses::Upsert> upserts_within(const ParsedStatement& s, const SyntaxNode& change, TokenSpan span) {
  std::vector<ChangeClauses::Upsert> all;
  for (size_t i = span.first; i < span.last; ++i) {
    if (s.tree().at(i) != &change) continue;
    if (s.is(i, "DO") && !all.empty()) all.back().action = i + 1;
    if (!s.is(i, "ON")) continue;
    if (!all.empty()) all.back().span.last = i;
    all.push_back({.span = {i, span.last}});
  }
  for (const SyntaxNode* const child : change.children) {
    const auto owner = std::ranges::upper_bound(all, child->span.first, {}, [](const auto& one) { return one.span.last; });
    if (owner == all.end() || child->span.first < owner->span.first) continue;
    if (child->is(NodeKind::order_by)) owner->key = child;
    if (child->is(NodeKind::assignment)) owner->assignments.push_back(child);
    if (child->is(NodeKind::where)) (child->span.first > owner->action ? owner->where : owner->key_where) = child;
  }
  return all;
}

}  // namespace

AssignmentParts::AssignmentParts(const ParsedStatement& s, const SyntaxNode& assignment) : value{*assignment.children.back()} {
  if (assignment.children.size() == 1) columns = {s.name(assignment.span.first)};
  else
    for (const SyntaxNode* const name : assignment[0].children) columns.push_back(s.name(name->token));
  const SyntaxNode& inner = value.unwrapped();
  if (columns.size() == 1) parts = {&value};
  else if (inner.is(NodeKind::subquery)) query = &inner;
  else if (inner.is(NodeKind::row) && inner.children.size() == columns.size()) parts = inner.children;
}

bool ChangeClauses::fits(const ParsedStatement& s, const DmlHead& head) {
  const SyntaxNode* const node = head.target.empty() ? nullptr : s.tree().at(head.verb);
  const TokenSpan span = node != nullptr ? node->span_of(NodeKind::target) : TokenSpan{};
  return !span.empty() && span.first == head.target.first && span.last == head.target.last;
}

ChangeClauses::ChangeClauses(const ParsedStatement& s, const DmlHead& head)
    : change{change_with(s, head)},
      target{*change.child(NodeKind::target)},
      end_of_target{std::max({head.target.last, head.alias_clause.last, head.indexed_clause.last})},
      end_of_body{change.span.last} {
  auto end = change.children.end();
  const auto take_last = [&](NodeKind kind, size_t keywords) -> const SyntaxNode* {
    if (!end[-1]->is(kind) || !s.is_any(end[-1]->span.first - keywords, {"LIMIT", "ORDER", "RETURNING"})) return nullptr;
    end_of_body = (*--end)->span.first - keywords;
    return *end;
  };
  limit = take_last(NodeKind::limit, 1);
  order_by = take_last(NodeKind::order_by, 2);
  returning = take_last(NodeKind::results, 1);
  with = change.child(NodeKind::with), columns = change.child(NodeKind::names), source = change.child(NodeKind::query);
  if (s.is(target.span.first - 1, "INTO")) {
    upserts = upserts_within(s, change, {source != nullptr ? source->span.last : end_of_target, end_of_body});
    return;
  }
  for (const SyntaxNode* const child : change.children)
    if (child->is(NodeKind::assignment)) assignments.push_back(child);
  from = change.child(NodeKind::from), where = change.child(NodeKind::where);
}

std::vector<SyntaxNodes> ChangeClauses::assignment_lists() const {
  std::vector<SyntaxNodes> lists{assignments};
  for (const Upsert& upsert : upserts) lists.push_back(upsert.assignments);
  std::erase_if(lists, [](const SyntaxNodes& list) { return list.empty(); });
  return lists;
}

const SyntaxNode* ChangeClauses::values() const {
  return source != nullptr && source->children.size() == 1 ? source->child(NodeKind::values) : nullptr;
}

}  // namespace ddb::sql
