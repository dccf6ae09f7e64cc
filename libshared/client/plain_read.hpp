// PD2: answers a read with pushdown from a plain read of the same keys.
#pragma once

#include "proto/range.hpp"

namespace ddb::client {

/// The request to send in place of `read`, which has pushdown.
proto::ReadRequest plain_read(const proto::ReadRequest& read);

/// Turns the reply to plain_read(read) into a reply to `read`. Its pages may end elsewhere than a node's, and single keys keep all
/// their cells. A program declines (BT2). Errors: bad_data.
Result<void> apply_pushdown(const proto::ReadRequest& read, proto::ReadReply& reply);

}  // namespace ddb::client
