#include "lmdb/memtable.hpp"

#include <algorithm>
#include <bit>
#include <cstring>
#include <functional>
#include <iterator>
#include <utility>

#include "base/append.hpp"
#include "base/assert.hpp"
#include "env/span.hpp"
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

/// The eight bytes from `at` on as a number that orders as they do, with zeros behind the end of the key.
uint64_t word_at(BytesView key, size_t at) {
  uint64_t word = 0;
  if (at + sizeof word <= key.size()) {
    std::memcpy(&word, key.data() + at, sizeof word);
    return std::endian::native == std::endian::little ? std::byteswap(word) : word;
  }
  for (size_t i = 0; at + i < key.size(); ++i) word |= uint64_t{static_cast<uint8_t>(key[at + i])} << (56 - 8 * i);
  return word;
}

}  // namespace

Memtable::Probe::Probe(BytesView key) : head_{word_at(key, 0), word_at(key, sizeof(uint64_t))}, key_{key} {}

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
  if (at == entries.end() || at->key() != key) return;
  forgotten_bytes_ += entry_bytes + sizeof(Entry::Body) + key.size() + at->body_->value_capacity;
  after_last_[static_cast<size_t>(table)] = entries.erase(at);
}

void Memtable::erase_span(env::KeySpan span) {
  if (env::is_empty(span)) return;
  constexpr auto data = static_cast<size_t>(env::Table::data);
  Entries& entries = tables_[data];
  after_last_[data] = entries.erase(entries.lower_bound(Probe{span.start}),
                                    span.end.empty() ? entries.end() : entries.lower_bound(Probe{span.end}));
  bytes_ += entry_bytes + span.start.size() + span.end.size();
  erased_spans_.add(std::move(span));
}

void Memtable::write(env::Table table, BytesView key, std::optional<BytesView> value) {
  DDB_ASSERT(!key.empty());
  DDB_ASSERT(key.size() <= env::table_key_bytes_max);
  Entries& entries = tables_[static_cast<size_t>(table)];
  const auto bits = filter_bits(table, key);
  for (const uint32_t bit : bits) __builtin_prefetch(&filter_[bit / 64]);
  // The entry is made first, so that the tree is searched once. It is mostly new, and behind the last one.
  const size_t size = sizeof(Entry::Body) + key.size();
  char* const body = room_for(size);
  copy_to(body + sizeof(Entry::Body), key);
  Entry entry;
  entry.head_ = {word_at(key, 0), word_at(key, sizeof(uint64_t))};
  entry.body_ = new (body) Entry::Body{body + sizeof(Entry::Body), nullptr, static_cast<uint32_t>(key.size()), 0U, 0U};
  auto& after_last = after_last_[static_cast<size_t>(table)];
  const auto at = after_last ? entries.insert(*after_last, entry) : entries.insert(entry).first;
  after_last = std::next(at);
  if (at->body_ != entry.body_) return set(*at->body_, value);

  take(size);
  has_long_keys_ = has_long_keys_ || is_long(key);
  bytes_ += entry_bytes;
  for (const uint32_t bit : bits) filter_[bit / 64] |= uint64_t{1} << (bit % 64);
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
  copy_to(body.value, *value);
  body.value_size = size;
}

char* Memtable::allocate(size_t bytes) {
  if (bytes > block_bytes / 4) {
    bytes_ += bytes;
    return blocks_.emplace_back(std::make_unique_for_overwrite<char[]>(bytes)).get();
  }
  char* const at = room_for(bytes);
  take(bytes);
  return at;
}

char* Memtable::room_for(size_t bytes) {
  static_assert(sizeof(Entry::Body) + env::table_key_bytes_max <= block_bytes);
  if (free_ == nullptr || bytes > free_bytes_) {
    free_ = blocks_.emplace_back(std::make_unique_for_overwrite<char[]>(block_bytes)).get();
    free_bytes_ = block_bytes;
  }
  return free_;
}

void Memtable::take(size_t bytes) {
  bytes_ += bytes;
  bytes = (bytes + alignof(Entry::Body) - 1) / alignof(Entry::Body) * alignof(Entry::Body);
  free_bytes_ -= bytes;
  free_ += bytes;
}

size_t Memtable::size() const {
  size_t keys = 0;
  for (const Entries& entries : tables_) keys += entries.size();
  return keys;
}

}  // namespace ddb::lmdb
