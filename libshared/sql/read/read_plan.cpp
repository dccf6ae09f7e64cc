#include "sql/read/read_plan.hpp"

#include <sqlite3.h>

#include <algorithm>
#include <bit>
#include <cmath>
#include <span>
#include <tuple>
#include <utility>

#include "sql/condition/index_expressions.hpp"
#include "sql/read/row_selection.hpp"
#include "sql/row/cell_mask.hpp"
#include "sql/read/selectivity.hpp"
#include "sql/read/volatile_constraints.hpp"
#include "sql/row/rows.hpp"
#include "sql/row/sqlite_values.hpp"

namespace ddb::sql {

namespace {

using Op = KeyTerm::Op;

// Guesses and costs beside those of plan_hints.hpp.
constexpr double rows_of_tokens = 100;
constexpr double share_of_partial = 1.0 / 16;  // of the rows in an index WHERE c = 5
constexpr double cost_of_entry = 0.7;   // of a row that its index entry tells all about
constexpr double cost_of_scatter = 0.4;  // added to that if scatters_lookups(): just enough to prefer the rows themselves
constexpr double cost_of_sort = 2;      // per row, when ORDER BY is left to SQLite
constexpr double cost_of_sort_limited = 10;  // the same when a LIMIT would have stopped early
constexpr double cost_of_round_trip = 50;  // of a look-up from a stage, which shares its request with no other
constexpr double uneven_matches = 2;  // rows that pass a filter are seldom spread evenly along an order
constexpr int lists_told_max = 32;    // sqlite3_vtab_in() knows only so many constraints

Collation declared_collation(const Table& table, uint32_t id) {
  const Column* column = table.column(id);
  return column == nullptr ? Collation::binary : column->collation;
}

/// Makes the plan for one path, and says what it would cost.
class PathPlanner {
 public:
  PathPlanner(const ReadQuestion& question, const Selectivity& selectivity, const KeyPath& path)
      : table_{question.table}, sort_keys_{question.sort_keys}, selectivity_{selectivity}, info_{question.info}, outer_joins_{question.forms.outer_joins} {
    plan_.path = path;
    if (question.hints != nullptr && question.hints->adds_up && selectivity.has_statistics()) per_row_ = costs::added_up;
  }

  /// `relied`: constraints that have to hold for the path to have all rows.
  void run(const std::vector<int>& relied) {
    for (const int constraint : relied) {
      if (sqlite3_vtab_in(info_, constraint, -1) != 0) in_.push_back(constraint);
      (void)use(constraint);
    }
    while (plan_.equal.size() < parts().size() && take_equal(parts()[plan_.equal.size()])) {}
    plan_.point = plan_.path.unique && plan_.equal.size() == parts().size();
    if (plan_.equal.size() < parts().size() && plan_.path.kind != KeyPath::Kind::column) take_range(parts()[plan_.equal.size()]);
    if (plan_.path.kind == KeyPath::Kind::rows && !plan_.point) take_narrowing();
    estimate();
    take_order();
    take_limit();
    stop_early();
  }

  bool seeks() const { return !plan_.equal.empty() || plan_.upper || (plan_.lower && plan_.lower->op != Op::not_null) || plan_.narrowing; }
  bool stops_early() const { return stops_early_; }
  bool follows_join() const { return std::ranges::any_of(used_, [&](int i) { return constraint_op(info_->aConstraint[i].op) && selectivity_.is_join(i); }); }
  double cost() const { return cost_; }
  /// With what SQLite does to the rows afterwards.
  double total_cost() const {
    if (selectivity_.has_statistics()) {
      if (plan_.point && in_.empty() && !seeks_null()) return plan_.path.kind == KeyPath::Kind::rows ? 0 : 1;  // true whatever statistics say
      // A scan conflicts with every writer, and a small table may have grown since it was sampled.
      const double risk = (seeks() && plan_.path.kind != KeyPath::Kind::column) || stops_early_ ? 0 : (1 + costs::lookup) * TableStatistics::large_rows;
      return cost_ + risk + (stops_early_ ? 0 : passing_ * (cost_of_joins() + (ordered_ ? 0 : cost_of_sort)));
    }
    if (ordered_) return cost_;
    return cost_ + rows_ * (plan_.limit >= 0 ? cost_of_sort_limited : cost_of_sort);
  }
  /// SQLite must prefer it to a path that ignores the join.
  void undercut(double cost) { cost_ = std::min(cost_, cost / 2); }

