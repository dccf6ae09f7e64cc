#include "txn/lock_proofs.hpp"

#include <algorithm>
#include <utility>

#include "base/rule.hpp"
#include "codec/group_key.hpp"
#include "env/span.hpp"

namespace ddb::txn {

namespace {

constexpr size_t proofs_max = 110'000;  // a little more than the rows that SQL locks
constexpr size_t proven_key_bytes_max = 4 << 20;

}  // namespace

std::vector<proto::LockProof> proofs_in(const ProofList& all, std::span<const env::Write> writes,
                                        std::span<const env::KeySpan> spans) {
  if (all == nullptr) return {};
  std::vector<const proto::LockProof*> found;
  for (const env::Write& write : writes) {
    for (const auto& proof : std::ranges::equal_range(*all, write.key, {}, &proto::LockProof::key)) found.push_back(&proof);
  }
  for (const env::KeySpan& span : spans) {
    auto proof = std::ranges::lower_bound(*all, span.start, {}, &proto::LockProof::key);
    for (; proof != all->end() && (span.end.empty() || proof->key < span.end); ++proof) {
      if (codec::contains(span, proof->key)) found.push_back(&*proof);
    }
  }
  std::ranges::sort(found);
  found.erase(std::ranges::unique(found).begin(), found.end());
  std::vector<proto::LockProof> proofs;
  proofs.reserve(found.size());
  for (const proto::LockProof* proof : found) proofs.push_back(*proof);
  return proofs;
}

const LockProofs::Lock* LockProofs::strongest(const Bytes& key) const {
  const auto [first, end] = locks_.equal_range(key);
  return first == end ? nullptr : &std::prev(end)->second;
}

bool LockProofs::is_full() const { return locks_.size() >= proofs_max || key_bytes_ >= proven_key_bytes_max; }

void LockProofs::note_lock(const Bytes& key, env::LockMode mode, Timestamp read_ts, Timestamp since, uint32_t step) {
  if (const Lock* held = strongest(key); (held != nullptr && held->mode >= mode) || is_full()) return;
  order_.push_back(locks_.emplace(key, Lock{.mode = mode, .read_ts = read_ts, .since = since, .step = step}));
  key_bytes_ += key.size();
}

void LockProofs::note_explicit(const Bytes& key) {
  for (auto [lock, end] = locks_.equal_range(key); lock != end; ++lock) lock->second.is_explicit = true;
}

void LockProofs::forget_after(uint32_t step) {
  for (; !order_.empty() && order_.back()->second.step > step; order_.pop_back()) {
    key_bytes_ -= order_.back()->first.size();
    locks_.erase(order_.back());
  }
}

void LockProofs::note_reads(const std::vector<env::KeySpan>& spans, Timestamp read_ts) {
  for (const env::KeySpan& span : spans) {
    const Lock* lock = env::is_point(span) ? strongest(span.start) : nullptr;
    if (lock != nullptr && lock->mode > env::LockMode::key_share) continue;  // this read has taken the lock, or repeats that one
    if (!reads_since_) reads_since_ = read_ts;
    reads_.add(span);
  }
}

void LockProofs::note_writes(const std::vector<env::Write>& writes, bool has_spilled) {
  for (auto& [key, lock] : locks_) {
    if (has_spilled && !lock.is_explicit && lock.mode >= env::LockMode::no_key_update) lock.written = lock.mode;
  }
  std::vector<BytesView> written;  // P3 validates these keys
  for (const env::Write& write : writes) {
    for (auto [lock, end] = locks_.equal_range(write.key); lock != end; ++lock) lock->second.written = env::lock_mode_of(write);
    if (!reads_.empty()) written.emplace_back(write.key);
  }
  std::ranges::sort(written);
  for (const env::KeySpan& span : reads_.spans()) {
    if (!env::is_point(span) || !std::ranges::binary_search(written, BytesView{span.start})) guarded_.push_back(span);
  }
}

std::vector<env::KeySpan> LockProofs::take_guarded_reads() { return std::exchange(guarded_, {}); }

std::vector<LockProofs::Unwritten> LockProofs::unwritten() const {
  std::vector<Unwritten> rows;
  for (const auto& [key, lock] : locks_) {
    if (lock.written == env::LockMode::none) rows.push_back({key, lock.mode, lock.read_ts});
  }
  return rows;
}

ProofList LockProofs::list() const {
  std::vector<proto::LockProof> proofs;
  for (const auto& [key, lock] : locks_) {
    if (guards_reads()) proofs.push_back({key, lock.mode, lock.since});
    else if (lock.mode > lock.written && DDB_KEEPS("K21.all")) proofs.push_back({key, lock.mode, {}});
  }
  return proofs.empty() ? nullptr : std::make_shared<const std::vector<proto::LockProof>>(std::move(proofs));
}

}  // namespace ddb::txn
