#include "tpcc_transactions.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <cmath>
#include <cstdlib>
#include <variant>

namespace ddb::bench::tpcc {

namespace {

uint64_t cents_of(std::string_view price) { return std::llround(std::strtod(std::string{price}.c_str(), nullptr) * 100); }

/// Clause 2.5.2.2: of those with a last name, the one in the middle by first names.
uint64_t id_of(PgClient& db, const Customer& customer) {
  if (customer.id != 0) return customer.id;
  const PgRows found =
      db.query("SELECT c_id FROM tpcc_customer WHERE c_w_id = $1 AND c_d_id = $2 AND c_last = $3 ORDER BY c_first",
               {customer.warehouse, customer.district, customer.last_name});
  if (found.size() == 0) db.fail(Code::failed, "no customer is called " + customer.last_name);
  return found.number((found.size() - 1) / 2, 0);
}

void add_line(PgClient& db, const NewOrder& order, uint64_t id, size_t number) {
  const auto& [item, supplier, quantity] = order.lines[number - 1];
  const uint32_t warehouse = order.customer.warehouse, district = order.customer.district;
  const PgRows found = db.query("SELECT i_price, i_name, i_data FROM tpcc_item WHERE i_id = $1", {item});
  const bool mistyped = order.mistyped && number == order.lines.size();
  if (found.size() != (mistyped ? 0 : 1)) db.fail(Code::failed, fmt::format("item {} was found {} times", item, found.size()));
  if (mistyped) return;
  const PgRows stock = db.one(
      fmt::format("UPDATE tpcc_stock SET s_quantity = s_quantity - $3 + CASE WHEN s_quantity - $3 < 10 THEN 91 ELSE 0 END, "
                  "s_ytd = s_ytd + $3, s_order_cnt = s_order_cnt + 1, s_remote_cnt = s_remote_cnt + $4 "
                  "WHERE s_w_id = $1 AND s_i_id = $2 RETURNING s_dist_{:02}, s_quantity, s_data",
                  district),
      {supplier, item, quantity, supplier == warehouse ? 0 : 1});
  db.one("INSERT INTO tpcc_order_line VALUES ($1, $2, $3, $4, $5, $6, NULL, $7, $8, $9)",
         {warehouse, district, id, number, item, supplier, quantity, money(cents_of(found.text(0, 0)) * quantity),
          stock.text(0, 0)});
}

void perform(PgClient& db, const NewOrder& order) {
  const uint32_t warehouse = order.customer.warehouse, district = order.customer.district;
  db.one("SELECT w_tax FROM tpcc_warehouse WHERE w_id = $1", {warehouse});
  const uint64_t id = db.one(
                            "UPDATE tpcc_district SET d_next_o_id = d_next_o_id + 1 WHERE d_w_id = $1 AND d_id = $2 "
                            "RETURNING d_next_o_id - 1, d_tax",
                            {warehouse, district})
                          .number(0, 0);
  db.one("SELECT c_discount, c_last, c_credit FROM tpcc_customer WHERE c_w_id = $1 AND c_d_id = $2 AND c_id = $3",
         {warehouse, district, order.customer.id});
  const bool local = std::ranges::all_of(order.lines, [&](const NewOrder::Line& line) { return line.supplier == warehouse; });
  db.one("INSERT INTO tpcc_order VALUES ($1, $2, $3, $4, now(), NULL, $5, $6)",
         {warehouse, district, id, order.customer.id, order.lines.size(), local ? 1 : 0});
  db.one("INSERT INTO tpcc_new_order VALUES ($1, $2, $3)", {warehouse, district, id});
  for (size_t number = 1; number <= order.lines.size(); ++number) add_line(db, order, id, number);
}

void perform(PgClient& db, const Payment& payment) {
  const Customer& payer = payment.customer;
  const std::string amount = money(payment.cents);
  const PgRows warehouse = db.one(
      "UPDATE tpcc_warehouse SET w_ytd = w_ytd + $2 WHERE w_id = $1 "
      "RETURNING w_name, w_street_1, w_street_2, w_city, w_state, w_zip",
      {payment.warehouse, amount});
  const PgRows district = db.one(
      "UPDATE tpcc_district SET d_ytd = d_ytd + $3 WHERE d_w_id = $1 AND d_id = $2 "
      "RETURNING d_name, d_street_1, d_street_2, d_city, d_state, d_zip",
      {payment.warehouse, payment.district, amount});
  const uint64_t id = id_of(db, payer);
  const std::string note =
      fmt::format("{} {} {} {} {} {} ", id, payer.district, payer.warehouse, payment.district, payment.warehouse, amount);
  db.one(
      "UPDATE tpcc_customer SET c_balance = c_balance - $4, c_ytd_payment = c_ytd_payment + $4, c_payment_cnt = c_payment_cnt + "
      "1, "
      "c_data = CASE c_credit WHEN 'BC' THEN substr($5 || c_data, 1, 500) ELSE c_data END "
      "WHERE c_w_id = $1 AND c_d_id = $2 AND c_id = $3 "
      "RETURNING c_first, c_middle, c_last, c_street_1, c_street_2, c_city, c_state, c_zip, c_phone, c_since, c_credit, "
      "c_credit_lim, c_discount, c_balance, CASE c_credit WHEN 'BC' THEN substr(c_data, 1, 200) END",
      {payer.warehouse, payer.district, id, amount, note});
  db.one("INSERT INTO tpcc_history VALUES ($1, $2, $3, $4, $5, now(), $6, $7)",
         {payer.warehouse, payer.district, id, payment.warehouse, payment.district, amount,
          fmt::format("{}    {}", warehouse.text(0, 0), district.text(0, 0))});
}

void perform(PgClient& db, const OrderStatus& status) {
  const uint32_t warehouse = status.customer.warehouse, district = status.customer.district;
  const uint64_t id = id_of(db, status.customer);
  db.one("SELECT c_balance, c_first, c_middle, c_last FROM tpcc_customer WHERE c_w_id = $1 AND c_d_id = $2 AND c_id = $3",
         {warehouse, district, id});
  const PgRows order = db.one(
      "SELECT o_id, o_ol_cnt, o_entry_d, o_carrier_id FROM tpcc_order "
      "WHERE o_w_id = $1 AND o_d_id = $2 AND o_c_id = $3 ORDER BY o_id DESC LIMIT 1",
      {warehouse, district, id});
  const PgRows lines = db.query(
      "SELECT ol_i_id, ol_supply_w_id, ol_quantity, ol_amount, ol_delivery_d FROM tpcc_order_line "
      "WHERE ol_w_id = $1 AND ol_d_id = $2 AND ol_o_id = $3",
      {warehouse, district, order.text(0, 0)});
  if (lines.count() != order.number(0, 1))
    db.fail(Code::failed, fmt::format("order ({}, {}, {}) has {} lines instead of {}", warehouse, district, order.number(0, 0),
                                      lines.count(), order.number(0, 1)));
}

void deliver_oldest(PgClient& db, const Delivery& delivery, uint32_t district) {
  const uint32_t warehouse = delivery.warehouse;
  const PgRows oldest = db.query(
      "SELECT no_o_id FROM tpcc_new_order WHERE no_w_id = $1 AND no_d_id = $2 ORDER BY no_o_id LIMIT 1", {warehouse, district});
  if (oldest.size() == 0) return;
  const uint64_t id = oldest.number(0, 0);
  if (db.query("DELETE FROM tpcc_new_order WHERE no_w_id = $1 AND no_d_id = $2 AND no_o_id = $3", {warehouse, district, id})
          .count() == 0)
    db.fail(Code::conflict, "another delivery has taken the order");  // READ COMMITTED lets it
  const PgRows order =
      db.one("UPDATE tpcc_order SET o_carrier_id = $4 WHERE o_w_id = $1 AND o_d_id = $2 AND o_id = $3 RETURNING o_c_id",
             {warehouse, district, id, delivery.carrier});
  db.query("UPDATE tpcc_order_line SET ol_delivery_d = now() WHERE ol_w_id = $1 AND ol_d_id = $2 AND ol_o_id = $3",
           {warehouse, district, id});
  const PgRows total = db.one("SELECT sum(ol_amount) FROM tpcc_order_line WHERE ol_w_id = $1 AND ol_d_id = $2 AND ol_o_id = $3",
                              {warehouse, district, id});
  db.one(
      "UPDATE tpcc_customer SET c_balance = c_balance + $4, c_delivery_cnt = c_delivery_cnt + 1 "
      "WHERE c_w_id = $1 AND c_d_id = $2 AND c_id = $3",
      {warehouse, district, order.text(0, 0), total.text(0, 0)});
}

void perform(PgClient& db, const Delivery& delivery) {
  for (uint32_t district = 1; district <= districts; ++district) deliver_oldest(db, delivery, district);
}

void perform(PgClient& db, const StockLevel& level) {
  const PgRows next =
      db.one("SELECT d_next_o_id FROM tpcc_district WHERE d_w_id = $1 AND d_id = $2", {level.warehouse, level.district});
  db.one(
      "SELECT count(DISTINCT s_i_id) FROM tpcc_order_line JOIN tpcc_stock ON s_w_id = $1 AND s_i_id = ol_i_id "
      "WHERE ol_w_id = $1 AND ol_d_id = $2 AND ol_o_id < $3 AND ol_o_id >= $3 - 20 AND s_quantity < $4",
      {level.warehouse, level.district, next.text(0, 0), level.threshold});
}

}  // namespace

void transact(PgClient& client, const std::string& begin, const Input& input) {
  const bool reads = std::holds_alternative<OrderStatus>(input) || std::holds_alternative<StockLevel>(input);
  const auto* const order = std::get_if<NewOrder>(&input);
  client.query(reads ? begin + " READ ONLY" : begin);
  std::visit([&](const auto& entered) { perform(client, entered); }, input);
  client.query(order != nullptr && order->mistyped ? "ROLLBACK" : "COMMIT");
}

}  // namespace ddb::bench::tpcc