  ChosenRead answer() && {
    if (plan_.path.kind != KeyPath::Kind::index && !plan_.point) take_filter();
    take_columns();
    take_cells();
    take_expressions();
    for (size_t i = 0; i < used_.size(); ++i) {
      info_->aConstraintUsage[used_[i]].argvIndex = static_cast<int>(i) + 1;
      // BI1: SQLite checks again, with its own affinities; of an expression it does by the query's own condition. Numbers that
      // make a row's whole key leave nothing to check.
      info_->aConstraintUsage[used_[i]].omit = (is_expression(used_[i]) && used_[i] < lists_told_max) || settles(static_cast<int>(i)) ? 1 : 0;
    }
    for (const int constraint : in_) sqlite3_vtab_in(info_, constraint, 1);
    if (ordered_) keep_order();
    info_->orderByConsumed = !plan_.order.empty() && bound_ < 0;
    info_->estimatedCost = cost_;
    // Only the outermost loop stops early. With one row, and the joins in its cost, no other place looks better to SQLite.
    info_->estimatedRows = stops_early_ ? 1 : static_cast<sqlite3_int64>(std::max(passing_, 1.0));
    if (one_row_) info_->idxFlags |= SQLITE_INDEX_SCAN_UNIQUE;
    describe();
    if (!selectivity_.has_statistics()) return {std::move(plan_), std::nullopt};
    plan_.table_rows = std::bit_floor(static_cast<uint64_t>(selectivity_.table_rows() * 1.4));
    const bool scans = plan_.path.kind == KeyPath::Kind::column && !follows_join();
    return {std::move(plan_), std::llround(std::max(scans ? selectivity_.table_rows() : rows_, 1.0))};
  }

 private:
  /// One term of the order that is asked for.
  struct Wanted {
    uint32_t column;
    bool descending;
    const SortKey* key;  // nullptr: the column itself
  };

  const std::vector<KeyColumn>& parts() const { return plan_.path.parts; }

  bool usable(int i, uint32_t id) const {
    const auto& constraint = info_->aConstraint[i];
    return constraint.usable != 0 && constraint.op < SQLITE_INDEX_CONSTRAINT_LIMIT && column_id(table_, constraint.iColumn) == id;
  }
  /// BI4: a path serves a bound under its own collation alone.
  bool collates(int i, const KeyColumn& part) const {
    return same_name(sqlite3_vtab_collation(info_, i), collation_name(part));
  }

  /// A column may be in a path twice, as an index's and as the row key's.
  int use(int constraint) {
    const auto at = std::ranges::find(used_, constraint);
    const auto argument = static_cast<int>(at - used_.begin());
    if (at == used_.end()) used_.push_back(constraint);
    return argument;
  }

  /// The first usable constraint with one of these operators, `in` lists last.
  bool take_equal(const KeyColumn& part) {
    int list = -1;
    for (int i = 0; i < info_->nConstraint; ++i) {
      if (!usable(i, part.column)) continue;
      const int op = info_->aConstraint[i].op;
      if (op == SQLITE_INDEX_CONSTRAINT_ISNULL) {
        plan_.equal.push_back({Op::is_null, use(i)});
        return true;
      }
      if (op != SQLITE_INDEX_CONSTRAINT_EQ && op != SQLITE_INDEX_CONSTRAINT_IS) continue;
      if (!finds_equal(part, sqlite3_vtab_collation(info_, i))) continue;
      if (sqlite3_vtab_in(info_, i, -1) != 0) {
        list = i;
        continue;
      }
      plan_.equal.push_back({op == SQLITE_INDEX_CONSTRAINT_IS ? Op::is : Op::eq, use(i)});
      return true;
    }
    // A column that only a cache sorts is looked up value by value: SQLite runs through the list itself.
    if (list < 0 || plan_.path.kind == KeyPath::Kind::column) return false;
    in_.push_back(list);
    plan_.equal.push_back({Op::in, use(list)});
    return true;
  }

