// What the terminals of TPC-C enter. Clauses are those of its specification, revision 5.11.
#pragma once

#include <cstdint>
#include <string>
#include <variant>
#include <vector>

#include "env/random.hpp"

namespace ddb::bench::tpcc {

constexpr uint32_t districts = 10;  // of a warehouse

/// The size of a database. Everything is numbered from 1.
struct Scale {
  uint32_t warehouses = 1;
  uint32_t items = 100'000;   // at least 1
  uint32_t customers = 3000;  // of a district, and its orders after the load; at least 3

  /// Different last names in a district.
  uint32_t names() const { return customers / 3; }
  /// The orders of a district that are delivered after the load: those up to this number.
  uint32_t delivered() const { return customers * 7 / 10; }
};

/// NURand of clause 2.1.6, in [low, high]; `shift` is its constant C.
uint32_t skewed(Random& random, uint32_t mask, uint32_t shift, uint32_t low, uint32_t high);

/// C for last names. Clause 2.1.6.1 wants those of load and run 65 to 119 apart, but not 96 or 112.
constexpr uint32_t name_shift_of_load = 157, name_shift_of_run = name_shift_of_load + 66;

/// Three syllables for a number below 1000 (clause 4.3.2.3).
std::string last_name(uint32_t number);

/// "12.34" for 1234.
std::string money(uint64_t cents);

struct Customer {
  uint32_t warehouse = 0;
  uint32_t district = 0;
  uint32_t id = 0;  // zero: the middle one of those with this last name
  std::string last_name;
};

struct NewOrder {
  struct Line {
    uint32_t item = 0;
    uint32_t supplier = 0;  // a warehouse
    uint32_t quantity = 0;
  };
  Customer customer;
  std::vector<Line> lines;  // by item and supplier, so that two orders never wait for each other in a circle
  bool mistyped = false;    // the last item does not exist, so the order is rolled back
};

struct Payment {
  uint32_t warehouse = 0;
  uint32_t district = 0;
  Customer customer;
  uint32_t cents = 0;
};

struct OrderStatus {
  Customer customer;
};

struct Delivery {
  uint32_t warehouse = 0;
  uint32_t carrier = 0;
};

struct StockLevel {
  uint32_t warehouse = 0;
  uint32_t district = 0;
  uint32_t threshold = 0;
};

using Input = std::variant<NewOrder, Payment, OrderStatus, Delivery, StockLevel>;

/// The next transaction of a terminal (from 0): of 100 there are 45, 43, 4, 4 and 4 of each kind (clause 5.2.3).
/// Terminals belong to the warehouses in turn.
Input next_input(Random& random, const Scale& scale, uint32_t terminal);

}  // namespace ddb::bench::tpcc
