// What a transaction at read committed rests on, by the time that it was read at (P13).
#pragma once

#include <cstddef>
#include <map>
#include <optional>
#include <vector>

#include "env/kv.hpp"
#include "txn/span_set.hpp"

namespace ddb::txn {

/// A key that is kept, with the marks next to it that others must not have written.
env::KeySpan kept_span(const Bytes& key, bool alone);

class Statements {
 public:
  /// Of the statement under way: as env::KvTxn::keep(). `step` orders the calls for forget_after().
  void keep(const Bytes& key, bool alone, uint32_t step) { kept_.push_back({.key = key, .alone = alone, .step = step}); }
  void forget_after(uint32_t step);
  /// The statement is over, and has read at this time.
  void end(Timestamp read_ts);
  /// It is run again, and keeps nothing yet.
  void repeat() { kept_.resize(ended_); }

  /// The span must be unchanged since then.
  void add(env::KeySpan span, Timestamp since);
  /// At the commit, once: marks at the rows that all have kept. One that is written needs none, for whoever has kept it finds the new version.
  void add_locks(std::vector<env::Write>& writes);
  /// Writes count as read, those that were.
  void add(const std::vector<env::Write>& writes);

  /// What was read at one time: in order, and disjoint.
  struct Part {
    Timestamp since;
    std::vector<env::KeySpan> spans;
  };
  /// The oldest one that is later than this; nullopt: there is none.
  std::optional<Part> after(Timestamp time);
  /// All of it is known to be so still.
  void join(Timestamp now);

 private:
  // Written keys are many, and a span that joins two would be changed by who has nothing to do with either.
  static constexpr size_t spans_max = 1 << 20;

  struct Kept {
    Bytes key;
    bool alone = false;
    uint32_t step = 0;
    Timestamp since{};  // zero: its statement is under way
  };

  std::map<Timestamp, SpanSet> by_time_;
  std::vector<Kept> kept_;  // oldest first
  size_t ended_ = 0;        // so many of them are of statements that are over
};

}  // namespace ddb::txn
