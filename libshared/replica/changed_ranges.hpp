// A store's answer to feeds and backups: which of its replicas have changed (J38).
#pragma once

#include "proto/changed_ranges.hpp"
#include "replica/replicas.hpp"

namespace ddb::replica {

/// Reads no row. Leaves out the last replicas if their spans would not fit a message.
proto::ChangedRangesReply list_changed_ranges(const Replicas& replicas, const proto::ChangedRangesRequest& request);

}  // namespace ddb::replica
