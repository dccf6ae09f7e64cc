// Finds the jobs of a cluster in its schemas and job records (JB1): for upkeep, which runs them, and ddb-status, which shows them.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "sql/catalog/databases.hpp"
#include "sql/catalog/job_record.hpp"
#include "sql/catalog/schema_store.hpp"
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

/// Lists the jobs again and again, and reads only what has changed in between. Not thread-safe. Errors: as SchemaStore::load().
class JobLister {
 public:
  /// Borrows `meta`, which is the cluster's, and only reads it.
  explicit JobLister(env::Meta& meta) : meta_{meta} {}

  Result<JobList> list(JobSearch search, uint64_t unix_millis);
  /// The newest schema of a database. Large schemas are kept, so that their next load reads only the changes.
  Result<StoredSchema> load(uint64_t database);

 private:
  struct Loaded {
    Loaded(env::Meta& meta, uint64_t number) : own{meta, number}, store{number == 0 ? meta : own} {}
    DatabaseMeta own;
    SchemaStore store;
  };
  Result<void> note_changes();
  Result<void> add_jobs(const NamedDatabase& database, bool has_records, uint64_t unix_millis, JobList& list);

  env::Meta& meta_;
  Revision revision_;                                   // changes up to it are noted; zero: nothing is known
  std::vector<NamedDatabase> databases_;                // the main one first; empty: they must be listed anew
  std::map<uint64_t, JobList::Database> without_jobs_;  // as long as their schemas stand still
  std::map<uint64_t, Loaded> large_;
};

/// Only reads `meta`, which is the cluster's. Errors: as SchemaStore::load().
Result<JobList> list_jobs(env::Meta& meta, JobSearch search, uint64_t unix_millis);

}  // namespace ddb::sql
