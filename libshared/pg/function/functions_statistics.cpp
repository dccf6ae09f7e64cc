// Aggregates that look at all numbers together: how two columns go with each other, and what stands in the middle of one. A call that has
// WITHIN GROUP is written as a plain one: see translate_forms.cpp.
#include <algorithm>
#include <array>
#include <cmath>
#include <memory>
#include <vector>

#include "codec/key.hpp"
#include "pg/function/call.hpp"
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

void add_pair(sqlite3_context* context, int count, sqlite3_value** values) {
  auto* const pairs = static_cast<Pairs*>(sqlite3_aggregate_context(context, sizeof(Pairs)));  // zeros at first
  const Call call{context, count, values};
  if (pairs == nullptr || call.null(0) || call.null(1)) return;
  const double y = call.real(0);
  const double x = call.real(1);
  pairs->count += 1;
  pairs->x += x;
  pairs->y += y;
  if (pairs->count < 2) return;
  const double off_x = x * pairs->count - pairs->x;
  const double off_y = y * pairs->count - pairs->y;
  const double scale = 1 / (pairs->count * (pairs->count - 1));
  pairs->xx += off_x * off_x * scale;
  pairs->yy += off_y * off_y * scale;
  pairs->xy += off_x * off_y * scale;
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
void give_measure(sqlite3_context* context) {
  const auto* const pairs = static_cast<const Pairs*>(sqlite3_aggregate_context(context, 0));
  if (pairs == nullptr || pairs->count == 0) return;
  if (const auto value = measure(*pairs)) sql::set_result(context, *value);
}

void give_count(sqlite3_context* context) {
  const auto* const pairs = static_cast<const Pairs*>(sqlite3_aggregate_context(context, 0));
  sql::set_result(context, pairs == nullptr ? int64_t{0} : static_cast<int64_t>(pairs->count));
}

/// The values of one column, and which of them are asked for.
struct Ordered {
  std::vector<std::pair<Bytes, codec::Value>> values;  // by their place in the order
  std::vector<std::optional<double>> fractions;
  bool several = false;  // fractions: the result is an array
};

/// fraction, value[, 1: the greatest first]; mode has no fraction.
template <bool has_fraction>
void add_value(sqlite3_context* context, int count, sqlite3_value** values) {
  auto** held = static_cast<Ordered**>(sqlite3_aggregate_context(context, sizeof(Ordered*)));
  if (held == nullptr) return;
  const Call call{context, count, values};
  constexpr int value = has_fraction ? 1 : 0;
  if (*held == nullptr) {
    *held = new Ordered;
    Ordered& made = **held;
    made.several = has_fraction && call.type(0) == SQLITE_TEXT && call.text(0).starts_with('{');
    if (made.several) {
      for (const auto& one : array_of(call.text(0)))
        made.fractions.push_back(one ? std::optional{std::strtod(one->c_str(), nullptr)} : std::nullopt);
    } else if (has_fraction) {
      made.fractions.push_back(call.null(0) ? std::nullopt : std::optional{call.real(0)});
    }
  }
  if (call.null(value)) return;
  Bytes key;
  codec::append_key_part(key, call.view(value), {codec::Collation::binary, count > value + 1});
  (*held)->values.emplace_back(std::move(key), codec::to_owned(call.view(value)));
}

void sort(Ordered& all) { std::ranges::stable_sort(all.values, {}, &std::pair<Bytes, codec::Value>::first); }

std::optional<double> number_of(const codec::Value& value) {
  if (const auto* const integer = std::get_if<int64_t>(&value)) return static_cast<double>(*integer);
  const auto* const real = std::get_if<double>(&value);
  return real == nullptr ? std::nullopt : std::optional{*real};
}

/// Between the two values next to it, or the first that so many do not exceed.
template <bool between>
void give_percentile(sqlite3_context* context) {
  auto** held = static_cast<Ordered**>(sqlite3_aggregate_context(context, 0));
  if (held == nullptr || *held == nullptr) return;
  const std::unique_ptr<Ordered> all{*held};
  sort(*all);
  std::vector<codec::Value> found;
  for (const auto& fraction : all->fractions) {
    if (fraction && !(*fraction >= 0 && *fraction <= 1))
      return sqlite3_result_error(context, "percentile value is out of range: it has to be between 0 and 1", -1);
    if (!fraction || all->values.empty()) {
      found.emplace_back();
      continue;
    }
    const auto rows = static_cast<double>(all->values.size());
    if (!between) {
      const auto place = static_cast<size_t>(std::max(std::ceil(*fraction * rows), 1.0));
      found.push_back(all->values[place - 1].second);
      continue;
    }
    const double place = *fraction * (rows - 1);
    const auto low = number_of(all->values[static_cast<size_t>(std::floor(place))].second);
    const auto high = number_of(all->values[static_cast<size_t>(std::ceil(place))].second);
    if (!low || !high) return sqlite3_result_error(context, "percentile_cont() of what is no number is not supported", -1);
    found.emplace_back(*low + (place - std::floor(place)) * (*high - *low));
  }
  if (!all->several) return sql::set_result(context, codec::to_view(found.front()));
  Array out;
  for (const codec::Value& one : found) {
    Bytes text;
    put_text(text, std::holds_alternative<double>(one) ? oid::float8 : oid::text, codec::to_view(one), Zone{});
    out.push_back(codec::is_null(codec::to_view(one)) ? std::nullopt : std::optional{text});
  }
  sql::set_result(context, std::string_view{array_text(out)});
}

/// The first of those that are there most often.
void give_mode(sqlite3_context* context) {
  auto** held = static_cast<Ordered**>(sqlite3_aggregate_context(context, 0));
  if (held == nullptr || *held == nullptr) return;
  const std::unique_ptr<Ordered> all{*held};
  sort(*all);
  size_t best = 0, most = 0;
  for (size_t first = 0, at = 0; at < all->values.size(); ++at) {
    if (all->values[at].first != all->values[first].first) first = at;
    if (at - first + 1 > most) best = first, most = at - first + 1;
  }
  if (most > 0) sql::set_result(context, codec::to_view(all->values[best].second));
}

}  // namespace

