#include "sql/catalog/job_list.hpp"

#include <algorithm>
#include <cstdlib>
#include <map>
#include <set>

#include "codec/archive.hpp"
#include "codec/database_keys.hpp"
#include "proto/meta_list.hpp"
#include "proto/version.hpp"
#include "sql/catalog/databases.hpp"
#include "sql/catalog/job_claims.hpp"
#include "sql/catalog/schema_change.hpp"
#include "sql/catalog/schema_store.hpp"
#include "sql/schema/group_layout.hpp"
#include "sql/schema_text/table_descriptor.hpp"

namespace ddb::sql {

namespace {

constexpr uint64_t undone_job_shown_ms = 86'400'000;
constexpr uint64_t unclaimed_job_patience_ms = 3'600'000;  // JB2
constexpr size_t kept_schema_objects_min = 200;  // thousands of small schemas would take more memory than they are worth

using JobEntries = std::map<Bytes, env::MetaEntry>;

Bytes first_job_key(uint64_t database) { return change_job_key(database << codec::database_id_bits); }

Result<JobEntries> read_job_entries(env::Meta& meta, BytesView start, BytesView end) {
  const auto range = meta.range(start, end);
  if (!range) return std::unexpected(range.error());
  JobEntries entries;
  for (const env::MetaEntry& entry : range->entries) entries.emplace(entry.key, entry);
  return entries;
}

std::string move_in_words(const std::optional<TableGroup>& to) {
  return !to ? "move out of its group" : to->tenant == 0 ? "spreading" : "move into group " + to->name;
}

Job job_of_change(const Table& table) {
  const Bytes key = change_job_key(table.id);
  if (is_regrouping(table)) return {key, JobKind::move, move_in_words(newer_copy(table).group)};
  if (!table.second.empty()) return {key, JobKind::rebuild, "rebuild by a new primary key"};
  std::string names;
  for (const Index& index : table.indexes)
    if (index.state != IndexState::public_) names.append(names.empty() ? "index " : ", ").append(index.name);
  return {key, JobKind::index, names};
}

bool lists_other_release(const std::vector<env::MetaEntry>& gateways) {
  std::set<LeaseId> leases;
  size_t of_this_release = 0;
  for (const env::MetaEntry& entry : gateways) {
    if (entry.key.starts_with(proto::gateway_prefix)) leases.insert(entry.lease);
    if (entry.key.starts_with(proto::gateway_version_prefix) && entry.value == proto::program_version) ++of_this_release;
  }
  return of_this_release < leases.size();
}

/// Updates a list that has the main database, and then those with schemas of their own by name. An empty list stays empty.
void note_database_name(const std::string& name, BytesView stored, std::vector<NamedDatabase>& databases) {
  const auto record = codec::decode<DatabaseRecord>(stored);
  if (!record || databases.empty()) return databases.clear();
  auto at = std::ranges::lower_bound(databases.begin() + 1, databases.end(), name, {}, &NamedDatabase::name);
  if (at != databases.end() && at->name == name) at = databases.erase(at);
  if (record->kind == DatabaseKind::own) databases.insert(at, {name, *record});
}

/// Lists the jobs of one database.
class JobFinder {
 public:
  JobFinder(env::Meta& meta, const NamedDatabase& database, uint64_t unix_millis, JobList& list)
      : meta_{meta}, database_{database}, now_ms_{unix_millis}, list_{list} {}

  Result<void> run(const StoredSchema& stored) {
    const uint64_t number = database_.record.number;
    auto entries = read_job_entries(meta_, first_job_key(number), first_job_key(number + 1));
    if (!entries) return std::unexpected(entries.error());
    entries_ = *std::move(entries);
    const Schema& schema = stored.schema;
    const bool has_changes =
        std::ranges::any_of(schema.tables, [](const auto& one) { return has_unfinished_change(one.second); });
    if (auto read = has_changes || !entries_.empty() ? read_gateways(stored.revision) : Result<void>{}; !read) return read;
    list_.databases.push_back({number, schema.version, database_.name, schema.objects().empty() && schema.triggers.empty()});
    for (const auto& [id, table] : schema.tables) {
      const bool is_migrating = !schema.open.empty() && std::ranges::count(schema.open.front().next.tables, id, &Table::id) > 0;
      if (!is_migrating) add_changes(table);
      add_rules(table);
    }
    for (const auto& [key, entry] : entries_)
      if (!is_changing_) list_.obsolete.push_back({key, entry.mod_revision});
    return {};
  }

