// The state of one aggregate function for all groups.
#pragma once

#include <memory>

#include "base/result.hpp"
#include "batch/aggregation.hpp"

namespace ddb::batch {

/// The caller applies FILTER and DISTINCT, and leaves out NULLs. Errors are those of decline().
class Accumulator {
 public:
  /// nullptr for `first` and `sole`, which are kept with the keys.
  static std::unique_ptr<Accumulator> of(const Aggregate& aggregate);
  virtual ~Accumulator() = default;

  /// Adds empty groups until there are so many.
  virtual void resize(uint32_t groups) = 0;
  /// Adds each of one or more terms to the group with its id.
  virtual Result<void> add(const Vector& terms, RowSpan ids) = 0;
  /// The same for the results of another accumulator.
  virtual Result<void> merge(const Vector& subtotals, RowSpan ids) { return add(subtotals, ids); }
  /// False if, after adding these terms, merging the results might differ from adding all terms in their order.
  virtual bool stays_exact(const Vector& /*terms*/) const { return true; }
  /// Returns the results of the groups from `begin` to before `end`.
  virtual Result<Vector> results(uint32_t begin, uint32_t end) const = 0;

  virtual size_t memory_bytes() const = 0;
};

}  // namespace ddb::batch
