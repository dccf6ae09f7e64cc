// The reads that P12 validates, in the order in which they were made, so that ROLLBACK TO can undo them (K7).
#pragma once

#include <cstdint>
#include <set>
#include <utility>
#include <vector>

#include "txn/span_set.hpp"

namespace ddb::txn {

/// A `step` orders the calls for forget_after(), and never falls.
class ValidatedReads {
 public:
  struct Entry {
    SpanSet spans;
    uint32_t step = 0;
    Timestamp since{};  // zero: its statement is under way
  };

  /// After `spans_max` spans, the further ones of a statement share one entry, and are only undone together.
  explicit ValidatedReads(size_t spans_max) : spans_max_{spans_max} {}

  /// The span must be unchanged at the commit.
  void add(env::KeySpan span, uint32_t step);
  /// The row only has to exist at the commit. False: there are too many of these, so the caller has to validate the whole row.
  bool add_existing(const Bytes& key, uint32_t step);
  /// The statement is over, and has read at this timestamp.
  void end_statement(Timestamp read_ts);
  /// The statement runs again, so its spans do not count.
  void repeat_statement();
  void forget_after(uint32_t step);

  /// Removes the spans, and returns them.
  std::vector<Entry> take();
  const std::set<Bytes>& existing() const { return existing_; }

 private:
  const size_t spans_max_;
  std::vector<Entry> entries_;
  size_t ended_ = 0;  // so many entries belong to statements that are over
  std::set<Bytes> existing_;
  std::vector<std::pair<uint32_t, std::set<Bytes>::const_iterator>> existing_steps_;
};

}  // namespace ddb::txn
