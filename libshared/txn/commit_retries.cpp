#include "txn/commit_retries.hpp"

#include "txn/calls.hpp"

namespace ddb::txn {

namespace {

constexpr uint32_t refreshes_max = 8;      // K2: then the conflict is heard of
constexpr uint32_t failed_proofs_max = 8;  // of one commit

}  // namespace

bool CommitRetries::try_reroute() { return ++reroutes_ <= reroutes_max; }

bool CommitRetries::try_proof_again() { return ++failed_proofs_ <= failed_proofs_max; }

bool CommitRetries::may_refresh() const { return refreshes_ < refreshes_max; }

}  // namespace ddb::txn
