// Compares rows of one vector, without decoding them where the encoding keeps their order.
#pragma once

#include "batch/vector.hpp"

namespace ddb::batch {

class RowOrder {
 public:
  /// The vector must outlive it.
  RowOrder(const Vector& values, codec::Collation collation)
      : values_{&values},
        integers_{values.type != Type::decimal || collation == codec::Collation::decimal ? values.integers.get() : nullptr},
        reals_{values.reals.get()},
        collation_{collation} {}

  /// Returns -1, 0 or 1. Neither row may be NULL.
  int operator()(uint32_t a, uint32_t b) const {
    if (integers_ != nullptr) return int{integers_[a] > integers_[b]} - int{integers_[a] < integers_[b]};
    if (reals_ != nullptr) return int{reals_[a] > reals_[b]} - int{reals_[a] < reals_[b]};
    return compare(values_->cell(a), values_->cell(b), collation_);
  }
  /// Integers in the order of the rows, or nullptr.
  const int64_t* integers() const { return integers_; }

 private:
  const Vector* values_;
  const int64_t* integers_;
  const double* reals_;
  codec::Collation collation_;
};

}  // namespace ddb::batch
