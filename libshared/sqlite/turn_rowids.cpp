#include "sqlite/turn_rowids.hpp"

#include <algorithm>
#include <ranges>
#include <utility>

namespace ddb::sqlite {

namespace {

constexpr size_t known_openings_max = 1024;
constexpr size_t guessed_tables_max = 16;

}  // namespace

sql::RowIds::Demand TurnRowids::guess(uint64_t opening) const {
  const auto known = seat_.shared->rowid_demands.find(opening);
  if (known == seat_.shared->rowid_demands.end()) return {};
  const auto schema = seat_.database->catalog().schema();
  std::erase_if(known->second, [&](const auto& one) { return !schema->tables.contains(one.first); });
  return known->second;
}

/// A guess falls slowly, because only one that is too low costs a round trip.
void TurnRowids::remember(uint64_t opening, sql::RowIds::Demand used) const {
  auto& known = seat_.shared->rowid_demands;
  sql::RowIds::Demand before = guess(opening);
  std::erase_if(used, [](const auto& one) { return one.second == 0; });
  for (auto& [table, count] : used) count = std::max(count, before[table] * 7 / 8);
  if (known.size() >= known_openings_max) known.clear();
  if (used.empty() || used.size() > guessed_tables_max) known.erase(opening);
  else known[opening] = std::move(used);
}

void TurnRowids::expect(uint64_t opening) {
  for (const auto& one : guess(opening)) send([one](sql::RowIds& ids) { ids.read_ahead(one.first); });
}

void TurnRowids::begin(uint64_t opening) {
  opening_ = opening;
  seat_.database->catalog().row_ids().begin_turn(sql::RowIds::Surplus::given_back);  // WL2
  for (const auto& one : guess(opening)) send([one](sql::RowIds& ids) { ids.lease_ahead(one.first, one.second); });
}

void TurnRowids::end() {
  sql::RowIds& own_ids = seat_.database->catalog().row_ids();
  sql::RowIds::Demand used = own_ids.take_demand();
  for (const uint64_t table : std::views::keys(used))
    if (own_ids.has_surplus(table)) send([table](sql::RowIds& ids) { ids.give_back(table); });
  if (const uint64_t opening = std::exchange(opening_, 0); opening != 0) remember(opening, std::move(used));
}

void TurnRowids::send(std::function<void(sql::RowIds&)> request) {
  ++requests_->count;
  fibers_.spawn([requests = requests_, &ids = seat_.database->catalog().row_ids(), body = std::move(request)] {
    body(ids);
    if (--requests->count == 0 && requests->parking) std::exchange(requests->parking, nullptr)->wake();
  });
}

void TurnRowids::wait() {
  if (!has_requests()) return;
  const auto parking = requests_->parking = std::make_shared<client::Scheduler::Parking>();
  (void)fibers_.park(parking);  // false: the loop has stopped for good
}

}  // namespace ddb::sqlite
