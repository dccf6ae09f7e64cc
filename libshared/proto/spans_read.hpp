// The keys on which the answer to a read depends. A leader and a coordinator must agree on them (P20, P22).
#pragma once

#include <vector>

#include "proto/range.hpp"

namespace ddb::proto {

/// R8: the stored key of the row that an index entry points to; empty: the entry is damaged.
Bytes followed_key(const env::Follow& follow, const env::KeyValue& entry);

/// The keys, the covered parts of the spans, and the followed rows. No span is empty.
std::vector<env::KeySpan> spans_read(const ReadRequest& request, const ReadReply& reply);

}  // namespace ddb::proto
