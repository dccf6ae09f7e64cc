// What has happened in a cluster, and what is under way: the rows of `ddb-status events`. It writes nothing.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "keeper/cluster.hpp"
#include "keeper/health.hpp"
#include "status/event_list.hpp"

namespace ddb::status {

struct Job {
  std::string kind{};  // drain, copy, migration, index, backup or feed
  std::string text{};  // with its progress in words
  std::optional<uint64_t> done{};
  std::optional<uint64_t> total{};  // nullopt: unknown
};

struct Chronicle {
  std::vector<Event> events{};  // oldest first
  std::vector<Job> jobs{};
  std::vector<std::string> unasked{};  // who is missing, and why: a line each
  std::vector<std::string> notes{};    // who has had too many events to keep all
};

/// The events of the last `age`, from the oracles and nodes that have answered in `health`, and from the metadata.
Chronicle read_chronicle(keeper::Cluster& cluster, const keeper::ClusterHealth& health, Duration age);

}  // namespace ddb::status
