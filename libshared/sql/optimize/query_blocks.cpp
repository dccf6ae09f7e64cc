#include "sql/optimize/query_blocks.hpp"

#include <algorithm>

#include "sql/parse/node_search.hpp"
#include "sql/read/virtual_table.hpp"

namespace ddb::sql::optimize {

std::vector<TokenSpan> Block::conditions() const {
  std::vector<TokenSpan> spans{where};
  for (const Source& source : sources) spans.push_back(source.on);
  std::erase_if(spans, [](TokenSpan span) { return span.empty(); });
  return spans;
}

QueryBlocks::QueryBlocks(const Syntax& s, const Names& names) : s_{s}, names_{names} {
  std::vector<const SyntaxNode*> selects;
  for (const SyntaxNode& node : s.tree().nodes()) {
    if (node.is(NodeKind::common_table)) common_.insert(to_lower(s.name(node.token)));
    if (node.is(NodeKind::table)) ++reads_[s.tree().common_table_at(node.token)];
    if (node.is(NodeKind::select)) selects.push_back(&node);
  }
  std::ranges::sort(selects, std::greater{}, [](const SyntaxNode* select) { return select->span.first; });
  for (const SyntaxNode* const select : selects) add_block(*select);
  for (Block& block : blocks_)
    for (Source& source : block.sources) link(source);
}

const Block* QueryBlocks::find(TokenSpan span) const {
  const auto found = std::ranges::find(blocks_, span.first, [](const Block& block) { return block.whole.first; });
  return found != blocks_.end() && found->whole.last == span.last ? &*found : nullptr;
}

void QueryBlocks::add_block(const SyntaxNode& select) {
  const SyntaxNode& query = *select.parent;
  Block& block = blocks_.emplace_back();
  block.distinct = s_.is(select.span.first + 1, "DISTINCT");
  block.compound = std::ranges::any_of(query.children, [&](const SyntaxNode* one) {
    return one != &select && (one->is(NodeKind::select) || one->is(NodeKind::values));
  });
  block.whole = {select.span.first, block.compound ? select.span.last : query.span.last};
  block.select_list = select[0].span;
  block.from = select.span_of(NodeKind::from);
  block.where = select.span_of(NodeKind::where);
  block.group_by = select.span_of(NodeKind::group_by);
  block.having = select.span_of(NodeKind::having);
  for (const SyntaxNode* const result : select[0].children) block.results.push_back(result_of(*result));
  if (const SyntaxNode* const from = select.child(NodeKind::from)) add_sources(*from, block);
  if (block.compound) return;
  if (const SyntaxNode* const order = query.child(NodeKind::order_by))
    for (const SyntaxNode* const term : order->children) block.order.push_back(sort_term_of(*term));
  if (const SyntaxNode* const limit = query.child(NodeKind::limit)) {
    block.limit = (*limit)[0].span;
    if (limit->children.size() > 1) block.offset = (*limit)[1].span;
    if (s_.symbol(limit->token, ",")) std::swap(block.limit, block.offset);
  }
}

ResultColumn QueryBlocks::result_of(const SyntaxNode& result) const {
  if (result.is(NodeKind::star)) return {.expression = result.span, .is_star = true};
  const SyntaxNode& value = result[0];
  if (result.token != SyntaxNode::no_token) return {.expression = value.span, .name = s_.name(result.token), .has_alias = true};
  return {.expression = value.span, .name = value.is(NodeKind::column) ? s_.name(value.token) : ""};
}

SortTerm QueryBlocks::sort_term_of(const SyntaxNode& term) const {
  const bool descending = is_descending(s_, term);
  return {.whole = term.span,
          .expression = term[0].span,
          .descending = descending,
          .nulls_high = has_nulls_last(s_, term) != descending};
}

void QueryBlocks::add_sources(const SyntaxNode& from, Block& block) const {
  bool pinned = false, all_optional = false;
  for (size_t i = 0; i < from.children.size(); i += 2) {
    static const SyntaxNode none;
    const SyntaxNode& join = i > 0 ? from[i - 1] : none;
    Source& source = block.sources.emplace_back(&block);
    source.optional = join.keeps_left && !join.keeps_right;
    source.pinned = pinned = pinned || source.optional || join.is_cross;
    source.on = from[i].span_of(NodeKind::on);
    all_optional |= join.keeps_right;
    block.merges_columns |= join.is_natural || from[i].child(NodeKind::names) != nullptr;
    bind(from[i], source);
  }
  for (Source& source : block.sources) source.optional |= all_optional;
}

void QueryBlocks::bind(const SyntaxNode& node, Source& source) const {
  const SyntaxNode& item = node[0];
  const size_t name = item.token;
  source.item = item.span;
  source.is_function = item.is(NodeKind::table_call);
  source.is_list =
      source.is_function && (s_.is_any(name, {"json_each", "generate_series"}) || s_.name(name).starts_with("pg_unnest_"));
  source.has_alias = node.token != SyntaxNode::no_token;
  if (source.has_alias || name != SyntaxNode::no_token) source.label = s_.name(source.has_alias ? node.token : name);
  if (!item.is(NodeKind::table)) return;
  if (name > item.span.first ? !same_name(s_.name(item.span.first), "main") : is_shadowed(s_.name(name))) return;
  if (const View* view = names_.schema.find_view(s_.name(name)); view != nullptr && !module_table(*view)) source.view = view;
  if (const Table* table = names_.schema.find_table(s_.name(name)); table != nullptr && !table->text) source.table = table;
}

void QueryBlocks::link(Source& source) {
  TokenSpan body{source.item.first + 1, source.item.last - 1};
  if (!s_.symbol(source.item.first, "(")) {
    const SyntaxNode* const part = s_.tree().common_table_at(source.item.first);
    if (part == nullptr || reads_.at(part) != 1) return;
    body = part->children.back()->span;
    const bool stays_apart = part->child(NodeKind::names) != nullptr || s_.is(part->token + 2, "MATERIALIZED");
    if (stays_apart || body.last > source.item.first) return;
  }
  source.query = find(body);
  for (Block& block : blocks_)
    if (&block == source.query) block.reader = &source;
}

}  // namespace ddb::sql::optimize
