// A comparison with a constant, as a test of encoded integers.
#pragma once

#include <optional>

#include "batch/operation.hpp"
#include "batch/vector.hpp"

namespace ddb::batch {

/// If a vector's values ascend with its `integers`, those that equal any constant form an interval. For prices of scale 2,
/// `price > 12.345` is `units >= 1235`. Bisection with compare() finds the ends, so the constant's type does not matter.
class IntervalTest {
 public:
  /// The vector outlives the test. nullopt: its integers do not sort as its values do, or the constant is NULL.
  static std::optional<IntervalTest> of(const Vector& vector, Outcomes outcomes, const Cell& constant,
                                        codec::Collation collation);

  /// Keeps the rows of the vector for which the comparison is true.
  void filter(Rows& rows) const;
  /// Returns 1, 0 or NULL for each row.
  Vector results() const;

 private:
  IntervalTest(const Vector& vector, uint64_t first, uint64_t count, bool is_inverted)
      : vector_{&vector}, first_{first}, count_{count}, is_inverted_{is_inverted} {}
  bool passes(int64_t number) const { return (number - first_ < count_) != is_inverted_; }

  const Vector* vector_;
  uint64_t first_;
  uint64_t count_;  // zero if the bounds decide for all rows
  bool is_inverted_;
};

}  // namespace ddb::batch
