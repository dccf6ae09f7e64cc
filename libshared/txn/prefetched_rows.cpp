#include "txn/prefetched_rows.hpp"

#include <algorithm>
#include <utility>

#include "base/rule.hpp"

namespace ddb::txn {

namespace {

constexpr size_t prefetched_keys_max = 2'048;
constexpr size_t prefetched_bytes_max = 4 << 20;

env::Lock lock_asked_by(const proto::ReadRequest& request) { return {request.lock, request.absent_lock.value_or(request.lock)}; }

/// K6: a plain read and a reference may return a version that is no longer the newest.
bool finds_newest(env::Lock lock) { return lock.mode > env::LockMode::key_share || lock.absent == env::LockMode::update; }

}  // namespace

bool PrefetchedRows::Row::is_at(Timestamp ts) const { return read_ts && (read_ts == ts || !DDB_KEEPS("PF1")); }

bool PrefetchedRows::is_full() const { return rows_.size() >= prefetched_keys_max || bytes_ >= prefetched_bytes_max; }

/// PF3: a key keeps the lock of its first guess.
std::optional<env::Lock> PrefetchedRows::lock_to_fetch(const env::KeyGuess& guess, Timestamp read_ts) const {
  const auto found = rows_.find(guess.key);
  if (found == rows_.end()) return guess.lock;
  const Row& row = found->second;
  if (row.lock.mode == env::LockMode::none && guess.lock.mode != env::LockMode::none) return guess.lock;
  if (!row.read_ts || row.is_at(read_ts)) return std::nullopt;
  return row.lock;
}

void PrefetchedRows::note_sent(const proto::ReadRequest& guess) {
  last_request_ = std::max(last_request_, guess.number);
  for (const Bytes& key : guess.keys) {
    if (Row& row = rows_[key]; row.lock.mode == env::LockMode::none || !row.read_ts) row = {.lock = lock_asked_by(guess)};
    bytes_ += key.size();
  }
}

void PrefetchedRows::note_reply(const proto::ReadRequest& guess, proto::ReadReply reply, Timestamp read_ts) {
  for (size_t i = 0; i < guess.keys.size(); ++i) {
    Row& row = rows_.at(guess.keys[i]);
    const bool is_refused = i + reply.busy.size() >= guess.keys.size();
    row.is_busy = is_refused && !row.read_ts;  // all keys behind a busy one are refused, even if an earlier guess has locked them
    const size_t bytes = reply.values[i] ? reply.values[i]->size() : 0;
    if (is_refused || bytes_ + bytes > prefetched_bytes_max) continue;
    bytes_ += bytes;
    row.read_ts = newest_ = read_ts;
    row.value = std::move(reply.values[i]);
    row.lock_floor = reply.lock_floor;
  }
}

bool PrefetchedRows::is_in_the_way(const proto::ReadRequest& read) const {
  return read.lock != env::LockMode::none && std::ranges::any_of(read.keys, [&](const Bytes& key) {
           const auto found = rows_.find(key);
           if (found == rows_.end()) return false;
           const Row& row = found->second;
           return !row.is_at(read.read_ts) || (!row.is_used && row.mode_under(row.lock) > row.mode_under(lock_asked_by(read)));
         });
}

std::optional<proto::ReadReply> PrefetchedRows::answer(const proto::ReadRequest& read) {
  if (read.keys.empty() || read.scan || read.wants_newest || read.wants_current) return std::nullopt;
  const env::Lock wanted = lock_asked_by(read);
  std::vector<Row*> rows;
  for (const Bytes& key : read.keys) {
    const auto found = rows_.find(key);
    if (found == rows_.end() || !found->second.is_at(read.read_ts)) return std::nullopt;
    Row& row = *rows.emplace_back(&found->second);
    if (row.mode_under(row.lock) < row.mode_under(wanted) || (finds_newest(wanted) && !finds_newest(row.lock)))
      return std::nullopt;
  }
  proto::ReadReply reply;
  for (Row* const row : rows) {
    reply.values.push_back(row->value);
    reply.lock_floor = std::max(reply.lock_floor, row->lock_floor);
    row->is_used = row->is_used || wanted.mode != env::LockMode::none;
  }
  return reply;
}

std::set<Bytes> PrefetchedRows::locked_keys() const {
  std::set<Bytes> keys;
  for (const auto& [key, row] : rows_)
    if (row.lock.mode != env::LockMode::none && !row.is_busy) keys.insert(keys.end(), key);
  return keys;
}

}  // namespace ddb::txn
