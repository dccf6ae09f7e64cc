#include "move/refused_rows.hpp"

#include <fmt/format.h>

#include "base/assert.hpp"
#include "move/batch.hpp"

namespace ddb::move {

void RefusedRows::add(const Table& table, Row row, std::string why) {
  Row identity{row.begin(), row.begin() + table.identity_size()};
  const size_t bytes = memory_of(identity) + memory_of(row) + why.size();
  bytes_ += bytes;
  rows_.emplace(std::pair{table.name, std::move(identity)}, Entry{&table, std::move(row), std::move(why), bytes});
}

void RefusedRows::absorb(Change& change) {
  if (rows_.empty() || !change.identity) return;
  const auto found = rows_.find({change.table->name, *change.identity});
  if (found == rows_.end()) return;
  for (const size_t at : std::exchange(change.unchanged, {})) (*change.row)[at] = found->second.row[at];
  change.identity.reset();
  bytes_ -= found->second.bytes;
  rows_.erase(found);
}

void RefusedRows::clear(const Table& table) {
  for (auto one = rows_.lower_bound({table.name, {}}); one != rows_.end() && one->second.table == &table; one = rows_.erase(one))
    bytes_ -= one->second.bytes;
}

std::string RefusedRows::describe() const {
  DDB_ASSERT(!rows_.empty());
  const auto& [key, entry] = *rows_.begin();
  return fmt::format("the row of table {} with {}{}: {}", key.first, shortened(condition(*entry.table, key.second)),
                     rows_.size() > 1 ? fmt::format(", and {} more", rows_.size() - 1) : "", entry.why);
}

}  // namespace ddb::move
