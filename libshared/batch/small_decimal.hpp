// Decimal numbers whose digits fit 64 bits: those of cells, and the fast path of numeric. Results have PostgreSQL's scale.
// After nullopt the caller takes a wider type.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "batch/cell.hpp"

namespace ddb::batch {

/// The number `units` / 10^`scale`.
struct SmallDecimal {
  static constexpr int scale_max = batch::scale_max;
  using Buffer = TextBuffer;

  int64_t units = 0;
  int scale = 0;  // from 0 to scale_max

  /// Only digits, with a minus sign and a point.
  static std::optional<SmallDecimal> of(std::string_view text);
  /// The shortest digits that read back as the same double, if they are at most 15.
  static std::optional<SmallDecimal> of(double number);

  /// The result points into the buffer.
  std::string_view text(Buffer& buffer) const;

  /// Halves go away from zero.
  std::optional<SmallDecimal> rounded(int64_t new_scale) const;
  std::optional<SmallDecimal> plus(SmallDecimal other) const;
  std::optional<SmallDecimal> minus(SmallDecimal other) const;
  std::optional<SmallDecimal> times(SmallDecimal other) const;
};

}  // namespace ddb::batch
