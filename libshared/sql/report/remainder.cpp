#include "sql/report/remainder.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "sql/report/subqueries.hpp"
#include "sql/row/sqlite_values.hpp"

namespace ddb::sql::report {

namespace {

void add_replacements(const Syntax& s, const SyntaxNode& node, const Replacements& replacements, Edits& edits) {
  for (const SyntaxNode* const child : node.children) {
    const auto found = replacements.find(child);
    if (found == replacements.end()) {
      add_replacements(s, *child, replacements, edits);
      continue;
    }
    const size_t keywords = !found->second.empty() ? 0 : child->is(NodeKind::group_by) ? 2 : 1;
    edits.replace(s.tokens[child->span.first - keywords].offset, s.tokens[child->span.last - 1].end(), " " + found->second + " ");
  }
}

std::string output_type(const Traits& traits) {
  constexpr std::array types{"BLOB", "TEXT", "NUMERIC", "INTEGER", "REAL"};
  return types.at(static_cast<size_t>(traits.affinity.value_or(Affinity::blob))) +
         collate_clause(traits.is_explicit ? "" : traits.collation);
}

}  // namespace

std::string text_with(const Syntax& s, const SyntaxNode& node, const Replacements& replacements) {
  Edits edits{s.text};
  add_replacements(s, node, replacements, edits);
  return edits.apply(s.tokens[node.span.first].offset, s.tokens[node.span.last - 1].end());
}

void Remainder::omit_grouping() {
  for (const NodeKind kind : {NodeKind::group_by, NodeKind::having})
    if (const SyntaxNode* const clause = scope_.select().child(kind)) replacements_[clause].clear();
}

/// Unless it is omitted, GROUP BY stays, though each group has one row, so that SQLite returns the groups in its usual order.
Planned<void> Remainder::write() {
  const SyntaxNode& select = scope_.select();
  for (const SyntaxNode* const clause : planning_.names.later_clauses(select))
    if (auto done = rewrite(*clause); !done) return done;
  if (columns_.empty()) read(integer_scalar(0));
  const SyntaxNode* const from = select.child(NodeKind::from);
  const SyntaxNode* const where = select.child(NodeKind::where);
  // SQLite may merge the SELECT into a join. It can index a subquery there, but would scan the output for each row.
  const bool may_be_joined = select.parent->parent != nullptr && (!planning_.rewrite.resolver.aggregates(scope_.block()) ||
                                                                  replacements_.contains(select.child(NodeKind::group_by)));
  replacements_[from] = may_be_joined ? fmt::format("(SELECT * FROM {0} LIMIT -1 OFFSET 0) AS {0}", output_) : output_;
  if (where != nullptr) omit(*where);
  if (grouping_ != nullptr && !scope_.block().having.empty() && scope_.block().group_by.empty())
    replacements_[where != nullptr ? where : from] += " GROUP BY NULL";  // HAVING needs that, now that the aggregates are gone
  return {};
}

Planned<void> Remainder::rewrite(const SyntaxNode& node) {
  if (replacements_.contains(&node)) return {};
  if (node.is(NodeKind::star)) return expand_star(node);
  if (const auto meaning = planning_.names.resolve(node)) {
    if (meaning->expression != nullptr) return {};
    return replace(node, meaning->column ? value_of(*meaning->column) : scope_.compile(node));
  }
  if (const auto value = computed_by_step(node)) return replace(node, *value);
  if (node.is(NodeKind::subquery)) return rewrite_subquery(node);
  for (const SyntaxNode* const child : node.children)
    if (auto done = rewrite(*child); !done) return done;
  return node.is(NodeKind::result) ? keep_name(node) : Planned<void>{};
}

/// A subquery of each row becomes a join, unless SQLite will run it for few of the rows.
std::optional<Compiled> Remainder::computed_by_step(const SyntaxNode& node) {
  if (subquery_of(*node.parent) == &node) return std::nullopt;
  if (grouping_ != nullptr) return grouping_->match(node);
  const SyntaxNode* const subquery = subquery_of(node);
  if (subquery == nullptr || planning_.names.is_closed(*subquery)) return std::nullopt;
  if (scope_.keeps_few_rows() || planning_.names.has_groups(scope_.select())) return std::nullopt;
  if (Compiled value = scope_.compile(node)) return value;
  return std::nullopt;
}

Planned<void> Remainder::rewrite_subquery(const SyntaxNode& subquery) {
  for (const SyntaxNode* const column : find_nodes(subquery, NodeKind::column)) {
    const Meaning meaning = planning_.names.resolve_name(*column);
    if (meaning.select != &scope_.select()) continue;
    if (!meaning.column) return std::unexpected("a subquery names a result");
    if (auto done = replace(*column, value_of(*meaning.column)); !done) return done;
    if (const SyntaxNode& clause = column->clause(); clause.is(NodeKind::result))
      if (auto done = keep_name(clause); !done) return done;
  }
  return {};
}

Planned<void> Remainder::expand_star(const SyntaxNode& star) {
  const auto starred = planning_.names.expand(scope_.block(), star);
  if (!starred) return std::unexpected("the columns of * are not known");
  std::string& list = replacements_[&star];
  for (const optimize::SourceColumn& column : *starred) {
    const Compiled value = value_of(column);
    if (!value) return std::unexpected(value.error());
    list += fmt::format("{}{} AS {}", list.empty() ? "" : ", ", read(*value), quote_name(column.name));
  }
  return {};
}

/// The client's column names come from the original statement, but other queries read a result by its name.
Planned<void> Remainder::keep_name(const SyntaxNode& result) {
  const std::string name = planning_.names.name_of(result);
  if (result.token != SyntaxNode::no_token || name.empty()) return {};
  const auto has_name = [&](const optimize::ResultColumn& other) { return other.has_alias && same_name(other.name, name); };
  if (std::ranges::any_of(planning_.names.block_of(*result.parent->parent).results, has_name))
    return std::unexpected(fmt::format("two results are named {}", name));
  replacements_[&result] = text_with(planning_.rewrite.s, result, replacements_) + " AS " + quote_name(name);
  return {};
}

Compiled Remainder::value_of(const optimize::SourceColumn& column) {
  return grouping_ != nullptr ? grouping_->value_of(column) : scope_.value_of(column);
}

Planned<void> Remainder::replace(const SyntaxNode& node, const Compiled& value) {
  if (!value) return std::unexpected(value.error());
  replacements_[&node] = read(*value);
  return {};
}

/// Makes the step return the value. Returns SQL that reads it with the same affinity and collation. A column has both; a plus
/// takes away the first, a subquery the second, and a function both.
std::string Remainder::read(const Scalar& value) {
  const Traits& traits = value.traits;
  const auto is_it = [&](const Computed& one) {
    return one.value == value && output_type(one.value.traits) == output_type(traits);
  };
  const auto position = static_cast<size_t>(std::ranges::find_if(columns_, is_it) - columns_.begin());
  if (position == columns_.size()) columns_.push_back(planning_.cardinality.add_computed(value));
  const std::string column = fmt::format("{}.\"${}\"", output_, position);
  if (traits.collation.empty() && traits.affinity != Affinity::integer)
    return traits.affinity ? "(SELECT " + column + ")" : "coalesce(" + column + ", NULL)";
  return fmt::format("({}{}{})", traits.affinity ? "" : "+", column, collate_clause(traits.is_explicit ? traits.collation : ""));
}

std::string Remainder::declaration() const {
  std::string list;
  for (size_t i = 0; i < columns_.size(); ++i)
    list += fmt::format("{}\"${}\" {}", i > 0 ? ", " : "", i, output_type(columns_[i].value.traits));
  return list;
}

}  // namespace ddb::sql::report
