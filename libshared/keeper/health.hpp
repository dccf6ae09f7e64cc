// Diagnoses a cluster's problems for ddb-status(1), each with its severity and remedy.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "env/clock.hpp"
#include "keeper/crashes.hpp"
#include "keeper/faults.hpp"
#include "policy/copies.hpp"
#include "policy/replica_counts.hpp"
#include "proto/admin.hpp"
#include "proto/backup_report.hpp"
#include "proto/clocks.hpp"
#include "proto/level.hpp"
#include "proto/meta_keys.hpp"

namespace ddb::keeper {

struct OracleHealth {
  uint64_t id = 0;  // zero: unknown, or it waits to be added
  std::string address{};
  std::optional<Error> silence{};  // why it did not answer
  bool leads = false;
  bool full = false;      // its disk
  std::string version{};  // of its program; empty: it is silent, or of an earlier release
  int64_t clock = 0;      // Unix seconds on its machine; zero: unknown
  StoreId store{};
  uint64_t applied = 0;
  bool knows_probes = true;                  // false: an earlier release
  bool votes = true;                         // false: it is being added
  std::optional<proto::ProbeReply> probe{};  // nullopt: it was not probed
};

struct NodeHealth {
  proto::NodeInfo info{};
  std::optional<Error> silence{};
  std::optional<Duration> silent_for{};  // as far as upkeep has seen
  bool drained = false;
  bool retired = false;    // drained, and without replicas: nobody misses it
  bool full = false;       // A7, first mark
  uint64_t disk_size = 0;  // bytes; zero: unknown
  uint64_t disk_free = 0;
  std::optional<uint64_t> requests{};  // a second
  std::string version{};               // these two as OracleHealth's
  int64_t clock = 0;
  std::optional<uint64_t> disk_reusable{};  // of what is not free: pages that the node can use again; nullopt: it does not tell
  std::optional<proto::Resources> resources{};  // nullopt: it is silent, or of an earlier release
  bool cramped = false;                         // U14: too full to receive replicas
  bool knows_probes = true;                     // false: an earlier release
  std::optional<proto::ProbeReply> probe{};     // nullopt: it was not probed

  /// Rounded up; zero: unknown.
  uint64_t disk_percent() const;
};

struct RangeHealth {
  proto::RangeDescriptor descriptor{};  // the newest that anybody has
  bool mapped = false;                  // the oracle's map has it
  NodeId leader{};                      // zero: no node that answers leads it
  Term term{};                          // the leader's, as is `last`
  LogIndex last{};
  std::optional<LogIndex> applied{};  // the lowest
  std::set<NodeId> up{};              // that answer, and have a replica
  std::set<NodeId> full{};            // of these
  bool installing = false;            // a replica gets its rows from a snapshot
  bool damaged = false;               // a replica is (H1)
  bool stopped = false;
  std::map<NodeId, LogIndex> applied_by{};    // without replicas that are being installed
  std::vector<ReplicaId> damaged_replicas{};  // as the leader says

