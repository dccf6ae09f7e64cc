// Turns a node's counters into recent rates. It has no timer: its samples are those of earlier requests, such as upkeep's.
#pragma once

#include "net/process_usage.hpp"
#include "proto/resources.hpp"

namespace ddb::server {

/// Not thread-safe.
class ResourceMeter {
 public:
  struct Sample {
    Instant at{};
    net::ProcessUsage process{};
    Duration disk_waits{};  // since the start
    uint64_t unflushed_bytes = 0;
    Duration flush_lag{};
  };

  explicit ResourceMeter(const Sample& first) : older_{first}, newer_{first} {}

  /// Rates are since an earlier sample that is at least five seconds old, or else since the first one.
  proto::Resources measure(const Sample& now);

 private:
  Sample older_;
  Sample newer_;
};

}  // namespace ddb::server
