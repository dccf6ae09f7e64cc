// A summary of the keys of a join's small side, by which nodes drop rows of the other side.
#pragma once

#include <cstdint>
#include <optional>

#include "base/field_list.hpp"
#include "batch/vector.hpp"

namespace ddb::batch {

/// A bitmap of integers that lie close together, or else a Bloom filter, which passes a few percent of other values.
/// NULL never passes. On the wire; any bits and base are safe to use.
struct KeyFilter {
  /// Each request of a scan carries its filters.
  static constexpr size_t bytes_max = 256 << 10;

  codec::Collation collation = codec::Collation::binary;  // up to decimal
  std::optional<int64_t> base{};                          // of a bitmap: the integer of its first bit
  Bytes bits{};

  /// nullopt: the keys are too many for bytes_max.
  static std::optional<KeyFilter> of(const Vector& keys, codec::Collation order);
  /// Keeps those of `rows` whose value may be among the keys. `values` has one for each of `rows`.
  void apply(const Vector& values, Rows& rows) const;

  bool operator==(const KeyFilter&) const = default;
  static constexpr auto fields() { return FieldList<&KeyFilter::collation, &KeyFilter::base, &KeyFilter::bits>{}; }
};

}  // namespace ddb::batch
