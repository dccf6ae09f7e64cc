// The state of a store as the cores see it: four ordered tables, written by applying entries.
#pragma once

#include <algorithm>
#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

#include "base/bytes.hpp"
#include "base/field_list.hpp"
#include "env/fetcher.hpp"

namespace ddb::env {

/// The tables of a store (lmdb/README.md). Numbers are on disk: never reuse.
enum class Table : uint8_t { range = 0, data = 1, lock = 2, txn = 3 };
constexpr int table_count = 4;

/// Longest key of any table: a user key whose bytes are all escaped, its end mark and a version (mvcc/key.hpp).
constexpr size_t table_key_bytes_max = (128 << 10) + 10;

/// What a key of table `data` ends in: the inverted timestamp. But for it, no key there is a prefix of another.
constexpr size_t version_bytes = 8;

/// Refers to the bytes of its WriteBatch, or to those that it was decoded from.
struct StateOp {
  Table table;
  BytesView key;
  std::optional<BytesView> value;  // nullopt: erase

  bool operator==(const StateOp&) const = default;
  static constexpr auto fields() { return FieldList<&StateOp::table, &StateOp::key, &StateOp::value>{}; }
};

/// Keys of one table in [start, end); an empty end means no bound.
struct TableSpan {
  Table table;
  Bytes start;
  Bytes end;

  bool operator==(const TableSpan&) const = default;
  static constexpr auto fields() { return FieldList<&TableSpan::table, &TableSpan::start, &TableSpan::end>{}; }
};

/// The beginning of a span of table `data`, with estimates of what it holds.
struct Extent {
  Bytes end{};  // above the span's start; the span's own end if this is all of it
  uint64_t rows = 0;
  uint64_t bytes = 0;  // of keys and values
};

/// Writes that become visible together, in order. It copies keys and values into a few blocks: a load would otherwise spend a seventh of its
/// time in the allocator.
class WriteBatch {
 public:
  WriteBatch() = default;
  WriteBatch(WriteBatch&&) = default;
  WriteBatch& operator=(WriteBatch&&) = default;

  void put(Table table, BytesView key, BytesView value) { ops_.push_back({table, keep(key), keep(value)}); }
  void erase(Table table, BytesView key) { ops_.push_back({table, keep(key), std::nullopt}); }
  /// Erases all that the state has in the span, before any of ops(). Only if State::has_runs() of its table.
  void erase_span(TableSpan span) { erased_spans_.push_back(std::move(span)); }
  /// Of another batch.
  void append(const std::vector<StateOp>& ops) {
    for (const StateOp& op : ops) op.value ? put(op.table, op.key, *op.value) : erase(op.table, op.key);
  }
  /// So many more are about to come.
  void expect(size_t ops) { ops_.reserve(ops_.size() + ops); }
  const std::vector<StateOp>& ops() const { return ops_; }
  const std::vector<TableSpan>& erased_spans() const { return erased_spans_; }

 private:
  static constexpr size_t block_bytes_min = 512;
  static constexpr size_t block_bytes_max = 64 << 10;

  BytesView keep(BytesView bytes) {
    if (blocks_.empty() || blocks_.back().capacity() - blocks_.back().size() < bytes.size()) add_block(bytes.size());
    Bytes& block = blocks_.back();
    const char* const at = block.data() + block.size();
    block.append(bytes);
    return {at, bytes.size()};
  }
  [[gnu::noinline]] void add_block(size_t bytes) {
    const size_t usual = blocks_.empty() ? block_bytes_min : std::min(2 * blocks_.back().capacity(), block_bytes_max);
    blocks_.emplace_back().reserve(std::max(bytes, usual));
  }

  std::vector<StateOp> ops_;
  std::vector<TableSpan> erased_spans_;
  std::vector<Bytes> blocks_;  // none grows beyond its capacity, so its bytes never move
};

/// Walks one table in key order, over overlay generations and snapshot as one (A3): newest wins,
/// deletions hide. Valid until the next State::apply or the next flush switch.
class Cursor {
 public:
  virtual ~Cursor() = default;
  virtual bool seek(BytesView key) = 0;         // first key >= `key`
  virtual bool seek_before(BytesView key) = 0;  // last key < `key`
  /// Of table `data`: true when the first key >= `key` is a version of the same user key. Else the cursor is of no
  /// use until it seeks again. Cheaper than seek(): what was written lately is not searched for what it never held.
  virtual bool seek_version(BytesView key) {
    return seek(key) && this->key().size() == key.size() &&
           this->key().starts_with(key.substr(0, key.size() - version_bytes));
  }
  virtual bool next() = 0;
  virtual bool prev() = 0;
  virtual bool valid() const = 0;
  virtual BytesView key() const = 0;    // until the cursor moves
  virtual BytesView value() const = 0;  // until the cursor moves
  /// Of table `data`: as seek(), but may pass user keys that have no version above the timestamp. Runs know that without a read.
  virtual bool seek_newer(BytesView key, uint64_t /*timestamp*/) { return seek(key); }
};

/// All that has been applied so far. One thread: the core's.
/// A storage failure below (damage, I/O) stops the store; callers never see it.
class State {
 public:
  virtual ~State() = default;
  /// Valid until the next apply or flush switch.
  virtual std::optional<BytesView> get(Table table, BytesView key) = 0;
  /// On its way up it finds nothing at or above `end` (empty: no bound). Whoever needs only what is below should say so: what was
  /// erased since the last flush has to be passed one by one, up to the next key that is there.
  virtual std::unique_ptr<Cursor> cursor(Table table, BytesView end = {}) = 0;
  virtual void apply(const WriteBatch& batch) = 0;
  /// Whether the table is in sorted runs; replicas may differ in this. Then it takes WriteBatch::erase_span(), and a lookup reads
  /// much less than a seek.
  virtual bool has_runs(Table) const { return false; }
  /// Measures the first few megabytes of [start, end) of table `data`. nullopt: it would have to read the rows.
  virtual std::optional<Extent> first_extent(BytesView /*start*/, BytesView /*end*/) { return std::nullopt; }

  /// Null: all reads wait for the disk.
  Fetcher* fetcher() const { return fetcher_; }
  void set_fetcher(Fetcher* fetcher) { fetcher_ = fetcher; }
  /// Reads of the attempt under way that found nothing because they would have waited for the disk (env/disk_wait.hpp).
  uint32_t misses() const { return fetcher_ != nullptr ? fetcher_->misses() : 0; }

 private:
  Fetcher* fetcher_ = nullptr;
};

}  // namespace ddb::env
