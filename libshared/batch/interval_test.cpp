#include "batch/interval_test.hpp"

namespace ddb::batch {

std::optional<IntervalTest> IntervalTest::of(const Vector& vector, Outcomes outcomes, const Cell& constant,
                                             codec::Collation collation) {
  const auto low = static_cast<uint64_t>(vector.low);
  const uint64_t all = vector.high - low + 1;
  const bool ascends = vector.integers && (vector.type != Type::decimal || collation == codec::Collation::decimal);
  if (!ascends || constant.is_null() || all == 0) return std::nullopt;

  // Counts the integers within the bounds for which compare() is below `order`.
  const auto count_below = [&](int order) {
    uint64_t least = 0;
    for (uint64_t most = all; least < most;) {
      const uint64_t middle = least + (most - least) / 2;
      if (compare(vector.decode(static_cast<int64_t>(low + middle)), constant, collation) < order) least = middle + 1;
      else most = middle;
    }
    return least;
  };
  const Outcomes inside = outcomes.less ? outcomes.negated() : outcomes;
  const uint64_t start = count_below(inside.equal ? 0 : 1), end = inside.greater ? all : count_below(1);
  if (end - start == all) return IntervalTest{vector, 0, 0, !outcomes.less};
  return IntervalTest{vector, low + start, end - start, outcomes.less};
}

void IntervalTest::filter(Rows& rows) const {
  if (count_ > 0)
    keep_rows_if(rows, [*this, numbers = vector_->integers.get()](size_t, uint32_t row) { return passes(numbers[row]); });
  else if (!is_inverted_) rows.clear();
  if (vector_->nulls) keep_rows_if(rows, [nulls = vector_->nulls.get()](size_t, uint32_t row) { return nulls[row] == 0; });
}

Vector IntervalTest::results() const {
  Vector out{.type = Type::integer, .size = vector_->size, .low = 0, .high = 1, .nulls = vector_->nulls};
  out.integers =
      make_array<int64_t>(out.size, [*this, numbers = vector_->integers.get()](size_t i) { return passes(numbers[i]); });
  return out;
}

}  // namespace ddb::batch
