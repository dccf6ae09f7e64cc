// When a leader moves its range's threshold up, and which piece of garbage goes next (F3, H2, H3, H5).
#pragma once

#include <algorithm>
#include <chrono>
#include <list>
#include <memory>
#include <optional>
#include <vector>

#include "env/byte_pace.hpp"
#include "env/clock.hpp"
#include "env/kv.hpp"
#include "env/state.hpp"
#include "range/data_command.hpp"
#include "range/data_state.hpp"
#include "range/garbage_history.hpp"
#include "replica/machine.hpp"

namespace ddb::range {

/// H5: how many bytes of rows the sweeps of one store may pass that are no garbage.
using SweepPace = env::BytePace;

struct CollectOptions {
  uint32_t piece_max = 1000;             // keys looked at in one go, and versions erased by one entry
  uint64_t piece_bytes = 256 << 10;      // of those keys' rows, about: they may have to come from the disk
  uint64_t small_bytes = 16 << 20;       // H5: a range of up to this size is swept for any garbage
  std::shared_ptr<SweepPace> pace = {};  // the same for all ranges of a store; null: no limit
};

/// A sweep follows each move of the threshold: over what of the range is dropped, which frees most, then over all of it.
class Collector {
 public:
  explicit Collector(const CollectOptions& options) : options_{options} {}

  /// A new leader starts over.
  void reset() {
    left_.clear();
    swept_ = {};
    history_ = {};
  }
  /// To be called at each tick of the leader. May end the sweep under way (H6).
  void observe(const replica::DataRecord& record, const env::KeySpan& range, const replica::Allowance& allowance, Instant now);

  /// There is something that a threshold could let go.
  static bool has_garbage(const replica::DataRecord& record, const env::KeySpan& range, const replica::Allowance& allowance);
  /// The thresholds that the range may have. `level`: MachineHost::level().
  static ThresholdCommand allowed(const env::KeySpan& range, const replica::Allowance& allowance, uint32_t level);
  /// Whether the command raises the threshold of any key of the range.
  static bool raises(const ThresholdCommand& command, const replica::DataRecord& record, const env::KeySpan& range);
  /// H5: enough of it is old enough, or it has waited for long.
  bool is_worth_a_sweep(const replica::DataRecord& record, const env::KeySpan& range, const replica::Allowance& allowance) const;
  /// While it is sweeping. What is dropped has no live rows.
  bool has_its_turn(Instant now) const { return options_.pace == nullptr || left_.front().dropped || options_.pace->admits(now); }
  bool sweeping() const { return !left_.empty(); }

  /// The threshold has moved.
  void begin_sweep(const env::KeySpan& range, const replica::DataRecord& record, const replica::Allowance& allowance);

  /// The next piece with garbage, if there is one in what may be looked at in one go. To be called again once it is applied.
  std::optional<CommandBody> next(env::State& state, const env::KeySpan& range, const replica::DataRecord& record, Instant now);

  /// What next() found to be dropped and clear, since the last call.
  std::vector<env::KeySpan> take_cleared() { return std::exchange(cleared_, {}); }

 private:
  struct Part {
    env::KeySpan span;
    Bytes position;  // in user keys
    std::optional<Timestamp> dropped;
    bool is_amid_extents = false;  // its last piece was erased as a span, and more follows (H6)
  };
  struct Sweep {
    env::KeySpan span{};
    Timestamp since{};    // it may skip keys without a later version (H7); zero: none
    Timestamp through{};  // it leaves no garbage of this time
    uint32_t skipping = 0;  // sweeps in a row that have had `since`, this one included
    proto::Thresholds thresholds{};
  };

  static std::optional<EraseSpanCommand> next_extent(env::State& state, const env::KeySpan& left, Part& part, const replica::DataRecord& record);
  bool is_much(uint64_t garbage, const replica::DataRecord& record) const;
  std::optional<CollectCommand> next_piece(env::State& state, const env::KeySpan& range, const replica::DataRecord& record, Instant now);
  void end_part();

  CollectOptions options_;
  Sweep sweep_;  // under way
  Sweep swept_;  // the last one that has ended
  GarbageHistory history_;
  std::list<Part> left_;  // of the sweep
  std::vector<env::KeySpan> cleared_;
};

}  // namespace ddb::range
