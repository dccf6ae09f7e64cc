// A rarely written row that clients cache, and transactions in other ranges that depend on it (E5, E6).
#pragma once

#include "loop.hpp"

namespace sim {

/// The price only rises, so it must not fall in the order of the commits that have seen or set it.
struct Prices {
  static constexpr const char* key = "y";
  std::map<ddb::Timestamp, int64_t> by_commit;

  /// Throws a violation.
  void add(ddb::Timestamp commit, int64_t price);
};

/// `raises`: it raises the price now and then. Otherwise it reads the price, and mostly writes an order.
std::unique_ptr<Workload> make_price_client(std::unique_ptr<Client> client, Prices& prices, bool raises);

}  // namespace sim
