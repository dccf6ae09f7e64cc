// The versions of a span as they will be once the locks of one committed attempt are resolved (K14).
#pragma once

#include <memory>

#include "env/state.hpp"
#include "mvcc/version.hpp"

namespace ddb::mvcc {

/// An attempt whose record is COMMITTED.
struct Committed {
  Writer attempt;
  Timestamp commit_ts;
};

/// A cursor of table `data` that moves upwards only, and finds nothing at or above the stored key `end` (empty: no bound). A damaged lock
/// appears as a damaged version.
std::unique_ptr<env::Cursor> committed_cursor(env::State& state, const Committed& committed, BytesView end);

}  // namespace ddb::mvcc
