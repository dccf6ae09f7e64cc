#include "sql/bind/resolver.hpp"

#include <algorithm>
#include <charconv>
#include <utility>

#include "sql/parse/node_search.hpp"

namespace ddb::sql {

namespace {

Meaning meaning_of_output(const SyntaxNode& select, const SourceColumn& output) {
  return output.expression != nullptr ? Meaning{.select = &select, .expression = output.expression} : Meaning{&select, output};
}

}  // namespace

const QueryBlocks& Resolver::blocks() {
  if (!blocks_) blocks_.emplace(s_, names_);
  return *blocks_;
}

std::string Resolver::label_in(const SyntaxNode& node) const {
  return qualifier_of(node) != SyntaxNode::no_token ? s_.name(qualifier_of(node)) : "";
}

Resolver::Name Resolver::name_in(const SyntaxNode& column) const {
  return {column.token > column.span.first + 2 ? s_.name(column.span.first) : "", label_in(column), s_.name(column.token)};
}

// The search, from the inside out. It goes on after a doubt, to find the best guess.

/// `within`: only the scopes in this node count; nullptr: all do.
Resolver::Search Resolver::search(const SyntaxNode& column, const SyntaxNode* within) {
  const Name name = name_in(column);
  Search all;
  for (const EnclosingScope& scope : scopes_around(column)) {
    if (within != nullptr && !contains(within->span, scope.owner->span)) break;
    Search own = search_scope(scope, column, name);
    const bool is_there = own.has_meaning() || !own.is_certain;
    if (all.doubtful == nullptr) all.doubtful = own.doubtful;
    // A qualifier tells the scope even if the columns of its source are not known.
    if (all.is_certain && scope.is_certain && is_there && (own.is_certain || own.found.select != nullptr))
      all.found.select = scope.owner;
    all.is_certain &= own.is_certain && (scope.is_certain || !is_there);
    if (!own.has_meaning()) continue;
    all.found.column = std::move(own.found.column);
    all.found.expression = own.found.expression;
    break;
  }
  return all;
}

/// Only a whole term of ORDER BY prefers a result to a column of a source.
Resolver::Search Resolver::search_scope(const EnclosingScope& scope, const SyntaxNode& column, const Name& name) {
  const SyntaxNode &owner = *scope.owner, &clause = *scope.clause;
  const bool is_select = owner.is(NodeKind::select), is_list = clause.is(NodeKind::results);
  const Block& block = block_of(!is_select && is_list ? clause : owner);
  if (is_select && clause.is(NodeKind::order_by) && block.compound) return {.found = {&owner}, .is_certain = false};
  const bool sees_results = is_select && name.label.empty() && !is_list && !clause.is(NodeKind::window);
  const SyntaxNode& term = column.clause();
  const bool is_sort_term = term.is(NodeKind::sort_term) && term.parent == &clause && &without_collation(term[0]) == &column;
  Search result = sees_results && is_sort_term ? search_results(owner, name.column) : Search{};
  if (result.has_meaning()) return result;
  Search source = search_sources(block, name);
  source.is_certain &= result.is_certain;
  if (!name.label.empty() && std::ranges::none_of(block.sources, &Source::nested)) source.found.select = &owner;
  if (source.has_meaning() || !sees_results || is_sort_term) return source;
  result = search_results(owner, name.column);
  return {std::move(result.found), source.doubtful, result.is_certain && source.is_certain};
}

/// The columns of a star count as aliases.
Resolver::Search Resolver::search_results(const SyntaxNode& select, const std::string& name) {
  Search out;
  for (const SyntaxNode* const result : select[0].children) {
    if (result->is(NodeKind::star)) {
      const ColumnList starred = columns_.of_star(block_of(select), label_in(*result));
      const auto found =
          std::ranges::find_if(starred.columns, [&](const SourceColumn& one) { return same_name(one.name, name); });
      if (found != starred.columns.end()) return {.found = {.column = *found}, .is_certain = out.is_certain && starred.is_exact};
      out.is_certain &= starred.is_known();
    } else if (result->token != SyntaxNode::no_token && same_name(s_.name(result->token), name)) {
      out.found.expression = &(*result)[0];
      break;
    }
  }
  return out;
}

/// SQLite has accepted the name, so only USING and NATURAL let two sources have it. Then the first counts, except in a right join.
Resolver::Search Resolver::search_sources(const Block& block, const Name& name) {
  const bool may_be_merged = block.merges_columns && name.label.empty();
  const Source* only = nullptr;
  size_t candidates = 0;
  Search all;
  for (const Source& source : block.sources) {
    const bool is_proposed_row = source.item->is(NodeKind::target) && &source != &block.sources.front();
    const bool is_meant = name.label.empty() ? !is_proposed_row : same_name(name.label, source.label);
    if (!is_meant && source.nested == nullptr) continue;
    only = &source, ++candidates;
    Search own = search_source(source, name);
    if (all.has_meaning()) {
      const bool matters = may_be_merged ? block.has_right_join : own.has_meaning();
      all.is_certain &= !matters || (own.is_certain && !own.has_meaning());
    } else if (own.has_meaning()) {
      all.is_certain = own.is_certain && (all.is_certain || !may_be_merged);
      all.found = std::move(own.found);
    } else {
      all.is_certain &= own.is_certain;
      if (all.doubtful == nullptr) all.doubtful = own.doubtful;
    }
  }
  if (all.has_meaning() || candidates == 0 || !is_rowid_name(name.column)) return all;
  if (candidates > 1 || only->table == nullptr || !only->table->has_rowid()) return {.doubtful = only, .is_certain = false};
  return {
      .found = {.column = SourceColumn{only, name.column, ComparisonTraits::of(Affinity::integer), only->table->columns.size()}},
      .is_certain = name.schema.empty() || same_name(name.schema, "main")};
}

Resolver::Search Resolver::search_source(const Source& source, const Name& name) {
  Search in_doubt{.doubtful = &source, .is_certain = false};
  if (source.nested != nullptr) {
    const bool is_own_label = same_name(name.label, source.label);
    Search inner = search_sources(*source.nested, is_own_label ? Name{"", "", name.column} : name);
    // One table in parentheses may lose its alias, and get its name back.
    const bool may_have_label = !name.label.empty() && source.nested->sources.size() == 1;
    if (inner.is_certain && !inner.has_meaning() && !may_have_label && !may_be_generated_name(name.column)) return {};
    return {std::move(inner.found), &source, false};
  }
  const auto found = [&](SourceColumn column, bool is_certain) {
    column.source = &source;
    column.expression = nullptr;
    const bool fits_schema = name.schema.empty() || (source.table != nullptr && same_name(name.schema, "main"));
    return Search{.found = {.column = std::move(column)}, .is_certain = is_certain && fits_schema};
  };
  if (source.table != nullptr) {
    const Column* const stored = source.table->find_column(name.column);
    if (stored == nullptr) return {};
    const auto position = static_cast<size_t>(stored - source.table->columns.data());
    return found({.name = stored->name, .traits = ComparisonTraits::of(*stored), .position = position}, true);
  }
  if (source.is_function()) {
    // The values of json_each() have subtypes, which no column of a table can pass on.
    const bool is_untyped = source.is_list && !s_.is(source.item->token, "json_each");
    if (!is_untyped || name.label.empty() || is_rowid_name(name.column)) return in_doubt;
    return found({.name = name.column, .traits = ComparisonTraits::of(Affinity::blob)}, true);
  }
  const ColumnList& list = columns_.of(*source.item);
  bool has_unnamed = false;
  for (const SourceColumn& column : list.columns) {
    if (same_name(column.heading, name.column))
      return found(column, !column.name.empty() && list.is_exact && list.has_certain_names);
    has_unnamed |= column.name.empty();
  }
  return !list.is_known() || (has_unnamed && may_be_generated_name(name.column)) ? in_doubt : Search{};
}

// Certain answers.

Meaning Resolver::resolve_name(const SyntaxNode& column) {
  Search all = search(column);
  return all.is_certain ? std::move(all.found) : Meaning{all.found.select};
}

std::optional<Meaning> Resolver::resolve(const SyntaxNode& node) {
  if (node.is(NodeKind::column)) return resolve_name(node);
  return node.is(NodeKind::literal) ? resolve_position(node) : std::nullopt;
}

std::optional<Meaning> Resolver::resolve_position(const SyntaxNode& literal) {
  if (s_.tokens[literal.token].kind != TokenKind::integer) return std::nullopt;
  bool has_sign = false;
  const SyntaxNode* clause = literal.parent;
  const auto passes_on = [](const SyntaxNode* one) {
    return one != nullptr && (one->is(NodeKind::parentheses) || one->is(NodeKind::collate) || one->is(NodeKind::unary));
  };
  for (; passes_on(clause); clause = clause->parent) has_sign |= clause->is(NodeKind::unary);
  const bool sorts = clause != nullptr && clause->is(NodeKind::sort_term) && clause->parent->parent->is(NodeKind::query);
  if (!sorts && (clause == nullptr || !clause->is(NodeKind::group_by))) return std::nullopt;
  const SyntaxNode* const select = sorts ? clause->parent->parent->child(NodeKind::select) : clause->parent;
  if (select == nullptr) return std::nullopt;
  const std::string_view digits = s_.at(literal.token);
  size_t position = 0;
  const bool is_plain = !has_sign && std::from_chars(digits.begin(), digits.end(), position).ptr == digits.end();
  return is_plain ? output_at(*select, position - 1) : Meaning{select};
}

std::optional<SourceColumn> Resolver::column_in(const Block& block, std::string_view name) {
  Search own = search_sources(block, {"", "", std::string{name}});
  return own.is_certain ? std::move(own.found.column) : std::nullopt;
}

std::optional<std::vector<SourceColumn>> Resolver::columns_of(const Source& source) {
  const ColumnList& list = columns_.of(*source.item);
  if (!list.is_known()) return std::nullopt;
  std::vector<SourceColumn> all = list.columns;
  for (SourceColumn& column : all) column.source = &source, column.expression = nullptr;
  return all;
}

std::optional<std::vector<SourceColumn>> Resolver::expand(const SyntaxNode& star) {
  ColumnList list = columns_.of_star(block_of(*star.parent->parent), label_in(star));
  return list.is_known() && !list.columns.empty() ? std::optional{std::move(list.columns)} : std::nullopt;
}

std::vector<Meaning> Resolver::outputs_of(const SyntaxNode& select) {
  const ColumnList& list = columns_.of(select);
  std::vector<Meaning> outputs;
  for (size_t i = 0; list.has_known_values() && i < list.columns.size(); ++i)
    outputs.push_back(meaning_of_output(select, list.columns[i]));
  return outputs;
}

Meaning Resolver::output_at(const SyntaxNode& select, size_t position) {
  const ColumnList& list = columns_.of(select);
  return list.is_exact && position < list.columns.size() ? meaning_of_output(select, list.columns[position]) : Meaning{&select};
}

bool Resolver::is_closed(const SyntaxNode& node) {
  const auto [known, is_new] = closed_.try_emplace(&node, false);
  if (!is_new) return known->second;
  const auto binds_within = [&](const SyntaxNode* column) {
    const SyntaxNode* const select = search(*column).found.select;
    return select != nullptr && contains(node.span, select->span);
  };
  const auto reads_closed = [&](const SyntaxNode* table) {
    const SyntaxNode* const part = table->common_table;
    if (part == nullptr || contains(node.span, part->span)) return true;
    return !contains(part->span, node.span) && is_closed(*part);  // a recursive part has other rows in each round
  };
  known->second = std::ranges::all_of(find_nodes(node, NodeKind::column), binds_within) &&
                  std::ranges::all_of(find_nodes(node, NodeKind::table), reads_closed);
  return known->second;
}

bool Resolver::is_free_in(const SyntaxNode& column, const SyntaxNode& around) {
  const Search inner = search(column, &around);
  return inner.is_certain && !inner.has_meaning();
}

// Guesses.

std::optional<SourceColumn> Resolver::likely_column(const SyntaxNode& column) { return search(column).found.column; }

const Source* Resolver::likely_source(const SyntaxNode& column) {
  const Search all = search(column);
  return all.found.column ? all.found.column->source : all.doubtful;
}

ComparisonTraits Resolver::traits_of_name(const SyntaxNode& column) {
  const Search all = search(column);
  ComparisonTraits traits = all.found.column                       ? all.found.column->traits
                            : all.found.expression != nullptr      ? columns_.traits(*all.found.expression)
                            : is_rowid_name(s_.name(column.token)) ? ComparisonTraits::of(Affinity::integer)
                                                                   : ComparisonTraits{};
  traits.is_exact &= all.is_certain && all.has_meaning();
  return traits;
}

}  // namespace ddb::sql
