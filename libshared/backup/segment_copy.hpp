// Copies the keys of a cluster, or their changes, into one segment (J16, J21).
#pragma once

#include <cstdint>
#include <string>

#include "backup/change_finder.hpp"
#include "backup/connection.hpp"
#include "backup/storage.hpp"

namespace ddb::backup {

struct SegmentJob {
  Head head;                  // without its counts
  Timestamp quiet_until;      // of an increment: nothing has changed from `head.from` up to here (J27)
  bool counts = false;        // whether the nodes count the rows too
  RowCounts counted{};        // at `quiet_until`, as far as they are known
  PublicKeys recipients{};    // none: it is not encrypted
  uint64_t rate = 0;          // bytes of keys and values a second; zero: unlimited
  std::string destination{};  // for ddb-status events
};

struct CopiedSegment {
  uint64_t records = 0;
  uint64_t bytes = 0;
};

/// `metadata`: as of `job.head.to`. Errors: of the file and of the cluster; too_old: the changes are gone; bad_data: the counts differ.
Result<CopiedSegment> copy_segment(Connection& connection, ChangeFinder& finder, env::Meta& metadata, SegmentJob job,
                                   NewFile& file);

}  // namespace ddb::backup
