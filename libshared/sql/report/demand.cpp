#include "sql/report/demand.hpp"

#include <algorithm>
#include <vector>

#include "sql/read/read_plan.hpp"

namespace ddb::sql::report {

namespace {

/// The sources that read a subquery or a part of WITH.
std::vector<const optimize::Source*> readers_of(Planning& planning, const SyntaxNode& query) {
  std::vector<const optimize::Source*> readers;
  for (const optimize::Block& block : planning.rewrite.blocks.all())
    for (const optimize::Source& source : block.sources)
      if (planning.names.query_of(source) == &query) readers.push_back(&source);
  return readers;
}

/// `select`: that of the column's source.
Meaning output_behind(Planning& planning, const optimize::SourceColumn& column, const SyntaxNode& select) {
  const auto& columns = *planning.names.columns_of(*column.source);
  const auto position = std::ranges::find(columns, column.name, &optimize::SourceColumn::name) - columns.begin();
  return planning.names.outputs_of(select).at(static_cast<size_t>(position));
}

/// True if the column is in a key or an index, or if subqueries pass such a column on. In doubt it is.
bool may_be_indexed(Planning& planning, const optimize::SourceColumn& column) {
  if (const Table* const table = column.source->table) {
    const Column* const stored = table->find_column(column.name);
    const auto has_it = [&](const KeyPath& path) { return std::ranges::count(path.parts, stored->id, &KeyColumn::column) > 0; };
    return stored == nullptr || std::ranges::any_of(key_paths(*table), has_it);
  }
  const SyntaxNode* const query = planning.names.query_of(*column.source);
  const SyntaxNode* const select = query != nullptr ? query->child(NodeKind::select) : nullptr;
  if (select == nullptr || planning.names.block_of(*select).compound) return true;
  Meaning output = output_behind(planning, column, *select);
  if (output.expression != nullptr) {
    const SyntaxNode& core = NameResolver::without_collation(*output.expression);
    if (!core.is(NodeKind::column)) return false;
    output = planning.names.resolve_name(core);
  }
  return !output.column || output.select != select || may_be_indexed(planning, *output.column);
}

/// True if the reader has a condition on such columns of the source alone.
bool restricts_source(Planning& planning, const optimize::Source& source) {
  const SyntaxNode& reader = planning.names.select_of(*source.block);
  const auto may_move = [&](const SyntaxNode* name) {
    const auto column = planning.names.resolve_name(*name).column;
    return !column || (column->source == &source && may_be_indexed(planning, *column));
  };
  std::vector<const SyntaxNode*> clauses = find_nodes(reader, NodeKind::on, false);
  if (const SyntaxNode* const where = reader.child(NodeKind::where)) clauses.push_back(where);
  for (const SyntaxNode* const clause : clauses)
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
  const optimize::Block& block = *readers.front()->block;
  const SyntaxNode& reader = planning.names.select_of(block);
  if (reader.span.last <= query.span.last && query.parent->is(NodeKind::common_table)) return true;  // it may be recursive
  if (streams && (block.sources.size() > 1 || !block.limit.empty() || !block.where.empty())) return true;
  return restricts_source(planning, *readers.front()) ||
         is_demand_partial(planning, reader, streams && !planning.names.has_groups(reader));
}

}  // namespace

bool may_be_read_in_part(Planning& planning, const SyntaxNode& select) {
  const optimize::Block& block = planning.names.block_of(select);
  const bool has_groups = planning.names.has_groups(select);
  if (has_groups && block.group_by.empty()) return false;
  if (!block.limit.empty() && planning.rewrite.estimator.limit_of(block)) return false;
  return is_demand_partial(planning, select, !has_groups && !block.distinct && !planning.names.has_windows(select));
}

const SyntaxNode* window_of_first_ranks(Planning& planning, const SyntaxNode& select) {
  const Syntax& s = planning.rewrite.s;
  const optimize::Block& block = planning.names.block_of(select);
  const auto windows = find_nodes(*select.parent, NodeKind::window, false);
  const auto readers = readers_of(planning, *select.parent);
  if (windows.size() != 1 || readers.size() != 1 || block.compound || !block.limit.empty()) return nullptr;
  const SyntaxNode& call = *windows.front()->parent;
  const SyntaxNode* const where = planning.names.select_of(*readers.front()->block).child(NodeKind::where);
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
