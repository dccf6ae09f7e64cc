// Takes a shrink from the request to its end, a step at a time (A12).
//
//   idle --request()--> copying --has all--> replacing --> closing the old state --> idle
//                          '--an error, or no room: the copy is removed--> idle
#pragma once

#include <functional>
#include <memory>
#include <mutex>
#include <string>

#include "lmdb/engine.hpp"
#include "lmdb/state_copy.hpp"

namespace ddb::lmdb {

/// Flusher's, but for request() and status(), which any thread may call.
class Shrinker {
 public:
  Shrinker(std::string directory, const StoreOptions& options, env::FileSystem& files)
      : directory_{std::move(directory)}, map_bytes_{options.map_bytes}, step_bytes_{options.shrink_step_bytes}, files_{files} {}

  void request();
  ShrinkStatus status() const;

  /// Between flushes. `reserve`: bytes of the disk that have to stay free. True: the copy has all rows, call replace() now.
  bool step(const Environment& state, uint64_t reserve);
  /// Puts the copy in the place of `state`, which nobody may write meanwhile, and opens it as that. Or gives up, and `state` stays.
  /// io: `state` may have lost its name, so the store has to stop.
  Result<void> replace(std::shared_ptr<Environment>& state, const StoreRecord& record);

  /// A flush has written this memtable to the state.
  void follow(const Memtable& flushed);
  /// A flush or a merge has added pieces of runs to the state, and erased those with these keys.
  void follow_pieces(size_t added_bytes, std::span<const Bytes> erased);
  /// The log or a flush needs the space of the copy.
  void make_way();

 private:
  Result<bool> extend(const Environment& state, uint64_t reserve);
  void close_old_state();
  void end(std::optional<Error> failure);

  const std::string directory_;
  const uint64_t map_bytes_;
  const size_t step_bytes_;
  env::FileSystem& files_;
  std::unique_ptr<StateCopy> copy_;
  size_t owed_bytes_ = 0;                   // to be copied besides the next step's own
  std::shared_ptr<Environment> old_state_;  // until its last reader has ended
  mutable std::mutex mutex_;
  ShrinkStatus status_;  // under mutex_
};

}  // namespace ddb::lmdb
