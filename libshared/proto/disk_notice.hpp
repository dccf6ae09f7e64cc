// A server's word that requests wait for a disk (OV9).
#pragma once

#include <cstdint>
#include <vector>

#include "base/field_list.hpp"
#include "base/ids.hpp"

namespace ddb::proto {

/// The body of a ClientReply with the id `reply_id`. No request has that id, so earlier releases take it for a late reply.
struct DiskNotice {
  static constexpr uint64_t reply_id = 0;

  std::vector<uint64_t> requests;  // ids, on this connection
  bool is_stalled = false;         // the disk makes no progress: waiting longer is of no use
  NodeId node{};                   // whose disk it is; zero: the sender's

  bool operator==(const DiskNotice&) const = default;
  static constexpr auto fields() { return FieldList<&DiskNotice::requests, &DiskNotice::is_stalled, &DiskNotice::node>{}; }
};

}  // namespace ddb::proto
