#include "lmdb/growth.hpp"

#include <algorithm>

#include "lmdb/long_rows.hpp"

namespace ddb::lmdb {

namespace {

/// Adds up what rows do to their leaves. The rows come in the order of their keys.
class LeafTally {
 public:
  explicit LeafTally(uint64_t page_bytes)
      : page_{static_cast<int64_t>(page_bytes)}, capacity_{page_ - int64_t{page_header_bytes}} {}

  /// The following rows belong into `leaf`. Null: there is none yet.
  void enter(const char* leaf) {
    if (leaf == leaf_) return;
    leave();
    leaf_ = leaf;
    if (leaf == nullptr) return;
    const BytesView page{leaf, page_header_bytes};
    used_ = capacity_ - (load<uint16_t>(page, 14) - load<uint16_t>(page, 12));
  }

  void put(BytesView key, BytesView value) {
    const Row row = row_of(key, value);
    change_ += row.in_leaf;
    packed_ += capacity_ / std::max<int64_t>(capacity_ / row.in_leaf, 1);
    grow(row.pages);
  }

  void erase(BytesView key, BytesView value) {
    const Row row = row_of(key, value);
    change_ -= row.in_leaf;
    packed_ -= row.in_leaf;
    grow(-row.pages);
  }

  Growth finish() {
    leave();
    return growth_;
  }

 private:
  struct Row {
    int64_t in_leaf;  // bytes
    int64_t pages;    // of a value that is too long for a leaf
  };

  Row row_of(BytesView key, BytesView value) const {
    const auto node = static_cast<int64_t>(2 + node_header_bytes + key.size());
    const auto size = static_cast<int64_t>(value.size());
    if (2 * (node + size) <= capacity_) return {node + size + (node + size) % 2, 0};
    return {node + int64_t{sizeof(uint64_t)}, (int64_t{page_header_bytes} + size + page_ - 1) / page_};
  }

  /// A leaf is split in the middle, so its halves have room for about half a leaf more before either is split again.
  void leave() {
    if (used_ + change_ > capacity_) grow(1 + (packed_ + capacity_ / 2) / capacity_);
    if (used_ + change_ <= 0) grow(-1);
    // Leaves that are less than a quarter full are merged, and a transaction reuses the copies that it has made itself.
    if (leaf_ != nullptr) growth_.copied += static_cast<uint64_t>(std::clamp<int64_t>(3 * (used_ + change_), 0, page_));
    used_ = capacity_;
    change_ = packed_ = 0;
  }

  void grow(int64_t pages) {
    net_ += pages * page_;
    if (pages > 0) growth_.added += static_cast<uint64_t>(pages * page_);
    if (net_ > 0) growth_.peak = std::max(growth_.peak, static_cast<uint64_t>(net_));
  }

  const int64_t page_;
  const int64_t capacity_;  // of a leaf, for rows
  const char* leaf_ = nullptr;
  int64_t used_ = capacity_;  // of this leaf, before the flush
  int64_t change_ = 0;        // of that
  int64_t packed_ = 0;        // the same, with what new rows leave empty in pages of their own
  int64_t net_ = 0;
  Growth growth_;
};

}  // namespace

Growth estimate_growth(const ReadTxn& state, const Memtable& memtable, uint64_t page_bytes) {
  LeafTally tally{page_bytes};
  for (const env::Table table : {env::Table::data, env::Table::lock, env::Table::txn, env::Table::range}) {
    PageCursor old = state.cursor(Environment::table(table));
    for (const Memtable::Entry& entry : memtable.table(table)) {
      // Long keys are in other trees, where they take about as much.
      const bool is_there = !is_long(entry.key()) && old.seek(entry.key()) && old.key() == entry.key();
      if (!is_there && entry.erased()) continue;
      tally.enter(old.leaf());
      if (is_there) tally.erase(old.key(), old.value());
      if (!entry.erased()) tally.put(entry.key(), entry.value());
    }
    tally.enter(nullptr);
  }
  return tally.finish();
}

}  // namespace ddb::lmdb