  void take_range(const KeyColumn& part) {
    for (int i = 0; i < info_->nConstraint; ++i) {
      if (!usable(i, part.column) || !collates(i, part)) continue;
      switch (info_->aConstraint[i].op) {
        case SQLITE_INDEX_CONSTRAINT_GT: take_bound(plan_.lower, Op::gt, i); break;
        case SQLITE_INDEX_CONSTRAINT_GE: take_bound(plan_.lower, Op::ge, i); break;
        case SQLITE_INDEX_CONSTRAINT_LT: take_bound(plan_.upper, Op::lt, i); break;
        case SQLITE_INDEX_CONSTRAINT_LE: take_bound(plan_.upper, Op::le, i); break;
        default: break;
      }
    }
    for (int i = 0; i < info_->nConstraint && !plan_.upper && may_be_null(table_, part.column); ++i)
      if (usable(i, part.column) && info_->aConstraint[i].op == SQLITE_INDEX_CONSTRAINT_ISNOTNULL && tells(info_, i, outer_joins_))
        take_bound(plan_.lower, Op::not_null, i);
  }
  void take_bound(std::optional<KeyTerm>& bound, Op op, int constraint) {
    if (!bound) bound = KeyTerm{op, use(constraint)};
  }

  codec::KeyOrder order_of(const Wanted& term, bool descending) const {
    return term.key != nullptr ? codec::KeyOrder{term.key->order.collation, descending, term.key->order.of_type}
                               : codec::KeyOrder{declared_collation(table_, term.column), descending};
  }
  bool sorts_as(const KeyColumn& part, const Wanted& term) const { return part.order() == order_of(term, part.descending); }

  bool is_fixed(const Wanted& term) const {
    for (size_t i = 0; i < plan_.equal.size(); ++i)
      if (parts()[i].column == term.column && plan_.fixed(i) && sorts_as(parts()[i], term)) return true;
    return false;
  }

  /// A bound on a sort key asks for that key's order, in which the read can end at the bound. Otherwise ORDER BY counts.
  void find_wanted_order() {
    for (int i = 0; i < info_->nConstraint; ++i) {
      const auto& constraint = info_->aConstraint[i];
      const bool down = constraint.op == SQLITE_INDEX_CONSTRAINT_GE;
      const SortKey* const key = down || constraint.op == SQLITE_INDEX_CONSTRAINT_LE ? sort_keys_.at(constraint.iColumn) : nullptr;
      if (key == nullptr || constraint.usable == 0) continue;
      bound_ = i;
      return wanted_.push_back({key->column, down, key});
    }
    for (const auto& term : std::span{info_->aOrderBy, static_cast<size_t>(info_->nOrderBy)}) {
      const SortKey* const key = sort_keys_.at(term.iColumn);
      wanted_.push_back({key != nullptr ? key->column : column_id(table_, term.iColumn), term.desc != 0, key});
    }
  }

  /// Rows that SQLite keeps may have both NULL and values there.
  bool mixes_nulls(size_t part) const {
    const bool compared = part < plan_.equal.size() || (part == plan_.equal.size() && (plan_.lower || plan_.upper));
    return !compared && may_be_null(table_, parts()[part].column);
  }
  /// The NULLs are one span, and no earlier term can have several values (BI1). IN lists cannot be kept for a second read.
  bool can_read_nulls_apart(size_t part, const Wanted& term) const {
    const auto is_numeric = [&](const Wanted& one) { return affinity_of(table_, {.column = one.column, .expression = {}}) >= Affinity::numeric; };
    return part == plan_.equal.size() && in_.empty() && std::all_of(wanted_.data(), &term, is_numeric);
  }

