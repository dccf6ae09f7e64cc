// What a range answers to a scan for changes (J1, J4).
#pragma once

#include "env/state.hpp"
#include "mvcc/reader.hpp"
#include "mvcc/recent_writes.hpp"

namespace ddb::range {

/// One page of the keys of `span` that have versions in (since, at], each with a proto::KeyChanges. Keys that had no value all that
/// time are left out (J2). Locks and the threshold are the caller's to look at. `recent`: null, or not started, where nothing is
/// remembered. Errors: bad_data.
Result<mvcc::Page> scan_changes(std::unique_ptr<env::Cursor> versions, mvcc::RecentWrites* recent, const env::KeySpan& span,
                                Timestamp since, Timestamp at, const mvcc::ScanBounds& bounds);

}  // namespace ddb::range
