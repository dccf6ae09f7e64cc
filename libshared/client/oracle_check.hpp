// Whether this program can use the oracle, for checks of readiness.
#pragma once

#include <functional>
#include <utility>

#include "client/oracle_client.hpp"

namespace ddb::client {

/// Takes one timestamp, which only a leader with a quorum gives. Errors: as OracleClient::call().
inline void check_oracle(OracleClient& oracle, Duration timeout, std::function<void(const Result<void>&)> done) {
  const auto heard = [done = std::move(done)](Result<proto::OracleReply> reply) {
    done(reply ? Result<void>{} : std::unexpected(reply.error()));
  };
  oracle.call(proto::TimestampRequest{1}, heard, timeout);
}

}  // namespace ddb::client
