#include "sql/report/step_part.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "sql/report/subqueries.hpp"
#include "sql/row/sqlite_values.hpp"

namespace ddb::sql::report {

namespace {

std::string output_type(const Traits& traits) {
  return std::string{type_with(traits.affinity.value_or(Affinity::blob))} +
         collate_clause(traits.is_explicit ? "" : traits.collation);
}

}  // namespace

void StepPart::omit_grouping() {
  for (const NodeKind kind : {NodeKind::group_by, NodeKind::having})
    if (const SyntaxNode* const clause = scope_.select().child(kind)) remainder_.remove(*clause);
}

/// Unless it is omitted, GROUP BY stays, though each group has one row, so that SQLite returns the groups in its usual order.
Planned<void> StepPart::split() {
  const Block& block = scope_.block();
  MergeWriter writer{planning_.names, block, *this, remainder_};
  if (auto written = writer.write_clauses(); !written) return written;
  if (columns_.empty()) (void)output_for(integer_scalar(0));
  // SQLite may merge the SELECT into a join. It can index a subquery there, but would scan the output for each row.
  const bool is_ungrouped = block.group_by != nullptr && remainder_.replaces(*block.group_by);
  const bool may_be_joined = block.node->parent->parent != nullptr && (!planning_.facts.aggregates(block) || is_ungrouped);
  Subtree rows = build::from(build::table(output_));
  if (may_be_joined) {
    const Subtree apart =
        build::query({.results = {build::star()}, .from = rows, .limit = build::integer(-1), .offset = build::integer(0)});
    rows = build::from(build::subquery(apart), output_);
  }
  writer.read_from(std::move(rows));
  if (grouping_ != nullptr && block.having != nullptr &&
      block.group_by == nullptr)  // HAVING needs a GROUP BY without its aggregates
    remainder_.add_behind(*block.from, build::clause(NodeKind::group_by, {build::null()}));
  return {};
}

Splittable<Subtree> StepPart::read(const SourceColumn& column) {
  return output_for(grouping_ != nullptr ? grouping_->value_of(column) : scope_.value_of(column));
}

/// A subquery of each row becomes a join, unless SQLite will run it for few of the rows.
std::optional<Splittable<Subtree>> StepPart::compute(const SyntaxNode& node) {
  if (subquery_of(*node.parent) == &node) return std::nullopt;
  if (grouping_ != nullptr) return grouping_->match(node).transform([&](const Compiled& value) { return output_for(value); });
  const SyntaxNode* const subquery = subquery_of(node);
  if (subquery == nullptr || planning_.names.is_closed(*subquery)) return std::nullopt;
  if (scope_.keeps_few_rows() || planning_.facts.has_groups(scope_.select())) return std::nullopt;
  const Compiled value = scope_.compile(node);
  return value ? std::optional{output_for(value)} : std::nullopt;
}

/// Makes the step return the value. The subtree reads it with the same affinity and collation. A column has both; a plus takes away the
/// first, a subquery the second, and a function both.
Splittable<Subtree> StepPart::output_for(const Compiled& value) {
  if (!value) return std::unexpected(value.error());
  const Traits& traits = value->traits;
  const auto is_it = [&](const Computed& one) {
    return one.value == *value && output_type(one.value.traits) == output_type(traits);
  };
  const auto position = static_cast<size_t>(std::ranges::find_if(columns_, is_it) - columns_.begin());
  if (position == columns_.size()) columns_.push_back(planning_.cardinality.add_computed(*value));
  const Subtree column = build::column(output_, fmt::format("${}", position));
  if (traits.collation.empty() && traits.affinity != Affinity::integer)
    return traits.affinity ? build::subquery(build::query({.results = {column}}))
                           : build::call("coalesce", {column, build::null()});
  return build::collate(traits.affinity ? column : build::prefix("+", column), traits.is_explicit ? traits.collation : "");
}

std::string StepPart::declaration() const {
  std::string list;
  for (size_t i = 0; i < columns_.size(); ++i)
    list += fmt::format("{}\"${}\" {}", i > 0 ? ", " : "", i, output_type(columns_[i].value.traits));
  return list;
}

}  // namespace ddb::sql::report
