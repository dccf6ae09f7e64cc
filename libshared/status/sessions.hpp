// The sessions of all gateways, with what they wait for and who blocks them. It writes nothing itself.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "gateway/all_gateways.hpp"
#include "proto/range.hpp"

namespace ddb::status {

struct Session {
  gateway::Activity activity;
  std::string waits_for{};  // "row of item: 7", "advisory 42", "table"; empty: nothing
  std::string waits_at{};   // the same without a key: "row of item", "advisory"
};

struct SessionList {
  std::vector<Session> sessions{};    // the oldest transaction first
  std::vector<std::string> silent{};  // as gateway::Answers
  Result<void> row_locks{};           // an error: who blocks those that wait for rows is missing
};

/// Returns the locks of rows that somebody waits for, so many at most.
using AwaitedLocks = std::function<Result<std::vector<proto::RowLock>>(uint32_t most)>;

/// It asks for locks, which takes a request to every range, only if a statement that is `wait_min` old waits for a row. `meta` is the
/// cluster's. Errors: of env::Meta.
Result<SessionList> list_sessions(gateway::AllGateways& gateways, env::Meta& meta, const AwaitedLocks& awaited_locks,
                                  Duration wait_min = {});

}  // namespace ddb::status
