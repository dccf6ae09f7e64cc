// Measures the size of a table.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "base/result.hpp"
#include "client/cluster.hpp"
#include "client/scheduler.hpp"
#include "env/meta.hpp"
#include "proto/admin.hpp"
#include "sql/parse/schema.hpp"
#include "sql/session.hpp"

namespace ddb::migration {

struct Size {
  uint64_t rows = 0;
  std::optional<uint64_t> bytes;  // of keys and values as stored; unset: no node told
};

/// By what the leaders of ranges say of them.
class Sizes {
 public:
  /// Asks all nodes once. One that does not answer is left out.
  Sizes(client::ClusterClient& cluster, client::Scheduler& scheduler, env::Meta& meta);

  /// Counted, unless that takes long: then all that is in the table's ranges.
  Result<Size> of(const sql::Table& table, sql::Session& session) const;

 private:
  std::vector<proto::ReplicaStatus> leaders_;
};

}  // namespace ddb::migration
