#include "server/store_metrics.hpp"

#include <algorithm>
#include <filesystem>
#include <functional>
#include <vector>

#include "client/clock_metrics.hpp"
#include "regional/grants.hpp"
#include "server/store_host.hpp"

namespace ddb::server {

namespace {

using MetricType = net::Exposition::Type;
using proto::ReplicaStatus;

constexpr size_t busiest_ranges_max = 20;

bool is_leader(const ReplicaStatus& one) { return one.leader && one.leader == one.replica; }

template <class Of>
uint64_t total(const std::vector<ReplicaStatus>& replicas, Of of) {
  uint64_t sum = 0;
  for (const ReplicaStatus& one : replicas) sum += static_cast<uint64_t>(std::invoke(of, one));
  return sum;
}

void add_disk(net::Exposition& out, const StoreHost& host, const std::string& directory, bool full) {
  std::error_code unknown;
  const auto disk = std::filesystem::space(directory, unknown);
  out.gauge("ddb_disk_size_bytes", "The size of the file system with the data directory.", unknown ? 0 : disk.capacity);
  out.gauge("ddb_disk_free_bytes", "Space left for the store, besides its reserve.", host.room().free);
  out.gauge("ddb_disk_available_bytes", "Free space in that file system, as df shows it.", unknown ? 0 : disk.available);
  out.gauge("ddb_disk_reusable_bytes", "Free pages in the store's file, which df counts as used.", host.room().reusable);
  out.gauge("ddb_disk_full", "1 if the store has too little space for writes of clients.", full ? 1 : 0);
  out.family(MetricType::histogram, "ddb_log_sync_duration_seconds", "Time to write and sync one batch of the log.");
  out.sample({}, host.sync_times());
  out.gauge("ddb_unflushed_bytes", "Memory of the changes that have yet to be flushed.", host.unflushed_bytes());
  out.gauge("ddb_unflushed_limit_bytes", "The size of unflushed changes at which writes stop.", host.memory().overlay_bytes_max);
  out.gauge("ddb_flush_lag_seconds", "How long the flush under way has run.",
            std::chrono::duration<double>{host.flush_lag()}.count());
}

void add_disk_waits(net::Exposition& out, const DiskFetcher& fetcher) {
  out.counter("ddb_reads_deferred_total", "Times that work waited for the disk while other work went on.", fetcher.waits());
  out.gauge("ddb_disk_waits", "Requests, entries and upkeep that wait for reads from the disk.", fetcher.waiting());
  out.counter("ddb_disk_fetched_bytes_total", "Bytes that were read from the disk for waiting work.", fetcher.bytes());
  out.family(MetricType::histogram, "ddb_disk_wait_duration_seconds", "Time of one wait for reads from the disk.");
  out.sample({}, fetcher.wait_times());
}

void add_busiest(net::Exposition& out, std::vector<ReplicaStatus> replicas) {
  std::erase_if(replicas, [](const ReplicaStatus& one) { return one.requests_per_1000s == 0; });
  const size_t count = std::min(replicas.size(), busiest_ranges_max);
  std::ranges::partial_sort(replicas, replicas.begin() + count, std::greater{}, &ReplicaStatus::requests_per_1000s);
  replicas.resize(count);
  out.family(MetricType::gauge, "ddb_range_requests_per_second", "Recent requests to each of the busiest ranges.");
  for (const ReplicaStatus& one : replicas)
    out.sample({{"range", std::to_string(one.descriptor.id.value)}}, one.requests_per_1000s / 1000.0);
  out.family(MetricType::gauge, "ddb_range_bytes", "The size of each of the busiest ranges.");
  for (const ReplicaStatus& one : replicas) out.sample({{"range", std::to_string(one.descriptor.id.value)}}, one.bytes);
}

void add_runs(net::Exposition& out, const std::vector<runs::LayerFigures>& layers) {
  uint64_t bytes = 0;
  for (const runs::LayerFigures& layer : layers) bytes += layer.bytes;
  out.gauge("ddb_run_layers", "Layers of runs that reads look at; 0 while the rows are in a tree.", layers.size());
  out.gauge("ddb_run_bytes", "Compressed rows in all layers.", bytes);
  out.gauge("ddb_run_base_bytes", "Compressed rows in the oldest layer.", layers.empty() ? 0 : layers.back().bytes);
}

}  // namespace

void add_node_metrics(net::Exposition& out, const StoreHost* host, const std::string& directory) {
  if (host == nullptr) return;
  proto::NodeStatusReply status = host->core().status();
  const std::vector<ReplicaStatus>& all = status.replicas;
  // An empty replica that waits for its rows knows no leader, and says nothing about its range.
  const auto is_leaderless = [](const ReplicaStatus& one) { return !one.leader && !one.descriptor.replicas.empty(); };
  const auto is_damaged = [](const ReplicaStatus& one) { return std::ranges::count(one.health.damaged, one.replica) > 0; };
  const auto unapplied = [](const ReplicaStatus& one) { return one.commit.value - std::min(one.commit, one.applied).value; };
  add_disk(out, *host, directory, status.full);
  add_disk_waits(out, host->fetcher());
  add_runs(out, host->layers());
  out.gauge("ddb_node_id", "The number of this node.", status.node.value);
  out.gauge("ddb_replicas", "Replicas on this node.", all.size());
  out.gauge("ddb_replicas_leading", "Replicas that lead their range.", total(all, is_leader));
  out.gauge("ddb_replicas_leaderless", "Replicas that know no leader of their range, or only a silent one.",
            total(all, is_leaderless));
  out.gauge("ddb_replicas_installing", "Replicas that are being built from a snapshot.", total(all, &ReplicaStatus::installing));
  out.gauge("ddb_replicas_damaged", "Replicas that the last comparison found damaged.", total(all, is_damaged));
  out.gauge("ddb_replicas_stopped", "Replicas of ranges that serve nobody, because no majority agrees on their rows.",
            total(all, [](const ReplicaStatus& one) { return one.health.stopped; }));
  out.gauge("ddb_entries_unapplied", "Log entries that are committed but not applied.", total(all, unapplied));
  out.gauge("ddb_stored_bytes", "Keys and values of all replicas, with old versions.", total(all, &ReplicaStatus::bytes));
  out.gauge("ddb_stored_rows", "Live rows and index entries of all replicas.", total(all, &ReplicaStatus::rows));
  add_busiest(out, std::move(status.replicas));
  client::add_clock_metrics(out, host->core().regional_clock(), net::Loop::now());
  out.counter("ddb_clock_waits_total", "Answers that waited until their timestamp was past.", host->core().commit_waits());
}

void add_column_metrics(net::Exposition& out, const mvcc::ColumnCache& cache) {
  const mvcc::ColumnCache::Counts& counts = cache.counts();
  out.gauge("ddb_column_cache_bytes", "Memory of the decoded columns that are kept for reports.", cache.bytes());
  out.gauge("ddb_column_cache_limit_bytes", "The most memory that decoded columns may take.", cache.options().bytes_max);
  out.counter("ddb_column_cache_hit_rows_total", "Rows that reports have found in the cache.", counts.cached_rows);
  out.counter("ddb_column_cache_missed_rows_total", "Rows that reports had to decode.", counts.decoded_rows);
  out.counter("ddb_column_cache_patched_rows_total", "Cached rows that were read again after a write.", counts.patched_keys);
  out.counter("ddb_column_cache_evictions_total", "Segments of rows that were dropped for lack of memory.", counts.evictions);
}

void add_oracle_metrics(net::Exposition& out, const StoreHost* host, const std::string& directory, const OracleFacts& facts) {
  if (host == nullptr) return;
  const proto::NodeStatusReply status = host->core().status();
  const ReplicaStatus own = status.replicas.empty() ? ReplicaStatus{} : status.replicas.front();
  add_disk(out, *host, directory, status.full);
  out.gauge("ddb_oracle_leading", "1 if this member leads the oracle.", is_leader(own) ? 1 : 0);
  out.gauge("ddb_oracle_term", "The Raft term, which rises with each election.", own.term.value);
  out.gauge("ddb_oracle_members", "Members of the oracle.", own.descriptor.replicas.size());
  out.family(MetricType::gauge, "ddb_node_up", "1 if the node has a lease; only from the leader.");
  if (is_leader(own) && facts.status) {
    for (const proto::StoreStatus& one : facts.status->stores)
      out.sample({{"node", std::to_string(one.node.value)}, {"address", one.address}}, one.lease_ms > 0 ? 1 : 0);
  }
  out.family(MetricType::gauge, "ddb_clock_offset_seconds", "How far a server's clock is ahead of most; only from the leader.");
  for (const proto::ServerClock& clock : facts.clocks.time.clocks) out.sample({{"server", clock.name}}, clock.ahead_ms / 1000.0);
  client::add_clock_error(out, facts.clocks.error_us);
  out.family(MetricType::gauge, "ddb_regional_clocks", "1 for the present state of regional clocks; only from the leader.");
  if (is_leader(own)) out.sample({{"state", regional::name_of(facts.clocks.state)}}, 1);
  out.gauge("ddb_copies_remaining", "Copies of ranges that are due or under way.", facts.backlog.copies);
  out.gauge("ddb_copies_remaining_bytes", "The size of these copies.", facts.backlog.bytes);
  out.family(MetricType::gauge, "ddb_copies_remaining_seconds", "The time for these copies; absent without recent progress.");
  if (facts.backlog.seconds) out.sample({}, *facts.backlog.seconds);
  out.family(MetricType::gauge, "ddb_backup_last_timestamp_seconds",
             "The moment that the last backup saved; 0 if there was none.");
  if (facts.backup_at) out.sample({}, *facts.backup_at);
  out.family(MetricType::gauge, "ddb_backup_problems", "Destinations of backups about which ddb-status warns.");
  if (facts.backup_at) out.sample({}, facts.backup_problems);
  out.family(MetricType::gauge, "ddb_backup_step_timestamp_seconds",
             "The last success of each step of the backups to a destination.");
  for (const proto::BackupReport& report : facts.backups) {
    const bool is_repeated = &*std::ranges::find(facts.backups, report.destination, &proto::BackupReport::destination) != &report;
    for (const auto& [step, time] : {std::pair{"restorable", report.restorable()}, std::pair{"full", report.full.succeeded},
                                     std::pair{"check", report.check.succeeded}, std::pair{"prune", report.prune.succeeded}}) {
      const uint64_t seconds = time.millis() / 1000;
      if (time && !is_repeated) out.sample({{"destination", report.destination}, {"step", step}}, seconds);
    }
  }
}

}  // namespace ddb::server
