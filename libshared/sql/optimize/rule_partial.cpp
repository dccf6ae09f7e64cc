// Tells xBestIndex that a partial index has all rows that a query wants, where only the tree shows it (condition/partial_index.hpp).
#include <algorithm>

#include "sql/condition/index_expressions.hpp"
#include "sql/optimize/implication.hpp"
#include "sql/parse/hidden_names.hpp"
#include "sql/parse/node_search.hpp"

namespace ddb::sql::optimize {

namespace {

/// Those with partial indexes whose columns the clause names, and of which it keeps only real rows that pass it.
std::vector<const Source*> filtered_tables(Rewrite& rewrite, const Block& block, const SyntaxNode& clause) {
  const auto joined = std::ranges::find(block.sources, &clause, &Source::on);
  const Source* const owner = joined != block.sources.end() ? &*joined : nullptr;
  std::vector<const Source*> tables;
  if (owner != nullptr && block.has_right_join) return tables;
  for (const SyntaxNode* const reference : find_nodes(clause, NodeKind::column, false)) {
    const auto column = rewrite.stored.column(block, reference);
    if (!column || std::ranges::contains(tables, column->source)) continue;
    if (column->source == owner || (!column->optional && (owner == nullptr || !owner->optional)))
      tables.push_back(column->source);
  }
  return tables;
}

bool may_read_partial_index(const Source& source) {
  if (source.table != nullptr) return !std::ranges::all_of(source.table->indexes, &std::string::empty, &Index::where);
  return source.query != nullptr && std::ranges::any_of(source.query->sources, may_read_partial_index);
}

}  // namespace

void prove_partial_indexes(Rewrite& rewrite, const Block& block) {
  if (std::ranges::none_of(block.sources, may_read_partial_index)) return;
  for (const SyntaxNode* const clause : block.conditions()) {
    const auto terms = conjuncts(clause);
    build::Subtrees all{rewrite.subtree(clause)};
    for (const Source* const source : filtered_tables(rewrite, block, *clause)) {
      for (const IndexExpression& hidden : index_expressions(*source->table)) {
        if (hidden.part != IndexExpression::condition ||
            !implies_index(rewrite, block, terms, *source, *source->table->index(hidden.index)))
          continue;
        if (const auto column = rewrite.expose(block, *source, hidden_name(hidden.column)))
          all.push_back(build::infix(*column, "=", build::integer(1)));
      }
    }
    if (all.size() > 1) rewrite.changes.replace(*clause, build::all_of(std::move(all)));
  }
}

}  // namespace ddb::sql::optimize
