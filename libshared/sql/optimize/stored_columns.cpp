#include "sql/optimize/stored_columns.hpp"

#include <algorithm>

#include "sql/condition/index_expressions.hpp"
#include "sql/parse/node_search.hpp"
#include "sql/read/sort_keys.hpp"
#include "sql/row/sqlite_values.hpp"

namespace ddb::sql::optimize {

namespace {

/// An expression with ids in place of its columns. nullopt: a name is no column, or a collation has a say in its comparisons.
std::optional<std::string> normal_form(const ParsedStatement& s, const SyntaxNode& expression,
                                       const std::function<const Column*(const SyntaxNode&)>& column_at) {
  const bool inherits_collation = s.is_any(expression.span.first, {"CAST", "+"});
  bool is_plain = !has_node(s, &expression, NodeKind::collate);
  std::string form = normal_spelling(s, expression.span, [&](const SyntaxNode& node) {
    const Column* const column = column_at(node);
    is_plain = is_plain && column != nullptr && (!inherits_collation || column->collation == Collation::binary);
    return is_plain ? '#' + std::to_string(column->id) : "";
  });
  return is_plain ? std::optional{std::move(form)} : std::nullopt;
}

/// nullopt: neither the column nor a key of it has this order.
std::optional<StoredColumn> under_collation(std::optional<StoredColumn> column, const std::string& name) {
  const Column* const declared = column ? column->declared() : nullptr;
  if (declared == nullptr) return std::nullopt;
  column->language = LanguageName::parse(name) ? find_type_order(to_lower(name)) : nullptr;
  const bool is_known = column->language != nullptr
                            ? SortKeys{column->table()}.find(column->id, false, column->language).has_value()
                            : collation_named(name) == declared->collation;
  return is_known ? column : std::nullopt;
}

}  // namespace

bool compare_alike(const std::optional<StoredColumn>& one, const std::optional<StoredColumn>& other) {
  if (!one || !other || one->declared() == nullptr || other->declared() == nullptr) return false;
  if (one->declared()->collation == Collation::of_program) return false;
  return one->declared()->affinity == other->declared()->affinity && one->declared()->collation == other->declared()->collation;
}

std::optional<StoredColumn> StoredColumns::column(const Block& block, const SyntaxNode* expression) const {
  const auto found = ordered_column(block, expression);
  return found && found->language == nullptr ? found : std::nullopt;
}

std::optional<StoredColumn> StoredColumns::ordered_column(const Block& block, const SyntaxNode* expression) const {
  if (expression == nullptr) return std::nullopt;
  const SyntaxNode& node = expression->unwrapped();
  if (node.is(NodeKind::collate)) return under_collation(column(block, &node[0]), s_.name(node.span.last - 1));
  if (!node.is(NodeKind::column)) return indexed_expression(block, node);
  const Meaning meaning = names_.resolve_name(node);
  return meaning.column && meaning.select == block.node ? behind(*meaning.column) : std::nullopt;
}

std::optional<StoredColumn> StoredColumns::behind(const SourceColumn& column) const {
  const Source& source = *column.source;
  std::optional<StoredColumn> found;
  if (const Table* const table = source.table)
    found = {&source, column.position < table->columns.size() ? table->columns[column.position].id : table->rowid_alias};
  else if (source.query != nullptr && !is_rowid_name(column.name) && facts_.is_mergeable(*source.query))
    found = of_output(*source.query, names_.output_at(*source.query->node, column.position));
  if (found) found->optional |= source.optional;
  return found;
}

std::optional<StoredColumn> StoredColumns::of_output(const Block& block, const Meaning& output) const {
  return output.column ? behind(*output.column) : column(block, output.expression);
}

std::optional<StoredColumn> StoredColumns::indexed_expression(const Block& block, const SyntaxNode& expression) const {
  const auto references = find_nodes(expression, NodeKind::column, false);
  auto found = references.empty() ? std::nullopt : column(block, references.front());
  // On a row of NULLs, coalesce(c, 0) is 0 and the hidden column is NULL.
  if (!found || found->optional || std::ranges::none_of(found->table().indexes, &Index::has_expressions)) return std::nullopt;
  const auto wanted = normal_form(s_, expression, [&](const SyntaxNode& reference) {
    const auto one = column(block, &reference);
    return one && one->source == found->source ? one->declared() : nullptr;
  });
  const auto expressions = index_expressions(found->table());
  for (size_t number = 0; wanted && number < expressions.size(); ++number) {
    if (expressions[number].parsed == nullptr) continue;
    const ParsedStatement& stored = *expressions[number].parsed;
    const auto column_at = [&](const SyntaxNode& reference) { return found->table().find_column(stored.name(reference.token)); };
    if (stored.tree().root() != nullptr && normal_form(stored, stored.tree().root()->unwrapped(), column_at) == wanted)
      return StoredColumn{found->source, expression_id(number)};
  }
  return std::nullopt;
}

std::optional<StoredColumn> StoredColumns::sorted_column(const Block& block, const SyntaxNode* term) const {
  const SyntaxNode& node = term->unwrapped();
  if (node.is(NodeKind::collate)) return under_collation(sorted_column(block, &node[0]), s_.name(node.span.last - 1));
  const auto meaning = names_.resolve(node);
  if (!meaning) return column(block, &node);
  return meaning->select == block.node ? of_output(block, *meaning) : std::nullopt;
}

const Source* StoredColumns::only_table(const Block& block, const SyntaxNode* expression) const {
  if (expression == nullptr || has_node(s_, expression, NodeKind::select) || has_node(s_, expression, NodeKind::table))
    return nullptr;
  const Source* table = nullptr;
  for (const SyntaxNode* const reference : find_nodes(*expression, NodeKind::column)) {
    const auto found = column(block, reference);
    if (!found || (table != nullptr && table != found->source)) return nullptr;
    table = found->source;
  }
  return table;
}

}  // namespace ddb::sql::optimize
