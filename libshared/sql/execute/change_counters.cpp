#include "sql/execute/change_counters.hpp"

#include <sqlite3.h>

namespace ddb::sql {

ChangeCounters::ChangeCounters(Workspace& work) : work_{work} {
  work.add_function("changes", 0, this, [](sqlite3_context* context, int, sqlite3_value**) {
    const auto& self = Workspace::owner_of<ChangeCounters>(context);
    const auto in_trigger = self.is_in_change() ? self.work_.stages().changes_in_trigger() : std::nullopt;
    sqlite3_result_int64(context, in_trigger.value_or(self.values_.changes));
  });
  work.add_function("total_changes", 0, this, [](sqlite3_context* context, int, sqlite3_value**) {
    const auto& self = Workspace::owner_of<ChangeCounters>(context);
    sqlite3_result_int64(context, self.values_.total_changes + self.changed_so_far());
  });
  work.add_function("last_insert_rowid", 0, this, [](sqlite3_context* context, int, sqlite3_value**) {
    const auto& self = Workspace::owner_of<ChangeCounters>(context);
    sqlite3_result_int64(context, self.is_in_change() ? self.work_.stages().last_insert_rowid() : self.values_.last_insert_rowid);
  });
}

void ChangeCounters::begin_change() {
  total_before_ = sqlite3_total_changes64(work_.db()) - work_.stages().paged_rows();
  sqlite3_set_last_insert_rowid(work_.db(), values_.last_insert_rowid);
}

int64_t ChangeCounters::changed_so_far() const {
  return total_before_ ? sqlite3_total_changes64(work_.db()) - *total_before_ - work_.stages().paged_rows() : 0;
}

ChangeCounters::Saved::Saved(ChangeCounters& counters)
    : counters_{counters},
      values_{counters.values_},
      total_before_{counters.total_before_},
      sqlite_rowid_{sqlite3_last_insert_rowid(counters.work_.db())} {}

ChangeCounters::Saved::~Saved() {
  counters_.values_ = values_;
  counters_.total_before_ = total_before_;
  sqlite3_set_last_insert_rowid(counters_.work_.db(), sqlite_rowid_);
}

}  // namespace ddb::sql
