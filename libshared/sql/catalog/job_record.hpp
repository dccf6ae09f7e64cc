// What the metadata says of a job beyond the table's descriptor: who runs it, how far it is, and how it has ended (JB1).
//
//   metadata key                 JobRecord of
//   table_job/<table>            the table's unfinished indexes, or its second copy
//   table_job/<table>/group      its return to a group after a rebuild
//   table_job/<table>/<column>   a rule of expiry
//
// The records of all databases are together, because ids of tables are unique in a cluster.
#pragma once

#include <optional>
#include <string>

#include "env/meta.hpp"
#include "proto/meta_keys.hpp"
#include "sql/change/backfill_checkpoint.hpp"
#include "sql/parse/schema.hpp"

namespace ddb::sql {

inline constexpr const char* job_prefix = "table_job/";

inline Bytes change_job_key(uint64_t table) { return job_prefix + proto::meta_id(table); }
inline Bytes rejoin_job_key(uint64_t table) { return change_job_key(table) + "/group"; }
inline Bytes expiry_job_key(uint64_t table, uint32_t column) { return change_job_key(table) + "/" + std::to_string(column); }

/// Numbers are stored: never reuse.
enum class JobKind : uint8_t { index = 1, move = 2, rebuild = 3, expiry = 4 };

/// Stored: append fields only.
struct JobOutcome {
  JobKind kind = JobKind::index;
  std::string what{};  // as Job::what
  uint64_t unix_millis = 0;
  std::optional<Error> error{};

  static constexpr auto fields() {
    return FieldList<&JobOutcome::kind, &JobOutcome::what, &JobOutcome::unix_millis, &JobOutcome::error>{};
  }
};

/// Stored: append fields only.
struct JobRecord {
  LeaseId owner{};                    // of the gateway that runs the job, unless that lease has ended; zero: none
  std::optional<TableGroup> group{};  // that a rebuilt table returns to
  std::optional<JobOutcome> last{};
  BackfillCheckpoint checkpoint{};

  static constexpr auto fields() {
    return FieldList<&JobRecord::owner, &JobRecord::group, &JobRecord::last, &JobRecord::checkpoint>{};
  }
};

}  // namespace ddb::sql
