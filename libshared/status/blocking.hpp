// Arranges sessions by who blocks whom.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include "keeper/health.hpp"
#include "status/sessions.hpp"

namespace ddb::status {

struct TreeRow {
  const Session* session = nullptr;
  size_t depth = 0;    // zero: nobody above it blocks it
  size_t waiters = 0;  // the rows below it, of any depth
};

/// Each session once, below the first one that blocks it. Those that block others come first. A cycle is cut at its first session.
std::vector<TreeRow> blocking_tree(const std::vector<Session>& sessions);

/// Names the session at the root of the longest wait, if that has lasted `long_wait`.
std::optional<keeper::Problem> blocking_problem(const std::vector<Session>& sessions, Duration long_wait);

/// "ddb-route, pid 7 on alpha" for a program; of any other session, what its client calls itself.
std::string application_of(const gateway::Activity& session);

/// How long its statement has been running, or has been over.
Duration statement_age(const gateway::Activity& session);

}  // namespace ddb::status
