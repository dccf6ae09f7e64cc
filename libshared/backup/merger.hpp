// Joins the small files of `follow` into larger ones, without decoding them.
#pragma once

#include <atomic>

#include "backup/connection.hpp"
#include "backup/storage.hpp"

namespace ddb::backup {

/// For the holder of the lock of increments. Where a merge fails the small files stay, and do as well.
class Merger {
 public:
  /// So many files become one.
  static constexpr size_t files_max = 150;

  Merger(Connection& connection, Storage& storage) : storage_{storage}, aside_{connection} {}

  /// Takes each file that was published, and merges when it is time. In a bucket that goes on beside the next increments (J27).
  void add(const Part& part);
  /// The next file does not follow those before.
  void clear() { small_.clear(); }
  /// While it is true, a listing may miss a file under both of its names.
  bool is_merging() const { return is_merging_; }

 private:
  Result<void> merge(const Parts& parts);

  Storage& storage_;
  Parts small_;  // one after the other
  std::atomic<bool> is_merging_ = false;
  Aside aside_;
};

}  // namespace ddb::backup
