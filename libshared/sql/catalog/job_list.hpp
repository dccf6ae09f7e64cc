// Finds the jobs of a cluster in its schemas and job records (JB1): for upkeep, which runs them, and ddb-status, which shows them.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "sql/catalog/job_record.hpp"
#include "sql/schema_text/expiry_rule.hpp"

namespace ddb::sql {

enum class JobState : uint8_t {
  running,
  waiting,    // a schema change that no gateway runs
  scheduled,  // a rule of expiry between two runs
  undone,     // a schema change that has failed for good, within the last day
};

const char* job_kind_name(JobKind kind);
const char* job_state_name(JobState state);

struct Job {
  Bytes key{};  // of its record
  JobKind kind = JobKind::index;
  std::string what{};  // "index by_name", "move into group shop"
  JobState state = JobState::waiting;
  std::string database{};  // empty: the main one
  uint64_t table_id = 0;
  std::string table{};
  ExpiryRule rule{};  // of JobKind::expiry
  JobRecord record{};

  /// "table", or "database:table".
  std::string place() const { return database.empty() ? table : database + ":" + table; }
  /// "table item, index by_name".
  std::string title() const { return "table " + place() + ", " + what; }
  /// The error of its last run; nullptr: there was none.
  const Error* error() const { return record.last && record.last->error ? &*record.last->error : nullptr; }
};

struct JobList {
  struct Database {
    uint64_t number = 0;
    uint64_t schema_version = 0;
    std::string name{};  // empty: the main one
    bool has_only_tables = true;
  };
  std::vector<Job> jobs;                   // by database and table
  std::vector<Database> databases;         // that were searched
  std::vector<env::MetaCompare> obsolete;  // records without a job
};

enum class JobSearch : uint8_t {
  all,       // loads the schema of every database
  recorded,  // only those of the main database and of databases with job records
};

/// Whether a gateway of another release is alive. Errors: of env::Meta.
Result<bool> runs_other_release(env::Meta& meta);

/// Only reads `meta`, which is the cluster's. Errors: as SchemaStore::load().
Result<JobList> list_jobs(env::Meta& meta, JobSearch search, uint64_t unix_millis);

}  // namespace ddb::sql
