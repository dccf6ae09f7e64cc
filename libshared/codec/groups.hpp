// The totals of groups of rows (Selection::totals): a range adds rows to them, and a gateway the answers of ranges.
#pragma once

#include <cstdint>
#include <span>
#include <vector>

#include "codec/selection.hpp"

namespace ddb::codec {

class Groups {
 public:
  /// `columns`: how many values make a group.
  Groups(std::vector<SelectAggregate> totals, size_t columns) : totals_{std::move(totals)}, columns_{columns} {}

  size_t size() const { return size_; }
  /// About what take() gives out.
  size_t bytes() const { return bytes_; }

  /// The number of the group with identical values, which is new if there is none.
  size_t find(std::span<const ValueView> values);
  /// For a total of `rows`.
  void count(size_t group, size_t total) { ++tallies_[group * totals_.size() + total].count; }
  /// For any other.
  void add(size_t group, size_t total, const ValueView& value);
  /// Adds a group that take() has given out, of rows that come later in the scan. bad_data: it is of another shape.
  Result<void> merge(const env::KeyValue& answer);

  /// In order of first appearance. It starts anew then.
  std::vector<env::KeyValue> take();

 private:
  struct Tally {
    int64_t count = 0;
    int64_t sum = 0;
    uint64_t magnitude = 0;
    bool inexact = false;
    uint32_t extreme = 0;  // of min and max: its place in extremes_, from 1; zero: no value yet

    void add(int64_t integer, uint64_t its_magnitude);
  };
  struct Extreme {
    Value value;
    Bytes part;  // of a key, which orders it
  };
  struct Slot {
    uint32_t hash = 0;
    uint32_t group = 0;  // from 1; zero: the slot is free
  };

  size_t add_group(std::span<const ValueView> values, uint32_t hash);
  void place(Slot slot);
  void offer(const SelectAggregate& total, Tally& tally, const ValueView& value);
  bool merge_total(size_t group, size_t total, uint32_t& cell);

  std::vector<SelectAggregate> totals_;
  size_t columns_;
  size_t size_ = 0;
  size_t bytes_ = 0;
  std::vector<Value> values_;   // columns_ for each group
  std::vector<Tally> tallies_;  // one for each group and total
  std::vector<Extreme> extremes_;
  std::vector<Slot> slots_;  // open addressing; a power of two, and at most a quarter is used
  RowReader answer_;
  std::vector<ValueView> cells_;
  Bytes part_;
};

}  // namespace ddb::codec