int add_statistics(sqlite3* db) {
  struct Aggregate {
    const char* name;
    int arguments;
    void (*step)(sqlite3_context*, int, sqlite3_value**);
    void (*give)(sqlite3_context*);
  };
  static constexpr std::array all{
      Aggregate{"corr", 2, add_pair, give_measure<correlation>},
      Aggregate{"covar_pop", 2, add_pair, give_measure<covariance>},
      Aggregate{"covar_samp", 2, add_pair, give_measure<sample_covariance>},
      Aggregate{"regr_slope", 2, add_pair, give_measure<slope>},
      Aggregate{"regr_intercept", 2, add_pair, give_measure<intercept>},
      Aggregate{"regr_r2", 2, add_pair, give_measure<determination>},
      Aggregate{"regr_avgx", 2, add_pair, give_measure<mean_x>},
      Aggregate{"regr_avgy", 2, add_pair, give_measure<mean_y>},
      Aggregate{"regr_sxx", 2, add_pair, give_measure<products<&Pairs::xx>>},
      Aggregate{"regr_syy", 2, add_pair, give_measure<products<&Pairs::yy>>},
      Aggregate{"regr_sxy", 2, add_pair, give_measure<products<&Pairs::xy>>},
      Aggregate{"regr_count", 2, add_pair, give_count},
      Aggregate{"pg_percentile_cont", -1, add_value<true>, give_percentile<true>},
      Aggregate{"pg_percentile_disc", -1, add_value<true>, give_percentile<false>},
      Aggregate{"pg_mode", -1, add_value<false>, give_mode},
  };
  for (const auto& [name, arguments, step, give] : all) {
    const int rc = sqlite3_create_function_v2(db, name, arguments, SQLITE_UTF8, nullptr, nullptr, step, give, nullptr);
    if (rc != SQLITE_OK) return rc;
  }
  return SQLITE_OK;
}

}  // namespace ddb::pg
