#include "range/row_locks.hpp"

#include <algorithm>
#include <iterator>
#include <span>
#include <utility>

#include "base/rule.hpp"
#include "codec/group_key.hpp"
#include "env/span.hpp"

namespace ddb::range {

namespace {

constexpr size_t waits_told_max = 256;                           // in one answer
constexpr size_t few_locks = 256;                                // of one transaction in one range
constexpr size_t copied_bytes_max = 1 << 20;                     // K24, by lock_bytes()
constexpr Duration copied_age = std::chrono::milliseconds{100};  // most transactions have ended by then

/// The key is in two trees, whose nodes take most of it.
size_t lock_bytes(const Bytes& key) { return 2 * key.size() + 256; }

void append(std::vector<RowLocks::TaskId>& to, std::vector<RowLocks::TaskId>&& more) {
  to.insert(to.end(), more.begin(), more.end());
}

bool is_later(const proto::Waiting& one, const proto::Waiting& other) {
  return std::pair{one.wait, one.round} > std::pair{other.wait, other.round};
}

/// Of each transaction what it has said last.
void add_waits(std::vector<proto::Waiting>& to, const std::vector<proto::Waiting>& more) {
  for (const proto::Waiting& one : more) {
    const auto known = std::ranges::find(to, one.id, &proto::Waiting::id);
    if (known != to.end()) *known = is_later(one, *known) ? one : *known;
    else if (to.size() < waits_told_max) to.push_back(one);
  }
}

uint32_t milliseconds(Duration time) {
  return static_cast<uint32_t>(std::chrono::duration_cast<std::chrono::milliseconds>(time).count());
}

}  // namespace

void RowLocks::Changes::operator+=(Changes&& more) {
  append(granted, std::move(more.granted));
  append(told, std::move(more.told));
  append(gone, std::move(more.gone));
}

bool RowLocks::fits(const Row& row, Timestamp id, env::LockMode mode) {
  return std::ranges::none_of(
      row, [&](const Place& place) { return place.granted && place.id != id && modes_conflict(place.mode, mode); });
}

RowLocks::Place* RowLocks::held_by(Row& row, Timestamp id) {
  const auto held = std::ranges::find_if(row, [&](const Place& place) { return place.granted && place.id == id; });
  return held == row.end() ? nullptr : &*held;
}

RowLocks::Place* RowLocks::held_by(const Bytes& key, Timestamp id) {
  const auto row = rows_.find(key);
  return row == rows_.end() ? nullptr : held_by(row->second, id);
}

/// K9: who has the row locked and wants more goes before those who have nothing.
void RowLocks::add(const Bytes& key, Row& row, Place place) {
  const bool first = place.granted || (held_by(row, place.id) != nullptr && DDB_KEEPS("K9"));
  const auto at = first ? std::ranges::find(row, false, &Place::granted) : row.end();
  if (!place.granted) awaited_.insert(key), ++waiters_;
  Owner& owner = owners_.at(place.id);
  if (owner.keys.insert(key).second) owner.memory.resize(owner.memory.bytes() + lock_bytes(key));
  row.insert(at, std::move(place));
  ++places_;
}

RowLocks::Answer RowLocks::lock(const Bytes& key, const Wish& wish, TaskId task, Instant now) {
  if (rows_.empty()) awake_at_ = now;
  const bool lives = wish.mode != env::LockMode::none;
  const env::LockMode mode = lives ? wish.mode : env::LockMode::update;
  const auto known = rows_.find(key);
  const bool free = known == rows_.end() || fits(known->second, wish.id, mode);
  const auto owner = owners_.find(wish.id);
  if (owner != owners_.end()) {
    owner->second.from = wish.from;
    if (lives) owner->second.until = now + options_.silence;
  }
  if (known != rows_.end()) {
    Place* const held = held_by(known->second, wish.id);
    if (held != nullptr && free) {
      if (held->number != wish.number && !held->until) held->before = held->mode;  // else it hears only now that it has it
      held->mode = std::max(held->mode, mode);
      held->number = wish.number;
      held->until.reset();
      return Answer::locked;
    }
    const auto place = std::ranges::find_if(known->second, [&](const Place& one) { return one.id == wish.id && !one.granted; });
    if (place != known->second.end() && task != 0) {
      place->tasks.push_back(task);
      place->until = now + (wish.in_doubt ? options_.patience_in_doubt : options_.patience);
      return Answer::waits;
    }
  }
  if (!free && task == 0) return Answer::busy;
  const bool crowded = !free && known->second.size() >= options_.waiters_max;
  if (places_ >= options_.places_max || crowded) return free ? Answer::locked : Answer::full;
  if (free && owner != owners_.end() && owner->second.keys.size() >= few_locks && options_.memory->available() == 0)
    return Answer::locked;  // K20
  if (owner == owners_.end()) {
    const Instant until = now + (lives ? options_.silence : options_.courtesy);
    owners_.emplace(wish.id, Owner{.from = wish.from,
                                   .session = wish.session,
                                   .lives = lives,
                                   .is_leased = wish.is_leased,
                                   .until = until,
                                   .memory = MemoryReservation{MemoryUse::transaction, *options_.memory}});
  }
  Place place{.id = wish.id, .mode = mode, .granted = free, .in_doubt = wish.in_doubt, .number = wish.number, .since = now};
  if (!free) {
    place.tasks.push_back(task);
    place.until = now + (wish.in_doubt ? options_.patience_in_doubt : options_.patience);
  }
  add(key, rows_[key], std::move(place));
  return free ? Answer::locked : Answer::waits;
}

std::optional<proto::GiveWay> RowLocks::way(const Bytes& key, Timestamp id, env::LockMode mode) const {
  const auto row = rows_.find(key);
  if (row == rows_.end() || fits(row->second, id, mode)) return std::nullopt;
  proto::GiveWay way{.key = key};
  for (const Place& place : row->second) {
    if (!place.granted || place.id == id || !modes_conflict(place.mode, mode)) continue;
    way.blockers.push_back(place.id);
    add_waits(way.waits, owners_.at(place.id).waits);
  }
  return way;
}

Timestamp RowLocks::fix_floor(const Bytes& key, Timestamp id, env::LockMode mode) {
  const ModeFloors present = floors_.of(key);
  Place* const held = held_by(key, id);
  if (held == nullptr || held->mode < mode) return present[mode_index(mode)];  // K20
  for (size_t i = 0; i <= mode_index(mode); ++i) {
    if (!held->floors[i]) held->floors[i] = present[i];
  }
  return held->floors[mode_index(mode)];
}

/// While a lock is held, no conflicting one can be proven. So the floor that its holder has is exact, whatever `floors_` has forgotten.
std::optional<proto::UnprovenLock> RowLocks::prove(const std::vector<proto::LockProof>& proofs, Timestamp id, Timestamp at) {
  using Why = proto::UnprovenLock::Why;
  for (const auto& [key, mode, since] : proofs) {
    if (mode == env::LockMode::none) continue;  // P23
    if (way(key, id, mode) && DDB_KEEPS("K21.taken")) return proto::UnprovenLock{Why::taken, key};
    const Place* const held = held_by(key, id);
    const size_t i = mode_index(mode);
    const Timestamp floor = held != nullptr && held->floors[i] ? held->floors[i] : floors_.of(key)[i];
    if (since && floor > since && DDB_KEEPS("K21")) return proto::UnprovenLock{Why::lost, key, floor};
    if (at < floor && DDB_KEEPS("K22.early")) return proto::UnprovenLock{Why::early, key, floor};
  }
  for (const proto::LockProof& proof : proofs)
    if (proof.mode != env::LockMode::none) floors_.raise(proof.key, proof.mode, at);
  return std::nullopt;
}

void RowLocks::keep(Timestamp id, std::vector<proto::Waiting> waits, Instant now) {
  const auto owner = owners_.find(id);
  if (owner == owners_.end()) return;
  if (owner->second.lives) owner->second.until = now + options_.silence;
  const bool news = !waits.empty() && waits != owner->second.waits;
  owner->second.waits = std::move(waits);
  if (!news) return;
  for (const Bytes& key : owner->second.keys) {
    if (!awaited_.contains(key) || held_by(rows_.at(key), id) == nullptr) continue;
    for (Place& place : rows_.at(key)) {
      if (place.in_doubt && !place.tasks.empty()) place.until = now;
    }
  }
}

/// Whose turn it is now. Who is not there to hear of it has some time to come back.
void RowLocks::serve(const Bytes& key, Instant now, Changes& out) {
  const auto found = rows_.find(key);
  if (found == rows_.end()) return;
  Row& row = found->second;
  for (size_t i = 0; i < row.size(); ++i) {
    if (row[i].granted || !fits(row, row[i].id, row[i].mode)) continue;
    Place place = std::move(row[i]);
    row.erase(row.begin() + static_cast<ptrdiff_t>(i));
    --waiters_;
    const bool hears = !place.tasks.empty();
    append(out.granted, std::exchange(place.tasks, {}));
    if (Place* const held = held_by(row, place.id)) {
      held->before = held->mode;
      held->mode = std::max(held->mode, place.mode);
      held->number = place.number;
      --places_;
      --i;
      continue;
    }
    place.granted = true;
    place.since = now;
    place.until = hears ? std::nullopt : std::optional{now + options_.absence};
    row.insert(std::ranges::find(row, false, &Place::granted), std::move(place));
  }
  const bool awaited = std::ranges::any_of(row, [](const Place& place) { return !place.granted || place.until; });
  awaited ? void(awaited_.insert(key)) : void(awaited_.erase(key));
}

/// Drops the places at one row that `unwanted` says yes to.
RowLocks::Changes RowLocks::drop_if(const Bytes& key, const auto& unwanted, Instant now) {
  Changes out;
  const auto found = rows_.find(key);
  if (found == rows_.end()) return out;
  Row& row = found->second;
  std::vector<Timestamp> dropped;
  std::erase_if(row, [&](Place& place) {
    if (!unwanted(place)) return false;
    append(out.gone, std::move(place.tasks));
    dropped.push_back(place.id);
    waiters_ -= place.granted ? 0 : 1;
    return true;
  });
  places_ -= dropped.size();
  for (const Timestamp id : dropped) {
    const auto owner = owners_.find(id);
    if (owner == owners_.end() || std::ranges::find(row, id, &Place::id) != row.end()) continue;
    if (owner->second.keys.erase(key) > 0) owner->second.memory.resize(owner->second.memory.bytes() - lock_bytes(key));
    if (owner->second.keys.empty()) owners_.erase(owner);
  }
  if (row.empty()) {
    awaited_.erase(key);
    rows_.erase(found);
  } else if (!dropped.empty()) {
    serve(key, now, out);
  }
  return out;
}

RowLocks::Changes RowLocks::weaken(const Bytes& key, Timestamp id, env::LockMode mode, Instant now) {
  Place* const held = held_by(key, id);
  if (held == nullptr || held->mode <= std::max(held->before, mode)) return {};
  if (std::max(held->before, mode) == env::LockMode::none) return leave(id, key, 0, now);
  held->mode = std::max(held->before, mode);
  std::ranges::fill(std::span{held->floors}.subspan(mode_index(held->mode) + 1), Timestamp{});
  Changes out;
  serve(key, now, out);
  return out;
}

RowLocks::Changes RowLocks::leave(Timestamp id, Instant now) {
  Changes out;
  const auto owner = owners_.find(id);
  if (owner == owners_.end()) return out;
  for (const Bytes& key : std::set<Bytes>{owner->second.keys})
    out += drop_if(key, [&](const Place& place) { return place.id == id; }, now);
  return out;
}

RowLocks::Changes RowLocks::leave_courtesy(Timestamp id, Instant now) {
  const auto owner = owners_.find(id);
  return owner == owners_.end() || owner->second.lives ? Changes{} : leave(id, now);
}

RowLocks::Changes RowLocks::leave(Timestamp id, const Bytes& key, uint32_t number, Instant now) {
  return drop_if(key, [&](const Place& place) { return place.id == id && (number == 0 || place.number <= number); }, now);
}

RowLocks::Changes RowLocks::prepared(const proto::PrepareRequest& request, Instant now) {
  Changes out;
  const auto owner = owners_.find(request.attempt.id);
  if (owner == owners_.end()) return out;
  owner->second.is_prepared = true;
  for (const env::Write& write : request.writes) {
    const auto of_row = std::ranges::equal_range(request.proofs, write.key, {}, &proto::LockProof::key);
    if (std::ranges::all_of(of_row, [](const proto::LockProof& proof) { return proof.mode == env::LockMode::none; }))
      out += leave(request.attempt.id, write.key, 0, now);
  }
  return out;
}

/// An earlier leader may have prepared a leased transaction.
RowLocks::Changes RowLocks::committed(Timestamp id, Instant now) {
  const auto owner = owners_.find(id);
  return owner != owners_.end() && (owner->second.is_prepared || owner->second.is_leased) ? leave(id, now) : Changes{};
}

/// K10: no gateway could renew its lease while this node stood still, and clients have given up their connections.
void RowLocks::notice_pause(Instant now) {
  const Duration gap = now - std::exchange(awake_at_, now);
  if (gap <= options_.pause_min) return;
  resuming_until_ = now + options_.pause_min;
  for (auto& [id, owner] : owners_) {
    if (owner.is_leased) owner.until = std::min(owner.until + gap, now + options_.silence);
  }
}

RowLocks::Changes RowLocks::closed(replica::ConnectionId connection, Instant now) {
  if (rows_.empty()) return {};
  notice_pause(now);
  std::vector<Timestamp> lost;
  for (const auto& [id, owner] : owners_) {
    if (owner.from == connection) lost.push_back(id);
  }
  Changes out;
  for (const Bytes& key : lost.empty() ? std::set<Bytes>{} : awaited_)
    out += drop_if(key, [&](const Place& place) { return !place.granted && std::ranges::binary_search(lost, place.id); }, now);
  for (const Timestamp id : lost) {
    const auto owner = owners_.find(id);
    if (owner != owners_.end() && !owner->second.is_leased && now >= resuming_until_) out += leave(id, now);
  }
  return out;
}

RowLocks::Changes RowLocks::expire(Instant now) {
  notice_pause(now);
  std::vector<Timestamp> silent;
  for (const auto& [id, owner] : owners_) {
    if (now >= owner.until) silent.push_back(id);
  }
  Changes out;
  for (const Timestamp id : silent) out += leave(id, now);
  for (const Bytes& key : std::set<Bytes>{awaited_}) {
    const auto row = rows_.find(key);
    if (row == rows_.end()) continue;
    const auto absent = [&](const Place& place) { return place.until && place.tasks.empty() && now >= *place.until; };
    if (std::ranges::any_of(row->second, absent)) out += drop_if(key, absent, now);
    if (!rows_.contains(key)) continue;
    for (Place& place : rows_.at(key)) {
      if (place.tasks.empty() || now < *place.until) continue;
      append(out.told, std::exchange(place.tasks, {}));
      place.until = now + options_.absence;
    }
  }
  return out;
}

std::vector<RowLocks::TaskId> RowLocks::shrink(const env::KeySpan& to) {
  std::vector<Bytes> outside;
  for (const auto& [key, row] : rows_) {
    if (!codec::contains(to, key)) outside.push_back(key);
  }
  std::vector<TaskId> waiters;
  for (const Bytes& key : outside) {
    auto dropped = drop_if(key, [](const Place&) { return true; }, {});
    append(waiters, std::move(dropped.gone));
  }
  return waiters;
}

std::vector<RowLocks::TaskId> RowLocks::clear() {
  std::vector<TaskId> waiters;
  for (auto& [key, row] : rows_) {
    for (Place& place : row) append(waiters, std::move(place.tasks));
  }
  rows_.clear();
  awaited_.clear();
  owners_.clear();
  places_ = waiters_ = 0;
  floors_ = {};
  return waiters;
}

std::vector<proto::RowLock> RowLocks::list(const env::KeySpan& span, size_t most, Instant now, bool awaited) const {
  std::vector<proto::RowLock> out;
  const auto add = [&](const Bytes& key, const Row& row) {
    for (size_t i = 0; i < row.size() && out.size() < most; ++i) {
      out.push_back({.key = key,
                     .id = row[i].id,
                     .mode = row[i].mode,
                     .granted = row[i].granted,
                     .since_ms = milliseconds(now - row[i].since),
                     .session = owners_.at(row[i].id).session,
                     .is_leased = owners_.at(row[i].id).is_leased});
    }
  };
  const auto wanted = [&](const Bytes& key) { return out.size() < most && codec::contains(span, key); };
  if (awaited) {
    for (auto key = awaited_.lower_bound(span.start); key != awaited_.end() && wanted(*key); ++key) add(*key, rows_.at(*key));
  } else {
    for (auto row = rows_.lower_bound(span.start); row != rows_.end() && wanted(row->first); ++row) add(row->first, row->second);
  }
  return out;
}

std::vector<proto::RowLock> RowLocks::hand_over(const env::KeySpan& span, size_t most, Instant now, Instant valid_until) {
  std::vector<proto::RowLock> locks = list(span, most, now);
  for (proto::RowLock& lock : locks) {
    if (!lock.granted || !lock.is_leased) continue;
    const ModeFloors& floors = held_by(lock.key, lock.id)->floors;
    lock.floors.assign(floors.begin(), floors.end());
    Instant& until = owners_.at(lock.id).until;
    until = std::max(until, valid_until);
  }
  return locks;
}

/// It leaves out whole transactions, so that a large one does not crowd out all others.
std::vector<proto::RowLock> RowLocks::copy(Instant now) const {
  std::vector<proto::RowLock> locks;
  size_t bytes = 0;
  for (const auto& [id, owner] : owners_) {
    if (!owner.is_leased || owner.is_prepared || bytes + owner.memory.bytes() > copied_bytes_max) continue;
    bytes += owner.memory.bytes();
    for (const Bytes& key : owner.keys) {
      for (const Place& place : rows_.at(key)) {
        if (!place.granted) break;
        if (place.id != id || now - place.since < copied_age) continue;
        locks.push_back({.key = key,
                         .id = id,
                         .mode = place.mode,
                         .granted = true,
                         .session = owner.session,
                         .is_leased = true,
                         .is_copy = true});
      }
    }
  }
  return locks;
}

void RowLocks::adopt(const std::vector<proto::RowLock>& locks, Instant now) {
  for (const proto::RowLock& lock : locks) {
    if (!lock.granted || lock.mode == env::LockMode::none || lock.mode > env::LockMode::update) continue;
    (void)this->lock(
        lock.key, {.id = lock.id, .mode = lock.mode, .session = lock.session, .from = {}, .is_leased = lock.is_leased}, 0, now);
    Place* const held = held_by(lock.key, lock.id);
    // The locks may arrive after this leader has let another transaction commit.
    if (held != nullptr && held->mode == lock.mode && lock.floors.size() == held->floors.size() && !floors_.has_risen(lock.key))
      std::ranges::copy(lock.floors, held->floors.begin());
    const auto owner = owners_.find(lock.id);
    if (owner != owners_.end()) owner->second.until = now + options_.adopted_silence;
  }
}

}  // namespace ddb::range
