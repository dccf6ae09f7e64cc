#include "sql/read/volatile_constraints.hpp"

#include <sqlite3.h>

#include <algorithm>
#include <map>

#include "sql/condition/volatile_calls.hpp"
#include "sql/read/key_ranges.hpp"
#include "sql/row/rows.hpp"
#include "sql/row/sqlite_values.hpp"

namespace ddb::sql {

namespace {

constexpr int mark_op = SQLITE_INDEX_CONSTRAINT_FUNCTION + 1;
constexpr int omitted_arguments_max = 16;  // SQLite checks the others in any case

Affinity affinity_by_id(const Table& table, uint32_t column) { return affinity_of(table, {.column = column, .expression = {}}); }

}  // namespace

void is_always_true(sqlite3_context* context, int, sqlite3_value**) { sqlite3_result_int(context, 1); }

int find_volatile_mark(const char* name, void (**function)(sqlite3_context*, int, sqlite3_value**)) {
  if (name != internal::volatile_function) return 0;
  *function = is_always_true;
  return mark_op;
}

VolatileConstraints::VolatileConstraints(const Table& table, sqlite3_index_info& info) : info_{info} {
  struct Marks {
    int flags = 0;  // of any
    size_t without_affinity = 0;
  };
  std::map<uint32_t, Marks> by_column;
  for (int i = 0; i < info.nConstraint; ++i) {
    sqlite3_value* value = nullptr;
    if (info.aConstraint[i].op != mark_op || sqlite3_vtab_rhs_value(&info, i, &value) != SQLITE_OK) continue;
    const int flags = sqlite3_value_int(value);
    Marks& marks = by_column[column_id(table, info.aConstraint[i].iColumn)];
    marks.flags |= flags;
    marks.without_affinity += (flags & VolatileMark::no_affinity) != 0 ? 1 : 0;
  }
  for (const auto& [column, marks] : by_column) {
    if (column != rowid_column && table.column(column) == nullptr) continue;
    std::vector<int> comparisons;
    for (int i = 0; i < info.nConstraint; ++i) {
      const auto op =
          column_id(table, info.aConstraint[i].iColumn) == column ? constraint_op(info.aConstraint[i].op) : std::nullopt;
      if (op && op != ConstraintOp::is_null && op != ConstraintOp::not_null) comparisons.push_back(i);
    }
    // A numeric column is compared as numbers, whatever the other side is (BI1).
    const bool is_known = affinity_by_id(table, column) >= Affinity::numeric || comparisons.size() <= marks.without_affinity;
    for (const int i : comparisons) {
      const bool can_compare = is_known && collation_named(sqlite3_vtab_collation(&info, i));
      if (!can_compare || (marks.flags & VolatileMark::each_row) != 0) info.aConstraint[i].usable = 0;
      if (info.aConstraint[i].usable != 0) usable_.push_back({i, column, (marks.flags & VolatileMark::joins) != 0});
    }
  }
}

bool VolatileConstraints::are_on(uint32_t column) const { return std::ranges::count(usable_, column, &Marked::column) > 0; }

bool VolatileConstraints::leave_to_sqlite(const ReadPlan& plan) {
  const size_t left = std::erase_if(usable_, [&](const Marked& one) {
    const int argument = info_.aConstraintUsage[one.constraint].argvIndex - 1;
    const auto takes = [&](const std::optional<KeyTerm>& term) { return term && term->argument == argument; };
    const bool is_in_key = std::ranges::any_of(plan.equal, takes) || takes(plan.lower) || takes(plan.upper);
    // SQLite, too, makes an automatic index only for a join.
    const bool seeks = is_in_key && (plan.path.kind != KeyPath::Kind::column || one.joins);
    if (argument < 0 || (seeks && argument < omitted_arguments_max)) return false;
    info_.aConstraint[one.constraint].usable = 0;
    return true;
  });
  if (left > 0) erase_answer();
  return left > 0;
}

void VolatileConstraints::erase_answer() {
  for (int i = 0; i < info_.nConstraint; ++i) {
    info_.aConstraintUsage[i] = {};
    sqlite3_vtab_in(&info_, i, 0);
  }
  info_.idxFlags = 0;
}

std::vector<FilterTerm> VolatileConstraints::take(bool whole_lists) {
  std::vector<FilterTerm> terms;
  for (const auto [i, column, joins] : usable_) {
    auto& usage = info_.aConstraintUsage[i];
    if (usage.argvIndex == 0) continue;
    usage.omit = 1;
    const bool is_list = whole_lists && sqlite3_vtab_in(&info_, i, -1) != 0;
    terms.push_back({.op = is_list ? ConstraintOp::in : constraint_op(info_.aConstraint[i].op).value_or(ConstraintOp::eq),
                     .column = column,
                     .collation = collation_named(sqlite3_vtab_collation(&info_, i)).value_or(Collation::binary),
                     .argument = usage.argvIndex - 1});
  }
  return terms;
}

}  // namespace ddb::sql
