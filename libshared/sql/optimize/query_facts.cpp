#include "sql/optimize/query_facts.hpp"

#include <algorithm>

#include "sql/condition/comparison.hpp"
#include "sql/parse/node_search.hpp"

namespace ddb::sql::optimize {

bool QueryFacts::is_aggregate(const SyntaxNode& node) const {
  return node.is(NodeKind::call) && node.child(NodeKind::window) == nullptr &&
         functions_.of_call(s_, node.token) == FunctionKind::aggregate;
}

bool QueryFacts::has_aggregate(const SyntaxNode& select, std::initializer_list<std::string_view> functions) const {
  for (const SyntaxNode* const clause : names_.block_of(select).later_clauses())
    for (const SyntaxNode* const call : find_nodes(*clause, NodeKind::call, false))
      if (is_aggregate(*call) && (std::empty(functions) || std::ranges::count(functions, to_lower(s_.name(call->token))) > 0))
        return true;
  return false;
}

bool QueryFacts::has_windows(const SyntaxNode& select) const {
  return std::ranges::any_of(names_.block_of(select).later_clauses(),
                             [](const SyntaxNode* clause) { return !find_nodes(*clause, NodeKind::window, false).empty(); });
}

bool QueryFacts::aggregates(const Block& block) const {
  const auto calls_one = [&](const SyntaxNode* clause) {
    return std::ranges::any_of(find_nodes(*clause, NodeKind::call, false), [&](const SyntaxNode* call) {
      return functions_.of_call(s_, call->token) == FunctionKind::aggregate;
    });
  };
  return block.group_by != nullptr || block.having != nullptr || calls_one(&block.results()) ||
         std::ranges::any_of(block.order, calls_one, &SortTerm::expression);
}

bool QueryFacts::is_mergeable(const Block& block) const {
  return !block.distinct && !block.compound && block.limit == nullptr && !block.sources.empty() && !aggregates(block);
}

bool QueryFacts::uses_aliases(const Block& block) const {
  return block.from != nullptr && s_.tree().may_have(block.rows(), [&](const SyntaxNode& node) {
    if (!node.is(NodeKind::column) || node.token != node.span.first) return false;
    const auto is_its_alias = [&](const SyntaxNode* result) {
      return result->token != SyntaxNode::no_token && same_name(s_.name(result->token), s_.name(node.token));
    };
    return std::ranges::any_of(block.results().children, is_its_alias) && !names_.resolve_name(node).column;
  });
}

bool QueryFacts::is_constant(const SyntaxNode* expression, FunctionKind worst) const {
  return expression != nullptr && !has_references(s_, expression) && !has_node(s_, expression, NodeKind::select) &&
         functions_.of_span(s_, expression->span) <= worst;
}

bool QueryFacts::is_repeatable(TokenSpan span) const {
  std::vector<const SyntaxNode*> lists;
  for (const Block& block : names_.blocks().selects()) {
    for (const Source& source : block.sources) {
      if (!contains(span, source.item->span) || source.table != nullptr) continue;
      if (source.is_list) lists.push_back(source.item);
      else if (!source.item->is(NodeKind::subquery)) return false;  // a view or a part of WITH may call anything
    }
  }
  return !s_.tree().may_have(span, [&](const SyntaxNode& node) {
    if (node.is(NodeKind::limit) || (node.is(NodeKind::in) && node[1].is_relation())) return true;
    return std::ranges::count(lists, &node) == 0 && functions_.of_node(s_, node) == FunctionKind::other;
  });
}

}  // namespace ddb::sql::optimize
