// Aggregates that tell how two columns go with each other.
#include <cmath>
#include <functional>

#include "pg/function/aggregate.hpp"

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

/// nullopt: there are too few pairs, or they do not differ.
std::optional<double> ratio(double above, double below) { return below == 0 ? std::nullopt : std::optional{above / below}; }

auto correlation(const Pairs& of) { return of.xx == 0 || of.yy == 0 ? std::nullopt : ratio(of.xy, std::sqrt(of.xx * of.yy)); }
auto covariance(const Pairs& of) { return of.xy / of.count; }
auto sample_covariance(const Pairs& of) { return ratio(of.xy, of.count - 1); }
auto slope(const Pairs& of) { return ratio(of.xy, of.xx); }
auto intercept(const Pairs& of) { return of.xx == 0 ? std::nullopt : ratio(of.y - of.x * of.xy / of.xx, of.count); }
auto determination(const Pairs& of) {
  return of.xx != 0 && of.yy == 0 ? 1 : ratio(of.xy * of.xy, of.xx == 0 ? 0 : of.xx * of.yy);
}
auto mean_x(const Pairs& of) { return of.x / of.count; }
auto mean_y(const Pairs& of) { return of.y / of.count; }

template <auto measure>
void give_measure(Pairs& pairs, const Call& call) {
  if (pairs.count > 0) call.give(std::invoke(measure, pairs));
}
void give_count(Pairs& pairs, const Call& call) { call.give(static_cast<int64_t>(pairs.count)); }

template <auto measure>
constexpr Aggregate of_pairs(const char* name) {
  return AggregateOf<Pairs>::make<add_pair, give_measure<measure>>(name, 2);
}

}  // namespace

constinit const AggregateList statistics_aggregates{
    of_pairs<correlation>("corr"),
    of_pairs<covariance>("covar_pop"),
    of_pairs<sample_covariance>("covar_samp"),
    of_pairs<slope>("regr_slope"),
    of_pairs<intercept>("regr_intercept"),
    of_pairs<determination>("regr_r2"),
    of_pairs<mean_x>("regr_avgx"),
    of_pairs<mean_y>("regr_avgy"),
    of_pairs<&Pairs::xx>("regr_sxx"),
    of_pairs<&Pairs::yy>("regr_syy"),
    of_pairs<&Pairs::xy>("regr_sxy"),
    AggregateOf<Pairs>::make<add_pair, give_count>("regr_count", 2),
};

}  // namespace ddb::pg
