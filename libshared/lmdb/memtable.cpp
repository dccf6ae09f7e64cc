#include "lmdb/memtable.hpp"

#include <algorithm>
#include <bit>
#include <cstring>
#include <functional>
#include <iterator>
#include <utility>

#include "base/assert.hpp"
#include "lmdb/long_rows.hpp"

namespace ddb::lmdb {

namespace {

constexpr size_t entry_bytes = 40;  // of the tree and the filter, beside what lies in the arena
// Small enough to be used again for the next memtable: the allocator gives larger ones back to the system, and gets them zeroed anew.
constexpr size_t block_bytes = 256 << 10;
constexpr unsigned filter_bits_log2 = 20;  // 128 KiB: at 100 000 keys one in thirty passes in vain

/// Two places in the filter for a key without its last bytes.
std::array<uint32_t, 2> filter_bits(env::Table table, BytesView key) {
  const BytesView stem = key.substr(0, key.size() - std::min(key.size(), env::version_bytes));
  const uint64_t hash = std::hash<BytesView>{}(stem) + static_cast<uint64_t>(table) * 0x9e3779b97f4a7c15;
  constexpr uint32_t mask = (1U << filter_bits_log2) - 1;
  return {static_cast<uint32_t>(hash) & mask, static_cast<uint32_t>(hash >> 32) & mask};
}

}  // namespace

Memtable::Probe::Probe(BytesView key) : head_{}, key_{key} {
  if (key.size() >= sizeof head_) std::memcpy(head_.data(), key.data(), sizeof head_);  // without a call
  else if (!key.empty()) std::memcpy(head_.data(), key.data(), key.size());              // an empty one may have no address
  if constexpr (std::endian::native == std::endian::little) {
    for (uint64_t& part : head_) part = std::byteswap(part);
  }
}

Memtable::Memtable() : filter_((size_t{1} << filter_bits_log2) / 64) {}

bool Memtable::may_hold(env::Table table, BytesView key) const {
  for (const uint32_t bit : filter_bits(table, key))
    if ((filter_[bit / 64] >> (bit % 64) & 1) == 0) return false;
  return true;
}

/// The keys of a large transaction come in order.
Memtable::Entries::iterator Memtable::place_of(env::Table table, const Probe& probe) {
  Entries& entries = tables_[static_cast<size_t>(table)];
  const auto& hint = after_last_[static_cast<size_t>(table)];
  const bool fits = hint && (*hint == entries.end() || !Order{}(**hint, probe)) &&
                    (*hint == entries.begin() || Order{}(*std::prev(*hint), probe));
  return fits ? *hint : entries.lower_bound(probe);
}

void Memtable::forget(env::Table table, BytesView key) {
  Entries& entries = tables_[static_cast<size_t>(table)];
  const auto at = place_of(table, Probe{key});
  if (at != entries.end() && at->key() == key) after_last_[static_cast<size_t>(table)] = entries.erase(at);
}

void Memtable::write(env::Table table, BytesView key, std::optional<BytesView> value) {
  DDB_ASSERT(!key.empty());
  DDB_ASSERT(key.size() <= env::table_key_bytes_max);
  Entries& entries = tables_[static_cast<size_t>(table)];
  const Probe probe{key};
  const auto at = place_of(table, probe);
  auto& after_last = after_last_[static_cast<size_t>(table)];
  if (at != entries.end() && at->head_ == probe.head_ && at->key() == key) {
    after_last = std::next(at);
    return set(*at->body_, value);
  }

  char* body = allocate(sizeof(Entry::Body) + key.size());
  char* copy = body + sizeof(Entry::Body);
  std::memcpy(copy, key.data(), key.size());
  Entry entry;
  entry.head_ = probe.head_;
  entry.body_ = new (body) Entry::Body{copy, nullptr, static_cast<uint32_t>(key.size()), 0U, 0U};
  after_last = std::next(entries.insert(at, entry));
  has_long_keys_ = has_long_keys_ || is_long(key);
  bytes_ += entry_bytes;
  for (const uint32_t bit : filter_bits(table, key)) filter_[bit / 64] |= uint64_t{1} << (bit % 64);
  set(*entry.body_, value);
}

/// What is overwritten by something longer stays in the arena, unused, until the memtable goes.
void Memtable::set(Entry::Body& body, std::optional<BytesView> value) {
  if (!value) {
    body.value = nullptr;
    return;
  }
  DDB_ASSERT(value->size() < UINT32_MAX);
  const auto size = static_cast<uint32_t>(value->size());
  if (body.value == nullptr || body.value_capacity < size) {
    body.value = allocate(size);
    body.value_capacity = size;
  }
  value->copy(body.value, size);
  body.value_size = size;
}

char* Memtable::allocate(size_t bytes) {
  bytes_ += bytes;
  bytes = (bytes + alignof(Entry::Body) - 1) / alignof(Entry::Body) * alignof(Entry::Body);
  if (bytes > block_bytes / 4) return blocks_.emplace_back(std::make_unique_for_overwrite<char[]>(bytes)).get();
  if (bytes > free_bytes_) {
    free_ = blocks_.emplace_back(std::make_unique_for_overwrite<char[]>(block_bytes)).get();
    free_bytes_ = block_bytes;
  }
  free_bytes_ -= bytes;
  return std::exchange(free_, free_ + bytes);
}

size_t Memtable::size() const {
  size_t keys = 0;
  for (const Entries& entries : tables_) keys += entries.size();
  return keys;
}

}  // namespace ddb::lmdb
