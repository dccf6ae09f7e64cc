// A timestamp for every key: how far garbage may be collected there (F16).
//
// It is a step function. With a hold at 40 on database 2, and a collection age that allows 90:
//
//   keys        system   database 0, 1   database 2   all later ones
//   threshold   40       90              40           90
#pragma once

#include <cstdint>
#include <span>
#include <vector>

#include "base/field_list.hpp"
#include "base/ids.hpp"
#include "env/kv.hpp"

namespace ddb::proto {

/// The level of programs that apply thresholds by key (UP1).
constexpr uint32_t level_of_key_thresholds = 9;

/// Spans are of stored keys, and count by their bounds. Fields are on disk: append only.
class Thresholds {
 public:
  /// The threshold of keys that a protection leaves alone.
  static constexpr Timestamp unlimited{UINT64_MAX};

  Thresholds() = default;
  explicit Thresholds(Timestamp everywhere) : first_{everywhere} {}

  /// Key by key. The lower of none is `unlimited`.
  static Thresholds lower(std::span<const Thresholds> all);
  static Thresholds lower(const Thresholds& a, const Thresholds& b);
  static Thresholds higher(const Thresholds& a, const Thresholds& b);
  /// These thresholds in `span`, which is not empty, and `outside` for all other keys.
  Thresholds within(const env::KeySpan& span, Timestamp outside) const;

  bool is_uniform() const { return steps_.empty(); }
  /// Whether the steps are in order; to be checked after decoding metadata.
  bool is_valid() const;
  Timestamp at(BytesView key) const;
  Timestamp lowest(const env::KeySpan& span = {}) const;
  Timestamp highest(const env::KeySpan& span = {}) const;
  /// Cuts the span wherever the threshold changes.
  std::vector<env::KeySpan> parts(const env::KeySpan& span) const;

  bool operator==(const Thresholds&) const = default;
  static constexpr auto fields() { return FieldList<&Thresholds::first_, &Thresholds::steps_>{}; }

 private:
  struct Step {
    Bytes start;
    Timestamp ts;

    bool operator==(const Step&) const = default;
    static constexpr auto fields() { return FieldList<&Step::start, &Step::ts>{}; }
  };

  static Thresholds combine(const Thresholds& a, const Thresholds& b, Timestamp (*choose)(Timestamp, Timestamp));
  std::span<const Step> steps_inside(const env::KeySpan& span) const;
  void append(const Bytes& start, Timestamp ts);

  Timestamp first_;          // below the first step
  std::vector<Step> steps_;  // ascending; each differs from the one before
};

}  // namespace ddb::proto
