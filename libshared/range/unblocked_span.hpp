// Finds the part of a scan that no lock blocks. Locks of attempts that commit after its timestamp do not block it (J3).
#pragma once

#include <optional>
#include <vector>

#include "env/state.hpp"
#include "mvcc/version.hpp"
#include "proto/range.hpp"

namespace ddb::range {

/// By one page: a large transaction has millions, and the range serves nobody meanwhile. But each page queues behind its pieces.
constexpr size_t locks_passed_max = 65'536;

/// Those of `request.postponed` that commit above its read_ts.
std::vector<mvcc::Writer> later_attempts(const proto::ReadRequest& request);

/// The beginning of the request's span in which no lock of table `lock` can commit at or below read_ts, by R2 or by `request.postponed`. It ends at
/// the first lock that can, or after locks_passed_max others. nullopt: the request names no attempt, is no ascending scan without keys,
/// or begins at a lock that is in its way. Errors: bad_data.
Result<std::optional<env::KeySpan>> unblocked_span(env::State& state, const proto::ReadRequest& request);

}  // namespace ddb::range
