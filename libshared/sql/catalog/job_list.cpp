#include "sql/catalog/job_list.hpp"

#include <algorithm>
#include <map>
#include <set>

#include "codec/archive.hpp"
#include "codec/database_keys.hpp"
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

/// Lists the jobs of one database.
class JobFinder {
 public:
  JobFinder(env::Meta& meta, const NamedDatabase& database, uint64_t unix_millis, JobList& list)
      : meta_{meta}, database_{database}, now_ms_{unix_millis}, list_{list} {}

  Result<void> run() {
    const uint64_t number = database_.record.number;
    const auto stored = SchemaStore{meta_}.load();
    if (!stored) return std::unexpected(stored.error());
    auto entries = read_job_entries(meta_, first_job_key(number), first_job_key(number + 1));
    if (!entries) return std::unexpected(entries.error());
    entries_ = *std::move(entries);
    const Schema& schema = stored->schema;
    const bool has_changes =
        std::ranges::any_of(schema.tables, [](const auto& one) { return has_unfinished_change(one.second); });
    if (auto read = has_changes || !entries_.empty() ? read_gateways(stored->revision) : Result<void>{}; !read) return read;
    list_.databases.push_back({number, schema.version, database_.name, schema.views.empty() && schema.triggers.empty()});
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
  auto entries = read_job_entries(meta, job_prefix, prefix_end(job_prefix));
  auto databases = entries ? Databases{meta}.list() : std::unexpected(entries.error());
  if (!databases) return std::unexpected(databases.error());
  std::erase_if(*databases, [](const NamedDatabase& one) { return one.record.kind != DatabaseKind::own; });
  databases->insert(databases->begin(), NamedDatabase{});
  JobList list;
  for (const NamedDatabase& database : *databases) {
    const uint64_t number = database.record.number;
    const auto first = entries->lower_bound(first_job_key(number)), end = entries->lower_bound(first_job_key(number + 1));
    if (search == JobSearch::recorded && number != 0 && first == end) continue;
    entries->erase(first, end);
    DatabaseMeta own{meta, number};
    const auto found = JobFinder{number == 0 ? meta : own, database, unix_millis, list}.run();
    if (!found && found.error().code != Code::not_found) return std::unexpected(found.error());  // else it was dropped
  }
  for (const auto& [key, entry] : *entries)  // of dropped databases
    list.obsolete.push_back({key, entry.mod_revision});
  return list;
}

}  // namespace ddb::sql