  /// ORDER BY a prefix of the path's order, columns with one value aside.
  void take_order() {
    find_wanted_order();
    ordered_ = wanted_.empty();
    if (plan_.path.kind == KeyPath::Kind::column) return;
    size_t part = 0;
    std::optional<bool> reverse;
    const Wanted* apart = nullptr;
    for (const Wanted& term : wanted_) {
      const uint32_t id = term.column;
      if (is_fixed(term) && bound_ < 0) continue;
      while (plan_.fixed(part)) ++part;
      if (part == parts().size() && tells_one_row() && bound_ < 0) break;
      if (part == parts().size() || parts()[part].column != id) return;
      if (!sorts_as(parts()[part], term)) return;
      const bool down = term.descending != parts()[part].descending;
      if (reverse.value_or(down) != down) return;
      if (term.key != nullptr && term.key->nulls_high && mixes_nulls(part)) {
        if (!can_read_nulls_apart(part, term)) return;
        apart = &term;
      }
      reverse = down;
      ++part;
    }
    ordered_ = true;
    plan_.reverse = reverse.value_or(false);
    if (apart == nullptr && bound_ < 0) return;
    const Wanted& term = apart != nullptr ? *apart : wanted_.front();
    plan_.key_order = {.key = *term.key, .descending = term.descending, .bound = bound_ < 0 ? -1 : use(bound_), .nulls_apart = apart != nullptr};
  }
  bool reads_twice() const { return plan_.key_order && plan_.key_order->nulls_apart; }

  void keep_order() {
    for (const Wanted& term : wanted_) plan_.order.push_back({term.column, order_of(term, term.descending)});
  }

  /// The whole path orders rows totally: BI4, NULLs are not unique.
  bool tells_one_row() const {
    if (!plan_.path.unique) return plan_.path.kind == KeyPath::Kind::index;  // the row's key ends it
    return std::ranges::none_of(parts(), [&](const KeyColumn& part) { return may_be_null(table_, part.column); });
  }

  bool narrows(int i) const {
    return info_->aConstraint[i].usable != 0 && info_->aConstraint[i].op == SQLITE_INDEX_CONSTRAINT_FUNCTION && is_expression(i);
  }
  void take_narrowing() {
    for (int i = 0; i < info_->nConstraint && !plan_.narrowing; ++i) {
      if (!narrows(i)) continue;
      const size_t number = expression_id(0) - column_id(table_, info_->aConstraint[i].iColumn);
      plan_.narrowing = {index_expressions(table_)[number].index, use(i)};
    }
  }

  void take_limit() {
    for (int i = 0; i < info_->nConstraint; ++i) {
      if (info_->aConstraint[i].usable == 0) continue;
      if (info_->aConstraint[i].op == SQLITE_INDEX_CONSTRAINT_LIMIT) plan_.limit = use(i);
      if (info_->aConstraint[i].op == SQLITE_INDEX_CONSTRAINT_OFFSET) plan_.offset = use(i);
    }
  }

  /// True if SQLite may read once for each value of this constraint. It passes a whole list only among the first constraints and
  /// arguments, and shows a later one as an equality. Taking several of those would read once for each combination of their values.
  bool may_be_looped(int i) const {
    const bool is_late = i >= lists_told_max || std::ssize(used_) >= lists_told_max;
    return is_late && info_->aConstraint[i].op == SQLITE_INDEX_CONSTRAINT_EQ && !selectivity_.is_literal(i);
  }

