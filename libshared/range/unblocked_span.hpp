// Finds the part of a scan that no lock blocks. Locks of attempts that commit after its timestamp do not block it (J3).
#pragma once

#include <optional>
#include <vector>

#include "env/state.hpp"
#include "mvcc/version.hpp"
#include "proto/range.hpp"

namespace ddb::range {

/// The most locks that one page skips. A large transaction has millions, and the range serves no other request meanwhile. A low
/// limit is slow too, because each page queues behind that transaction's writes.
constexpr size_t locks_passed_max = 65'536;

/// The attempts in `request.postponed` that commit above the request's read_ts.
std::vector<mvcc::Writer> later_attempts(const proto::ReadRequest& request);

/// Returns the prefix of the request's span in which no lock of table `lock` can commit at or below read_ts, by R2 or by
/// `request.postponed`. It ends at the first lock that can, or after locks_passed_max others. Returns nullopt if the request
/// names no attempt, is not an ascending scan without keys, or begins at a blocking lock. Errors: bad_data.
Result<std::optional<env::KeySpan>> unblocked_span(env::State& state, const proto::ReadRequest& request);

}  // namespace ddb::range
