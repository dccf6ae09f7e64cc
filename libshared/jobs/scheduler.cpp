#include "jobs/scheduler.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>

#include "cli/daemon.hpp"
#include "jobs/definition_upgrade.hpp"
#include "proto/cluster_time.hpp"
#include "sql/catalog/schema_change.hpp"
#include "sql/catalog/schema_copy.hpp"
#include "sql/row/time_slice.hpp"

namespace ddb::jobs {

namespace {

constexpr int expiry_rest_factor = 10;                       // a table without an index on its times is scanned by each run
constexpr int search_rest_factor = 100;                      // there may be thousands of databases
constexpr Duration stop_patience = std::chrono::seconds{2};  // for jobs to give their leases back

std::vector<sql::Job> jobs_in_state(const sql::JobList& list, sql::JobState state) {
  std::vector<sql::Job> jobs;
  std::ranges::copy_if(list.jobs, std::back_inserter(jobs), [&](const sql::Job& job) { return job.state == state; });
  return jobs;
}

/// CK4. A run would fail, and its failure would be reported until the next one.
bool is_time_disputed(env::Meta& meta) {
  const auto time = proto::read_cluster_time(meta.range(proto::cluster_time_key, {}));
  return time && time->is_disputed();
}

}  // namespace

void Scheduler::start_round() {
  if (rounds_.is_busy()) return;
  if (!rounds_.gateway) rounds_.gateway = std::make_unique<gateway::Gateway>(loop_, cluster_);
  if (std::exchange(rounds_.is_stopping, false)) lister_.reset();
  rounds_.gateway->fibers().spawn([this] {
    const auto done = round();
    if (!done) lister_.reset();  // the oracle may come back from a snapshot of its disks
    if (!done && !rounds_.is_stopping) log_.warning(cli::as_event("trouble", "upkeep of tables: " + to_string(done.error())));
  });
}

void Scheduler::repeat(Duration interval) {
  timer_.after(interval, [this, interval] {
    start_round();
    repeat(interval);
  });
}

Result<void> Scheduler::round() {
  for (Lane* lane : {&changes_, &expiry_})
    if (!lane->is_busy()) lane->gateway.reset();
  env::Meta& meta = rounds_.gateway->meta();
  const auto settings = read_expiry_settings(meta);
  if (!settings) return std::unexpected(settings.error());
  const Instant began = net::Loop::now();
  const bool is_off = !duties_.expires || settings->interval == Duration{};
  if (is_off) expiry_.is_stopping = true;
  const Duration rest = std::max<Duration>(settings->interval, expiry_rest_factor * expiry_search_time_);
  const bool expires = !is_off && !expiry_.gateway && (!expired_at_ || began >= *expired_at_ + rest) && !is_time_disputed(meta);
  const bool is_full = expires || began >= full_search_due_;
  if (!lister_) lister_.emplace(meta);
  const auto list = lister_->list(is_full ? sql::JobSearch::all : sql::JobSearch::recorded, unix_millis());
  if (!list) return std::unexpected(list.error());
  if (rounds_.is_stopping) return {};
  if (is_full) full_search_due_ = began + search_rest_factor * (net::Loop::now() - began);
  if (!changes_.gateway) start(changes_, jobs_in_state(*list, sql::JobState::waiting), 0);
  if (expires) {
    expired_at_ = began;
    expiry_search_time_ = {};
    start(expiry_, jobs_in_state(*list, sql::JobState::scheduled), settings->rows_per_second);
  }
  const auto tidied = tidy(*list);
  return tidied && !changes_.gateway ? start_binding(*list) : tidied;
}

/// Erases obsolete records, and copies the schemas that have changed.
Result<void> Scheduler::tidy(const sql::JobList& list) {
  env::Meta& meta = rounds_.gateway->meta();
  for (const env::MetaCompare& record : list.obsolete) {
    const auto erased = meta.txn({record}, {{record.key, std::nullopt, {}, {}}});
    if (!erased) return std::unexpected(erased.error());
  }
  for (const sql::JobList::Database& database : list.databases) {
    const uint64_t number = database.number, version = database.schema_version;
    if (!duties_.copies_schemas || rounds_.is_stopping || copied_versions_[number] == version) continue;
    sql::DatabaseMeta own{meta, number};
    auto copied = sql::SchemaCopy{number == 0 ? meta : own, rounds_.gateway->kv()}.update();
    if (!copied && copied.error().code != Code::not_found) return copied;  // else it was dropped
    copied_versions_[number] = version;
  }
  return {};
}

Result<void> Scheduler::start_binding(const sql::JobList& list) {
  env::Meta& meta = rounds_.gateway->meta();
  std::vector<sql::JobList::Database> due;
  for (const sql::JobList::Database& database : list.databases) {
    if (database.has_only_tables || rounds_.is_stopping || bound_versions_[database.number] == database.schema_version) continue;
    auto stored = lister_->load(database.number);
    if (!stored && stored.error().code != Code::not_found) return std::unexpected(stored.error());
    if (stored && has_unbound_definitions(std::move(stored->schema))) due.push_back(database);
    else bound_versions_[database.number] = database.schema_version;
  }
  if (due.empty()) return {};
  const auto is_mixed = sql::runs_other_release(meta);
  if (!is_mixed) return std::unexpected(is_mixed.error());
  if (*is_mixed || rounds_.is_stopping) return {};
  spawn(changes_, [this, databases = std::move(due)] {
    for (const sql::JobList::Database& database : databases)
      if (!changes_.is_stopping) bind(database);
  });
  return {};
}

/// After a lasting failure it waits for the next version of the schema.
void Scheduler::bind(const sql::JobList::Database& database) {
  const std::string what = "definitions of earlier releases" + (database.name.empty() ? "" : " in database " + database.name);
  const auto bound = bind_definitions(*changes_.gateway, database.name);
  if (bound) return log_.info(cli::as_event("job_done", fmt::format("bound {} {}", *bound, what)));
  log_.warning(cli::as_event("trouble", what + ": " + to_string(bound.error())));
  if (sql::is_lasting_failure(bound.error()) || bound.error().code == Code::refused)
    bound_versions_[database.number] = database.schema_version;
}

void Scheduler::spawn(Lane& lane, std::function<void()> work) {
  lane = {std::make_unique<gateway::Gateway>(loop_, cluster_)};
  lane.gateway->fibers().spawn([this, &lane, body = std::move(work)] {
    sql::TimeSlice slice{[&lane] { return lane.gateway->yield(), true; }};
    const env::YieldScope slices{&slice};
    if (const auto opened = lane.gateway->open()) body();
    else log_.warning(cli::as_event("trouble", "no job runs: " + to_string(opened.error())));
    lane.gateway->close();
    lane.gateway->fibers().stop();
  });
}

void Scheduler::start(Lane& lane, std::vector<sql::Job> jobs, uint64_t rows_per_second) {
  if (!jobs.empty()) spawn(lane, [this, &lane, due = std::move(jobs), rows_per_second] { run(lane, due, rows_per_second); });
}

void Scheduler::run(Lane& lane, const std::vector<sql::Job>& jobs, uint64_t rows_per_second) {
  Runner runner{*lane.gateway, {.rows_per_second = rows_per_second, .is_stopping = [&lane] { return lane.is_stopping; }}};
  for (const sql::Job& job : jobs) {
    if (lane.is_stopping) return;
    const RunResult result = runner.run(job);
    if (result.done || !lane.is_stopping) tell(job, result);
    if (job.kind != sql::JobKind::expiry) continue;
    expired_at_ = net::Loop::now();
    expiry_search_time_ += result.search_time;
  }
}

void Scheduler::tell(const sql::Job& job, const RunResult& result) {
  if (result.counts.deleted > 0)
    log_.info(cli::as_event("expired", fmt::format("{} rows of {}", result.counts.deleted, job.place())));
  if (const auto trouble = trouble_of(result)) log_.warning(cli::as_event("trouble", job.title() + ": " + to_string(*trouble)));
  else if (job.kind != sql::JobKind::expiry) log_.info(cli::as_event("job_done", job.title()));
}

void Scheduler::stand_by() { rounds_.is_stopping = changes_.is_stopping = expiry_.is_stopping = true; }

void Scheduler::wait() {
  loop_.run_until([this] { return !rounds_.is_busy() && !changes_.is_busy() && !expiry_.is_busy(); });
}

void Scheduler::stop() {
  stand_by();
  if (rounds_.gateway) rounds_.gateway->fibers().stop();
  timer_.after(stop_patience, [this] {
    for (Lane* lane : {&changes_, &expiry_})
      if (lane->gateway) lane->gateway->fibers().stop();
  });
  wait();
  timer_.cancel();
}

}  // namespace ddb::jobs
