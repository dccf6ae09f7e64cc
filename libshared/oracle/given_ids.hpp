// Prevents the reuse of ids that an oracle has forgotten after losing most of its members (N5).
//
//   succession: every counter goes on well above what this member knows
//     --> cluster/awaited lists the stores; who takes an id is refused
//     --> each tells what it holds, and the counters go on above that
//     --> the last has told, or was written off: ids are given again
#pragma once

#include <optional>

#include "oracle/record.hpp"
#include "proto/held_ids.hpp"
#include "proto/oracle.hpp"

namespace ddb::oracle {

/// What succession changes in the metadata, at a state that knows `stores`.
std::vector<env::MetaOp> skip_ids(env::State& state, std::vector<proto::NodeInfo> stores);

/// The stores that are awaited, without those that were written off; nullopt: none is, and ids are given.
std::optional<proto::AwaitedStores> awaited_stores(env::State& state);

/// What the metadata say of the store, which need not have registered; nullopt: nothing.
std::optional<proto::NodeInfo> find_node(env::State& state, StoreId store);
/// It is to tell, too: it was not known when the others were asked.
env::MetaOp await(env::State& state, const proto::NodeInfo& store);

bool takes_ids(env::State& state, const proto::MetaTxnRequest& txn);

/// The store that the transaction is what it tells of; nullopt: it is another one.
std::optional<StoreId> who_tells(const proto::MetaTxnRequest& txn);
/// What follows from that, as a transaction of the same id. It does nothing if anything of it has changed meanwhile: then the store is
/// asked again.
proto::MetaTxnRequest learn(env::State& state, proto::AwaitedStores awaited, StoreId store, const proto::HeldIds& held);

}  // namespace ddb::oracle
