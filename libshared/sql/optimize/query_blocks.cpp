#include "sql/optimize/query_blocks.hpp"

#include <algorithm>

#include "sql/parse/sources.hpp"
#include "sql/read/virtual_table.hpp"

namespace ddb::sql::optimize {

std::vector<TokenSpan> Block::conditions() const {
  std::vector<TokenSpan> spans{where};
  for (const Source& source : sources) spans.push_back(source.on);
  std::erase_if(spans, [](TokenSpan span) { return span.empty(); });
  return spans;
}

QueryBlocks::QueryBlocks(const Syntax& s, const Names& names) : s_{s}, names_{names} {
  for (size_t i = 0; i < s.tokens.size(); ++i)
    if (s.is(i, "WITH")) find_common_tables(i);
  for (size_t i = s.tokens.size(); i-- > 0;)
    if (s.is(i, "SELECT")) parse_block(i, blocks_.emplace_back());
  for (Block& block : blocks_)
    for (Source& source : block.sources) link(source);
}

const Block* QueryBlocks::find(TokenSpan span) const {
  const auto found = std::ranges::find(blocks_, span.first, [](const Block& block) { return block.whole.first; });
  return found != blocks_.end() && found->whole.last == span.last ? &*found : nullptr;
}

void QueryBlocks::find_common_tables(size_t with) {
  for (size_t name = with + (s_.is(with + 1, "RECURSIVE") ? 2 : 1); s_.is_name(name);) {
    const bool renames = s_.symbol(name + 1, "(");
    const size_t as = renames ? s_.skip(name + 1) : name + 1;
    const size_t open = s_.find({as, s_.tokens.size()}, {"("});
    const size_t end = s_.skip(open);
    common_.emplace(to_lower(s_.name(name)),
                    renames || s_.is(as + 1, "MATERIALIZED") ? TokenSpan{} : TokenSpan{open + 1, end - 1});
    if (!s_.symbol(end, ",")) return;
    name = end + 1;
  }
}

/// The keyword of the next clause, or the end of the block.
size_t QueryBlocks::next_clause(size_t from) const {
  for (size_t i = from; i < s_.tokens.size(); i = s_.skip(i)) {
    if (s_.is_any(i, {")", "WHERE", "GROUP", "HAVING", "ORDER", "LIMIT", "UNION", "EXCEPT", "INTERSECT", "RETURNING"})) return i;
    if (s_.is(i, "FROM") && !s_.is(i - 1, "DISTINCT")) return i;
    if (s_.is(i, "WINDOW") && s_.is(i + 2, "AS")) return i;
    if (s_.is(i, "ON") && s_.is(i + 1, "CONFLICT") && s_.is_any(i + 2, {"(", "DO"})) return i;
  }
  return s_.tokens.size();
}

void QueryBlocks::parse_block(size_t select, Block& block) const {
  block.distinct = s_.is(select + 1, "DISTINCT");
  block.compound = s_.is_any(select - 1, {"UNION", "ALL", "EXCEPT", "INTERSECT"});
  size_t at = next_clause(select + 1);
  block.select_list = {select + (block.distinct || s_.is(select + 1, "ALL") ? 2 : 1), at};
  while (s_.is_any(at, {"FROM", "WHERE", "GROUP", "HAVING", "WINDOW"}) ||
         (!block.compound && s_.is_any(at, {"ORDER", "LIMIT"}))) {
    const TokenSpan clause{at + (s_.is_any(at, {"GROUP", "ORDER"}) ? 2 : 1), next_clause(at + 1)};
    if (s_.is(at, "FROM")) block.from = clause;
    if (s_.is(at, "WHERE")) block.where = clause;
    if (s_.is(at, "GROUP")) block.group_by = clause;
    if (s_.is(at, "HAVING")) block.having = clause;
    if (s_.is(at, "LIMIT")) parse_limit(clause, block);
    if (s_.is(at, "ORDER"))
      for (const TokenSpan term : s_.list(clause)) block.order.push_back(parse_sort_term(term));
    at = clause.last;
  }
  block.whole = {select, at};
  block.compound |= s_.is_any(at, {"UNION", "EXCEPT", "INTERSECT"});
  for (const TokenSpan result : s_.list(block.select_list)) block.results.push_back(parse_result(result));
  parse_from(block);
}

void QueryBlocks::parse_limit(TokenSpan span, Block& block) const {
  const size_t cut = s_.find(span, {"OFFSET", ","});
  block.limit = {span.first, cut};
  if (cut == span.last) return;
  block.offset = {cut + 1, span.last};
  if (s_.symbol(cut, ",")) std::swap(block.limit, block.offset);
}

ResultColumn QueryBlocks::parse_result(TokenSpan span) const {
  size_t last = span.first;  // where its last token, parentheses or CASE begin
  while (s_.skip(last) < span.last) last = s_.skip(last);
  if (s_.symbol(last, "*")) return {.expression = span, .is_star = true};
  const bool says_as = s_.is(last - 1, "AS");
  if (says_as || (s_.is_name(last) && s_.ends_operand(last - 1) && !s_.is_any(last, {"ISNULL", "NOTNULL"})))
    return {.expression = {span.first, says_as ? last - 1 : last}, .name = s_.name(last), .has_alias = true};
  return {.expression = span, .name = s_.is_reference(span) ? s_.name(last) : ""};
}

SortTerm QueryBlocks::parse_sort_term(TokenSpan span) const {
  SortTerm term{.whole = span, .expression = span};
  size_t& end = term.expression.last;
  const bool places_nulls = s_.is(end - 2, "NULLS") && s_.is_any(end - 1, {"FIRST", "LAST"});
  if (places_nulls) end -= 2;
  if (s_.is_any(end - 1, {"ASC", "DESC"}) && s_.ends_operand(end - 2)) term.descending = s_.is(--end, "DESC");
  term.nulls_high = places_nulls && s_.is(span.last - 1, "FIRST") == term.descending;
  return term;
}

void QueryBlocks::parse_from(Block& block) const {
  bool pinned = false, all_optional = false;
  TokenSpan join;  // the keywords before the next source
  for (size_t first = block.from.first; first < block.from.last; first = join.last + 1) {
    Source& source = block.sources.emplace_back(&block);
    source.optional = s_.contains(join, "LEFT");
    source.pinned = pinned = pinned || source.optional || s_.contains(join, "CROSS");
    all_optional |= s_.contains(join, "RIGHT") || s_.contains(join, "FULL");
    block.merges_columns |= s_.contains(join, "NATURAL");
    join.first = join.last = s_.find({first, block.from.last}, {",", "JOIN"});
    while (s_.is(join.last, "JOIN") &&
           s_.is_any(join.first - 1, {"NATURAL", "LEFT", "RIGHT", "FULL", "OUTER", "INNER", "CROSS"}) &&
           s_.ends_operand(join.first - 2))
      --join.first;
    const size_t on = s_.find({first, join.first}, {"ON", "USING"});
    block.merges_columns |= s_.is(on, "USING");
    if (on < join.first && s_.is(on, "ON")) source.on = {on + 1, join.first};
    parse_source({first, on}, source);
  }
  for (Source& source : block.sources) source.optional |= all_optional;
}

void QueryBlocks::parse_source(TokenSpan span, Source& source) const {
  const bool qualified = s_.symbol(span.first + 1, ".");
  const size_t name = span.first + (qualified ? 2 : 0);
  source.is_function = s_.is_name(name) && s_.symbol(name + 1, "(");
  source.is_list =
      source.is_function && (s_.is_any(name, {"json_each", "generate_series"}) || s_.name(name).starts_with("pg_unnest_"));
  source.item = {span.first, s_.skip(source.is_function ? name + 1 : name)};
  const size_t alias = source.item.last + (s_.is(source.item.last, "AS") ? 1 : 0);
  source.has_alias = alias < span.last && !s_.is_any(alias, {"NOT", "INDEXED"});
  if (source.has_alias || s_.is_name(name)) source.label = s_.name(source.has_alias ? alias : name);
  if (!s_.is_name(name) || source.is_function) return;
  if (qualified ? !same_name(s_.name(span.first), "main") : is_shadowed(s_.name(name))) return;
  if (const View* view = names_.schema.find_view(s_.name(name)); view != nullptr && !module_table(*view)) source.view = view;
  if (const Table* table = names_.schema.find_table(s_.name(name)); table != nullptr && !table->text) source.table = table;
}

void QueryBlocks::link(Source& source) {
  TokenSpan body{source.item.first + 1, source.item.last - 1};
  if (!s_.symbol(source.item.first, "(")) {
    // Scopes need no tracking if the name can mean nothing else.
    const std::string name = to_lower(s_.name(source.item.first));
    if (source.item.last != source.item.first + 1 || common_.count(name) != 1 || names_.is_temporary(name)) return;
    if (names_.schema.find_table(name) != nullptr || names_.schema.find_view(name) != nullptr) return;
    body = common_.find(name)->second;
    const auto reads_it = [&](const SourceName& one) { return same_name(s_.name(one.name), name); };
    if (body.last > source.item.first || std::ranges::count_if(sources_of(s_), reads_it) != 1) return;
  }
  source.query = find(body);
  for (Block& block : blocks_)
    if (&block == source.query) block.reader = &source;
}

}  // namespace ddb::sql::optimize