  /// What the path's keys do not settle.
  void take_filter() {
    const bool scans = plan_.path.kind == KeyPath::Kind::column;  // the path is SQLite's: the ranges know nothing of it
    for (int i = 0; i < info_->nConstraint; ++i) {
      const auto op = constraint_op(info_->aConstraint[i].op);
      const uint32_t id = column_id(table_, info_->aConstraint[i].iColumn);
      if (!op || !usable(i, id) || !tells(info_, i, outer_joins_) || (!scans && std::ranges::find(used_, i) != used_.end()) || !is_stored(table_, id)) continue;
      if (may_be_looped(i)) continue;
      FilterTerm term{.op = *op, .column = id, .collation = Collation::binary, .argument = -1};
      const bool value = *op != FilterTerm::Op::is_null && *op != FilterTerm::Op::not_null;
      const auto collation = collation_named(sqlite3_vtab_collation(info_, i));
      if (value && (!collation || !ranges_sort_by(*collation))) continue;
      term.collation = collation.value_or(Collation::binary);
      if (*op == FilterTerm::Op::eq && sqlite3_vtab_in(info_, i, -1) != 0) {
        if (reads_twice() || (scans && std::ranges::find(used_, i) != used_.end())) continue;
        term.op = FilterTerm::Op::in;
        in_.push_back(i);
      }
      term.argument = use(i);
      plan_.filter.push_back(term);
    }
  }

  /// The rows read for this argument are those that equal it, and no others.
  bool settles(int argument) const {
    if (!one_row_ || plan_.path.kind != KeyPath::Kind::rows) return false;
    const auto binary = [](const KeyColumn& part) { return part.collation == Collation::binary; };
    return std::ranges::all_of(parts(), binary) && std::ranges::find(plan_.equal, argument, &KeyTerm::argument) != plan_.equal.end();
  }

  bool is_expression(int i) const {
    const int number = info_->aConstraint[i].iColumn;
    return is_expression_id(column_id(table_, number)) && sort_keys_.at(number) == nullptr;
  }

  /// What is taken need not be computed, whatever the path is.
  void take_expressions() {
    for (int i = 0; i < info_->nConstraint; ++i) {
      if (!narrows(i) && !(is_expression(i) && usable(i, column_id(table_, info_->aConstraint[i].iColumn)))) continue;
      if (may_be_looped(i)) continue;
      if (sqlite3_vtab_in(info_, i, -1) != 0) in_.push_back(i);  // or SQLite would read once for each value
      (void)use(i);
    }
  }

  /// Columns and expressions whose sort keys the statement uses.
  std::vector<uint32_t> sorted_columns() const {
    std::vector<uint32_t> ids;
    for (size_t i = sort_keys_.first_position(); const SortKey& key : sort_keys_.all())
      if ((info_->colUsed >> std::min<size_t>(i++, 63) & 1) != 0) ids.push_back(key.column);
    return ids;
  }

  /// "$key" is no column; "$row" is all of them.
  void take_columns() {
    std::vector<uint32_t> used;
    for (size_t i = 0; i < table_.columns.size() + 2; ++i) {
      if ((info_->colUsed >> std::min<size_t>(i, 63) & 1) == 0 || i == table_.columns.size()) continue;
      if (i > table_.columns.size()) return;
      used.push_back(table_.columns[i].id);
    }
    for (const uint32_t id : sorted_columns())
      if (std::ranges::count(used, id) == 0) used.push_back(id);
    if (used.size() < table_.columns.size() && std::ranges::all_of(used, [&](uint32_t id) { return is_stored(table_, id); }))
      plan_.columns = std::move(used);
  }

  /// The expressions of indexes, which follow "$row", are computed from whole rows.
  void take_cells() {
    if (!plan_.columns) return;
    for (size_t i = table_.columns.size() + 2; i < sort_keys_.first_position(); ++i)
      if ((info_->colUsed >> std::min<size_t>(i, 63) & 1) != 0) return;
    plan_.cells = cell_mask(table_, *plan_.columns);
    for (const FilterTerm& term : plan_.filter) plan_.cells |= cell_mask(table_, {&term.column, 1});
  }

  bool seeks_null() const { return std::ranges::count(plan_.equal, Op::is_null, &KeyTerm::op) > 0; }