 private:
  Result<void> read_gateways(Revision of_schema) {
    const auto gateways = meta_.range(proto::gateway_prefix, prefix_end(proto::gateway_version_prefix));
    const auto revision = gateways ? SchemaStore{meta_}.revision() : std::unexpected(gateways.error());
    if (!revision) return std::unexpected(revision.error());
    is_changing_ = *revision != of_schema;
    for (const env::MetaEntry& entry : gateways->entries)
      if (entry.key.starts_with(proto::gateway_prefix)) leases_.insert(entry.lease);
    has_other_release_ = lists_other_release(gateways->entries);
    return {};
  }

  JobRecord record_at(const Bytes& key) const {
    const auto found = entries_.find(key);
    return found == entries_.end() ? JobRecord{} : codec::decode<JobRecord>(found->second.value).value_or(JobRecord{});
  }

  void add_changes(const Table& table) {
    const Bytes change = change_job_key(table.id), rejoin = rejoin_job_key(table.id);
    const JobState unclaimed = is_changing_ ? JobState::running : JobState::waiting;
    if (has_unfinished_change(table)) {
      const bool may_run =
          has_other_release_ && !entries_.contains(change) && now_ms_ < table.since.millis() + unclaimed_job_patience_ms;
      add(job_of_change(table), table, may_run ? JobState::running : unclaimed);
    }
    if (const auto group = record_at(rejoin).group; group && grouped_copies(table).empty())
      add({rejoin, JobKind::rebuild, move_in_words(group) + " after a rebuild"}, table, unclaimed);
    for (const Bytes* key : {&change, &rejoin}) {
      const auto last = record_at(*key).last;
      const bool has_failed = last && last->error && (is_lasting_failure(*last->error) || last->error->code == Code::refused);
      if (has_failed && now_ms_ < last->unix_millis + undone_job_shown_ms)
        add({*key, last->kind, last->what}, table, JobState::undone);
    }
  }

  void add_rules(const Table& table) {
    for (const ExpiryRule& rule : expiry_rules(table))
      add({.key = expiry_job_key(table.id, table.find_column(rule.column)->id),
           .kind = JobKind::expiry,
           .what = "expiry by " + rule.column + " after " + rule.text(),
           .rule = rule},
          table, JobState::scheduled);
  }

  void add(Job job, const Table& table, JobState unclaimed) {
    job.record = record_at(job.key);
    entries_.erase(job.key);
    if (job.record.last && job.record.last->what != job.what) job.record.last.reset();
    job.state = leases_.contains(job.record.owner) ? JobState::running : unclaimed;
    job.database = database_.name;
    job.table_id = table.id;
    job.table = table.name;
    list_.jobs.push_back(std::move(job));
  }

