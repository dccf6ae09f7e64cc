// Transactions of the metadata that are larger than one message (O4), as rows of the oracle's state.
//
//   pages under a lease --commit, if all compares hold--> being applied --one page for each command--> done
//            '------------the lease ends----------------> gone
#pragma once

#include <vector>

#include "oracle/record.hpp"
#include "proto/oracle.hpp"

namespace ddb::oracle {

/// usage: an op has a lease, which could end before the op is applied; or a commit has ops or compares.
Result<void> check_stage(const proto::MetaStageRequest& request);

/// Stores a page, or decides the commit. Returns false if a compare fails. usage: pages are missing.
/// The lease must exist, and no other transaction may be in the middle of being applied.
Result<bool> stage(env::State& state, const proto::MetaStageRequest& request, env::WriteBatch& out);

/// True from the commit of a transaction until its last page is taken.
bool is_applying_pages(env::State& state);

/// Removes the next page of the committed transaction, and returns its ops; none if there is no such transaction.
std::vector<env::MetaOp> take_page(env::State& state, env::WriteBatch& out);

/// Removes the pages of a lease that ends, unless they are committed.
void discard_pages(env::State& state, LeaseId lease, env::WriteBatch& out);

}  // namespace ddb::oracle
