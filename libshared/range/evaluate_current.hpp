// Whether a read at an old timestamp still holds now (P20), and up to which timestamp it has held (P22).
#pragma once

#include "range/evaluate_commit.hpp"

namespace ddb::range {

/// Sets `is_newest` in the reply to a request with wants_current, and opens the floors of what it has read. If that has changed or may
/// change, the reply stays as it is, or a read that may move gets NeedsTimestamp. `newest`: no version of the range is above it.
Verdict confirm_current(const CommitContext& context, const proto::ReadRequest& request, proto::ReadReply reply,
                        Timestamp newest);

/// Answers a request with wants_bound. Errors: conflict, if versions above its read_ts may have been removed; bad_data.
proto::RangeReply evaluate_bound(const CommitContext& context, const proto::ValidateRequest& request);

}  // namespace ddb::range