  /// A majority of its voters is up; of a joint configuration, of both halves.
  bool has_quorum() const;
  /// A7: so many voters are on full disks that the others are no majority.
  bool lacks_room() const;
  size_t voters() const;
  size_t voters_up() const;
  /// Else it is a remnant of a merge, on a node that has yet to hear of that.
  bool is_alive() const { return mapped || static_cast<bool>(leader); }
};

/// Whether more than half of the voters are such nodes; in a joint configuration, of both halves.
bool most_voters(const proto::RangeDescriptor& range, const std::function<bool(NodeId)>& is);

struct LastBackup {
  int64_t at = 0;  // Unix seconds of the moment that was saved
  std::string kind{};
  uint64_t bytes = 0;
  bool is_suspect = false;  // release 0.3.0 took it, and there are grouped or spread tables (J22)
};
/// "SECONDS KIND BYTES"; later words are ignored. nullopt: it is something else.
std::optional<LastBackup> parse_last_backup(std::string_view text);

struct KeyEnd {
  std::string whose{};  // "node 2", "the authority"
  int64_t at = 0;       // Unix seconds
};

struct TableKeys {
  std::string name{};
  env::KeySpan span{};
};

/// A schema change that is not done, or a rule of expiry that runs or has failed.
struct JobHealth {
  std::string title{};  // "table item, index by_name"
  bool is_running = false;
  bool is_undone = false;
  std::optional<Error> error{};  // of its last run
};

/// An open migration whose backfill is neither done, paused nor worked on.
struct IdleMigration {
  std::string name{};
  std::string database{};  // empty: the main one
};

/// Numbers are exit statuses of Nagios' plugins.
enum class Severity : uint8_t {
  ok = 0,
  warning = 1,   // all works, but somebody has to see to it
  critical = 2,  // some rows cannot be read or written
};

struct Problem {
  Severity severity = Severity::warning;
  std::string topic;   // one word, for programs
  std::string text;    // one sentence
  std::string remedy;  // commands
};

/// What the clients of one gateway have got in the last half minute.
struct GatewayService {
  uint64_t statements = 0;
  uint64_t failed = 0;          // because a range or the oracle did not answer
  uint64_t overloaded = 0;      // refused for the load of a gateway or a node
  uint64_t refused_logins = 0;  // for lack of room
};

/// One look at a cluster.
struct ClusterHealth {
  uint64_t cluster = 0;
  int64_t now = 0;  // Unix seconds, by the oracle's clock if it answers
  std::vector<OracleHealth> oracles{};
  std::optional<Error> no_metadata{};  // then nothing below is known
  std::vector<NodeHealth> nodes{};
  std::map<RangeId, RangeHealth> ranges{};
  std::vector<TableKeys> tables{};  // read only if some range is in trouble
  uint32_t replicas = 0;            // config/replicas; zero: unknown
  policy::ReplicaCounts replica_counts{};
  policy::Places places{};
  std::string keeper{};                                   // who looks after the ranges; empty: nobody
  Duration repair_after{};                                // U13
  std::vector<std::string> gateways{};                    // addresses of those that serve clients
  std::map<std::string, std::string> gateway_versions{};  // of these, by address; empty: an earlier release
  std::vector<std::string> stray_roles{};                 // databases that have a second list of roles
  std::vector<std::string> full_databases{};              // at their size limits (DB3)
  std::optional<proto::LevelReply> levels{};
  std::optional<LastBackup> backup{};
  std::vector<proto::BackupReport> backup_reports{};  // the one with the latest backup first
  std::vector<KeyEnd> keys{};
  std::optional<proto::ClocksStatus> clocks{};  // as the oracle's leader says
  std::vector<JobHealth> jobs{};
  std::vector<Crash> crashes{};
  std::vector<IdleMigration> idle_migrations{};
  std::map<std::string, proto::ProbeReply> gateway_probes{};  // by address
  std::vector<Fault> faults{};                                // those of find_faults() that have lasted (DG4)
  policy::Backlog backlog{};
  std::vector<std::string> lost_gateways{};         // addresses of those that have ended without being stopped
  std::map<std::string, GatewayService> service{};  // by address; of the gateways that tell it
  std::map<RangeId, LogIndex> stalled{};  // DG21: ranges that commit nowhere, with the last entry that they have applied
  std::optional<Problem> long_wait{};     // for a lock

  /// The first of `faults` that the running server at `address` has a part in; null: none.
  const Fault* fault_at(const std::string& address) const;
  void add_mapped(const proto::RangeDescriptor& range);
  void add_replicas(const proto::NodeStatusReply& node);
};

/// Who runs which release. The version is empty for earlier ones, which do not say.
struct Release {
  std::string version{};
  std::vector<std::string> programs{};  // "oracle 1", "node 2", "gateway 10.0.0.3:7141"

  bool operator==(const Release&) const = default;
};
/// Of those that answer, and of gateways that serve clients; the rarest first.
std::vector<Release> releases_of(const ClusterHealth& health);

struct HealthLimits {
  uint64_t disk_percent = 90;                    // a fuller disk is a problem
  std::optional<Duration> backup_age{};          // an older backup is, and so is none; nullopt: backup_age_usual, if there is one
  uint64_t key_days = 30;                        // a key that ends sooner is
  uint64_t gateways = 0;                         // fewer are
  Duration lock_wait = std::chrono::minutes{1};  // a longer wait for a lock is; zero: none is
};
constexpr Duration backup_age_usual = std::chrono::hours{26};

/// The worst first. What has one cause is one problem, so their number does not grow with the cluster.
std::vector<Problem> diagnose(const ClusterHealth& health, const HealthLimits& limits);

}  // namespace ddb::keeper
