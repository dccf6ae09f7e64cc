// The rows and operations of TPC-C and YCSB.
#include <doctest/doctest.h>

#include <algorithm>
#include <array>
#include <cmath>
#include <map>
#include <set>
#include <sstream>
#include <string>
#include <variant>
#include <vector>

#include "bench/keys.hpp"
#include "bench/tpcc_input.hpp"
#include "bench/tpcc_tables.hpp"
#include "bench/ycsb_workload.hpp"

using namespace ddb;
using namespace ddb::bench;

namespace {

using Fields = std::vector<std::string>;

std::vector<Fields> all_rows(const TableSource& table) {
  std::vector<Fields> rows;
  for (uint64_t part = 0; part < table.parts; ++part) {
    std::istringstream lines{table.rows(part)};
    for (std::string line; std::getline(lines, line);) {
      std::istringstream fields{line};
      rows.emplace_back();
      for (std::string field; std::getline(fields, field, '\t');) rows.back().push_back(field);
    }
  }
  return rows;
}

std::map<std::string, std::vector<Fields>> tpcc_rows(const tpcc::Scale& scale, uint64_t seed) {
  std::map<std::string, std::vector<Fields>> rows;
  for (const auto& table : tpcc::tables(scale, seed)) rows[table.name] = all_rows(table);
  return rows;
}

constexpr tpcc::Scale small{.warehouses = 2, .items = 103, .customers = 30};

bool is_about(double part, double whole, double share) { return std::abs(part / whole - share) < share * 0.15; }

}  // namespace

TEST_CASE("TPC-C: tables have the sizes of clause 4.3.3") {
  auto rows = tpcc_rows(small, 1);
  CHECK(rows["tpcc_warehouse"].size() == 2);
  CHECK(rows["tpcc_district"].size() == 20);
  CHECK(rows["tpcc_item"].size() == 103);
  CHECK(rows["tpcc_stock"].size() == 206);
  CHECK(rows["tpcc_customer"].size() == 600);
  CHECK(rows["tpcc_history"].size() == 600);
  CHECK(rows["tpcc_new_order"].size() == 180);
  size_t lines = 0;
  std::set<Fields> buyers;
  for (const Fields& order : rows["tpcc_order"]) {
    lines += std::stoul(order[6]);
    buyers.insert({order[0], order[1], order[3]});
  }
  CHECK(buyers.size() == 600);
  CHECK(rows["tpcc_order_line"].size() == lines);
  CHECK(is_about(lines, 600, 10));
}

TEST_CASE("the seed decides the rows") {
  CHECK(tpcc_rows(small, 1) == tpcc_rows(small, 1));
  CHECK(tpcc_rows(small, 1) != tpcc_rows(small, 2));
  CHECK(ycsb::table(10, 1).rows(0) == ycsb::table(10, 1).rows(0));
  CHECK(ycsb::table(10, 1).rows(0) != ycsb::table(10, 2).rows(0));
}

