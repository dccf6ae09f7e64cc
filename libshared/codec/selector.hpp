// Applies a Selection to the rows of one page.
#pragma once

#include <cstdint>
#include <optional>
#include <tuple>
#include <vector>

#include "codec/groups.hpp"
#include "codec/selection.hpp"

namespace ddb::codec {

/// The hash of the key begins with `level` zero bits. Gateways and nodes must agree on it: never change.
bool is_sampled(BytesView key, uint32_t level);

class Selector {
 public:
  /// bad_data: not a Selection, or one that refers to what it does not have.
  static Result<Selector> open(BytesView selection);
  static Result<Selector> open(Selection selection);

  /// What of a row is given out: nullopt: nothing. Until the next call. bad_data: the row is damaged.
  Result<std::optional<BytesView>> take(BytesView key, BytesView row);

  /// take() gives out nothing, but take_gathered() does: groups, or the first rows.
  bool gathers() const { return !selection_.totals.empty() || selection_.first > 0; }
  /// Every row is given out, with these cells.
  bool only_projects() const {
    return selection_.cells && selection_.condition.empty() && selection_.sample_level == 0 && !gathers();
  }
  /// False: take() does not look at the key.
  bool reads_keys() const { return reads_keys_; }
  size_t gathered() const { return groups_.size() + first_.size(); }
  size_t gathered_bytes() const { return groups_.bytes() + first_bytes_; }  // about what take_gathered() gives out
  /// What the rows so far come to; it starts anew then.
  std::vector<env::KeyValue> take_gathered();

 private:
  enum class Truth : uint8_t { no, yes, unknown };
  struct Ranked {
    Bytes place;                     // in the order
    std::optional<int64_t> leading;  // the value of its first term, if that is an INTEGER
    uint64_t number = 0;             // in the scan
    env::KeyValue row;

    bool operator<(const Ranked& other) const { return std::tie(place, number) < std::tie(other.place, other.number); }
  };

  explicit Selector(Selection selection)
      : selection_{std::move(selection)}, groups_{selection_.totals, selection_.group_by.size()} {}
  Result<void> prepare();
  Result<void> check_condition() const;
  Result<void> open_row(BytesView key, BytesView row);
  Result<void> read(uint32_t column, ValueView& value);
  Result<void> read_key(uint32_t part, ValueView& value);
  Result<Truth> condition();
  Result<Truth> compare(size_t step);
  Result<void> rank(BytesView key, BytesView row);
  Result<BytesView> project();
  Result<void> add();

  Selection selection_;
  std::vector<Value> missing_;                    // by column
  std::vector<std::optional<int64_t>> integers_;  // by step: what it compares with, if that is one
  bool reads_keys_ = false;

  // The row at hand.
  BytesView key_;
  Bytes logical_key_;  // of a row in a group
  RowReader row_;
  std::vector<Value> key_values_;  // as far as they were wanted
  std::vector<Truth> stack_;
  Bytes part_;
  Bytes scratch_;
  std::pair<uint32_t, uint64_t> projected_;  // the items and the version in the header that scratch_ begins with
  size_t header_bytes_ = 0;

  Groups groups_;
  std::vector<ValueView> group_values_;
  std::vector<Ranked> first_;  // a heap, with the last of them on top
  uint64_t ranked_ = 0;
  size_t first_bytes_ = 0;
};

}  // namespace ddb::codec
