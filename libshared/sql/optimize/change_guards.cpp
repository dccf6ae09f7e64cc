#include "sql/optimize/change_guards.hpp"

#include <algorithm>
#include <array>
#include <optional>
#include <string>
#include <utility>

#include "sql/parse/internal_names.hpp"
#include "sql/parse/node_search.hpp"

namespace ddb::sql::optimize {

bool is_internal_call(const ParsedStatement& s, const SyntaxNode& node, std::string_view quoted_name) {
  return node.is(NodeKind::call) && s.cut({node.token, node.token + 1}) == quoted_name;
}

bool is_loaded(const ParsedStatement& s, const Table& table) {
  return s.tree().may_have(s.all(), [&](const SyntaxNode& node) {
    return is_internal_call(s, node, internal::load_function) && s.cut(node[0].span) == std::to_string(table.id);
  });
}

bool may_depend_on_order(Rewrite& rewrite, const Block& block) {
  if (rewrite.facts.has_windows(*block.node) || block.node->parent->child(NodeKind::limit) != nullptr) return true;
  const bool has_groups = rewrite.facts.has_groups(*block.node);
  const auto has_several_spellings = [&](const SyntaxNode* name) {  // the first of 'a' and 'A' stands for both
    const auto column = rewrite.stored.column(block, name);
    const Column* const declared = column ? column->declared() : nullptr;
    return declared != nullptr && (declared->collation == Collation::nocase || declared->collation == Collation::rtrim);
  };
  if ((has_groups || block.distinct || block.compound) &&
      std::ranges::any_of(find_nodes(block.results(), NodeKind::column), has_several_spellings))
    return true;
  if (!has_groups) return false;
  const auto is_order_free = [&](const SyntaxNode& call) {
    const std::string name = to_lower(rewrite.s.name(call.token));
    return std::ranges::contains(std::array{"count", "min", "max", "sum", "total", "avg"}, name) ||
           (name.starts_with("pg_") && (name.ends_with("_sum") || name.ends_with("_avg")));
  };
  const auto column_meant = [&](const SyntaxNode& node) {
    auto meaning = rewrite.names.resolve(node.unwrapped());
    if (meaning && meaning->expression != nullptr && meaning->expression->unwrapped().is(NodeKind::column))
      meaning = rewrite.names.resolve_name(meaning->expression->unwrapped());
    return meaning && meaning->column ? std::optional{std::pair{meaning->column->source, meaning->column->position}}
                                      : std::nullopt;
  };
  const auto is_grouped = [&](const SyntaxNode& column) {
    const auto meant = column_meant(column);
    return meant && block.group_by != nullptr &&
           std::ranges::any_of(block.group_by->children, [&](const SyntaxNode* term) { return column_meant(*term) == meant; });
  };
  const auto depends = [&](this const auto& self, const SyntaxNode* node) -> bool {
    if (rewrite.facts.is_aggregate(*node)) return !is_order_free(*node);
    if (node->is(NodeKind::column)) return !is_grouped(*node);
    return node->is(NodeKind::star) || std::ranges::any_of(node->children, self);
  };
  return depends(&block.results()) || (block.having != nullptr && depends(block.having));
}

bool is_read_before_writes(const ParsedStatement& s, const SyntaxNode& node) {
  using enum NodeKind;
  if (node.parent == nullptr) return true;
  if (node.is(common_table)) {
    return std::ranges::all_of(s.tree().nodes(), [&](const SyntaxNode& reader) {
      return reader.common_table != &node || (reader.span.first >= node.span.last && is_read_before_writes(s, reader));
    });
  }
  return std::ranges::contains(std::array{change, query, select, common_table, from, source, subquery, nested_join},
                               node.parent->kind) &&
         (!node.is(subquery) || node.parent->is(source)) && is_read_before_writes(s, *node.parent);
}

}  // namespace ddb::sql::optimize
