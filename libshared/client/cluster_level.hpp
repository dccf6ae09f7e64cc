// Asks the oracle which formats the cluster may write (UP1).
#pragma once

#include <cstdint>
#include <utility>
#include <variant>

#include "client/oracle_client.hpp"
#include "client/scheduler.hpp"
#include "proto/level.hpp"

namespace ddb::client {

/// Returns zero if the oracle does not answer, or is too old for the request (UP4).
inline uint32_t ask_cluster_level(OracleClient& oracle, Scheduler& scheduler) {
  const auto reply = await<proto::OracleReply>(
      scheduler, [&](Done<proto::OracleReply> done) { oracle.call(proto::LevelRequest{}, std::move(done)); });
  const auto* const levels = reply ? std::get_if<proto::LevelReply>(&*reply) : nullptr;
  return levels != nullptr ? levels->level : 0;
}

}  // namespace ddb::client
