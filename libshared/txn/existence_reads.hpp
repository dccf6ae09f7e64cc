// Reads that depend only on a row's existence and not on its values, such as the check of a foreign key's parent (P12).
#pragma once

#include <memory>
#include <set>
#include <vector>

#include "env/kv.hpp"

namespace ddb::txn {

/// Their keys; null: none. Shared by all who validate them.
using ExistenceReads = std::shared_ptr<const std::set<Bytes>>;

/// Of spans that are to be validated, the keys where that is enough.
std::vector<Bytes> existence_reads_in(const ExistenceReads& there, const std::vector<env::KeySpan>& spans);

}  // namespace ddb::txn
