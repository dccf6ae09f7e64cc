#include "sql/report/demand.hpp"

#include <algorithm>
#include <vector>

#include "sql/optimize/long_reads.hpp"
#include "sql/read/read_plan.hpp"
#include "sql/report/order_checks.hpp"
#include "sql/report/subqueries.hpp"

namespace ddb::sql::report {

namespace {

/// The sources that read a subquery or a part of WITH.
std::vector<const Source*> readers_of(Planning& planning, const SyntaxNode& query) {
  std::vector<const Source*> readers;
  for (const Block& block : planning.rewrite.blocks.selects())
    for (const Source& source : block.sources)
      if (source.query_node() == &query) readers.push_back(&source);
  return readers;
}

bool may_recur(const SyntaxNode& query, const SyntaxNode& reader) {
  return reader.span.last <= query.span.last && query.parent->is(NodeKind::common_table);
}

/// `select`: that of the column's source.
Meaning output_behind(Planning& planning, const SourceColumn& column, const SyntaxNode& select) {
  return planning.names.output_at(select, column.position);
}

/// True if the column is in a key or an index, or if subqueries pass such a column on. In doubt it is.
bool may_be_indexed(Planning& planning, const SourceColumn& column) {
  if (const Table* const table = column.source->table) {
    const Column* const stored = table->find_column(column.name);
    const auto has_it = [&](const KeyPath& path) { return std::ranges::count(path.parts, stored->id, &KeyColumn::column) > 0; };
    return stored == nullptr || std::ranges::any_of(key_paths(*table), has_it);
  }
  const SyntaxNode* const query = column.source->query_node();
  const SyntaxNode* const select = query != nullptr ? query->child(NodeKind::select) : nullptr;
  if (select == nullptr || planning.names.block_of(*select).compound) return true;
  Meaning output = output_behind(planning, column, *select);
  if (output.expression != nullptr) {
    const SyntaxNode& core = without_collation(*output.expression);
    if (!core.is(NodeKind::column)) return false;
    output = planning.names.resolve_name(core);
  }
  return !output.column || output.select != select || may_be_indexed(planning, *output.column);
}

std::vector<const SyntaxNode*> conditions_of(const SyntaxNode& reader) {
  std::vector<const SyntaxNode*> clauses = find_nodes(reader, NodeKind::on, false);
  if (const SyntaxNode* const where = reader.child(NodeKind::where)) clauses.push_back(where);
  return clauses;
}

/// True if the reader has a condition on such columns of the source alone.
bool restricts_source(Planning& planning, const Source& source) {
  const SyntaxNode& reader = *source.block->node;
  const auto may_move = [&](const SyntaxNode* name) {
    const auto column = planning.names.resolve_name(*name).column;
    return !column || (column->source == &source && may_be_indexed(planning, *column));
  };
  for (const SyntaxNode* const clause : conditions_of(reader))
    for (const SyntaxNode* const condition : (*clause)[0].operands(NodeKind::conjunction))
      if (const auto names = find_nodes(*condition, NodeKind::column, false);
          !names.empty() && std::ranges::all_of(names, may_move))
        return true;
  return false;
}

/// `streams`: the first rows of the SELECT can be had without the others.
bool is_demand_partial(Planning& planning, const SyntaxNode& select, bool streams) {
  const SyntaxNode& query = *select.parent;
  if (streams && query.child(NodeKind::limit) != nullptr && planning.names.block_of(select).compound) return true;
  if (query.parent == nullptr) return false;
  const auto readers = readers_of(planning, query);
  if (readers.empty()) return streams && !query.parent->parent->is(NodeKind::in);
  if (readers.size() > 1) return streams;
  const Block& block = *readers.front()->block;
  const SyntaxNode& reader = *block.node;
  if (may_recur(query, reader)) return true;
  if (streams && (block.sources.size() > 1 || block.limit != nullptr || block.where != nullptr)) return true;
  return restricts_source(planning, *readers.front()) ||
         is_demand_partial(planning, reader, streams && !planning.facts.has_groups(reader));
}

}  // namespace

bool may_be_read_in_part(Planning& planning, const SyntaxNode& select) {
  const Block& block = planning.names.block_of(select);
  const bool has_groups = planning.facts.has_groups(select);
  if (has_groups && block.group_by == nullptr) return false;
  if (block.limit != nullptr && planning.rewrite.estimator.limit_of(block)) return false;
  return is_demand_partial(planning, select, !has_groups && !block.distinct && !planning.facts.has_windows(select));
}

bool streams_to_client(Planning& planning, const SyntaxNode& select) {
  const SyntaxNode& query = *select.parent;
  if (!optimize::streams_rows(planning.rewrite, planning.names.block_of(select))) return false;
  if (query.parent == nullptr) return true;
  if (planning.facts.has_windows(select)) return false;
  return std::ranges::any_of(readers_of(planning, query), [&](const Source* source) {
    const SyntaxNode& reader = *source->block->node;
    return !may_recur(query, reader) && !planning.facts.has_windows(reader) && streams_to_client(planning, reader);
  });
}

bool is_read_in_order(Planning& planning, const SyntaxNode& select) {
  Resolver& names = planning.names;
  const SyntaxNode& query = *select.parent;
  if (names.block_of(select).compound && query.child(NodeKind::limit) != nullptr) return true;
  if (query.parent == nullptr) return false;
  const auto readers = readers_of(planning, query);
  if (readers.empty()) return subquery_of(*query.parent->parent) != query.parent;
  return std::ranges::any_of(readers, [&](const Source* source) {
    if (std::ranges::count(planning.leaves, source) > 0) return false;
    const Block& block = *source->block;
    const SyntaxNode& reader = *block.node;
    // SQLite would test the reader's conditions before the SELECT's joins.
    const bool merges = (block.where != nullptr || block.sources.size() > 1) && !planning.facts.has_windows(select);
    return may_recur(query, reader) || merges || block.distinct || block.limit != nullptr || planning.facts.has_groups(reader) ||
           planning.facts.has_windows(reader) || is_read_in_order(planning, reader);
  });
}

bool is_joined_in_order(Planning& planning, const SyntaxNode& select) {
  return std::ranges::any_of(readers_of(planning, *select.parent), [&](const Source* source) {
    const Block& block = *source->block;
    if (block.sources.size() == 1 || std::ranges::count(planning.leaves, source) > 0) return false;
    const auto shows_order = [&](const SyntaxNode* call) {
      return planning.facts.is_aggregate(*call) && !ignores_order(planning.rewrite.s, *call);
    };
    return (block.limit != nullptr && block.order.empty()) ||
           std::ranges::any_of(find_nodes(*block.node->parent, NodeKind::call, false),
                               [&](const SyntaxNode* call) { return select_around(*call) == block.node && shows_order(call); });
  });
}

bool has_fragile_reader(Planning& planning, const SyntaxNode& select) {
  Resolver& names = planning.names;
  const auto can_fail = [&](const SyntaxNode* call) {
    return !never_fails(to_lower(planning.rewrite.s.name(call->token))) && !find_nodes(*call, NodeKind::column).empty();
  };
  // A join in parentheses is not among the readers.
  for (const SyntaxNode* around = select.parent; around != nullptr; around = around->parent)
    if (around->is(NodeKind::nested_join) &&
        std::ranges::any_of(find_nodes(*planning.rewrite.s.tree().root(), NodeKind::call), can_fail))
      return true;
  const auto is_aggregate = [&](const SyntaxNode* call) { return planning.facts.is_aggregate(*call); };
  for (const Source* const source : readers_of(planning, *select.parent)) {
    const auto may_move_down = [&](const SyntaxNode* name) {
      const auto column = names.resolve_name(*name).column;
      if (!column || column->source != source || planning.facts.has_windows(select)) return false;
      const SyntaxNode* const output =
          names.block_of(select).compound ? nullptr : output_behind(planning, *column, select).expression;
      return output == nullptr || std::ranges::none_of(find_nodes(*output, NodeKind::call), is_aggregate);
    };
    const bool is_joined = source->block->sources.size() > 1 && std::ranges::count(planning.leaves, source) == 0;
    for (const SyntaxNode* const clause : conditions_of(*source->block->node))
      for (const SyntaxNode* const call : find_nodes(*clause, NodeKind::call))
        if (can_fail(call) && (is_joined || std::ranges::all_of(find_nodes(*call, NodeKind::column), may_move_down))) return true;
  }
  return false;
}

const SyntaxNode* window_of_first_ranks(Planning& planning, const SyntaxNode& select) {
  const ParsedStatement& s = planning.rewrite.s;
  const Block& block = planning.names.block_of(select);
  const auto windows = find_nodes(*select.parent, NodeKind::window, false);
  const auto readers = readers_of(planning, *select.parent);
  if (windows.size() != 1 || readers.size() != 1 || block.compound || block.limit != nullptr) return nullptr;
  const SyntaxNode& call = *windows.front()->parent;
  const SyntaxNode* const where = readers.front()->block->node->child(NodeKind::where);
  if (where == nullptr || !call.is(NodeKind::call) || !s.is_any(call.token, {"row_number", "rank", "dense_rank"})) return nullptr;
  // IN and joins in parentheses can read a part of WITH too.
  if (std::ranges::count(s.tree().nodes(), select.parent->parent, &SyntaxNode::common_table) > 1) return nullptr;
  for (const SyntaxNode* const condition : (*where)[0].operands(NodeKind::conjunction)) {
    if (!condition->is(NodeKind::binary) || !s.is_any(condition->token, {"=", "<="})) continue;
    if (!(*condition)[0].is(NodeKind::column) || s.cut((*condition)[1].span) != "1") continue;
    const auto column = planning.names.resolve_name((*condition)[0]).column;
    if (column && column->source == readers.front() && output_behind(planning, *column, select).expression == &call)
      return windows.front();
  }
  return nullptr;
}

}  // namespace ddb::sql::report