  double guess_rows() const {
    double rows = guessed::table_rows;
    if (!plan_.equal.empty()) rows = guessed::equal_rows - std::min<double>(static_cast<double>(plan_.equal.size()), 6) + 1;
    if (plan_.point) rows = one_row_ ? 1 : 2;  // a number finds no place in a key that is TEXT: rather the other way round
    for (const auto& term : plan_.equal)
      if (term.op == Op::in) rows *= guessed::list_size;
    const bool lower = plan_.lower && plan_.lower->op != Op::not_null;
    if (lower || plan_.upper) rows *= lower && plan_.upper ? guessed::two_bounds : guessed::one_bound;
    const bool has_few = std::ranges::find(plan_.path.where, ConstraintOp::eq, &PartialTerm::op) != plan_.path.where.end();
    return has_few ? rows * share_of_partial : rows;
  }

  void estimate() {
    one_row_ = plan_.point && equals_one_value();
    const bool knows = selectivity_.has_statistics();
    double spans = 1;
    for (const int constraint : in_) spans *= selectivity_.values(constraint);
    key_share_ = selectivity_.share(used_);
    rows_ = !knows ? guess_rows() : selectivity_.table_rows() * key_share_;
    if (knows && plan_.point && !seeks_null()) rows_ = std::min(spans, selectivity_.table_rows());
    if (plan_.narrowing) rows_ = std::min(rows_, rows_of_tokens);
    rows_ = std::max(rows_, 1.0);
    passing_ = knows ? std::min(rows_, selectivity_.table_rows() * selectivity_.total_share()) : rows_;
    if (plan_.path.kind == KeyPath::Kind::column) {
      cost_ = selectivity_.table_rows();  // until the statement comes back
      return;
    }
    if (plan_.narrowing) per_row_ = 1 + costs::lookup;
    if (plan_.path.kind == KeyPath::Kind::index) per_row_ = covers() ? cost_of_entry : 1 + costs::lookup;
    if (!seeks() && (scatters_lookups() || repeats_rows())) per_row_ += cost_of_scatter;
    cost_ = (knows && seeks() ? costs::seek * spans : costs::request) + rows_ * per_row_;
  }

  double cost_of_joins() const { return wanted_.empty() ? 0 : selectivity_.hints_of(wanted_.front().column).lookups_per_row * (1 + costs::seek); }

  /// An ordered read costs only the rows before LIMIT is reached. It remains a hint (BI2).
  void stop_early() {
    const auto needed = ordered_ && !wanted_.empty() ? selectivity_.hints_of(wanted_.front().column).rows_needed : std::nullopt;
    if (!needed || !(selectivity_.total_share() > 0)) return;
    const double per_match = std::max(key_share_ / selectivity_.total_share(), 1.0);
    const double rows = *needed * (1 + (per_match - 1) * uneven_matches);
    if (rows >= rows_) return;
    stops_early_ = true;
    cost_ += (rows - rows_) * per_row_ + *needed * cost_of_joins();
    rows_ = rows;
    const double page = plan_.path.kind == KeyPath::Kind::rows ? *needed : std::min(rows, std::max(2 * *needed, 64.0));  // ranges filter rows, but not entries
    plan_.rows_wanted = std::bit_ceil(static_cast<uint32_t>(std::min(page, 1e6)));
  }

  /// The table is joined by its key, as the outer one, and this path has another order: the inner table cannot be read along (join_window.hpp).
  bool scatters_lookups() const {
    const auto is_joined = [&](uint32_t id) {
      return std::ranges::any_of(std::span{info_->aConstraint, static_cast<size_t>(info_->nConstraint)}, [&](const auto& constraint) {
        return constraint.usable == 0 && constraint.op == SQLITE_INDEX_CONSTRAINT_EQ && column_id(table_, constraint.iColumn) == id;
      });
    };
    return plan_.path.kind == KeyPath::Kind::index && is_joined(table_.key_columns().front().column) && !is_joined(parts().front().column);
  }

  /// The path is an index with all columns. SQLite scans the rows instead, and its programs rely on that order.
  bool repeats_rows() const {
    const auto is_part = [&](const Column& column) { return std::ranges::count(parts(), column.id, &KeyColumn::column) > 0; };
    return table_.has_key_beside_rowid() && std::ranges::all_of(table_.columns, is_part);
  }

