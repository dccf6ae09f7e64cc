// An ordered set of range ids, for changes on the path of each request.
#pragma once

#include <algorithm>
#include <bit>
#include <cstddef>
#include <cstdint>
#include <utility>
#include <vector>

#include "base/ids.hpp"

namespace ddb::replica {

/// A sparse bitmap. Ids come from a counter, so thousands fit into a few cache lines. No id is zero.
/// Iterators stay valid through all changes.
class RangeSet {
 public:
  struct Iterator {
    using value_type = RangeId;
    using difference_type = std::ptrdiff_t;

    const RangeSet* set = nullptr;
    RangeId range{};

    RangeId operator*() const { return range; }
    Iterator& operator++() { return *this = {set, set->after(range)}; }
    Iterator operator++(int) { return std::exchange(*this, {set, set->after(range)}); }
    bool operator==(const Iterator&) const = default;
  };

  void insert(RangeId range) {
    auto word = words_.begin() + place_of(range);
    if (word == words_.end() || word->number != range.value / 64) word = words_.insert(word, {range.value / 64, 0});
    size_ += (word->bits & bit_of(range)) == 0 ? 1 : 0;
    word->bits |= bit_of(range);
  }
  void erase(RangeId range) {
    const auto word = words_.begin() + place_of(range);
    if (word == words_.end() || word->number != range.value / 64 || (word->bits & bit_of(range)) == 0) return;
    --size_;
    word->bits &= ~bit_of(range);
    if (word->bits == 0) words_.erase(word);
  }
  /// The lowest id above this one; zero: there is none.
  RangeId after(RangeId range) const {
    for (auto word = words_.begin() + place_of(range); word != words_.end(); ++word) {
      const uint64_t above = word->number == range.value / 64 ? word->bits & ~(2 * bit_of(range) - 1) : word->bits;
      if (above != 0) return RangeId{word->number * 64 + static_cast<uint64_t>(std::countr_zero(above))};
    }
    return {};
  }
  /// The same, but the lowest id follows the highest.
  RangeId next_in_turn(RangeId range) const {
    const RangeId next = after(range);
    return next ? next : after({});
  }

  size_t size() const { return size_; }
  bool empty() const { return size_ == 0; }
  Iterator begin() const { return {this, after({})}; }
  Iterator end() const { return {this, {}}; }

 private:
  struct Word {
    uint64_t number;  // of its ids, divided by 64
    uint64_t bits;    // never zero
  };

  static uint64_t bit_of(RangeId range) { return uint64_t{1} << range.value % 64; }
  /// Where the word of the range is, or would be added.
  std::ptrdiff_t place_of(RangeId range) const {
    return std::ranges::lower_bound(words_, range.value / 64, {}, &Word::number) - words_.begin();
  }

  std::vector<Word> words_;  // by number
  size_t size_ = 0;
};

}  // namespace ddb::replica
