#include "sql/report/cardinality.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "sql/read/selectivity.hpp"

namespace ddb::sql::report {

using batch::Op;

namespace {

// What statistics say nothing about.
constexpr double presumed_months = 30;
constexpr double presumed_days = 1000;
constexpr double presumed_results = 200;  // of a function that cuts or maps its input
constexpr double presumed_rare_share = 0.05;
constexpr double presumed_share = 0.5;

const Scalar& unconverted(const Scalar& scalar) {
  const bool converts = scalar.is(Op::numeric_affinity) || scalar.is(Op::to_text) || scalar.is(Op::to_decimal) ||
                        scalar.is(Op::decimal_round) || scalar.is(Op::fit_bits) || scalar.is(Op::to_real);
  return converts ? unconverted(scalar.arguments.front()) : scalar;
}

/// PostgreSQL's LIKE 'a%' arrives with bounds that say the same.
bool is_prefix_with_bounds(const Scalar& condition, std::span<const Scalar> others) {
  const auto bounds_it = [&](const Scalar& other) { return other.is(Op::less) && other.arguments[0] == condition.arguments[0]; };
  return condition.is(Op::like) && std::ranges::any_of(others, bounds_it);
}

Affinity sampled_affinity(const Scalar& subject) { return unconverted(subject).traits.affinity.value_or(Affinity::blob); }

}  // namespace

Operator Cardinality::add_scan(const Table& table) {
  Scan scan{.table = &table};
  const auto columns = add_columns(table.columns.size() + 1, rows(table));
  for (size_t i = 0; i < columns.size(); ++i) {
    ColumnOrigin& added = origins_[columns[i]];
    added.table = &table;
    added.column = i < table.columns.size() ? table.columns[i].id : table.rowid_alias;
    if (const auto sampled = distribution(&added)) added.distinct = std::max(static_cast<double>(sampled->distinct), 1.0);
    scan.reads.push_back({columns[i], added.column});
  }
  return {.action = std::move(scan), .columns = columns, .rows = rows(table)};
}

std::vector<ColumnId> Cardinality::add_columns(size_t count, double values) {
  std::vector<ColumnId> columns;
  while (columns.size() < count) {
    columns.push_back(static_cast<ColumnId>(origins_.size()));
    origins_.push_back({.leaf = columns.front(), .distinct = std::max(values, 1.0)});
  }
  return columns;
}

Computed Cardinality::add_computed(Scalar value) {
  const ColumnId id = add_columns(1, distinct(value)).front();
  if (is_column(value)) origins_[id] = origins_[value.column];
  return {id, std::move(value)};
}

const ColumnOrigin* Cardinality::stored(const Scalar& scalar) const {
  const Scalar& core = unconverted(scalar);
  return is_column(core) && origin(core.column).table != nullptr ? &origin(core.column) : nullptr;
}

std::shared_ptr<const Distribution> Cardinality::distribution(const ColumnOrigin* column) const {
  if (column == nullptr) return nullptr;
  const auto found = statistics_.find(column->table->id);
  if (found == statistics_.end()) return nullptr;
  return {found->second, distribution_of(*column->table, *found->second, column->column)};
}

double Cardinality::rows(const Table& table) const {
  const auto found = statistics_.find(table.id);
  return found != statistics_.end() ? std::max(static_cast<double>(found->second->rows), 1.0) : guessed::table_rows;
}

double Cardinality::distinct(const Scalar& scalar) const {
  constexpr double values_max = 1e12;
  if (is_column(scalar)) return origin(scalar.column).distinct;
  double product = 1, sum = 0;
  for (const Scalar& argument : scalar.arguments) {
    const double values = distinct(argument);
    product = std::min(product * values, values_max);
    sum += values;
  }
  if (scalar.kind != Scalar::Kind::kernel) return std::min(product, presumed_results);
  if (scalar.is(Op::choose) || scalar.is(Op::coalesce)) return sum;
  if (scalar.op <= Op::greater_equal || scalar.is(Op::like)) return 2;
  if (scalar.is(Op::calendar_part) || scalar.is(Op::truncate_months) || scalar.is(Op::floor_modulo))
    return std::min(product, presumed_months);
  if (scalar.is(Op::floor_divide) || scalar.traits.form == Form::date) return std::min(product, presumed_days);
  const bool cuts = scalar.is(Op::substring) || scalar.is(Op::length) || scalar.is(Op::remainder) || scalar.is(Op::divide) ||
                    scalar.is(Op::floor) || scalar.is(Op::look_up);
  return cuts ? std::min(product, presumed_results) : product;
}

/// Columns of one table depend on each other. Statistics know how much for the first columns of each key.
double Cardinality::combinations_max(const Table& table, const std::set<uint32_t>& columns) const {
  const auto found = statistics_.find(table.id);
  if (found == statistics_.end() || columns.size() == 1) return rows(table);
  for (const KeyPath& path : key_paths(table)) {
    const uint64_t known = path.parts.size() < columns.size() ? 0 : found->second->distinct(path.index, columns.size());
    const auto is_listed = [&](const KeyColumn& part) { return columns.contains(part.column); };
    if (known > 0 && std::ranges::all_of(std::span{path.parts}.first(columns.size()), is_listed))
      return static_cast<double>(known);
  }
  return rows(table);
}

double Cardinality::combinations(std::span<const Scalar> keys) const {
  struct OfTable {
    std::set<uint32_t> columns;
    double product = 1;
  };
  std::map<ColumnId, OfTable> leaves;
  double product = 1;
  for (const Scalar& key : keys) {
    const ColumnOrigin* const column = stored(key);
    if (column == nullptr) product *= distinct(key);
    else if (leaves[column->leaf].columns.insert(column->column).second) leaves[column->leaf].product *= column->distinct;
  }
  for (const auto& [leaf, own] : leaves) product *= std::min(own.product, combinations_max(*origin(leaf).table, own.columns));
  return product;
}

double Cardinality::share(std::span<const Scalar> conditions) {
  std::vector<Range> ranges;
  double product = 1;
  for (const Scalar& condition : conditions) {
    const auto restriction = Restriction::of(condition);
    if (!restriction) {
      product *= is_prefix_with_bounds(condition, conditions) ? 1 : other_share(condition);
    } else if (restriction->lists_values()) {
      product *= listed_share(*restriction);
    } else if (restriction->op == Op::not_equal) {
      product *= 1 - listed_share(*restriction);
    } else {
      auto range = std::ranges::find_if(ranges, [&](const Range& one) { return *one.subject == *restriction->subject; });
      if (range == ranges.end()) range = ranges.insert(range, Range{restriction->subject});
      (restriction->is_lower_bound() ? range->lower : range->upper) = restriction->values.data();
    }
  }
  for (const Range& range : ranges) product *= range_share(range);
  return product;
}

double Cardinality::other_share(const Scalar& condition) {
  if (condition.is_constant()) return 1;
  if (condition.is(Op::logical_and)) return share(condition.arguments);
  if (condition.is(Op::logical_not)) return 1 - share(condition.arguments.front());
  if (condition.is(Op::logical_or)) {
    double sum = 0;
    for (const Scalar& arm : condition.arguments) sum += (1 - sum) * share(arm);
    return sum;
  }
  if (condition.is(Op::is_null))
    if (const auto sampled = distribution(stored(condition.arguments.front()))) return sampled->null_share();
  return condition.is(Op::like) || condition.is(Op::equal) ? presumed_rare_share : presumed_share;
}

double Cardinality::listed_share(const Restriction& restriction) {
  constexpr size_t measured_values_max = 16;
  const Scalar& subject = *restriction.subject;
  std::vector<const Scalar*> values;
  double count = 0;
  for (const Scalar& value : restriction.values) {
    values.push_back(&value);
    count += unconverted(value).op == Op::in ? guessed::list_size : 1;
  }
  const double average = std::min(count / distinct(subject), 1.0);
  const auto sampled = distribution(stored(subject));
  if (!sampled || sampled->common.empty() || values.size() > measured_values_max) return average;
  return measure(subject, values, optimize::measuring_equal_share(sampled, sampled_affinity(subject)), '=').value_or(average);
}

double Cardinality::range_share(const Range& range) {
  std::vector<const Scalar*> bounds{range.lower, range.upper};
  std::erase(bounds, nullptr);
  const double guess = bounds.size() == 2 ? guessed::two_bounds : guessed::one_bound;
  const auto sampled = distribution(stored(*range.subject));
  if (!sampled) return guess;
  const bool has_lower = range.lower != nullptr, has_upper = range.upper != nullptr;
  const auto measuring = optimize::measuring_range_share(sampled, sampled_affinity(*range.subject), has_lower, has_upper);
  return measure(*range.subject, bounds, measuring, has_lower ? '>' : '<').value_or(guess);
}

std::optional<double> Cardinality::measure(const Scalar& subject, const std::vector<const Scalar*>& values,
                                           optimize::Constants::Measuring measuring, char question) {
  std::string key = fmt::format("{} {}", unconverted(subject).column, question);
  std::vector<std::string_view> texts;
  for (const Scalar* const value : values) {
    const Scalar& constant = unconverted(*value);
    if (!constant.is_plain) return std::nullopt;
    key.append(texts.emplace_back(constant.sql)) += ',';
  }
  const auto [known, is_new] = measured_.try_emplace(std::move(key));
  if (is_new) known->second = constants_.measure(texts, std::move(measuring));
  return known->second;
}

/// The side with fewer values is taken to have a part of the other's. Several keys are taken for one foreign key.
double Cardinality::join_rows(const Join& join, double left_rows, double right_rows) {
  std::vector<Scalar> left_keys, right_keys;
  double values = 1;
  for (const Join::Key& key : join.keys) {
    left_keys.push_back(key.left);
    right_keys.push_back(key.right);
    values = std::max({values, distinct(key.left), distinct(key.right)});
  }
  const double right_values = combinations(right_keys);
  values = std::max(values, std::min(combinations(left_keys), right_values));
  const double matches = right_rows * share(join.conditions) / values;  // of each left row
  const double matched = std::min({matches, right_values / values, 1.0});
  switch (join.kind) {
    case JoinKind::inner: return left_rows * matches;
    case JoinKind::left: return left_rows * std::max(matches, 1.0);
    case JoinKind::semi: return left_rows * matched;
    case JoinKind::anti: return left_rows * std::max(1 - matched, presumed_share);
    case JoinKind::mark: break;
  }
  return left_rows;
}

}  // namespace ddb::sql::report
