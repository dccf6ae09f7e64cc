// A node's word that requests wait for its disk (OV9).
#pragma once

#include <cstdint>
#include <vector>

#include "base/field_list.hpp"

namespace ddb::proto {

/// The body of a ClientReply with the id `reply_id`. No request has that id, so earlier releases take it for a late reply.
struct DiskNotice {
  static constexpr uint64_t reply_id = 0;

  std::vector<uint64_t> requests;  // ids, on this connection
  bool is_stalled = false;         // the disk makes no progress: waiting longer is of no use

  bool operator==(const DiskNotice&) const = default;
  static constexpr auto fields() { return FieldList<&DiskNotice::requests, &DiskNotice::is_stalled>{}; }
};

}  // namespace ddb::proto
