// Merges the events that nodes and oracles report into one list of sentences. It does no I/O.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "proto/admin.hpp"

namespace ddb::status {

struct Event {
  uint64_t millis = 0;  // Unix time
  bool trouble = false;
  std::string source{};  // who has seen it: "node 2", "nodes 2,3", "oracle 1"; empty: the metadata
  std::string name{};    // as in the logs
  std::string text{};

  bool operator==(const Event&) const = default;
};

struct Witness {
  bool is_oracle = false;
  uint64_t id = 0;
  proto::EventsReply said{};
};

/// Oldest first. What several have seen at about the same time is one event. The times of a witness whose clock is more than five
/// seconds off the median are corrected. An event of a later release is shown as it was logged.
std::vector<Event> merge_events(const std::vector<Witness>& witnesses);

}  // namespace ddb::status
