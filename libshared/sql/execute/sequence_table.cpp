#include "sql/execute/sequence_table.hpp"

#include <sqlite3.h>

#include <utility>

#include "base/assert.hpp"
#include "sql/parse/sqlite_error.hpp"
#include "sql/rewrite/counter_changes.hpp"

namespace ddb::sql {

SequenceTable::SequenceTable(const ExecutionContext& context) : ExecutionContext{context} {
  work_.add_function(set_counter_function, 2, this, write);
  DDB_ASSERT(register_list_table(work_.db(), "$sequence", "name, seq", [this] { return rows(); }) == SQLITE_OK);
}

void SequenceTable::write(sqlite3_context* context, int, sqlite3_value** values) {
  auto& self = Workspace::owner_of<SequenceTable>(context);
  const auto* const name = reinterpret_cast<const char*>(sqlite3_value_text(values[0]));
  const Table* const table = name != nullptr ? self.work_.schema()->find_table(name) : nullptr;
  if (table == nullptr || !table->autoincrement) return;
  if (!self.privileges_.may(Right::update, table->id))
    return set_error(context, {SqlState::insufficient_privilege, "permission denied for table sqlite_sequence"});
  self.written_[table->id] = sqlite3_value_type(values[1]) == SQLITE_NULL ? Counter{} : sqlite3_value_int64(values[1]);
}

Result<std::shared_ptr<const ListRows>> SequenceTable::rows() {
  ListRows out;
  const auto hidden = privileges_.hidden();
  for (const auto& [id, table] : work_.schema()->tables) {
    if (!table.autoincrement || (hidden && hidden->contains(to_lower(table.name)))) continue;
    const auto last = catalog_.row_ids().last(id);
    if (!last) return std::unexpected(last.error());
    const auto own = lowered_.find(id);
    Counter shown = own != lowered_.end() && own->second.last == *last ? own->second.wanted : *last;
    if (const auto written = written_.find(id); written != written_.end()) shown = written->second;
    if (shown) out.push_back({table.name, *shown});
  }
  return list_of(std::move(out));
}

void SequenceTable::end_transaction(bool committed) {
  savepoints_.clear();
  if (committed) set_back_.clear();
  else restore_counters(0);
}

void SequenceTable::change_savepoints(StatementKind kind, std::string_view name) {
  if (set_back_.empty()) return;
  if (kind == StatementKind::savepoint) return savepoints_.set(name, set_back_.size());
  const size_t* const then = savepoints_.roll_back_to(name);
  if (kind == StatementKind::rollback_to) restore_counters(then != nullptr ? *then : 0);
  if (then == nullptr) savepoints_.clear();
  else if (kind == StatementKind::release) savepoints_.release(name);
}

void SequenceTable::restore_counters(size_t kept) {
  for (; set_back_.size() > kept; set_back_.pop_back()) {
    const auto [table, last] = set_back_.back();
    lowered_.erase(table);
    (void)catalog_.row_ids().observe(table, last, true);
  }
}

}  // namespace ddb::sql
