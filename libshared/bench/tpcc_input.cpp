#include "bench/tpcc_input.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <array>
#include <utility>

#include "base/assert.hpp"
#include "bench/random_text.hpp"

namespace ddb::bench::tpcc {

namespace {

constexpr uint32_t customer_shift = 259, item_shift = 7911;

/// Another one than `home` in `percent` of 100 cases, if there is one.
uint32_t maybe_remote(Random& random, const Scale& scale, uint32_t home, uint32_t percent) {
  if (scale.warehouses == 1 || random.below(100) >= percent) return home;
  const uint32_t other = uniform(random, 1, scale.warehouses - 1);
  return other < home ? other : other + 1;
}

Customer any_customer(Random& random, const Scale& scale, uint32_t warehouse, uint32_t percent_by_name) {
  Customer customer{.warehouse = warehouse, .district = uniform(random, 1, districts), .id = 0, .last_name = {}};
  if (random.below(100) < percent_by_name)
    customer.last_name = last_name(skewed(random, 255, name_shift_of_run, 0, scale.names() - 1));
  else customer.id = skewed(random, 1023, customer_shift, 1, scale.customers);
  return customer;
}

/// Clause 2.4.1.
NewOrder any_order(Random& random, const Scale& scale, uint32_t home) {
  NewOrder order{.customer = any_customer(random, scale, home, 0), .lines = {}, .mistyped = random.one_in(100)};
  order.lines.resize(uniform(random, 5, 15));
  for (auto& line : order.lines)
    line = {.item = skewed(random, 8191, item_shift, 1, scale.items),
            .supplier = maybe_remote(random, scale, home, 1),
            .quantity = uniform(random, 1, 10)};
  std::ranges::stable_sort(order.lines, {}, [](const NewOrder::Line& line) { return std::pair{line.item, line.supplier}; });
  if (order.mistyped) order.lines.back().item = scale.items + 1;
  return order;
}

/// Clause 2.5.1.
Payment any_payment(Random& random, const Scale& scale, uint32_t home) {
  Customer customer = any_customer(random, scale, maybe_remote(random, scale, home, 15), 60);
  const uint32_t district = customer.warehouse == home ? customer.district : uniform(random, 1, districts);
  return {.warehouse = home, .district = district, .customer = std::move(customer), .cents = uniform(random, 100, 500'000)};
}

}  // namespace

uint32_t skewed(Random& random, uint32_t mask, uint32_t shift, uint32_t low, uint32_t high) {
  const uint32_t bits = uniform(random, 0, mask);
  return ((bits | uniform(random, low, high)) + shift) % (high - low + 1) + low;
}

std::string last_name(uint32_t number) {
  DDB_ASSERT(number < 1000);
  constexpr std::array syllables{"BAR", "OUGHT", "ABLE", "PRI", "PRES", "ESE", "ANTI", "CALLY", "ATION", "EING"};
  return std::string{syllables[number / 100]} + syllables[number / 10 % 10] + syllables[number % 10];
}

std::string money(uint64_t cents) { return fmt::format("{}.{:02}", cents / 100, cents % 100); }

Input next_input(Random& random, const Scale& scale, uint32_t terminal) {
  const uint32_t home = terminal % scale.warehouses + 1;
  const uint64_t percent = random.below(100);
  if (percent < 45) return any_order(random, scale, home);
  if (percent < 88) return any_payment(random, scale, home);
  if (percent < 92) return OrderStatus{any_customer(random, scale, home, 60)};
  if (percent < 96) return Delivery{.warehouse = home, .carrier = uniform(random, 1, 10)};
  return StockLevel{
      .warehouse = home, .district = terminal / scale.warehouses % districts + 1, .threshold = uniform(random, 10, 20)};
}

}  // namespace ddb::bench::tpcc
