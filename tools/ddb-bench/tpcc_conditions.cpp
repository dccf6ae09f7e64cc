#include "tpcc_conditions.hpp"

#include <fmt/core.h>

#include <string>
#include <vector>

namespace ddb::bench::tpcc {

namespace {

/// Terms that cancel out for each key. Unlike a join, their union also shows a key that one table lacks.
struct Condition {
  const char* says;
  std::string key;                 // some of w, d and id
  std::vector<std::string> terms;  // queries for the key and a number, x
  const char* violated = "sum(x) <> 0";
};

std::vector<Condition> conditions(const Scale& scale) {
  const std::string delivered =
      "SELECT o_w_id, o_d_id, o_c_id, -ol_amount FROM tpcc_order_line "
      "JOIN tpcc_order ON o_w_id = ol_w_id AND o_d_id = ol_d_id AND o_id = ol_o_id WHERE ol_delivery_d IS NOT NULL";
  return {
      {"a warehouse's takings are those of its districts",
       "w",
       {"SELECT w_id AS w, w_ytd AS x FROM tpcc_warehouse", "SELECT d_w_id, -d_ytd FROM tpcc_district"}},
      {"a district's next order follows its last order and new order",
       "w, d",
       {"SELECT d_w_id AS w, d_id AS d, d_next_o_id - 1 AS x, 1 AS needed FROM tpcc_district",
        "SELECT o_w_id, o_d_id, max(o_id), 1 FROM tpcc_order GROUP BY 1, 2",
        "SELECT no_w_id, no_d_id, max(no_o_id), 0 FROM tpcc_new_order GROUP BY 1, 2"},
       "min(x) <> max(x) OR sum(needed) <> 2"},
      {"a district's new orders have no gap",
       "w, d",
       {"SELECT no_w_id AS w, no_d_id AS d, max(no_o_id) - min(no_o_id) + 1 - count(*) AS x FROM tpcc_new_order GROUP BY 1, 2"}},
      {"a district has as many lines as its orders say",
       "w, d",
       {"SELECT o_w_id AS w, o_d_id AS d, o_ol_cnt AS x FROM tpcc_order",
        "SELECT ol_w_id, ol_d_id, -count(*) FROM tpcc_order_line GROUP BY 1, 2"}},
      {"the orders without a carrier are the new orders",
       "w, d, id",
       {"SELECT o_w_id AS w, o_d_id AS d, o_id AS id, 1 AS x FROM tpcc_order WHERE o_carrier_id IS NULL",
        "SELECT no_w_id, no_d_id, no_o_id, -1 FROM tpcc_new_order"}},
      {"an order has as many lines as it says",
       "w, d, id",
       {"SELECT o_w_id AS w, o_d_id AS d, o_id AS id, o_ol_cnt AS x FROM tpcc_order",
        "SELECT ol_w_id, ol_d_id, ol_o_id, -1 FROM tpcc_order_line"}},
      {"the undelivered lines are those of orders without a carrier",
       "w, d, id",
       {"SELECT o_w_id AS w, o_d_id AS d, o_id AS id, o_ol_cnt AS x FROM tpcc_order WHERE o_carrier_id IS NULL",
        "SELECT ol_w_id, ol_d_id, ol_o_id, -1 FROM tpcc_order_line WHERE ol_delivery_d IS NULL"}},
      {"a warehouse's takings are those of its history",
       "w",
       {"SELECT w_id AS w, w_ytd AS x FROM tpcc_warehouse", "SELECT h_w_id, -h_amount FROM tpcc_history"}},
      {"a district's takings are those of its history",
       "w, d",
       {"SELECT d_w_id AS w, d_id AS d, d_ytd AS x FROM tpcc_district", "SELECT h_w_id, h_d_id, -h_amount FROM tpcc_history"}},
      {"a customer's balance is what was delivered, less the history",
       "w, d, id",
       {"SELECT c_w_id AS w, c_d_id AS d, c_id AS id, c_balance AS x FROM tpcc_customer",
        "SELECT h_c_w_id, h_c_d_id, h_c_id, h_amount FROM tpcc_history", delivered}},
      // The specification states this one for a database without deliveries; those since the load are added here.
      {"a district's orders are new or delivered",
       "w, d",
       {fmt::format("SELECT o_w_id AS w, o_d_id AS d, count(*) - {} AS x FROM tpcc_order GROUP BY 1, 2", scale.delivered()),
        "SELECT no_w_id, no_d_id, -1 FROM tpcc_new_order", "SELECT c_w_id, c_d_id, -c_delivery_cnt FROM tpcc_customer"}},
      {"a customer's balance and payments are what was delivered",
       "w, d, id",
       {"SELECT c_w_id AS w, c_d_id AS d, c_id AS id, c_balance + c_ytd_payment AS x FROM tpcc_customer", delivered}},
  };
}

/// For the first key that violates it, and the number of such keys; no row if there is none.
std::string violations_query(const Condition& condition) {
  std::string terms;
  for (const auto& term : condition.terms) terms += (terms.empty() ? "" : " UNION ALL ") + term;
  // Sums pass over a NULL, which no term may be.
  return fmt::format(
      "SELECT count(*) OVER (), concat_ws(' ', {0}) FROM ({1}) terms GROUP BY {0} "
      "HAVING {2} OR count(x) <> count(*) ORDER BY {0} LIMIT 1",
      condition.key, terms, condition.violated);
}

}  // namespace

Result<void> check_conditions(cli::Context& context, PgBench& bench, const Scale& scale) {
  context.out().columns({"condition", "verdict", "violations", "first", "says"});
  uint32_t number = 0, violated = 0;
  for (const Condition& condition : conditions(scale)) {
    PgRows found;
    if (auto asked = bench.once([&](PgClient& client) { found = client.query(violations_query(condition)); }); !asked)
      return asked;
    context.out().row(++number, found.size() == 0 ? "valid" : "violation", found.number(0, 0), found.text(0, 1), condition.says);
    violated += found.size();
  }
  if (violated > 0) return fail(Code::failed, fmt::format("{} of {} conditions violated", violated, number));
  return {};
}

}  // namespace ddb::bench::tpcc
