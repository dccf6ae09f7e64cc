// The transactions that a TRUNCATE waits for. New rows are in their gateways until the commit, so row locks alone would not find them.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/result.hpp"
#include "gateway/all_gateways.hpp"
#include "sql/parse/schema.hpp"

namespace ddb::pg {

/// Those of other sessions that have changed one of the tables, and are open at the first look. Later ones do not count, or a busy table
/// would never be truncated. Writers pay nothing for this: their gateways are asked.
class OpenWriters {
 public:
  /// `own`: the session that asks.
  OpenWriters(gateway::AllGateways& gateways, uint32_t own, const sql::Schema& schema, const std::vector<std::string>& tables);

  /// The sessions of those that have not ended. Errors: of env::Meta.
  Result<std::vector<uint32_t>> remaining();

 private:
  using Transactions = std::set<std::pair<uint32_t, int64_t>>;  // by session and beginning

  gateway::AllGateways& gateways_;
  const uint32_t own_;
  std::set<uint64_t> tables_;
  std::optional<Transactions> awaited_;
};

}  // namespace ddb::pg
