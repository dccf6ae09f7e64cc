// Reads that depend only on a row's existence and not on its values, such as the check of a foreign key's parent (P12).
#pragma once

#include <memory>
#include <set>
#include <vector>

#include "env/kv.hpp"

namespace ddb::txn {

/// The keys of such reads, shared by all validations; null if there are none.
using ExistenceReads = std::shared_ptr<const std::set<Bytes>>;

/// Returns the keys in `spans` whose validation only has to check that the row exists.
std::vector<Bytes> existence_reads_in(const ExistenceReads& there, const std::vector<env::KeySpan>& spans);

}  // namespace ddb::txn
