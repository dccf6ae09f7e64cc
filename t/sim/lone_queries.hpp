// P18 to P22: transfers between rows of several ranges, and queries that read them without asking the oracle.
#pragma once

#include <array>
#include <map>
#include <memory>

#include "loop.hpp"

namespace sim {

/// What the clients know of their rows. Each row has a balance, and a stamp that no other write has.
struct Ledger {
  static constexpr std::array keys{"q0", "q1", "q2", "q3", "q4", "q5", "q6", "q7", "q8", "q9"};
  static constexpr std::array cuts{"q2", "q4", "q7"};

  struct Row {
    std::map<uint64_t, ddb::Timestamp> replaced_at;  // by stamp: the acknowledged commit that has overwritten it
    std::map<uint64_t, ddb::Timestamp> seen_after;   // by stamp: the last acknowledged commit before a query that returned it
  };
  std::map<ddb::Bytes, Row> rows;
  uint64_t stamps = 0;
};

std::unique_ptr<Workload> make_ledger_client(std::unique_ptr<Client> client, Ledger& ledger, bool writes);

}  // namespace sim
