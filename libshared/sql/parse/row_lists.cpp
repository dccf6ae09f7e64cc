#include "sql/parse/row_lists.hpp"

#include <algorithm>
#include <optional>

#include "sql/parse/syntax_tree.hpp"

namespace ddb::sql {

namespace {

/// The tables that a statement names. Where a column may come by another name, out of a view, a CTE or a sub-query: nothing.
std::vector<const Table*> plain_sources(const ParsedStatement& s, const SyntaxTree& tree, const Schema& schema) {
  std::vector<const Table*> tables;
  for (const SyntaxNode& node : tree.nodes()) {
    if (node.is(NodeKind::with) || (node.is(NodeKind::source) && node[0].is(NodeKind::subquery))) return {};
    if (!node.is(NodeKind::table) && !node.is(NodeKind::target)) continue;
    if (schema.find_view(s.name(node.token)) != nullptr) return {};
    if (const Table* table = schema.find_table(s.name(node.token))) tables.push_back(table);
  }
  return tables;
}

/// Of a column whose name has one affinity, and no collation, in all sources; else nullopt.
std::optional<Affinity> common_affinity(const ParsedStatement& s, const std::vector<const Table*>& sources,
                                        const SyntaxNode& item) {
  if (!item.is(NodeKind::column)) return std::nullopt;
  std::optional<Affinity> common;
  for (const Table* table : sources) {
    const Column* column = table->find_column(s.name(item.token));
    if (column == nullptr) continue;
    const Affinity affinity = std::min(column->affinity, Affinity::numeric);  // its kinds make no difference here
    if (column->collation != Collation::binary || common.value_or(affinity) != affinity) return std::nullopt;
    common = affinity;
  }
  return common;
}

/// Every column is compared alone as it is in the whole.
bool can_be_taken_apart(const ParsedStatement& s, const std::vector<const Table*>& sources, const SyntaxNode& in) {
  if (!in[1].is(NodeKind::subquery)) return false;
  const SyntaxNode& select = in[1][0][0];
  const auto compares_alike = [&](const SyntaxNode* left, const SyntaxNode* right) {
    const auto affinity = common_affinity(s, sources, *left);
    if (!affinity || !right->is(NodeKind::result)) return false;
    return affinity == Affinity::numeric || affinity == common_affinity(s, sources, (*right)[0]);
  };
  return select.is(NodeKind::select) && std::ranges::equal(in[0].unwrapped().children, select[0].children, compares_alike);
}

}  // namespace

void keep_row_lists_whole(const ParsedStatement& s, const Schema& schema, Edits& edits, bool temporary) {
  bool may_have_one = false;
  for (size_t i = 1; i < s.tokens.size(); ++i) may_have_one |= s.is(i, "IN") && s.symbol(i - 1, ")");
  if (!may_have_one) return;
  const SyntaxTree& tree = s.tree();
  const auto sources = temporary ? std::vector<const Table*>{} : plain_sources(s, tree, schema);
  for (const SyntaxNode& node : tree.nodes()) {
    if (!node.is(NodeKind::in) || node.is_negated() || !node[0].unwrapped().is(NodeKind::row)) continue;
    // A result without an alias is named by its text, and no condition can use it.
    const bool names_result = node.clause().is(NodeKind::result) && node.clause().token == SyntaxNode::no_token;
    if (names_result || can_be_taken_apart(s, sources, node)) continue;
    edits.insert(s.tokens[node.span.first].offset, "+(");
    edits.insert(s.tokens[node.span.last - 1].end(), ")");
  }
}

}  // namespace ddb::sql
