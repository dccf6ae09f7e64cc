// Lets a sort parse each value once, although SQLite passes the texts to a collation in each comparison.
#pragma once

#include <compare>
#include <cstdint>
#include <memory>
#include <string_view>

#include "codec/key.hpp"

namespace ddb::pg {

/// The keys of all orders share one memo of 8 MB in each thread. SQLite merges neighbouring runs, so a sort of more than that computes
/// keys again only in its last passes. Statements and their plans stay as they are. Not thread-safe.
class MemoizedOrder {
 public:
  explicit MemoizedOrder(std::unique_ptr<const codec::TextOrder> order);

  std::strong_ordering compare(std::string_view a, std::string_view b) const;
  /// Call it when the order has changed.
  void forget_keys();

 private:
  Bytes key(std::string_view text) const;

  std::unique_ptr<const codec::TextOrder> order_;
  uint64_t number_ = 0;  // in the memos; never reused
};

}  // namespace ddb::pg
