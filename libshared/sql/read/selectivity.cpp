#include "sql/read/selectivity.hpp"

#include <sqlite3.h>

#include <algorithm>
#include <set>

#include "sql/condition/index_expressions.hpp"
#include "sql/condition/index_trees.hpp"
#include "sql/parse/node_search.hpp"

namespace ddb::sql {

namespace {

const TableHints& hints_of_table(const PlanHints* hints, uint64_t table) {
  static const auto* const none = new TableHints;  // never destroyed: programs run statements while they end
  return hints != nullptr && hints->tables.contains(table) ? hints->tables.at(table) : *none;
}

}  // namespace

const Distribution* distribution_of(const Table& table, const TableStatistics& statistics, uint32_t column) {
  if (!is_expression_id(column)) return statistics.find(column);
  const auto expressions = index_expressions(table);
  const size_t number = expression_id(0) - column;
  return number < expressions.size() ? statistics.find(column, expressions[number].text) : nullptr;
}

Selectivity::Selectivity(const Table& table, sqlite3_index_info* info, const PlanHints* hints)
    : table_{table}, info_{info}, hints_{hints_of_table(hints, table.id)} {
  if (hints == nullptr) return;
  const auto expressions = index_expressions(table);
  const size_t columns = table.columns.size() + 2 + expressions.size();  // sort keys only repeat LIMIT
  std::vector<int> usable;
  for (int i = 0; i < info->nConstraint; ++i)
    if (info->aConstraint[i].usable != 0 && info->aConstraint[i].iColumn < static_cast<int>(columns)) usable.push_back(i);
  for (size_t n = 0; n < expressions.size(); ++n) {
    const auto is_on_it = [&](int i) { return column_of(i) == expression_id(n); };
    if (expressions[n].part != IndexExpression::condition || std::erase_if(usable, is_on_it) == 0) continue;
    partial_shares_[expression_id(n)] = share_in_index(*table.index(expressions[n].index), usable);
  }
  total_share_ = share(usable) * hints_.other_share.value_or(1);
}

/// The conditions of a partial index repeat the query's own, which are constraints on their columns or else among the others.
double Selectivity::share_in_index(const Index& index, std::span<const int> constraints) const {
  const ParsedStatement& where = *trees_of(index).where;
  std::set<uint32_t> columns;
  for (const SyntaxNode* const condition : hidden_conditions(table_, index))
    for (const SyntaxNode* const reference : find_nodes(*condition, NodeKind::column))
      if (const Column* const column = table_.find_column(where.name(reference->token))) columns.insert(column->id);
  double product = 1;
  for (const uint32_t column : columns) product *= column_share(column, constraints);
  return product < 1 ? product : hints_.other_share.value_or(1);
}

double Selectivity::table_rows() const {
  return has_statistics() ? std::clamp(static_cast<double>(hints_.statistics->rows), 1.0, 1e15) : guessed::table_rows;
}

const ColumnHints& Selectivity::hints_of(uint32_t column) const {
  static constexpr ColumnHints none{};
  const auto found = hints_.columns.find(column);
  return found == hints_.columns.end() ? none : found->second;
}

uint32_t Selectivity::column_of(int constraint) const { return column_id(table_, info_->aConstraint[constraint].iColumn); }

const Distribution* Selectivity::distribution(uint32_t column) const {
  return has_statistics() ? distribution_of(table_, *hints_.statistics, column) : nullptr;
}

bool Selectivity::is_literal(int constraint) const {
  sqlite3_value* value = nullptr;
  return info_->aConstraint[constraint].op == SQLITE_INDEX_CONSTRAINT_ISNULL ||
         sqlite3_vtab_rhs_value(info_, constraint, &value) == SQLITE_OK;
}

bool Selectivity::is_join(int constraint) const {
  return hints_of(column_of(constraint)).joined && !is_literal(constraint) && sqlite3_vtab_in(info_, constraint, -1) == 0;
}

double Selectivity::values(int constraint) const {
  return sqlite3_vtab_in(info_, constraint, -1) != 0 ? hints_of(column_of(constraint)).list_size.value_or(guessed::list_size) : 1;
}

double Selectivity::equal_share(int constraint) const {
  const uint32_t column = column_of(constraint);
  if (const auto partial = partial_shares_.find(column); partial != partial_shares_.end()) return partial->second;
  const auto& known = sqlite3_vtab_in(info_, constraint, -1) != 0 ? hints_of(column).list_share : hints_of(column).equal_share;
  if (known && !is_join(constraint)) return *known;
  const Distribution* const sampled = distribution(column);
  return values(constraint) * (sampled != nullptr ? sampled->average_share() : guessed::equal_rows / table_rows());
}

/// Constraints on one column mostly repeat each other, so the strongest counts.
double Selectivity::column_share(uint32_t column, std::span<const int> constraints) const {
  using enum ConstraintOp;
  const Distribution* const sampled = distribution(column);
  const double nulls = sampled != nullptr ? sampled->null_share() : guessed::one_bound;
  double share = 1;
  bool lower = false, upper = false;
  for (const int i : constraints) {
    const auto op = column_of(i) == column ? constraint_op(info_->aConstraint[i].op) : std::nullopt;
    if (op == eq || op == is) share = std::min(share, equal_share(i));
    if (op == is_null) share = std::min(share, nulls);
    if (op == not_null) share = std::min(share, 1 - nulls);
    lower |= op == gt || op == ge;
    upper |= op == lt || op == le;
  }
  if (!lower && !upper) return share;
  const double guess = lower && upper ? guessed::two_bounds : guessed::one_bound;
  return std::min(share, hints_of(column).range_share.value_or(guess));
}

/// By what factor more rows have equal values in the leading columns of a key than if these were independent.
double Selectivity::correlation(std::span<const int> constraints) const {
  double factor = 1;
  const auto consider = [&](uint64_t index, const std::vector<KeyColumn>& parts) {
    double combinations = 1;
    for (size_t count = 1; const KeyColumn& part : parts) {
      const auto fixes = [&](int i) {
        return info_->aConstraint[i].op == SQLITE_INDEX_CONSTRAINT_EQ && column_of(i) == part.column;
      };
      const Distribution* const sampled = distribution(part.column);
      const uint64_t distinct = hints_.statistics->distinct(index, count++);
      if (sampled == nullptr || distinct == 0 || std::ranges::none_of(constraints, fixes)) return;
      combinations *= static_cast<double>(sampled->distinct);
      factor = std::max(factor, combinations / static_cast<double>(distinct));
    }
  };
  consider(0, table_.key_columns());
  for (const Index& index : table_.indexes) consider(index.id, index.columns);
  return factor;
}

double Selectivity::share(std::span<const int> constraints) const {
  std::set<uint32_t> columns;
  for (const int i : constraints) columns.insert(column_of(i));
  double product = has_statistics() && columns.size() > 1 ? correlation(constraints) : 1;
  double least = 1;
  for (const uint32_t column : columns) {
    const double share = column_share(column, constraints);
    product *= share;
    least = std::min(least, share);
  }
  return std::min(least, product);
}

}  // namespace ddb::sql
