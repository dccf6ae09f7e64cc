// Refuses gateways that are too old for the schema, including those that do not check its level themselves (SC11).
#pragma once

#include <string>

#include "base/result.hpp"
#include "env/state.hpp"
#include "proto/oracle.hpp"

namespace ddb::oracle {

/// Of a transaction that is about to be proposed. refused: it registers a gateway whose program does not know all that the schema says,
/// or has such a program change the schema. Whoever registers compares the schema's revision, so what is said here holds when it is
/// applied. `level`: of what may be written (UP1). refused: the schema is about to take more than the release knows that the cluster can
/// still go back to.
Result<void> check_gateways(env::State& state, uint32_t level, const proto::MetaTxnRequest& txn);

/// Adds to a transaction that registers a gateway where that is.
void note_gateways(env::State& state, proto::MetaTxnRequest& txn, const std::string& address);

}  // namespace ddb::oracle
