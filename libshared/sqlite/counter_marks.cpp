#include "sqlite/counter_marks.hpp"

#include <algorithm>
#include <utility>

#include "sql/parse/head.hpp"
#include "sql/parse/node_search.hpp"

namespace ddb::sqlite {

void CounterMarks::begin_turn(bool is_alone) {
  is_alone_ = is_alone;
  for (Marks& marks : levels_) marks.clear();
}

/// Of two marks the older one stays.
void CounterMarks::follow_savepoints(size_t count) {
  for (size_t level = count + 1; level < levels_.size(); ++level) levels_[count].merge(levels_[level]);
  levels_.resize(count + 1);
}

void CounterMarks::drew(uint64_t table, int64_t rowid) {
  const auto next = static_cast<uint64_t>(rowid);
  if (is_alone_) levels_.back().try_emplace(table, Mark{next, next});
}

void CounterMarks::writes(uint64_t table) {
  if (!is_alone_ || levels_.back().contains(table)) return;
  sql::RowIds& ids = catalog_->row_ids();
  levels_.back()[table] = {.next = ids.next_here(table), .held_from = ids.holding(table).from, .is_local = true};
}

void CounterMarks::before_change() {
  sql::RowIds& ids = catalog_->row_ids();
  for (Marks& marks : levels_)
    std::erase_if(marks, [&](const auto& one) { return ids.holding(one.first).from > one.second.held_from; });
  const auto schema = catalog_->schema();
  for (const auto& [id, table] : schema->tables) {
    if (!is_alone_ || !table.autoincrement || levels_.back().contains(id)) continue;
    if (const auto last = ids.last(id)) levels_.back()[id] = {.next = static_cast<uint64_t>(last->value_or(0)) + 1};
  }
}

/// A counter that was set has a new Holding.
void CounterMarks::after_change() {
  for (Marks& marks : levels_)
    for (auto& [id, mark] : marks) mark.held_from = std::max(mark.held_from, catalog_->row_ids().holding(id).from);
}

void CounterMarks::go_back() {
  sql::RowIds& ids = catalog_->row_ids();
  const auto schema = catalog_->schema();
  for (const auto& [id, mark] : std::exchange(levels_.back(), {})) {
    const auto table = schema->tables.find(id);
    if (table == schema->tables.end() || !table->second.autoincrement) continue;
    // Where another gateway was ahead, this one's ids since the mark begin with its new Holding.
    const uint64_t from = ids.holding(id).from;
    if (mark.is_local && from > mark.held_from) ids.take_back(id, from, from);
    else ids.take_back(id, mark.next, mark.held_from);
  }
}

bool changes_counters(std::string_view sql) { return sql::changes_table(sql, "sqlite_sequence"); }

}  // namespace ddb::sqlite
