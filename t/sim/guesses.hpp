// PF1 to PF4: transactions prefetch a few counters by random guesses, and then read and raise some of them.
#pragma once

#include <map>
#include <memory>

#include "loop.hpp"

namespace sim {

/// The acknowledged values of each counter, by their commit timestamps.
using CounterHistory = std::map<ddb::Bytes, std::map<ddb::Timestamp, uint64_t>>;

/// All such clients share `history`.
std::unique_ptr<Workload> make_guessing_client(std::unique_ptr<Client> client, CounterHistory& history);

}  // namespace sim