TEST_CASE("TPC-C: names and money") {
  CHECK(tpcc::last_name(371) == "PRICALLYOUGHT");
  CHECK(tpcc::last_name(40) == "BARPRESBAR");
  CHECK(tpcc::money(5) == "0.05");
  CHECK(tpcc::money(500'000) == "5000.00");
}

TEST_CASE("TPC-C: NURand stays in its bounds, and prefers some numbers") {
  Random random{1};
  std::map<uint32_t, int> counts;
  for (int i = 0; i < 30'000; ++i) ++counts[tpcc::skewed(random, 1023, 0, 1, 3000)];
  CHECK(counts.begin()->first >= 1);
  CHECK(counts.rbegin()->first <= 3000);
  CHECK(counts[1024] > 300);  // all ten bits set; 10 if it were uniform
}

TEST_CASE("TPC-C: terminals keep the shares of clause 5.5.1.5, and ask for what was loaded") {
  std::set<Fields> customers;
  auto rows = tpcc_rows(small, 1);
  for (const Fields& row : rows["tpcc_customer"])
    for (const size_t column : {2, 5}) customers.insert({row[0], row[1], row[column]});
  const auto exists = [&](const tpcc::Customer& c) {
    return customers.contains(
        {std::to_string(c.warehouse), std::to_string(c.district), c.id != 0 ? std::to_string(c.id) : c.last_name});
  };

  constexpr int total = 50'000;
  Random random{3};
  std::array<int, 5> kinds{};
  int mistyped = 0, lines = 0, remote_lines = 0, remote_payments = 0, by_name = 0;
  for (int i = 0; i < total; ++i) {
    const tpcc::Input input = tpcc::next_input(random, small, 3);
    ++kinds[input.index()];
    if (const auto* order = std::get_if<tpcc::NewOrder>(&input)) {
      REQUIRE(order->customer.warehouse == 2);
      REQUIRE(exists(order->customer));
      REQUIRE(std::ranges::is_sorted(order->lines, {}, &tpcc::NewOrder::Line::item));
      REQUIRE((order->lines.back().item > small.items) == order->mistyped);
      mistyped += order->mistyped;
      lines += order->lines.size();
      remote_lines += std::ranges::count(order->lines, 1U, &tpcc::NewOrder::Line::supplier);
    } else if (const auto* payment = std::get_if<tpcc::Payment>(&input)) {
      REQUIRE(exists(payment->customer));
      remote_payments += payment->customer.warehouse != payment->warehouse;
      by_name += payment->customer.id == 0;
    }
  }
  constexpr std::array shares{0.45, 0.43, 0.04, 0.04, 0.04};
  for (size_t kind = 0; kind < kinds.size(); ++kind) CHECK(is_about(kinds[kind], total, shares[kind]));
  CHECK(is_about(mistyped, kinds[0], 0.01));
  CHECK(is_about(lines, kinds[0], 10));
  CHECK(is_about(remote_lines, lines, 0.01));
  CHECK(is_about(remote_payments, kinds[1], 0.15));
  CHECK(is_about(by_name, kinds[1], 0.6));
}

TEST_CASE("a Zipf that has grown is one of that size") {
  Zipf grown{1, 0.99};
  grown.grow(1000);
  const Zipf whole{1000, 0.99};
  Random one{1}, other{1};
  for (int i = 0; i < 1000; ++i) REQUIRE(grown.next(one) == whole.next(other));
}

TEST_CASE("YCSB: records have different keys, and ten fields of 100 bytes") {
  std::set<std::string> keys;
  for (const Fields& row : all_rows(ycsb::table(1001, 1))) {
    REQUIRE(row[0] == ycsb::key_of(keys.size()));
    REQUIRE(std::ranges::count(row, 100U, &std::string::size) == 10);
    keys.insert(row[0]);
  }
  CHECK(keys.size() == 1001);
}

TEST_CASE("YCSB: workloads have their mixes") {
  using enum ycsb::Kind;
  const std::map<char, std::map<ycsb::Kind, double>> mixes{{'a', {{read, 0.5}, {update, 0.5}}},
                                                           {'b', {{read, 0.95}, {update, 0.05}}},
                                                           {'c', {{read, 1}}},
                                                           {'d', {{read, 0.95}, {insert, 0.05}}},
                                                           {'e', {{scan, 0.95}, {insert, 0.05}}},
                                                           {'f', {{read, 0.5}, {read_modify_write, 0.5}}}};
  for (const auto& [letter, shares] : mixes) {
    ycsb::Workload workload{ycsb::mix_of(letter), 100};
    Random random{1};
    std::map<ycsb::Kind, int> counts;
    for (int i = 0; i < 10'000; ++i) ++counts[workload.next(random).kind];
    CHECK(counts.size() == shares.size());
    for (const auto& [kind, share] : shares) CHECK(is_about(counts[kind], 10'000, share));
  }
}

TEST_CASE("YCSB: the latest record is the hottest once all before it are stored") {
  ycsb::Workload workload{
      {.common = ycsb::Kind::read, .other = ycsb::Kind::insert, .other_percent = 0, .choice = ycsb::Choice::latest}, 1000};
  Random random{1};
  const auto latest_read = [&] {
    std::map<uint64_t, int> counts;
    for (int i = 0; i < 10'000; ++i) ++counts[workload.next(random).record];
    CHECK(is_about(counts.rbegin()->second, 10'000, 0.13));  // 1 / zeta(1000, 0.99)
    return counts.rbegin()->first;
  };
  CHECK(latest_read() == 999);
  workload.inserted(1001, true);
  CHECK(latest_read() == 999);
  workload.inserted(1000, true);
  CHECK(latest_read() == 1001);
}

TEST_CASE("YCSB: a record whose insert failed is tried again") {
  ycsb::Workload workload{
      {.common = ycsb::Kind::insert, .other = ycsb::Kind::read, .other_percent = 0, .choice = ycsb::Choice::uniform}, 5};
  Random random{1};
  CHECK(workload.next(random).record == 5);
  CHECK(workload.next(random).record == 6);
  workload.inserted(5, false);
  CHECK(workload.next(random).record == 5);
  CHECK(workload.next(random).record == 7);
}
