// A cache of decisions about one statement: one for each class of parameter values that it has been run with.
#pragma once

#include <algorithm>
#include <list>
#include <span>
#include <utility>
#include <vector>

#include "sql/optimize/plan_variants.hpp"

namespace ddb::sql {

/// All choices are made with the same statistics. Not thread-safe.
template <class Choice>
class GuardedChoices {
 public:
  GuardedChoices(sqlite3* db, optimize::StatisticsByTable statistics) : constants_{db}, statistics_{std::move(statistics)} {}

  const optimize::StatisticsByTable& statistics() const { return statistics_; }

  /// Returns the choice whose guards admit the parameters. If there is none, it keeps the result of `make(knowledge)`.
  template <class Make>
  Choice find_or_make(const optimize::Connection& connection, std::span<const ValueView> parameters, const Make& make) {
    constexpr size_t variants_max = 8;
    constants_.bind(parameters);
    for (const Variant& variant : variants_)
      if (std::ranges::all_of(variant.guards, [&](const auto& guard) { return constants_.holds(guard); })) return variant.choice;
    if (variants_.size() == variants_max) variants_.pop_back();
    Choice choice = make(optimize::Knowledge{connection.names, connection.functions, constants_, statistics_});
    variants_.push_front({constants_.take_guards(), choice});
    return choice;
  }

 private:
  struct Variant {
    std::vector<optimize::Constants::Guard> guards;
    Choice choice;
  };

  optimize::Constants constants_;
  const optimize::StatisticsByTable statistics_;
  std::list<Variant> variants_;  // newest first
};

}  // namespace ddb::sql