  /// BI3: nothing but =, and on columns with numeric affinity: TEXT '5' and '5.0' may both equal 5.
  bool equals_one_value() const {
    for (size_t i = 0; i < parts().size(); ++i) {
      const Affinity affinity = affinity_of(table_, parts()[i]);
      if (plan_.equal[i].op != Op::eq || affinity == Affinity::text || affinity == Affinity::blob) return false;
    }
    return true;
  }

  /// Every column that the statement uses is in the index's entries.
  bool covers() const {
    for (size_t i = 0; i < table_.columns.size() + 2; ++i) {
      if ((info_->colUsed >> std::min<size_t>(i, 63) & 1) == 0) continue;
      if (i == table_.columns.size()) continue;  // "$key" is in the entry
      const uint32_t id = column_id(table_, static_cast<int>(i));
      const auto has = [&](const std::vector<KeyColumn>& columns) {
        return std::ranges::find(columns, id, &KeyColumn::column) != columns.end();
      };
      if (!has(table_.index(plan_.path.index)->columns) && !has(table_.key_columns())) return false;
    }
    return true;
  }

  std::string part_name(size_t part) const {
    if (!parts()[part].expression.empty()) return parts()[part].expression;
    const Column* column = table_.column(parts()[part].column);
    return column == nullptr ? "rowid" : column->name;
  }
  void describe() {
    std::string& text = plan_.text;
    switch (plan_.path.kind) {
      case KeyPath::Kind::rows: text = "primary key"; break;
      case KeyPath::Kind::index: text = table_.index(plan_.path.index)->name; break;
      case KeyPath::Kind::column: text = "automatic"; break;
    }
    text += '(';
    const char* separator = "";
    const auto add = [&](size_t part, const char* condition) {
      text += separator + part_name(part) + condition;
      separator = " AND ";
    };
    for (size_t i = 0; i < plan_.equal.size(); ++i) add(i, plan_.equal[i].op == Op::in ? " IN ?" : "=?");
    if (plan_.lower) add(plan_.equal.size(), plan_.lower->op == Op::not_null ? " NOT NULL" : ">?");
    if (plan_.upper) add(plan_.equal.size(), "<?");
    text += plan_.reverse ? ") down" : ")";
    if (reads_twice()) text += plan_.key_order->descending ? " nulls first" : " nulls last";
    if (plan_.key_order && bound_ >= 0) text += " up to a bound";
    if (plan_.narrowing) text += " among " + table_.index(plan_.narrowing->index)->name;
  }

