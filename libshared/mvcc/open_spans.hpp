// Spans that were read as of now (P20), until a timestamp that was asked for after the read can become their floor.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <vector>

#include "env/kv.hpp"

namespace ddb::mvcc {

/// Of bounded size: where it forgets, more keys are open, never fewer.
class OpenSpans {
 public:
  /// `question`: the number of the next request for a timestamp. It never falls.
  void add(env::KeySpan span, uint64_t question);
  bool contains(BytesView key) const;
  /// Removes and returns the spans that wait for this question, or an earlier one.
  std::vector<env::KeySpan> close(uint64_t question);
  bool empty() const { return generations_.empty(); }

 private:
  struct Generation {
    uint64_t question = 0;
    std::map<Bytes, Bytes, std::less<>> ends{};  // of disjoint spans, by their starts
  };

  std::vector<Generation> generations_;  // oldest first
};

}  // namespace ddb::mvcc
