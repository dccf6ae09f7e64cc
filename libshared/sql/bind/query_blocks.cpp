#include "sql/bind/query_blocks.hpp"

#include <algorithm>
#include <utility>

#include "sql/parse/node_search.hpp"

namespace ddb::sql {

namespace {

const SyntaxNode* expression_of(const SyntaxNode& owner, NodeKind clause) {
  const SyntaxNode* const found = owner.child(clause);
  return found != nullptr ? &(*found)[0] : nullptr;
}

bool has_schema_name(const ParsedStatement& s, const SyntaxNode& relation, std::string_view schema) {
  return relation.token > relation.span.first && same_name(s.name(relation.span.first), schema);
}

}  // namespace

std::vector<const SyntaxNode*> Block::conditions() const {
  std::vector<const SyntaxNode*> all{where};
  for (const Source& source : sources) all.push_back(source.on);
  std::erase(all, nullptr);
  return all;
}

std::vector<const SyntaxNode*> Block::later_clauses() const {
  std::vector<const SyntaxNode*> clauses = node->children;
  std::erase_if(clauses, [](const SyntaxNode* one) { return one->is(NodeKind::from) || one->is(NodeKind::where); });
  if (!order.empty()) clauses.push_back(node->parent->child(NodeKind::order_by));
  return clauses;
}

bool joins_by(const ParsedStatement& s, const SyntaxNode& source, std::string_view name) {
  const SyntaxNode* const names = source.child(NodeKind::names);
  if (names == nullptr) return join_of(source) != nullptr && join_of(source)->is_natural;
  return std::ranges::any_of(names->children, [&](const SyntaxNode* one) { return same_name(s.name(one->token), name); });
}

bool names_temporary(const ParsedStatement& s, const SyntaxNode& relation, const VisibleRelations& names) {
  return names.is_temporary && relation.common_table == nullptr && !has_schema_name(s, relation, "main") &&
         names.is_temporary(s.name(relation.token));
}

bool names_stored(const ParsedStatement& s, const SyntaxNode& relation, const VisibleRelations& names) {
  if (relation.token > relation.span.first) return has_schema_name(s, relation, "main");
  return relation.common_table == nullptr && !names_temporary(s, relation, names);
}

QueryBlocks::QueryBlocks(const ParsedStatement& s, const VisibleRelations& names) : s_{s}, names_{names} {
  std::vector<const SyntaxNode*> selects;
  for (const SyntaxNode& node : s.tree().nodes()) {
    if (node.common_table != nullptr) ++reads_[node.common_table];
    if (node.is(NodeKind::select)) selects.push_back(&node);
    if (node.is(NodeKind::change)) add_change(node);
  }
  std::ranges::sort(selects, std::greater{}, [](const SyntaxNode* select) { return select->span.first; });
  for (const SyntaxNode* const select : selects) add_select(*select);
  for (Block& block : selects_)
    for (Source& source : block.sources) link(source);
}

const Block* QueryBlocks::only_select(const SyntaxNode& query) const {
  if (query.is(NodeKind::subquery)) return only_select(query[0]);
  if (!query.is(NodeKind::query) || !query[0].is(NodeKind::select)) return nullptr;
  return of(query[0]).compound ? nullptr : &of(query[0]);
}

Block& QueryBlocks::add_block(std::deque<Block>& to, const SyntaxNode& node) {
  Block& block = to.emplace_back(&node, node.span);
  by_node_.emplace(&node, &block);
  return block;
}

void QueryBlocks::add_select(const SyntaxNode& select) {
  const SyntaxNode& query = *select.parent;
  Block& block = add_block(selects_, select);
  block.distinct = s_.is(select.span.first + 1, "DISTINCT");
  block.compound = std::ranges::any_of(query.children, [&](const SyntaxNode* one) {
    return one != &select && (one->is(NodeKind::select) || one->is(NodeKind::values));
  });
  block.where = expression_of(select, NodeKind::where);
  block.group_by = select.child(NodeKind::group_by);
  block.having = expression_of(select, NodeKind::having);
  if (const SyntaxNode* const from = select.child(NodeKind::from)) add_sources(*from, block);
  if (block.compound) return;
  block.whole.last = query.span.last;
  if (const SyntaxNode* const order = query.child(NodeKind::order_by)) {
    for (const SyntaxNode* const term : order->children) {
      const bool descending = is_descending(s_, *term);
      block.order.push_back({&(*term)[0], descending, has_nulls_last(s_, *term) != descending});
    }
  }
  if (const SyntaxNode* const limit = query.child(NodeKind::limit)) {
    block.limit = &(*limit)[0];
    if (limit->children.size() > 1) block.offset = &(*limit)[1];
    if (s_.symbol(limit->token, ",")) std::swap(block.limit, block.offset);
  }
}

/// RETURNING sees the target alone, and does not know its alias.
void QueryBlocks::add_change(const SyntaxNode& change) {
  const SyntaxNode& target = *change.child(NodeKind::target);
  Block& block = add_block(others_, change);
  add_source(target, s_.is(target.span.last, "AS") ? target.span.last + 1 : SyntaxNode::no_token, block);
  if (s_.is_any(change.token, {"INSERT", "REPLACE"})) add_source(target, SyntaxNode::no_token, block).label = "excluded";
  else block.where = expression_of(change, NodeKind::where);
  if (const SyntaxNode* const from = change.child(NodeKind::from)) add_sources(*from, block);
  if (const SyntaxNode* const results = change.child(NodeKind::results))
    add_source(target, SyntaxNode::no_token, add_block(others_, *results));
}

void QueryBlocks::add_sources(const SyntaxNode& from, Block& block) {
  block.from = &from;
  bool pinned = false;
  for (size_t i = 0; i < from.children.size(); i += 2) {
    static const SyntaxNode none;
    const SyntaxNode& join = i > 0 ? from[i - 1] : none;
    Source& source = add_source(from[i][0], from[i].token, block);
    source.optional = join.keeps_left && !join.keeps_right;
    source.pinned = pinned = pinned || source.optional || join.is_cross;
    source.on = expression_of(from[i], NodeKind::on);
    block.has_right_join |= join.keeps_right;
    block.merges_columns |= join.is_natural || from[i].child(NodeKind::names) != nullptr;
  }
  for (Source& source : block.sources) source.optional |= block.has_right_join;
}

Source& QueryBlocks::add_source(const SyntaxNode& item, size_t alias, Block& block) {
  Source& source = block.sources.emplace_back(&block, &item);
  source.has_alias = alias != SyntaxNode::no_token;
  if (source.has_alias || item.token != SyntaxNode::no_token) source.label = s_.name(source.has_alias ? alias : item.token);
  if (item.is(NodeKind::nested_join)) {
    Block& nested = add_block(others_, item);
    add_sources(item[0], nested);
    source.nested = &nested;
  } else if (source.is_function()) {
    source.is_list = s_.is_any(item.token, {"json_each", "generate_series"}) || s_.name(item.token).starts_with("pg_unnest_");
  } else if (!item.is(NodeKind::subquery) && names_stored(s_, item, names_)) {
    const std::string name = s_.name(item.token);
    if (const Table* const table = names_.schema.find_table(name)) source.table = table->text ? nullptr : table;
    else if (const View* const view = names_.schema.find_view(name); view != nullptr && view->kind() != ObjectKind::module_table)
      source.view = view;
  }
  return source;
}

void QueryBlocks::link(Source& source) {
  const SyntaxNode* const query = source.query_node();
  if (query == nullptr) return;
  if (const SyntaxNode* const part = source.item->common_table) {
    const bool stays_apart = part->child(NodeKind::names) != nullptr || s_.is(part->token + 2, "MATERIALIZED");
    if (stays_apart || reads_.at(part) != 1 || query->span.last > source.item->span.first) return;
  }
  source.query = only_select(*query);
  if (source.query != nullptr) by_node_.at(source.query->node)->reader = &source;
}

}  // namespace ddb::sql
