// Splits a batch of messages for another store into parts that fit a connection's size limit.
#pragma once

#include <vector>

#include "proto/wire.hpp"

namespace ddb::replica {

/// Each is full once its messages have `bytes_max` bytes of entries or rows, so it may pass that by one message. All else that the batch says
/// is in the last part: it speaks of the state that the messages lead to. At least one part.
std::vector<proto::PeerBatch> in_parts(proto::PeerBatch batch, size_t bytes_max);

}  // namespace ddb::replica
