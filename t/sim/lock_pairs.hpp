// K21 to K23: two transactions lock one row, each reads what the other writes, and locks get lost. If both commit, the later one has
// seen the earlier one. The clients go through all pairs of conflicting locks, at all pairs of isolation levels.
#pragma once

#include <memory>

#include "loop.hpp"

namespace sim {

constexpr size_t lock_pair_clients = 10;

/// `number` is below lock_pair_clients, and selects its keys. All clients share `next_pair`, their position in the table.
std::unique_ptr<Workload> make_lock_pair_client(std::unique_ptr<Client> first, std::unique_ptr<Client> second, size_t number,
                                                size_t& next_pair);

}  // namespace sim
