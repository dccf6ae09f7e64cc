// The metrics of nodes and oracles in ddb-metrics(7).
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "mvcc/column_cache.hpp"
#include "net/metrics.hpp"
#include "policy/copies.hpp"
#include "proto/backup_report.hpp"
#include "proto/oracle.hpp"

namespace ddb::server {

class StoreHost;

/// Each looks at every replica once. `host`: nullptr while the server is starting; then nothing is added.
void add_node_metrics(net::Exposition& out, const StoreHost* host, const std::string& directory);
void add_column_metrics(net::Exposition& out, const mvcc::ColumnCache& cache);

/// What a member of the oracle has last heard from the leader.
struct OracleFacts {
  std::optional<proto::OracleStatusReply> status;
  std::optional<uint64_t> backup_at;  // Unix seconds; zero: there was none
  std::vector<proto::BackupReport> backups{};
  size_t backup_problems = 0;    // when these were read (J34)
  proto::ClocksStatus clocks{};  // of this member
  policy::Backlog backlog{};
};
void add_oracle_metrics(net::Exposition& out, const StoreHost* host, const std::string& directory, const OracleFacts& facts);

}  // namespace ddb::server
