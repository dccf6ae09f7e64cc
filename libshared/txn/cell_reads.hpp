// Reads that depend on only some cells of their rows (CV1), or on none, as the check of a foreign key's parent does (P12).
#pragma once

#include <vector>

#include "env/kv.hpp"

namespace ddb::txn {

/// CV3: returns the cells on which the answer to a read with this `select` depends; all, if it is empty or of an unknown kind.
env::Cells selected_cells(BytesView select);

/// Returns the keys in `spans` whose rows only have to exist. Requests list them apart, because older nodes ignore the cells of spans.
std::vector<Bytes> existence_reads_in(const std::vector<env::KeySpan>& spans);

}  // namespace ddb::txn
