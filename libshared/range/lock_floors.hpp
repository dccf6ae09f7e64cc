// For each row, the highest timestamp at which a commit has proven a lock on it (K22). In the leader's memory.
#pragma once

#include <array>
#include <cstddef>
#include <unordered_map>

#include "base/bytes.hpp"
#include "base/ids.hpp"
#include "env/kv.hpp"

namespace ddb::range {

/// K5.
inline bool modes_conflict(env::LockMode one, env::LockMode other) { return static_cast<int>(one) + static_cast<int>(other) > 4; }

/// A timestamp for each mode but `none`, at mode_index().
using ModeFloors = std::array<Timestamp, 4>;
inline size_t mode_index(env::LockMode mode) { return static_cast<size_t>(mode) - 1; }

/// Its size is bounded. For a row that it has forgotten it answers too high, never too low. Unlike mvcc::TimestampCache it keeps
/// recent rows apart, because a floor that is too high can fail a commit.
class LockFloors {
 public:
  static constexpr size_t generation_rows = 2'048;  // it ages by itself after so many

  /// Other leaders may have accepted any proof up to `ts`.
  void raise_all(Timestamp ts);
  /// Records the proof of a lock in this mode.
  void raise(BytesView key, env::LockMode mode, Timestamp ts);
  /// For each mode, the highest timestamp of a proof that conflicts with it.
  ModeFloors of(BytesView key) const;
  /// True if a floor of the row is above the timestamp of raise_all().
  bool has_risen(BytesView key) const { return of(key).back() > all_; }
  /// Forgets the rows that were there at the last call.
  void age();
  /// Of the heap, about.
  size_t bytes() const { return (old_.rows.size() + young_.rows.size()) * 2 * sizeof(ModeFloors); }

 private:
  struct Generation {
    std::unordered_map<size_t, ModeFloors> rows;  // by the hash of the key; never iterated
    ModeFloors highest{};
  };

  Timestamp all_;
  ModeFloors forgotten_{};
  Generation old_;
  Generation young_;
};

}  // namespace ddb::range
