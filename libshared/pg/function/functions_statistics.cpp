// Aggregates that look at all numbers together: how two columns go with each other, and what stands in the middle of one. A call that has
// WITHIN GROUP is written as a plain one: see ../query/aggregates.cpp.
#include <algorithm>
#include <array>
#include <cmath>
#include <memory>
#include <vector>

#include "codec/key.hpp"
#include "pg/function/aggregate.hpp"
#include "pg/type/array.hpp"
#include "pg/type/values.hpp"

namespace ddb::pg {

namespace {

/// Of pairs (y, x), by Youngs and Cramer's way, as PostgreSQL: sums of squares about the mean, which lose no digits.
struct Pairs {
  double count = 0;
  double x = 0, xx = 0;
  double y = 0, yy = 0;
  double xy = 0;
};

void add_pair(Pairs& pairs, const Call& call) {
  if (call.null(0) || call.null(1)) return;
  const double y = call.real_or_nan(0), x = call.real_or_nan(1);
  pairs.count += 1;
  pairs.x += x;
  pairs.y += y;
  if (!std::isfinite(x)) pairs.xx = pairs.xy = NAN;
  if (!std::isfinite(y)) pairs.yy = pairs.xy = NAN;
  if (pairs.count < 2) return;
  const double off_x = x * pairs.count - pairs.x;
  const double off_y = y * pairs.count - pairs.y;
  const double scale = 1 / (pairs.count * (pairs.count - 1));
  pairs.xx += off_x * off_x * scale;
  pairs.yy += off_y * off_y * scale;
  pairs.xy += off_x * off_y * scale;
}

/// nullopt: there are too few, or they do not differ.
using Measure = std::optional<double> (*)(const Pairs& pairs);

std::optional<double> correlation(const Pairs& of) {
  if (of.xx == 0 || of.yy == 0) return std::nullopt;
  return of.xy / std::sqrt(of.xx * of.yy);
}
std::optional<double> covariance(const Pairs& of) { return of.xy / of.count; }
std::optional<double> sample_covariance(const Pairs& of) {
  if (of.count < 2) return std::nullopt;
  return of.xy / (of.count - 1);
}
std::optional<double> slope(const Pairs& of) {
  if (of.xx == 0) return std::nullopt;
  return of.xy / of.xx;
}
std::optional<double> intercept(const Pairs& of) {
  if (of.xx == 0) return std::nullopt;
  return (of.y - of.x * of.xy / of.xx) / of.count;
}
std::optional<double> determination(const Pairs& of) {
  if (of.xx == 0) return std::nullopt;
  return of.yy == 0 ? 1 : of.xy * of.xy / (of.xx * of.yy);
}
std::optional<double> mean_x(const Pairs& of) { return of.x / of.count; }
std::optional<double> mean_y(const Pairs& of) { return of.y / of.count; }
template <double Pairs::* sum>
std::optional<double> products(const Pairs& of) {
  return of.*sum;
}

template <Measure measure>
void give_measure(Pairs& pairs, const Call& call) {
  if (const auto value = pairs.count == 0 ? std::nullopt : measure(pairs)) call.give_real(*value);
}
void give_count(Pairs& pairs, const Call& call) { call.give(static_cast<int64_t>(pairs.count)); }

template <Measure measure>
constexpr Aggregate of_pairs(const char* name) {
  return AggregateOf<Pairs>::make<add_pair, give_measure<measure>>(name, 2);
}

/// The values of one column, and which of them are asked for.
struct Ordered {
  std::vector<std::pair<Bytes, codec::Value>> values;  // by their place in the order
  std::vector<std::optional<double>> fractions;
  bool several = false;  // fractions: the result is an array
};

/// fraction, value[, 1: the greatest first]; mode has no fraction.
template <bool has_fraction>
void add_value(Ordered& all, const Call& call) {
  constexpr int value = has_fraction ? 1 : 0;
  if (all.fractions.empty()) {
    all.several = has_fraction && call.type(0) == SQLITE_TEXT && call.text(0).starts_with('{');
    if (all.several && holds_arrays(call.text(0))) return call.fail("fractions in several dimensions are not supported");
    if (all.several) {
      for (const auto& one : array_of(call.text(0)))
        all.fractions.push_back(one ? std::optional{std::strtod(one->c_str(), nullptr)} : std::nullopt);
    } else if (has_fraction) {
      all.fractions.push_back(call.null(0) ? std::nullopt : std::optional{call.real(0)});
    }
  }
  if (call.null(value)) return;
  Bytes key;
  codec::append_key_part(key, call.view(value), {codec::Collation::binary, call.count() > value + 1});
  all.values.emplace_back(std::move(key), codec::to_owned(call.view(value)));
}

void sort(Ordered& all) { std::ranges::stable_sort(all.values, {}, &std::pair<Bytes, codec::Value>::first); }

std::optional<double> number_of(const codec::Value& value) {
  if (const auto* const integer = std::get_if<int64_t>(&value)) return static_cast<double>(*integer);
  const auto* const real = std::get_if<double>(&value);
  return real == nullptr ? std::nullopt : std::optional{*real};
}

/// Between the two values next to it, or the first that so many do not exceed.
template <bool between>
void give_percentile(Ordered& all, const Call& call) {
  if (all.values.empty()) return;
  sort(all);
  std::vector<codec::Value> found;
  for (const auto& fraction : all.fractions) {
    if (fraction && !(*fraction >= 0 && *fraction <= 1))
      return call.fail("percentile value is out of range: it has to be between 0 and 1");
    if (!fraction) {
      found.emplace_back();
      continue;
    }
    const auto rows = static_cast<double>(all.values.size());
    if (!between) {
      const auto place = static_cast<size_t>(std::max(std::ceil(*fraction * rows), 1.0));
      found.push_back(all.values[place - 1].second);
      continue;
    }
    const double place = *fraction * (rows - 1);
    const auto low = number_of(all.values[static_cast<size_t>(std::floor(place))].second);
    const auto high = number_of(all.values[static_cast<size_t>(std::ceil(place))].second);
    if (!low || !high) return call.fail("percentile_cont() of what is no number is not supported");
    found.emplace_back(*low + (place - std::floor(place)) * (*high - *low));
  }
  if (!all.several) return call.give_value(codec::to_view(found.front()));
  Array out;
  for (const codec::Value& one : found) {
    Bytes text;
    put_text(text, std::holds_alternative<double>(one) ? oid::float8 : oid::text, codec::to_view(one), Zone{});
    out.push_back(codec::is_null(codec::to_view(one)) ? std::nullopt : std::optional{text});
  }
  call.give_value(std::string_view{array_text(out)});
}

/// The first of those that are there most often.
void give_mode(Ordered& all, const Call& call) {
  sort(all);
  size_t best = 0, most = 0;
  for (size_t first = 0, at = 0; at < all.values.size(); ++at) {
    if (all.values[at].first != all.values[first].first) first = at;
    if (at - first + 1 > most) best = first, most = at - first + 1;
  }
  if (most > 0) call.give_value(codec::to_view(all.values[best].second));
}

constexpr std::array of_statistics{
    of_pairs<correlation>("corr"),
    of_pairs<covariance>("covar_pop"),
    of_pairs<sample_covariance>("covar_samp"),
    of_pairs<slope>("regr_slope"),
    of_pairs<intercept>("regr_intercept"),
    of_pairs<determination>("regr_r2"),
    of_pairs<mean_x>("regr_avgx"),
    of_pairs<mean_y>("regr_avgy"),
    of_pairs<products<&Pairs::xx>>("regr_sxx"),
    of_pairs<products<&Pairs::yy>>("regr_syy"),
    of_pairs<products<&Pairs::xy>>("regr_sxy"),
    AggregateOf<Pairs>::make<add_pair, give_count>("regr_count", 2),
    AggregateOf<Ordered>::make<add_value<true>, give_percentile<true>>("pg_percentile_cont", -1),
    AggregateOf<Ordered>::make<add_value<true>, give_percentile<false>>("pg_percentile_disc", -1),
    AggregateOf<Ordered>::make<add_value<false>, give_mode>("pg_mode", -1),
};

}  // namespace

std::span<const Aggregate> statistics_aggregates() { return of_statistics; }

}  // namespace ddb::pg
