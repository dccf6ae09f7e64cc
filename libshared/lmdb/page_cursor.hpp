// Walks a tree of one snapshot, every page of it compared with its checksum on the way (lmdb/pages.hpp).
#pragma once

#include <array>
#include <cstdint>
#include <utility>

#include "lmdb/page_format.hpp"

namespace ddb::lmdb {

class BranchCache;
class Pages;

/// What is read and verified of a value with pages of its own when a cursor comes to it. LMDB needs the header to free it.
enum class LongValues : uint8_t { whole, header, nothing };

/// Keys and values are those of the map: valid while the snapshot is pinned. A damaged page looks like the end, and is then named by
/// damaged().
class PageCursor {
 public:
  /// `branches`: of the same snapshot; null: each page is verified each time.
  PageCursor(const Pages& pages, const Tree& tree, BranchCache* branches = nullptr)
      : pages_{pages}, branches_{branches}, tree_{tree} {}
  /// For values that have checksums of their own.
  void verify(LongValues what) { verified_ = what; }

  bool seek(BytesView key);  // first key >= `key`
  bool first() { return start() && settle(0, tree_.root, false); }
  bool last() { return start() && settle(0, tree_.root, true); }
  bool next();
  bool prev() { return step(true, true); }

  /// Of the page that the last seek() found, and of its parents: those that LMDB may merge them with.
  bool check_neighbours();
  /// The leaf that the last move ended at; nullptr: none. Tells one from another.
  const char* leaf() const { return placed_ ? path_[tree_.depth - 1U].page.data() : nullptr; }

  bool valid() const { return valid_; }
  BytesView key() const { return node_.key; }
  BytesView value() const { return node_.value; }

  /// Number of the page that ended the last move; zero: none.
  uint64_t damaged() const { return damaged_; }
  /// What hangs on it: keys in [low, high). An empty `high` means no bound.
  std::pair<Bytes, Bytes> lost() const;

 private:
  struct Level {
    BytesView page;
    size_t index;
    size_t nodes;
  };
  /// Pages of one kind that next() and prev() have come to, and for how many of them the disk has been asked.
  struct Passed {
    size_t pages = 0;
    size_t asked = 1;  // one more may be all that is wanted
  };
  static constexpr size_t levels_max = 16;  // of keys of 511 bytes, more than any disk holds

  bool is_leaf(size_t level) const { return level + 1 == tree_.depth; }
  PageNode node_of(size_t level) const { return node_at(path_[level].page, is_leaf(level), path_[level].index); }
  bool start();
  bool enter(size_t level, uint64_t number);
  bool settle(size_t level, uint64_t number, bool at_end, bool scans = false);
  bool step(bool back, bool scans = false);
  void read_ahead(size_t level, bool back);
  bool take();
  bool take_long();
  bool lose(size_t level, uint64_t number);
  bool is_here(BytesView key) const;
  size_t lower_bound(const Level& level, bool leaf, size_t from, BytesView key) const;

  const Pages& pages_;
  BranchCache* branches_;
  Tree tree_;
  std::array<Level, levels_max> path_;  // as far as the tree is deep, once `placed_`
  PageNode node_;
  const char* checked_ = nullptr;    // leaf whose neighbours are sound
  BytesView before_;                 // the last key before the leaf, if the last seek() came by it; else empty
  const char* next_leaf_ = nullptr;  // where next() is likely to go on; only a hint for the processor's cache
  Passed leaves_;
  Passed long_values_;
  LongValues verified_ = LongValues::whole;
  bool placed_ = false;
  bool valid_ = false;
  bool has_met_long_ = false;  // a value with pages of its own: from then on each step may have to read ahead
  size_t damaged_level_ = 0;
  uint64_t damaged_ = 0;
};

}  // namespace ddb::lmdb
