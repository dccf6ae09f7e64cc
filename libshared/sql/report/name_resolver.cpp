#include "sql/report/name_resolver.hpp"

#include <algorithm>
#include <charconv>
#include <utility>

namespace ddb::sql::report {

namespace {

/// The SELECT that the node is, or whose rows it sorts.
const SyntaxNode* as_select(const SyntaxNode& node) {
  if (node.is(NodeKind::order_by) && node.parent->is(NodeKind::query)) return node.parent->child(NodeKind::select);
  return node.is(NodeKind::select) ? &node : nullptr;
}

}  // namespace

std::vector<const SyntaxNode*> find_nodes(const SyntaxNode& node, NodeKind kind, bool enters_subqueries) {
  std::vector<const SyntaxNode*> found, open{&node};
  while (!open.empty()) {
    const SyntaxNode* const next = open.back();
    open.pop_back();
    if (next->is(kind)) found.push_back(next);
    if (enters_subqueries || !next->is(NodeKind::subquery))
      open.insert(open.end(), next->children.rbegin(), next->children.rend());
  }
  return found;
}

const SyntaxNode* select_around(const SyntaxNode& node) {
  for (const SyntaxNode* around = node.parent; around != nullptr; around = around->parent)
    if (const SyntaxNode* const select = as_select(*around)) return select;
  return nullptr;
}

std::optional<Meaning> NameResolver::resolve(const SyntaxNode& node) {
  if (node.is(NodeKind::column)) return resolve_name(node);
  return node.is(NodeKind::literal) ? resolve_position(node) : std::nullopt;
}

/// A free name in a part of WITH means something else wherever that part is read.
Meaning NameResolver::resolve_name(const SyntaxNode& column) {
  bool is_in_from = false;  // such a subquery does not see the sources beside it
  for (const SyntaxNode* node = &column; node->parent != nullptr && !node->is(NodeKind::common_table); node = node->parent) {
    is_in_from |= node->is(NodeKind::subquery) && node->parent->is(NodeKind::source);
    const SyntaxNode* const select = as_select(*node);
    if (select == nullptr || std::exchange(is_in_from, false)) continue;
    if (select != node && block_of(*select).compound) return {select};
    if (auto meaning = resolve_in(*select, column)) return *std::move(meaning);
  }
  return {};
}

/// Only a whole term of ORDER BY prefers a result to a column of a source. nullopt: the name belongs to an outer query.
std::optional<Meaning> NameResolver::resolve_in(const SyntaxNode& select, const SyntaxNode& column) {
  const optimize::Block& block = block_of(select);
  const bool is_qualified = column.token != column.span.first;
  const bool sees_results = !is_qualified && !optimize::contains(block.select_list, column.span);
  const SyntaxNode& clause = column.clause();
  const bool is_sort_term =
      clause.is(NodeKind::sort_term) && as_select(*clause.parent) == &select && &without_collation(clause[0]) == &column;
  auto result = sees_results ? named_result(select, rewrite_.s.name(column.token)) : std::nullopt;
  if (result && is_sort_term) return result;
  const Binding binding = bind(block, column);
  if (binding.column) return Meaning{&select, binding.column};
  if (!binding.is_certain) return Meaning{is_qualified ? &select : nullptr};
  if (!find_nodes(select, NodeKind::nested_join, false).empty()) return Meaning{};
  return result;
}

std::optional<Meaning> NameResolver::named_result(const SyntaxNode& select, const std::string& name) {
  for (const SyntaxNode* const result : select[0].children) {
    if (result->is(NodeKind::star)) {
      const Columns columns = expand(block_of(select), *result);
      if (!columns) return Meaning{};
      for (const optimize::SourceColumn& column : *columns)
        if (same_name(column.name, name)) return Meaning{&select, column};
    } else if (result->token != SyntaxNode::no_token && same_name(rewrite_.s.name(result->token), name)) {
      return Meaning{.select = &select, .expression = &(*result)[0]};
    }
  }
  return std::nullopt;
}

std::optional<Meaning> NameResolver::resolve_position(const SyntaxNode& literal) {
  if (rewrite_.s.tokens[literal.span.first].kind != TokenKind::integer) return std::nullopt;
  bool has_sign = false;
  const SyntaxNode* clause = literal.parent;
  for (; clause->is(NodeKind::parentheses) || clause->is(NodeKind::collate) || clause->is(NodeKind::unary);
       clause = clause->parent)
    has_sign |= clause->is(NodeKind::unary);
  const bool is_term = clause->is(NodeKind::group_by) || clause->is(NodeKind::sort_term);
  const SyntaxNode* const select = is_term ? as_select(*clause->parent) : nullptr;
  if (select == nullptr) return std::nullopt;
  const std::string_view digits = rewrite_.s.cut(literal.span);
  size_t position = 0;
  const bool is_plain = !has_sign && std::from_chars(digits.begin(), digits.end(), position).ptr == digits.end();
  const auto outputs = outputs_of(*select);
  return is_plain && position - 1 < outputs.size() ? outputs[position - 1] : Meaning{select};
}

std::vector<Meaning> NameResolver::outputs_of(const SyntaxNode& select) {
  std::vector<Meaning> outputs;
  for (const SyntaxNode* const result : select[0].children) {
    if (result->is(NodeKind::result)) {
      outputs.push_back({.select = &select, .expression = &(*result)[0]});
      continue;
    }
    const Columns columns = expand(block_of(select), *result);
    if (!columns) return {};
    for (const optimize::SourceColumn& column : *columns) outputs.push_back({&select, column});
  }
  return outputs;
}

bool NameResolver::is_closed(const SyntaxNode& node) {
  const auto [known, is_new] = closed_.try_emplace(&node, false);
  if (!is_new) return known->second;
  const auto binds_within = [&](const SyntaxNode* column) {
    const SyntaxNode* const select = resolve_name(*column).select;
    return select != nullptr && optimize::contains(node.span, select->span);
  };
  const auto reads_closed = [&](const SyntaxNode* table) {
    const SyntaxNode* const part = table->common_table;
    if (part == nullptr || optimize::contains(node.span, part->span)) return true;
    return !optimize::contains(part->span, node.span) && is_closed(*part);  // a recursive part has other rows in each round
  };
  known->second = std::ranges::all_of(find_nodes(node, NodeKind::column), binds_within) &&
                  std::ranges::all_of(find_nodes(node, NodeKind::table), reads_closed);
  return known->second;
}

std::vector<const SyntaxNode*> NameResolver::later_clauses(const SyntaxNode& select) const {
  std::vector<const SyntaxNode*> clauses = select.children;
  std::erase_if(clauses, [](const SyntaxNode* one) { return one->is(NodeKind::from) || one->is(NodeKind::where); });
  if (!block_of(select).order.empty()) clauses.push_back(select.parent->child(NodeKind::order_by));
  return clauses;
}

bool NameResolver::is_aggregate(const SyntaxNode& node) const {
  return node.is(NodeKind::call) && node.child(NodeKind::window) == nullptr &&
         rewrite_.functions.of_call(rewrite_.s, node.token) == optimize::FunctionKind::aggregate;
}

bool NameResolver::has_aggregate(const SyntaxNode& select, std::initializer_list<std::string_view> functions) const {
  for (const SyntaxNode* const clause : later_clauses(select))
    for (const SyntaxNode* const call : find_nodes(*clause, NodeKind::call, false))
      if (is_aggregate(*call) &&
          (std::empty(functions) || std::ranges::count(functions, to_lower(rewrite_.s.name(call->token))) > 0))
        return true;
  return false;
}

bool NameResolver::has_windows(const SyntaxNode& select) const {
  return std::ranges::any_of(later_clauses(select),
                             [](const SyntaxNode* clause) { return !find_nodes(*clause, NodeKind::window, false).empty(); });
}

}  // namespace ddb::sql::report
