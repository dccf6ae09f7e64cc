// What each operation means, for one row. The kernels of kernels.hpp are shortcuts to the same results (BT4).
#pragma once

#include <optional>
#include <span>
#include <string>
#include <vector>

#include "batch/cell.hpp"
#include "batch/pattern.hpp"
#include "batch/program.hpp"

namespace ddb::batch {

/// The outcomes of compare() for which a comparison is true.
struct Outcomes {
  bool less = false;
  bool equal = false;
  bool greater = false;

  static Outcomes of(Op comparison);
  Outcomes negated() const { return {!less, !equal, !greater}; }
  /// With the operands exchanged.
  Outcomes mirrored() const { return {greater, equal, less}; }
  bool include(int order) const { return (less & (order < 0)) | (equal & (order == 0)) | (greater & (order > 0)); }
};

constexpr bool fits_bits(int64_t number, int64_t bits) { return number >> (bits - 1) == number >> 63; }

/// A step with its constants prepared. Not thread-safe.
class Operation {
 public:
  /// The step is valid, and outlives the operation.
  explicit Operation(const Step& step);

  Op op() const { return op_; }
  int64_t argument() const { return argument_; }
  codec::Collation collation() const { return static_cast<codec::Collation>(argument_); }
  std::optional<Pattern>& pattern() { return pattern_; }
  int64_t look_up(int64_t number) const;

  /// For all but column, call, choose and coalesce, which are the evaluator's. The result may borrow from the operands, and
  /// from this object until the next call. nullopt: declined.
  std::optional<Cell> apply(std::span<const Cell> operands);
  /// The same for a comparison, IN, IS NULL, or logic over their results. None of these declines. `b` repeats an only operand.
  Cell test(const Cell& a, const Cell& b) const;

 private:
  Cell find_in_list(const Cell& x) const;
  std::optional<Cell> on_integers(int64_t a, int64_t b) const;
  std::optional<Cell> on_decimals(const Cell& left, const Cell& right);
  std::optional<Cell> on_moment(const Cell& x) const;
  std::optional<Cell> on_texts(std::span<const Cell> operands);

  Op op_;
  Outcomes outcomes_;  // of a comparison
  int64_t argument_;
  std::vector<Cell> values_;  // sorted for IN
  std::optional<Pattern> pattern_;
  TextBuffer operand_text_{};
  std::string result_text_;
};

}  // namespace ddb::batch
