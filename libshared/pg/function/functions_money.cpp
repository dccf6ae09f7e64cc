// Money is calculated in cents.
#include <algorithm>
#include <array>
#include <cmath>

#include "pg/function/aggregate.hpp"
#include "pg/type/money.hpp"

namespace ddb::pg {

namespace {

/// nullopt: the call has failed.
std::optional<int64_t> cents_of_argument(const Call& call) {
  const auto cents = cents_in(call.view(0));
  if (!cents) call.fail("invalid input syntax for type money: \"" + call.text(0) + "\"");
  return cents;
}

void give_cents(const Call& call) {
  if (const auto cents = cents_of_argument(call)) call.give(*cents);
}

void give_money(const Call& call, double cents) {
  constexpr double beyond = 1e18;
  const auto amount = money_of_cents(std::llrint(std::clamp(cents, -beyond, beyond)));
  amount ? call.give_value(codec::to_view(*amount)) : call.fail(amount.error().error.message);
}

/// NaN is a text.
void money_of_argument(const Call& call) { give_money(call, call.type(0) == SQLITE_TEXT ? INFINITY : call.real(0)); }

struct MoneySum {
  long double cents;
  int64_t count;
};

template <int sign>
void money_step(MoneySum& sum, const Call& call) {
  if (const auto cents = call.null(0) ? std::nullopt : cents_of_argument(call)) sum.cents += *cents * sign, sum.count += sign;
}

void money_result(MoneySum& sum, const Call& call) {
  if (sum.count > 0) give_money(call, static_cast<double>(sum.cents));
}

constexpr std::array money_sums{AggregateOf<MoneySum>::make<money_step<1>, money_result, money_step<-1>>("pg_money_sum")};
constexpr std::array money_table{Function{"pg_cents", 1, strict<give_cents>},
                                 Function{"pg_of_cents", 1, strict<money_of_argument>}};

}  // namespace

std::span<const Function> money_functions() { return money_table; }
std::span<const Aggregate> money_aggregates() { return money_sums; }

}  // namespace ddb::pg
