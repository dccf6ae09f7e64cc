#include "sql/optimize/keyed_tables.hpp"

#include <algorithm>
#include <optional>

#include "sql/parse/node_search.hpp"

namespace ddb::sql::optimize {

namespace {

class ColumnFollower {
 public:
  explicit ColumnFollower(Rewrite& rewrite) : rewrite_{rewrite} {}

  /// False: some arm has no such table.
  bool follow(const SourceColumn& column, bool is_read_whole, std::vector<KeyedTable>& found) {
    const Source& source = *column.source;
    if (source.table != nullptr) {
      const auto stored = rewrite_.stored.behind(column);
      if (!stored || stored->declared() == nullptr) return false;
      found.push_back({*stored, is_read_whole});
      return true;
    }
    const SyntaxNode* const query = stays_whole(source) ? nullptr : source.query_node();
    if (query == nullptr || is_rowid_name(column.name)) return false;
    if (query->child(NodeKind::limit) != nullptr || query->child(NodeKind::values) != nullptr) return false;
    is_read_whole |= source.optional;  // behind LEFT JOIN, SQLite merges no join, and its older versions no virtual table
    return std::ranges::all_of(query->children, [&](const SyntaxNode* arm) {
      return !arm->is(NodeKind::select) || follow_result(rewrite_.blocks.of(*arm), column.position, is_read_whole, found);
    });
  }

 private:
  /// True for a part of WITH that is to be MATERIALIZED, has other readers, or does not end before this one, and so may be recursive.
  bool stays_whole(const Source& source) const {
    const SyntaxNode* const part = source.item->common_table;
    if (part == nullptr) return false;
    const ParsedStatement& s = rewrite_.s;
    const TokenSpan query = source.query_node()->span;
    return (s.is(query.first - 2, "MATERIALIZED") && !s.is(query.first - 3, "NOT")) || query.last > source.item->span.first ||
           std::ranges::count(s.tree().nodes(), part, &SyntaxNode::common_table) > 1;
  }

  bool follow_result(const Block& block, size_t position, bool is_read_whole, std::vector<KeyedTable>& found) {
    const auto column = own_column(block, rewrite_.names.output_at(*block.node, position));
    if (!column || column->source->optional || !keeps_groups(block, *column) || !keeps_partitions(block, *column)) return false;
    return follow(*column, is_read_whole || !rewrite_.facts.is_mergeable(block), found);
  }

  /// The column of the block's own sources that is meant, also by way of a result.
  std::optional<SourceColumn> own_column(const Block& block, Meaning meaning) const {
    if (meaning.expression != nullptr && meaning.expression->unwrapped().is(NodeKind::column))
      meaning = rewrite_.names.resolve_name(meaning.expression->unwrapped());
    return meaning.column && meaning.column->source->block == &block ? meaning.column : std::nullopt;
  }

  bool lists(const Block& block, const SyntaxNode& terms, const SourceColumn& column) const {
    return std::ranges::any_of(terms.children, [&](const SyntaxNode* term) {
      const auto meaning = rewrite_.names.resolve(term->unwrapped());
      const auto listed = meaning ? own_column(block, *meaning) : std::nullopt;
      return listed && listed->source == column.source && listed->position == column.position;
    });
  }

  bool keeps_groups(const Block& block, const SourceColumn& column) const {
    if (block.group_by != nullptr) return lists(block, *block.group_by, column);
    return block.having == nullptr && !rewrite_.facts.has_aggregate(*block.node);
  }

  bool keeps_partitions(const Block& block, const SourceColumn& column) const {
    return std::ranges::all_of(block.later_clauses(), [&](const SyntaxNode* clause) {
      return std::ranges::all_of(find_nodes(*clause, NodeKind::window, false),
                                 [&](const SyntaxNode* window) { return lists(block, *window, column); });
    });
  }

  Rewrite& rewrite_;
};

}  // namespace

std::vector<KeyedTable> keyed_tables(Rewrite& rewrite, const SourceColumn& column) {
  std::vector<KeyedTable> found;
  if (!ColumnFollower{rewrite}.follow(column, false, found)) found.clear();
  return found;
}

}  // namespace ddb::sql::optimize