  const Table& table_;
  const SortKeys& sort_keys_;
  const Selectivity& selectivity_;
  sqlite3_index_info* info_;
  bool outer_joins_;
  ReadPlan plan_;
  std::vector<int> used_;  // constraints, in order of their arguments
  std::vector<int> in_;
  bool ordered_ = false;
  bool one_row_ = false;
  bool stops_early_ = false;
  std::vector<Wanted> wanted_;
  int bound_ = -1;        // the constraint on a sort key
  double key_share_ = 1;  // of the table's rows that the path's keys select
  double rows_ = 0;       // that are read
  double passing_ = 0;    // that pass all conditions
  double per_row_ = 1;
  double cost_ = 0;
};

/// The equality by which a cache of the table finds the fewest rows: that of a join, if there is one. -1: there is none.
int best_equality(const ReadQuestion& question, const Selectivity& selectivity) {
  const auto rank = [&](int i) { return std::tuple{!selectivity.is_join(i), selectivity.is_literal(i), selectivity.share({&i, 1})}; };
  int best = -1;
  for (int i = 0; i < question.info->nConstraint; ++i) {
    const auto& constraint = question.info->aConstraint[i];
    const auto op = constraint_op(constraint.op);
    const Column* const column = question.table.column(column_id(question.table, constraint.iColumn));
    if (constraint.usable == 0 || column == nullptr || sqlite3_vtab_in(question.info, i, -1) != 0) continue;
    const bool compares = (op == ConstraintOp::eq || op == ConstraintOp::is) && same_name(sqlite3_vtab_collation(question.info, i), collation_name(column->collation));
    if ((compares || op == ConstraintOp::is_null) && (best < 0 || rank(i) < rank(best))) best = i;
  }
  return best;
}

ChosenRead cheapest_read(const ReadQuestion& question) {
  const Table& table = question.table;
  sqlite3_index_info* const info = question.info;
  const Selectivity selectivity{table, info, question.hints};
  std::optional<PathPlanner> best;
  for (const auto& path : question.paths) {
    const auto relied = proof(table, path.where, info, question.forms);
    if (!relied) continue;
    PathPlanner planner{question, selectivity, path};
    planner.run(*relied);
    if (!best || planner.total_cost() < best->total_cost()) best.emplace(std::move(planner));
  }
  if (const int equality = best->stops_early() ? -1 : best_equality(question, selectivity); equality >= 0) {
    PathPlanner cached{question, selectivity, column_path(*table.column(column_id(table, info->aConstraint[equality].iColumn)))};
    cached.run({});
    // A large part of the table, read again for each outer row, would make the join quadratic.
    const bool repeats = selectivity.has_statistics() && cached.follows_join() && !best->follows_join() && best->cost() > cached.cost() / 20;
    if (repeats) cached.undercut(best->cost());
    if (repeats || (!best->seeks() && cached.total_cost() < best->total_cost())) best.emplace(std::move(cached));
  }
  const bool drives = !best->follows_join();
  ChosenRead chosen = std::move(*best).answer();
  if (question.hints != nullptr && question.hints->stage_rows) {
    // SQLite assumes a million rows in the stage. These factors outweigh that, for one direction of the join or the other.
    const bool stage_drives = drives && info->estimatedCost > *question.hints->stage_rows * cost_of_round_trip;
    info->estimatedCost *= stage_drives ? 1e14 : 1e4;
  }
  return chosen;
}

}  // namespace

std::vector<KeyPath> key_paths(const Table& table) {
  std::vector<KeyPath> paths{{.kind = KeyPath::Kind::rows, .parts = table.key_columns(), .unique = true}};
  const auto expressions = index_expressions(table);
  for (const auto& index : table.indexes) {
    auto where = readable_where(table, index);
    if (index.state != IndexState::public_ || !index.has_entries() || !where) continue;
    KeyPath path{.kind = KeyPath::Kind::index, .index = index.id, .parts = index.columns, .unique = index.unique, .where = *std::move(where)};
    for (size_t n = 0; n < expressions.size(); ++n) {
      if (expressions[n].index != index.id) continue;
      const size_t part = expressions[n].part;
      (part == IndexExpression::condition ? path.where.back().column : path.parts[part].column) = expression_id(n);
    }
    // Every key of an index that is not unique goes on with the row's key.
    if (!index.unique) path.parts.insert(path.parts.end(), table.key_columns().begin(), table.key_columns().end());
    paths.push_back(std::move(path));
  }
  return paths;
}

KeyPath column_path(const Column& column) {
  return {.kind = KeyPath::Kind::column,
          .parts = {KeyColumn{.column = column.id, .collation = column.collation, .expression = {}}}};
}

ChosenRead plan_read(const ReadQuestion& question) {
  VolatileConstraints volatiles{question.table, *question.info};
  ChosenRead chosen = cheapest_read(question);
  // SQLite prefers an index to a scan, and programs rely on it: the operand is then evaluated once.
  std::vector<KeyPath> serving;
  for (const KeyPath& path : question.paths)
    if (path.where.empty() && volatiles.are_on(path.parts.front().column)) serving.push_back(path);
  if (!serving.empty() && (chosen.plan.whole() || chosen.plan.path.kind == KeyPath::Kind::column)) {
    volatiles.erase_answer();
    chosen = cheapest_read({question.table, serving, question.sort_keys, question.info, question.forms, question.hints});
  }
  while (volatiles.leave_to_sqlite(chosen.plan)) chosen = cheapest_read(question);
  chosen.plan.checks = volatiles.take(true);
  return chosen;
}

}  // namespace ddb::sql