  env::Meta& meta_;
  const NamedDatabase& database_;
  const uint64_t now_ms_;
  JobList& list_;
  JobEntries entries_;        // that no job has taken yet
  std::set<LeaseId> leases_;  // of living gateways
  bool has_other_release_ = false;
  bool is_changing_ = false;  // the records may be of a later version than the schema
};

}  // namespace

const char* job_kind_name(JobKind kind) {
  switch (kind) {
    case JobKind::index: return "index";
    case JobKind::move: return "move";
    case JobKind::rebuild: return "rebuild";
    case JobKind::expiry: return "expiry";
  }
  return "other";
}

const char* job_state_name(JobState state) {
  switch (state) {
    case JobState::running: return "running";
    case JobState::waiting: return "waiting";
    case JobState::scheduled: return "scheduled";
    case JobState::undone: return "undone";
  }
  return "other";
}

Result<bool> runs_other_release(env::Meta& meta) {
  const auto gateways = meta.range(proto::gateway_prefix, prefix_end(proto::gateway_version_prefix));
  if (!gateways) return std::unexpected(gateways.error());
  return lists_other_release(gateways->entries);
}

Result<JobList> list_jobs(env::Meta& meta, JobSearch search, uint64_t unix_millis) {
  return JobLister{meta}.list(search, unix_millis);
}

Result<StoredSchema> JobLister::load(uint64_t database) {
  auto stored = large_.try_emplace(database, meta_, database).first->second.store.load();
  const auto count = [](const Schema& schema) {
    return schema.tables.size() + schema.objects().size() + schema.triggers.size() + schema.policies.size();
  };
  const size_t objects = stored ? count(stored->schema) : 0;
  if (database != 0 && objects < kept_schema_objects_min) large_.erase(database);
  return stored;
}

/// Forgets what no longer holds.
Result<void> JobLister::note_changes() {
  const env::MetaSpan own_keys = env::MetaSpan::of_prefix("database/"), names = env::MetaSpan::of_prefix("databases/name/");
  const auto now = meta_.range(proto::schema_head_key, {});
  if (!now) return std::unexpected(now.error());
  const bool continues = revision_ && revision_ <= now->revision;
  const auto changes = continues ? meta_.changes({{own_keys, names}, revision_, now->revision}) : fail(Code::too_old, {});
  if (!changes && changes.error().code != Code::too_old) return std::unexpected(changes.error());
  revision_ = now->revision;
  if (!changes) {
    databases_.clear();
    without_jobs_.clear();
    large_.clear();
    return {};
  }
  for (const auto& [deleted, entry] : changes->events) {
    if (names.contains(entry.key)) note_database_name(entry.key.substr(names.key.size()), entry.value, databases_);
    if (proto::key_in_database(entry.key) != proto::schema_head_key) continue;
    const uint64_t number = std::strtoull(entry.key.c_str() + own_keys.key.size(), nullptr, 10);
    without_jobs_.erase(number);
    if (deleted) large_.erase(number);
  }
  return {};
}

Result<void> JobLister::add_jobs(const NamedDatabase& database, bool has_records, uint64_t unix_millis, JobList& list) {
  const uint64_t number = database.record.number;
  if (const auto known = without_jobs_.find(number); known != without_jobs_.end() && !has_records) {
    list.databases.emplace_back(known->second).name = database.name;
    return {};
  }
  const auto stored = load(number);
  if (!stored) return std::unexpected(stored.error());
  const size_t jobs_before = list.jobs.size();
  DatabaseMeta own{meta_, number};
  auto found = JobFinder{number == 0 ? meta_ : own, database, unix_millis, list}.run(*stored);
  if (found && number != 0 && list.jobs.size() == jobs_before) without_jobs_[number] = list.databases.back();
  return found;
}

Result<JobList> JobLister::list(JobSearch search, uint64_t unix_millis) {
  // The records come first, or those of a database that is created meanwhile would count as obsolete.
  auto entries = read_job_entries(meta_, job_prefix, prefix_end(job_prefix));
  if (auto noted = entries ? note_changes() : std::unexpected(entries.error()); !noted) return std::unexpected(noted.error());
  if (databases_.empty()) {
    auto all = Databases{meta_}.list();
    if (!all) return std::unexpected(all.error());
    databases_ = *std::move(all);
    std::erase_if(databases_, [](const NamedDatabase& one) { return one.record.kind != DatabaseKind::own; });
    databases_.insert(databases_.begin(), NamedDatabase{});
  }
  JobList list;
  for (const NamedDatabase& database : databases_) {
    const uint64_t number = database.record.number;
    const auto first = entries->lower_bound(first_job_key(number)), end = entries->lower_bound(first_job_key(number + 1));
    const bool has_records = first != end;
    if (search == JobSearch::recorded && number != 0 && !has_records) continue;
    entries->erase(first, end);
    const auto found = add_jobs(database, has_records, unix_millis, list);
    if (!found && found.error().code != Code::not_found) return std::unexpected(found.error());  // else it was dropped
  }
  for (const auto& [key, entry] : *entries)  // of dropped databases
    list.obsolete.push_back({key, entry.mod_revision});
  return list;
}

}  // namespace ddb::sql
