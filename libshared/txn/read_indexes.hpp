// The read indexes that leaders have given a transaction, with which any replica answers the rest of its scans (F15).
#pragma once

#include <optional>
#include <vector>

#include "env/span.hpp"
#include "proto/range.hpp"

namespace ddb::txn {

class ReadIndexes {
 public:
  static constexpr size_t kept_max = 32;  // of more, the oldest is forgotten, and its leader is asked again

  void add(env::KeySpan span, Timestamp ts, proto::ReadIndex index) {
    if (given_.size() == kept_max) given_.erase(given_.begin());
    given_.push_back({std::move(span), ts, index});
  }

  /// The latest one that holds for all of `span` at `ts`.
  std::optional<proto::ReadIndex> find(const env::KeySpan& span, Timestamp ts) const {
    for (auto one = given_.rbegin(); one != given_.rend(); ++one) {
      if (one->ts == ts && env::contains(one->span, span)) return one->index;
    }
    return std::nullopt;
  }

 private:
  struct Given {
    env::KeySpan span;
    Timestamp ts;
    proto::ReadIndex index;
  };
  std::vector<Given> given_;
};

}  // namespace ddb::txn
