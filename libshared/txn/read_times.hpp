// P23: when a transaction at read committed has read each row that its commit depends on.
#pragma once

#include <span>

#include "txn/lock_proofs.hpp"
#include "txn/statements.hpp"

namespace ddb::txn {

/// Returns `proofs` and an entry without a mode for each row that the commit depends on only since a time above `read_ts`.
/// A commit with more than 1024 writes or such rows gets none.
ProofList with_read_times(ProofList proofs, std::span<const env::Write> writes, Statements& statements, Timestamp read_ts);

/// False if the list is null, or has only read times.
bool has_lock_proofs(const ProofList& proofs);

}  // namespace ddb::txn
