// Reads and writes of the metadata that take several requests (O2, O4). They know no connection, only how to ask.
#pragma once

#include <functional>
#include <vector>

#include "client/channel.hpp"
#include "proto/oracle.hpp"

namespace ddb::client {

/// As OracleClient::call().
using AskOracle = std::function<void(proto::OracleRequest, Done<proto::OracleReply>)>;

/// As env::Meta::range(): all keys of the span, at one revision. Also try_again: the history was compacted during the read.
void read_in_pages(AskOracle ask, env::MetaSpan span, Done<env::MetaRange> done);

/// As env::Meta::changes().
void read_changes_in_pages(AskOracle ask, env::MetaChangesQuery query, Done<env::MetaChanges> done);

/// Cuts a transaction into pages for proto::MetaStageRequest, and keeps the order of its ops.
std::vector<proto::MetaTxnRequest> cut_into_pages(std::vector<env::MetaCompare> compares, std::vector<env::MetaOp> ops);

}  // namespace ddb::client
