#include "range/lock_floors.hpp"

#include <algorithm>
#include <utility>

namespace ddb::range {

namespace {

void raise_each(ModeFloors& floors, const ModeFloors& to) {
  for (size_t i = 0; i < floors.size(); ++i) floors[i] = std::max(floors[i], to[i]);
}

}  // namespace

void LockFloors::raise_all(Timestamp ts) {
  all_ = std::max(all_, ts);
  raise_each(forgotten_, {ts, ts, ts, ts});
}

void LockFloors::age() {
  raise_each(forgotten_, old_.highest);
  old_ = std::exchange(young_, {});
}

void LockFloors::raise(BytesView key, env::LockMode mode, Timestamp ts) {
  if (young_.rows.size() >= generation_rows) age();
  using enum env::LockMode;
  ModeFloors floors{};
  for (const env::LockMode other : {key_share, share, no_key_update, update}) {
    if (modes_conflict(mode, other)) floors[mode_index(other)] = ts;
  }
  raise_each(young_.rows[std::hash<BytesView>{}(key)], floors);
  raise_each(young_.highest, floors);
}

ModeFloors LockFloors::of(BytesView key) const {
  ModeFloors floors = forgotten_;
  if (young_.rows.empty() && old_.rows.empty()) return floors;
  const size_t hash = std::hash<BytesView>{}(key);
  for (const Generation* generation : {&old_, &young_}) {
    if (const auto row = generation->rows.find(hash); row != generation->rows.end()) raise_each(floors, row->second);
  }
  return floors;
}

}  // namespace ddb::range
