#include "sql/statistics/table_statistics.hpp"

#include <algorithm>
#include <charconv>
#include <cmath>
#include <optional>

#include "codec/crc.hpp"

namespace ddb::sql {

namespace {

double bounded_share(double part, double whole) {
  const double share = part / whole;
  return std::isfinite(share) ? std::clamp(share, 0.0, 1.0) : 0.5;
}

std::optional<double> sampled_number(BytesView part, codec::Collation collation) {
  const auto value = codec::take_key_part(part, {.collation = collation});
  if (!value) return std::nullopt;
  if (const auto* integer = std::get_if<int64_t>(&*value)) return static_cast<double>(*integer);
  if (const auto* real = std::get_if<double>(&*value)) return *real;
  const auto* text = std::get_if<std::string>(&*value);
  if (text == nullptr || collation != codec::Collation::decimal) return std::nullopt;
  double number = 0;
  std::from_chars(text->data(), text->data() + text->size(), number);
  return number;
}

/// Reads bytes as the digits of a fraction. Dates and serial numbers use only ten of the 256 values, and are read in base ten.
double as_fraction(BytesView bytes, bool decimal) {
  double sum = 0;
  double weight = 1;
  for (const char byte : bytes.substr(0, 16)) {
    if (decimal && (byte < '0' || byte > '9')) continue;
    weight /= decimal ? 10 : 256;
    sum += weight * (decimal ? byte - '0' : static_cast<uint8_t>(byte));
  }
  return sum;
}

/// Where a value lies between two neighbouring bounds, from 0 to 1.
double place_in_bucket(BytesView low, BytesView value, BytesView high, codec::Collation collation) {
  const auto from = sampled_number(low, collation), at = sampled_number(value, collation), to = sampled_number(high, collation);
  if (from && at && to) return bounded_share(*at - *from, *to - *from);
  const auto shared = static_cast<size_t>(std::ranges::mismatch(low, high).in1 - low.begin());
  for (BytesView* bytes : {&low, &value, &high}) bytes->remove_prefix(std::min(shared, bytes->size()));
  const bool decimal = low >= "0" && high < ":";
  const double origin = as_fraction(low, decimal);
  return bounded_share(as_fraction(value, decimal) - origin, as_fraction(high, decimal) - origin);
}

}  // namespace

Bytes sampled_form(const codec::ValueView& value, codec::Collation collation) {
  constexpr size_t kept_bytes = 48;
  Bytes part;
  codec::append_key_part(part, value, {.collation = collation});
  return part.size() <= kept_bytes ? part : part.substr(0, kept_bytes) + std::to_string(codec::crc32c(part));
}

double Distribution::null_share() const { return bounded_share(std::max<double>(nulls, 0.5), sampled); }

double Distribution::average_share() const {
  return (1 - bounded_share(nulls, sampled + 0.5)) / std::max(static_cast<double>(distinct), 1.0);
}

double Distribution::equal_share(BytesView value) const {
  double other_rows = static_cast<double>(sampled) - nulls;
  for (const CommonValue& one : common) {
    if (one.value == value) return bounded_share(one.count, sampled);
    other_rows -= one.count;
  }
  const double other_values = static_cast<double>(distinct) - static_cast<double>(common.size());
  return bounded_share(std::max(other_rows, 0.5) / std::max(other_values, 1.0), sampled);
}

double Distribution::range_share(BytesView lower, BytesView upper) const {
  const auto rank = [&](BytesView value, auto above) -> double {
    if (above == bounds.begin()) return 0;
    if (above == bounds.end()) return 1;
    const double buckets = static_cast<double>(above - bounds.begin() - 1) + place_in_bucket(above[-1], value, *above, collation);
    return buckets / static_cast<double>(bounds.size() - 1);
  };
  const double from = lower.empty() ? 0 : rank(lower, std::lower_bound(bounds.begin(), bounds.end(), lower));
  const double to = upper.empty() ? 1 : rank(upper, std::upper_bound(bounds.begin(), bounds.end(), upper));
  // A range in which the sample has nothing may still have rows.
  return std::max((to - from) * (1 - bounded_share(nulls, sampled)), equal_share({}));
}

const Distribution* TableStatistics::find(uint32_t column, std::string_view expression) const {
  const auto found = std::ranges::find_if(distributions, [&](const Distribution& one) {
    return one.expression == expression && (!expression.empty() || one.column == column);
  });
  return found == distributions.end() ? nullptr : &*found;
}

uint64_t TableStatistics::distinct(uint64_t index, size_t columns) const {
  const auto key = std::ranges::find(keys, index, &KeyStatistics::index);
  return key == keys.end() || columns == 0 || columns > key->distinct.size() ? 0 : key->distinct[columns - 1];
}

}  // namespace ddb::sql
