#include "sqlite/counter_marks.hpp"

#include <algorithm>
#include <utility>

#include "sql/parse/head.hpp"

namespace ddb::sqlite {

void CounterMarks::begin_turn(bool is_alone) {
  is_alone_ = is_alone;
  marks_.clear();
}

void CounterMarks::drew(uint64_t table, int64_t rowid) {
  const auto next = static_cast<uint64_t>(rowid);
  if (is_alone_) marks_.try_emplace(table, Mark{next, next});
}

void CounterMarks::before_change(sql::Catalog& catalog) {
  const auto schema = catalog.schema();
  std::erase_if(marks_, [&](const auto& one) { return catalog.row_ids().holding(one.first).from > one.second.held_from; });
  for (const auto& [id, table] : schema->tables) {
    if (!is_alone_ || !table.autoincrement || marks_.contains(id)) continue;
    if (const auto last = catalog.row_ids().last(id)) marks_[id] = {.next = static_cast<uint64_t>(last->value_or(0)) + 1};
  }
}

/// A counter that was set has a new Holding.
void CounterMarks::after_change(sql::Catalog& catalog) {
  for (auto& [id, mark] : marks_) mark.held_from = std::max(mark.held_from, catalog.row_ids().holding(id).from);
}

void CounterMarks::go_back(sql::Catalog& catalog) {
  const auto schema = catalog.schema();
  for (const auto& [id, mark] : std::exchange(marks_, {})) {
    const auto table = schema->tables.find(id);
    if (table != schema->tables.end() && table->second.autoincrement) catalog.row_ids().take_back(id, mark.next, mark.held_from);
  }
}

bool changes_counters(std::string_view sql) {
  return (sql.contains("_sequence") || sql.contains("_SEQUENCE")) &&
         sql::same_name(sql::parse_statement(sql).head.dml.table, "sqlite_sequence");
}

}  // namespace ddb::sqlite
