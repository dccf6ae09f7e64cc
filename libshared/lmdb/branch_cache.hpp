// Verified copies of the branch pages of one snapshot.
//
// Every lookup passes the same few branches, and their checksums would be a third of its work. To remember that a mapped page was verified
// is not enough: the kernel may drop it, and read it again from a disk that has damaged it since.
#pragma once

#include <cstdint>
#include <optional>
#include <unordered_map>

#include "base/bytes.hpp"
#include "lmdb/pages.hpp"

namespace ddb::lmdb {

/// Keeps the pages that are read first, which include the upper levels. It evicts none, because cursors point into them. One thread.
class BranchCache {
 public:
  static constexpr size_t bytes_max = 1 << 20;

  /// As Pages::read(). The page is valid until clear().
  std::optional<BytesView> read(const Pages& pages, uint64_t number) {
    if (const auto found = copies_.find(number); found != copies_.end()) return found->second;
    const auto page = pages.read(number, branch_page);
    if (!page || (copies_.size() + 1) * page->size() > bytes_max) return page;
    return copies_.emplace(number, *page).first->second;
  }

  /// Call when the snapshot changes: LMDB uses the numbers of pages again.
  void clear() { copies_.clear(); }

 private:
  std::unordered_map<uint64_t, Bytes> copies_;  // by number
};

}  // namespace ddb::lmdb
