// Comparisons of a column with a volatile operand, which a mark points out (condition/volatile_calls.hpp), in xBestIndex and xFilter: BI6.
#pragma once

#include <vector>

#include "sql/read/read_plan.hpp"

struct sqlite3_context;
struct sqlite3_value;

namespace ddb::sql {

/// What xFindFunction does for the mark. Zero: `name` is another function.
int find_volatile_mark(const char* name, void (**function)(sqlite3_context*, int, sqlite3_value**));
/// The mark as a function.
void is_always_true(sqlite3_context* context, int count, sqlite3_value** arguments);

/// Of one call of xBestIndex. SQLite does not say which comparison a mark belongs to, so all on its column are treated alike.
class VolatileConstraints {
 public:
  /// Makes those unusable that a cursor could not check as SQLite does.
  VolatileConstraints(const Table& table, sqlite3_index_info& info);

  /// One that is still usable is on this column.
  bool are_on(uint32_t column) const;
  /// Makes those unusable that the plan takes for anything but its key. True: there were some, and the answer in `info` is erased.
  bool leave_to_sqlite(const ReadPlan& plan);
  /// Tells SQLite not to check those that the answer takes, and returns them. `whole_lists`: it takes the values of IN all at once.
  std::vector<FilterTerm> take(bool whole_lists);
  void erase_answer();

 private:
  struct Marked {
    int constraint;
    uint32_t column;
    bool joins;
  };

  sqlite3_index_info& info_;
  std::vector<Marked> usable_;
};

}  // namespace ddb::sql
