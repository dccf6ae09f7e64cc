// Asks the nodes how much space tables and stores take. It writes nothing.
#pragma once

#include <map>
#include <utility>
#include <vector>

#include "keeper/cluster.hpp"

namespace ddb::keeper {

/// Sums of proto::PartSpace.
struct Space {
  uint64_t rows = 0;
  uint64_t live_bytes = 0;
  uint64_t old_versions = 0;
  uint64_t old_bytes = 0;

  uint64_t bytes() const { return live_bytes + old_bytes; }
  Space& operator+=(const Space& more);
};

struct MeasuredPart {
  Space space;
  std::vector<RangeId> ranges;  // that have some of it
};

struct MeasuredNode {
  proto::NodeInfo info;
  Result<proto::StoreSpace> files;  // an error: it did not answer, or is of an earlier release
};

struct MeasuredSpace {
  std::map<std::pair<uint64_t, uint64_t>, MeasuredPart> parts;  // by table and index, as in proto::PartSpace
  std::vector<MeasuredNode> nodes;                              // without those that were retired
  std::vector<env::KeySpan> unmeasured;                         // no node that answered has these keys

  /// Of one part, and of all parts of a table.
  Space of(uint64_t table, uint64_t index) const;
  Space of(uint64_t table) const;
};

/// `spans` are sorted and disjoint. Each of their keys is counted once: by its leader, or else by another replica. Errors: of env::Meta.
Result<MeasuredSpace> measure_space(Cluster& cluster, std::vector<env::KeySpan> spans);

/// Adds what these nodes have of `measured.unmeasured`, and appends them to `measured.nodes`. `quick`: as in proto::SpaceRequest.
void measure_space_at(Cluster& cluster, const std::vector<proto::NodeInfo>& nodes, bool quick, MeasuredSpace& measured);

/// The spans that schema changes have dropped, and that stores may still have.
class DroppedSpans {
 public:
  /// Takes the entries whose keys have env::dropped_prefix, also behind that of a database.
  void add(const env::MetaRange& entries);
  bool has(uint64_t table, uint64_t index) const;

 private:
  std::multimap<uint64_t, env::KeySpan> spans_;  // by database
};

}  // namespace ddb::keeper
