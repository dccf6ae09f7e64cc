// ddb-split hot: lists the ranges that exceed a threshold.
#pragma once

#include "session.hpp"

namespace ddb::split {

struct HotOptions {
  bool all = false;
  std::chrono::microseconds every{};  // zero: once
};

/// Ranges that do more than one should, or hold more: the hottest first. All of them: by key.
Result<void> hot(Session& session, const HotOptions& options);
/// Ranges worth a look, whether they are above a limit or not: the hottest first.
Result<void> hottest(Session& session);

}  // namespace ddb::split
