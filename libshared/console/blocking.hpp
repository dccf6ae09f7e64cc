// Arranges sessions by who blocks whom.
#pragma once

#include <cstddef>
#include <optional>
#include <vector>

#include "keeper/health.hpp"
#include "status/sessions.hpp"

namespace ddb::console {

/// A wait for a lock is a problem once it is this long.
constexpr Duration long_wait = std::chrono::seconds{5};

struct TreeRow {
  const status::Session* session = nullptr;
  size_t depth = 0;    // zero: nobody above it blocks it
  size_t waiters = 0;  // the rows below it, of any depth
};

/// Each session once, below the first one that blocks it. Those that block others come first. A cycle is cut at its first session.
std::vector<TreeRow> blocking_tree(const std::vector<status::Session>& sessions);

/// Names the session at the root of the longest wait, if that is a long one.
std::optional<keeper::Problem> blocking_problem(const std::vector<status::Session>& sessions);

/// How long its statement has been running, or has been over.
Duration statement_age(const gateway::Activity& session);

}  // namespace ddb::console
