// What a MergeCursor merges: a memtable, a layer, or the tree.
#pragma once

#include <memory>
#include <utility>

#include "base/result.hpp"
#include "runs/entry.hpp"

namespace ddb::runs {

/// Asks for the versions of one row from `key` on, with timestamps in [oldest, newest].
struct Probe {
  BytesView key;
  uint64_t hash;  // of the stem
  uint64_t oldest;
  uint64_t newest;
};

/// A cursor over entries, tombstones included. After a failure it is invalid, and has an error to be taken.
class Source {
 public:
  virtual ~Source() = default;

  virtual void seek(BytesView key) = 0;         // to the first key >= `key`
  virtual void seek_before(BytesView key) = 0;  // to the last key < `key`, which is not empty
  virtual void next() = 0;                      // only after seek() or next()
  virtual void prev() = 0;                      // only after seek_before() or prev()
  /// As seek(), but may pass entries whose timestamps are not above the given one. Only a seek may follow.
  virtual void seek_newer(BytesView key, uint64_t /*timestamp*/) { seek(key); }
  /// False if it has no such version, or has failed. Cheaper than a seek.
  virtual bool may_hold(const Probe&) { return true; }
  /// Many more steps are likely to follow.
  virtual void expect_scan() {}

  bool valid() const { return !entry_.key.empty(); }
  /// Valid until the source moves.
  const Entry& entry() const { return entry_; }
  /// Null unless it has failed since the last call.
  std::unique_ptr<Error> take_error() { return std::move(error_); }

 protected:
  /// An empty key: there is no entry.
  void stand_at(const Entry& entry) { entry_ = entry; }
  void fail_with(const Error& error) {
    entry_ = {};
    error_ = std::make_unique<Error>(error);
  }

 private:
  Entry entry_;
  std::unique_ptr<Error> error_;
};

}  // namespace ddb::runs
