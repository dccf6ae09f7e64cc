#include "sql/optimize/column_binder.hpp"

#include <algorithm>

#include "sql/row/sqlite_values.hpp"

namespace ddb::sql::optimize {

namespace {

std::optional<ComparisonTraits> traits_of_stored(const Column& column) {
  if (column.collation == Collation::of_program) return std::nullopt;
  const char* const type = column.affinity == Affinity::text      ? "TEXT"
                           : column.affinity == Affinity::numeric ? "NUMERIC"
                           : column.affinity == Affinity::integer ? "INTEGER"
                           : column.affinity == Affinity::real    ? "REAL"
                                                                  : "BLOB";
  return ComparisonTraits{type, std::string{collation_name(column.collation)}};
}

}  // namespace

const SyntaxNode& ColumnBinder::without_collation(const SyntaxNode& expression) {
  const SyntaxNode& inner = expression.unwrapped();
  return inner.is(NodeKind::collate) ? without_collation(inner[0]) : inner;
}

std::string ColumnBinder::name_of(const SyntaxNode& result) const {
  if (result.token != SyntaxNode::no_token) return s_.name(result.token);
  const SyntaxNode& value = without_collation(result[0]);
  return value.is(NodeKind::column) ? s_.name(value.token) : "";
}

const Block& ColumnBinder::block_of(const SyntaxNode& select) const {
  return *std::ranges::find(blocks_.all(), select.span.first, [](const Block& block) { return block.whole.first; });
}

const SyntaxNode* ColumnBinder::query_of(const Source& source) const {
  const SyntaxNode& item = *s_.tree().at(source.item.first);
  return (item.common_table != nullptr ? *item.common_table : item).child(NodeKind::query);
}

const ColumnBinder::Columns& ColumnBinder::columns_of(const Source& source) {
  const auto [known, is_new] = known_.try_emplace(source.item.first);
  if (const SyntaxNode* const query = is_new ? query_of(source) : nullptr) known->second = named_results(source, *query);
  if (is_new && source.table != nullptr) {
    auto& columns = known->second.emplace();
    for (const Column& column : source.table->columns) columns.push_back({&source, column.name, traits_of_stored(column)});
  }
  return known->second;
}

ColumnBinder::Columns ColumnBinder::named_results(const Source& source, const SyntaxNode& query) {
  Columns columns = results_of(query);
  const SyntaxNode* const given = query.parent->child(NodeKind::names);
  if (!columns || (given != nullptr && given->children.size() != columns->size())) return std::nullopt;
  std::set<std::string> names{"true", "false"};  // SQLite gives these, and repeated ones, other names
  for (size_t i = 0; i < columns->size(); ++i) {
    SourceColumn& column = (*columns)[i];
    column.source = &source;
    if (given != nullptr) column.name = s_.name((*given)[i].token);
    if (!names.insert(to_lower(column.name)).second) column.name.clear();
  }
  return columns;
}

ColumnBinder::Columns ColumnBinder::results_of(const SyntaxNode& query) {
  std::vector<const SyntaxNode*> arms;
  for (const SyntaxNode* const part : query.children) {
    if (part->is(NodeKind::select)) arms.push_back(part);
    if (part->is(NodeKind::values)) arms.insert(arms.end(), part->children.begin(), part->children.end());
  }
  Columns columns = arms.empty() ? std::nullopt : results_of_arm(*arms.front());
  if (!columns || columns->empty()) return std::nullopt;
  for (size_t arm = 1; arm < arms.size(); ++arm) {
    const Columns other = results_of_arm(*arms[arm]);
    for (size_t i = 0; i < columns->size(); ++i)
      if (!other || i >= other->size() || (*other)[i].traits != (*columns)[i].traits) (*columns)[i].traits.reset();
  }
  return columns;
}

/// `arm`: a SELECT, or a row of VALUES.
ColumnBinder::Columns ColumnBinder::results_of_arm(const SyntaxNode& arm) {
  std::vector<SourceColumn> columns;
  if (!arm.is(NodeKind::select)) {
    for (const SyntaxNode* const value : arm.children)
      columns.push_back({nullptr, "column" + std::to_string(columns.size() + 1), traits({}, *value)});
    return columns;
  }
  const Block& block = block_of(arm);
  for (const SyntaxNode* const result : arm[0].children) {
    if (result->is(NodeKind::result)) {
      columns.push_back({nullptr, name_of(*result), traits(block, (*result)[0])});
      continue;
    }
    const auto starred = expand(block, *result);
    if (!starred) return std::nullopt;
    columns.insert(columns.end(), starred->begin(), starred->end());
  }
  return columns;
}

std::optional<std::vector<SourceColumn>> ColumnBinder::expand(const Block& block, const SyntaxNode& star) {
  const bool is_of_all = s_.symbol(star.span.first, "*");
  if (is_of_all && block.merges_columns) return std::nullopt;
  std::vector<SourceColumn> all;
  for (const Source& source : block.sources) {
    const bool is_nested_join = source.label.empty() && query_of(source) == nullptr;
    if (!is_of_all && !is_nested_join && !same_name(source.label, s_.name(star.span.first))) continue;
    const Columns& columns = columns_of(source);
    if (!columns) return std::nullopt;
    all.insert(all.end(), columns->begin(), columns->end());
  }
  return all;
}

/// SQLite has accepted the name, so only USING lets two sources have it. Then the first one counts, except in a right join.
ColumnBinder::Binding ColumnBinder::bind(const Block& block, const SyntaxNode& column) {
  const std::string name = s_.name(column.token);
  const std::string label = column.token > column.span.first ? s_.name(column.token - 2) : "";
  const bool may_be_merged = block.merges_columns && label.empty();
  Binding binding{.is_certain = !may_be_merged || !block.sources.front().optional};
  for (const Source& source : block.sources) {
    if (!label.empty() && !same_name(label, source.label)) continue;
    // The values of json_each() have subtypes, which no column of a table can pass on.
    if (!label.empty() && source.is_list && !is_rowid_name(name) && !s_.is(s_.tree().at(source.item.first)->token, "json_each"))
      return {SourceColumn{&source, name, ComparisonTraits{"BLOB"}}};
    const Columns& columns = columns_of(source);
    binding.is_certain &= columns.has_value();
    if (!columns || (may_be_merged && !binding.is_certain)) continue;
    const auto found = std::ranges::find_if(*columns, [&](const SourceColumn& one) { return same_name(one.name, name); });
    if (found != columns->end()) return {*found};
    if (!is_rowid_name(name)) continue;
    if (source.table != nullptr && source.table->has_rowid() && (!label.empty() || block.sources.size() == 1))
      return {SourceColumn{&source, name, ComparisonTraits{"INTEGER"}}};
    binding.is_certain = false;
  }
  return binding;
}

std::set<std::string> ColumnBinder::explicit_collations(const SyntaxNode& expression) const {
  if (expression.is(NodeKind::collate)) return {to_lower(s_.name(expression.span.last - 1))};
  std::set<std::string> names;
  for (const SyntaxNode* const child : expression.children)
    if (child->is_expression()) names.merge(explicit_collations(*child));
  return names;
}

std::optional<ComparisonTraits> ColumnBinder::traits(const Block& block, const SyntaxNode& expression) {
  const SyntaxNode& node = expression.unwrapped();
  if (node.is(NodeKind::column)) return bind(block, node).column.value_or(SourceColumn{}).traits;
  if (node.is(NodeKind::subquery)) {
    const Columns results = results_of(node[0]);
    return results && results->front().traits ? std::optional{ComparisonTraits{results->front().traits->type}} : std::nullopt;
  }
  const bool is_plus = node.is(NodeKind::unary) && s_.symbol(node.token, "+");
  if (!is_plus && !node.is(NodeKind::cast) && !node.is(NodeKind::collate)) {
    const auto names = explicit_collations(node);
    return names.size() > 1 ? std::nullopt : std::optional{ComparisonTraits{.collation = names.empty() ? "" : *names.begin()}};
  }
  auto inner = traits(block, node[0]);
  if (!inner) return inner;
  const TokenSpan type{node[0].span.last + 1, node.span.last - 1};
  if (is_plus) inner->type.clear();
  else if (node.is(NodeKind::cast)) inner->type = type.empty() ? "NUMERIC" : s_.cut(type);
  else inner->collation = s_.name(node.span.last - 1);
  return inner;
}

bool ColumnBinder::is_uncorrelated(TokenSpan span) {
  const auto binds = [&](const Block& block, const SyntaxNode& column) {
    const auto is_within = [&](const Source& source) { return !source.is_function && contains(source.item, column.span); };
    if (!contains(span, block.whole) || !contains(block.whole, column.span) || std::ranges::any_of(block.sources, is_within))
      return false;
    const auto is_alias = [&](const ResultColumn& result) {
      return result.has_alias && same_name(result.name, s_.name(column.token));
    };
    const bool sees_aliases = column.token == column.span.first && column.token >= block.select_list.last;
    return bind(block, column).column || (sees_aliases && std::ranges::any_of(block.results, is_alias));
  };
  return std::ranges::all_of(s_.tree().nodes(), [&](const SyntaxNode& node) {
    return !node.is(NodeKind::column) || !contains(span, node.span) ||
           std::ranges::any_of(blocks_.all(), [&](const Block& block) { return binds(block, node); });
  });
}

}  // namespace ddb::sql::optimize
