// The first rows of a page in an order (Selection::first).
#pragma once

#include <cstdint>
#include <optional>
#include <tuple>
#include <vector>

#include "codec/selected_row.hpp"

namespace ddb::codec {

class FirstRows {
 public:
  /// The selection outlives this object.
  explicit FirstRows(const Selection& selection) : selection_{selection} {}

  size_t size() const { return first_.size(); }
  size_t bytes() const { return bytes_; }
  /// Keeps the row if it is among the first so far. False: it is damaged.
  bool offer(BytesView key, SelectedRow& row);
  /// Returns the rows in the order of the scan, and starts anew.
  std::vector<env::KeyValue> take();

 private:
  struct Ranked {
    Bytes place;                     // in the order
    std::optional<int64_t> leading;  // the value of its first term, if that is an INTEGER
    uint64_t number = 0;             // in the scan
    env::KeyValue row;

    bool operator<(const Ranked& other) const { return std::tie(place, number) < std::tie(other.place, other.number); }
  };

  const Selection& selection_;
  std::vector<Ranked> first_;  // a heap, with the last of them on top
  uint64_t ranked_ = 0;
  size_t bytes_ = 0;
  Bytes part_;
};

}  // namespace ddb::codec
