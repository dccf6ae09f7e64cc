#include "sql/optimize/resolver.hpp"

#include <algorithm>
#include <charconv>

#include "sql/condition/index_expressions.hpp"
#include "sql/parse/node_search.hpp"
#include "sql/read/sort_keys.hpp"
#include "sql/row/sqlite_values.hpp"

namespace ddb::sql::optimize {

namespace {

/// An expression with ids in place of its columns. nullopt: a name is no column, or a collation has a say in its comparisons.
std::optional<std::string> normal_form(const Syntax& s, TokenSpan span,
                                       const std::function<const Column*(TokenSpan)>& column_at) {
  const bool inherits_collation = s.is_any(span.first, {"CAST", "+"});
  bool is_plain = !may_have(s, span, NodeKind::collate);
  std::string form = normal_spelling(s, span, [&](const SyntaxNode& node) {
    const Column* const column = column_at(node.span);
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

std::optional<StoredColumn> Resolver::column(const Block& block, TokenSpan expression) const {
  const auto found = ordered_column(block, expression);
  return found && found->language == nullptr ? found : std::nullopt;
}

std::optional<StoredColumn> Resolver::ordered_column(const Block& block, TokenSpan expression) const {
  const TokenSpan span = s_.unwrap(expression);
  if (span.empty()) return std::nullopt;
  if (span.last > span.first + 2 && s_.is(span.last - 2, "COLLATE"))
    return under_collation(column(block, {span.first, span.last - 2}), s_.name(span.last - 1));
  if (!s_.is_reference(span)) return indexed_expression(block, span);
  if (span.last > span.first + 3) return std::nullopt;
  return named(block, span.last > span.first + 1 ? s_.name(span.first) : "", s_.name(span.last - 1));
}

/// SQLite has accepted the name, so no other source has it, unless USING merges the two.
std::optional<StoredColumn> Resolver::named(const Block& block, std::string_view label, std::string_view name) const {
  if (label.empty() && block.sources.size() > 1 && is_rowid_name(name)) return std::nullopt;
  std::optional<StoredColumn> found;
  for (const Source& source : block.sources) {
    if (!label.empty() && !same_name(label, source.label)) continue;
    if (label.empty() && block.merges_columns && source.table == nullptr) return std::nullopt;
    const auto own = named_in(source, name);
    if (!own) continue;
    if (found) return std::nullopt;
    found = own;
    found->optional |= source.optional;
  }
  return found;
}

std::optional<StoredColumn> Resolver::named_in(const Source& source, std::string_view name) const {
  if (source.table != nullptr) {
    if (const Column* found = source.table->find_column(name)) return StoredColumn{&source, found->id};
    if (is_rowid_name(name) && source.table->has_rowid()) return StoredColumn{&source, source.table->rowid_alias};
  }
  if (source.query == nullptr || is_rowid_name(name) || !is_mergeable(*source.query)) return std::nullopt;
  const Block& query = *source.query;
  for (const ResultColumn& result : query.results) {  // the first of that name counts
    const TokenSpan span = result.expression;
    if (same_name(result.name, name)) return column(query, span);
    if (!result.name.empty()) continue;
    // SQLite may derive the name from an expression, and * may stand for columns that are not known here.
    if (!result.is_star) return std::nullopt;
    const bool all_known = std::ranges::count(query.sources, nullptr, &Source::table) == 0;
    const std::string label = span.last > span.first + 1 ? s_.name(span.first) : "";
    const bool of_one = !label.empty() || query.sources.size() == 1;
    const auto found = all_known || of_one ? named(query, label, name) : std::nullopt;
    if (found || !all_known || !of_one) return found;
  }
  return std::nullopt;
}

std::optional<StoredColumn> Resolver::indexed_expression(const Block& block, TokenSpan expression) const {
  const auto references = s_.references(expression);
  auto found = references.empty() ? std::nullopt : column(block, references.front());
  // On a row of NULLs, coalesce(c, 0) is 0 and the hidden column is NULL.
  if (!found || found->optional || std::ranges::none_of(found->table().indexes, &Index::has_expressions)) return std::nullopt;
  const auto wanted = normal_form(s_, expression, [&](TokenSpan reference) {
    const auto one = column(block, reference);
    return one && one->source == found->source ? one->declared() : nullptr;
  });
  const auto expressions = index_expressions(found->table());
  for (size_t number = 0; wanted && number < expressions.size(); ++number) {
    const Syntax stored{expressions[number].text};
    const auto column_at = [&](TokenSpan reference) { return found->table().find_column(stored.name(reference.last - 1)); };
    if (normal_form(stored, stored.unwrap(stored.all()), column_at) == wanted)
      return StoredColumn{found->source, expression_id(number)};
  }
  return std::nullopt;
}

const ResultColumn* Resolver::aliased(const Block& block, TokenSpan reference) const {
  if (reference.last != reference.first + 1 || !s_.is_identifier(reference.first)) return nullptr;
  const std::string name = s_.name(reference.first);
  const auto found =
      std::ranges::find_if(block.results, [&](const ResultColumn& one) { return one.has_alias && same_name(one.name, name); });
  return found == block.results.end() ? nullptr : &*found;
}

std::optional<StoredColumn> Resolver::sorted_column(const Block& block, TokenSpan term) const {
  term = s_.unwrap(term);
  if (term.last > term.first + 2 && s_.is(term.last - 2, "COLLATE"))
    return under_collation(sorted_column(block, {term.first, term.last - 2}), s_.name(term.last - 1));
  const ResultColumn* result = aliased(block, term);
  const bool is_word = term.last == term.first + 1;
  if (is_word && s_.tokens[term.first].kind == TokenKind::integer) {
    size_t number = 0;
    const std::string_view digits = s_.at(term.first);
    std::from_chars(digits.data(), digits.data() + digits.size(), number);
    if (number >= 1 && number <= block.results.size()) result = &block.results[number - 1];
  }
  const auto is_star = [](const ResultColumn& one) { return one.is_star; };
  if (result != nullptr)
    return std::any_of(block.results.data(), result + 1, is_star) ? std::nullopt : column(block, result->expression);
  // The columns of * count as aliases, so here SQLite accepts a name that two sources have.
  const bool may_be_other = is_word && block.sources.size() > 1 && std::ranges::any_of(block.results, is_star) &&
                            std::ranges::count(block.sources, nullptr, &Source::table) > 0;
  return may_be_other ? std::nullopt : column(block, term);
}

const Source* Resolver::only_table(const Block& block, TokenSpan expression) const {
  const Source* table = nullptr;
  if (may_have(s_, expression, NodeKind::select)) return nullptr;
  for (const TokenSpan reference : s_.references(expression)) {
    const auto found = column(block, reference);
    if (!found || (table != nullptr && table != found->source)) return nullptr;
    table = found->source;
  }
  return table;
}

bool Resolver::is_outer(const Block& block, TokenSpan reference) const {
  if (!s_.is_reference(reference) || aliased(block, reference) != nullptr) return false;
  return std::ranges::all_of(block.sources, [&](const Source& source) {
    if (reference.last == reference.first + 1) return source.table != nullptr && !named_in(source, s_.name(reference.first));
    return (source.table != nullptr || source.query != nullptr) && !same_name(source.label, s_.name(reference.last - 3));
  });
}

bool Resolver::uses_aliases(const Block& block) const {
  return std::ranges::any_of(s_.references(block.rows()), [&](TokenSpan reference) {
    return aliased(block, reference) != nullptr && !column(block, reference);
  });
}

bool Resolver::aggregates(const Block& block) const {
  const auto calls_one = [&](TokenSpan span) {
    return std::ranges::any_of(nodes_outside_subqueries(s_, span),
                               [&](const SyntaxNode* node) { return functions_.of_node(s_, *node) == FunctionKind::aggregate; });
  };
  return !block.group_by.empty() || !block.having.empty() || calls_one(block.select_list) ||
         std::ranges::any_of(block.order, calls_one, &SortTerm::expression);
}

bool Resolver::is_mergeable(const Block& block) const {
  return !block.distinct && !block.compound && block.limit.empty() && !block.sources.empty() && !aggregates(block);
}

bool Resolver::is_constant(TokenSpan span, FunctionKind worst) const {
  return !span.empty() && s_.references(span).empty() && !may_have(s_, span, NodeKind::select) &&
         functions_.of_span(s_, span) <= worst;
}

bool Resolver::is_repeatable(TokenSpan span) const {
  std::vector<size_t> table_functions;
  for (const Block& block : blocks_.all()) {
    for (const Source& source : block.sources) {
      if (source.item.first < span.first || source.item.first >= span.last || source.table != nullptr) continue;
      const size_t first = source.item.first;
      if (source.is_list) table_functions.push_back(first);
      else if (!s_.begins_query(first + 1)) return false;  // a view or a part of WITH may call anything
    }
  }
  return !s_.tree().may_have(span, [&](const SyntaxNode& node) {
    if (node.is(NodeKind::limit) || (node.is(NodeKind::in) && node[1].is_relation())) return true;
    return std::ranges::count(table_functions, node.token) == 0 && functions_.of_node(s_, node) == FunctionKind::other;
  });
}

}  // namespace ddb::sql::optimize
