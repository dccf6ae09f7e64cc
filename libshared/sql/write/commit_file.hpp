// Turns a write buffer that has spilled into the batches that a commit sends.
#pragma once

#include <memory>
#include <vector>

#include "env/spilled_writes.hpp"
#include "sql/row/write_buffer.hpp"

namespace ddb::sql {

struct CommitWrites {
  std::vector<env::Write> first{};
  std::shared_ptr<const env::SpilledWrites> rest{};  // null: there are no more
};

/// The result does not refer to the buffer. Errors: as of SpillFile, and of the policy's yield.
Result<CommitWrites> write_commit_file(const WriteBuffer& buffer, const SpillPolicy& policy);

/// Commits the writes. If `txn` cannot take spilled ones, they are read into memory. Errors: as of env::KvTxn::commit(), and io.
Result<Timestamp> commit_writes(env::KvTxn& txn, CommitWrites writes);

}  // namespace ddb::sql
