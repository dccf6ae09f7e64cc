// generate_series(), which the sqlite3 shell has, SQLite's library leaves out, and clients of PostgreSQL use.
#include "sql/read/generate_series.hpp"

#include "sql/row/module.hpp"

namespace ddb::sql {

namespace {

// generate_series(start, stop [, step])

struct SeriesTable : FallibleTable {
  static std::unique_ptr<SeriesTable> connect(void*, const char*, std::string& declaration) {
    declaration = "CREATE TABLE x(value int8, start HIDDEN, stop HIDDEN, step HIDDEN)";
    return std::make_unique<SeriesTable>();
  }

  int report_missing_bounds() { return report({SqlState::undefined_function, "generate_series takes a start and a stop"}); }

  int best_index(sqlite3_index_info& info) {
    int at[3] = {-1, -1, -1};
    for (int i = 0; i < info.nConstraint; ++i) {
      const auto& constraint = info.aConstraint[i];
      if (constraint.iColumn < 1 || constraint.op != SQLITE_INDEX_CONSTRAINT_EQ) continue;
      if (constraint.usable == 0) return SQLITE_CONSTRAINT;
      at[constraint.iColumn - 1] = i;
    }
    // For each operand of an OR, an old SQLite also asks without the arguments. It chooses this plan only if there are none.
    if (at[0] < 0 && at[1] < 0) {
      info.estimatedCost = 1e99;
      return SQLITE_OK;
    }
    if (at[0] < 0 || at[1] < 0) return report_missing_bounds();
    int arguments = 0;
    for (const int i : at) {
      if (i < 0) continue;
      info.aConstraintUsage[i].argvIndex = ++arguments;
      info.aConstraintUsage[i].omit = 1;
    }
    info.estimatedCost = 1'000;
    info.estimatedRows = 1'000;
    return SQLITE_OK;
  }
};

class SeriesCursor : public sqlite3_vtab_cursor {
 public:
  int filter(int, std::span<sqlite3_value*> values) {
    if (values.empty()) return static_cast<SeriesTable*>(pVtab)->report_missing_bounds();
    at_ = sqlite3_value_int64(values[0]);
    stop_ = sqlite3_value_int64(values[1]);
    step_ = values.size() > 2 ? sqlite3_value_int64(values[2]) : 1;
    bool null = false;
    for (sqlite3_value* value : values) null = null || sqlite3_value_type(value) == SQLITE_NULL;
    if (step_ == 0 && !null)
      return static_cast<FallibleTable*>(pVtab)->report({SqlState::invalid_parameter_value, "step size cannot equal zero"});
    done_ = null || past();
    return SQLITE_OK;
  }
  void next() { done_ = __builtin_add_overflow(at_, step_, &at_) || past(); }
  bool at_end() const { return done_; }
  void column(sqlite3_context* context, int column) const {
    sqlite3_result_int64(context, column == 2 ? stop_ : column == 3 ? step_ : at_);
  }
  int64_t rowid() const { return at_; }

 private:
  bool past() const { return step_ > 0 ? at_ > stop_ : at_ < stop_; }

  int64_t at_ = 0;
  int64_t stop_ = 0;
  int64_t step_ = 1;
  bool done_ = true;
};

}  // namespace

int add_generate_series(sqlite3* db) {
  return sqlite3_create_module_v2(db, "generate_series", &table_module<SeriesTable, SeriesCursor>, nullptr, nullptr);
}

}  // namespace ddb::sql
