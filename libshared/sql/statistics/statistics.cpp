#include "sql/statistics/statistics.hpp"

#include <algorithm>
#include <utility>

#include "sql/row/rows.hpp"
#include "sql/row/spans.hpp"
#include "sql/statistics/table_sample.hpp"

namespace ddb::sql {

namespace {

constexpr Duration sample_wait_max = std::chrono::seconds{1};
constexpr Duration sample_wait_step = std::chrono::microseconds{250};
constexpr Duration statistics_poll = std::chrono::seconds{5};  // for other gateways' changes of a table that is in use
constexpr Duration statistics_poll_on_demand = std::chrono::minutes{1};
constexpr Duration refresh_rest_min = std::chrono::seconds{1};
constexpr int refresh_rest_factor = 50;  // a table is sampled for 2 percent of the time at most
constexpr int refresh_jobs_max = 2;      // that tick() starts
constexpr Duration claim_interval = std::chrono::seconds{20};
constexpr uint64_t claim_life_ms = 60'000;
constexpr uint64_t sample_life_ms = 600'000;  // and one more for each row
constexpr uint64_t awaited_rows_max = 5'000'000;

uint64_t reported_changes(const StatisticsHead& head) { return head.stale_changes() / 5; }

}  // namespace

std::shared_ptr<const TableStatistics> Statistics::of(const Table& table, const std::atomic<bool>* interrupted) {
  for (Duration pause = sample_wait_step;; pause += pause / 4) {
    std::unique_lock lock{mutex_};
    Entry& entry = entries_[table.id];
    entry.used = true;
    if (interrupted == nullptr || *interrupted || !env_.spawn) return entry.statistics;
    if (!entry.busy && (entry.urgent || entry.version < table.version)) {
      entry.version = std::max(entry.version, table.version);
      entry.busy = true;
      entry.urgent = false;
      entry.wait_until = env_.now() + sample_wait_max;
      lock.unlock();
      start(table.id);
      continue;
    }
    if (!entry.busy || env_.now() >= entry.wait_until) return entry.statistics;
    lock.unlock();
    env_.sleep(pause);
  }
}

void Statistics::note_changes(uint64_t table, uint64_t rows) {
  const std::lock_guard lock{mutex_};
  Entry& entry = entries_[table];
  entry.changes += rows;
  if (rows < entry.head.stale_changes()) return;
  entry.urgent = true;
  if (entry.busy) entry.wait_until = env_.now() + sample_wait_max;
}

bool Statistics::presumes_small(std::span<const Table* const> tables) {
  if (!is_on_demand_) return false;
  if (!has_read_stored_.exchange(true)) read_stored();
  const std::lock_guard lock{mutex_};
  presumed_.clear();
  bool are_small = true;
  for (const Table* table : tables) {
    presumed_.push_back(table->id);
    if (may_be_large(*table)) are_small = false;
  }
  return are_small;
}

void Statistics::read_stored() {
  auto stored = StoredStatistics::list(env_.meta);
  const std::lock_guard lock{mutex_};
  if (stored) stored_ = *std::move(stored);
}

/// Adopts what was stored of the table. If that is stale, of() takes a new sample.
bool Statistics::may_be_large(const Table& table) {
  Entry& entry = entries_[table.id];
  if (const auto stored = stored_.extract(table.id); stored && !entry.statistics && !entry.busy) {
    const auto& [head, data] = stored.mapped();
    entry.statistics = StoredStatistics::decode_data(data);
    if (entry.statistics) entry.head = head;
    entry.version = table.version;
    entry.urgent =
        !entry.statistics || head.shape != sampled_shape(table) || head.changes + entry.changes >= head.stale_changes();
    entry.rests_until = env_.now();
  }
  return entry.head.rows >= TableStatistics::large_rows || entry.head.changes + entry.changes >= entry.head.stale_changes();
}

void Statistics::note_examined(uint64_t rows, const std::atomic<bool>& interrupted) {
  std::unique_lock lock{mutex_};
  if (rows < TableStatistics::large_rows) return presumed_.clear();
  std::vector<uint64_t> doubted = std::exchange(presumed_, {});
  const Instant now = env_.now();
  std::erase_if(doubted, [&](uint64_t id) {
    Entry& entry = entries_[id];
    if (entry.checked && now - *entry.checked < statistics_poll) return true;
    entry.checked = now;
    entry.urgent = true;
    return false;
  });
  lock.unlock();
  const auto schema = env_.schema();
  for (const uint64_t id : doubted)
    if (const auto table = schema->tables.find(id); table != schema->tables.end()) (void)of(table->second, &interrupted);
}

Duration Statistics::poll_interval() const { return is_on_demand_ ? statistics_poll_on_demand : statistics_poll; }

void Statistics::tick() {
  if (!env_.spawn || closing_ || jobs_ >= refresh_jobs_max) return;
  const auto schema = env_.schema();
  const Instant now = env_.now();
  std::unique_lock lock{mutex_};
  std::erase_if(entries_, [&](const auto& item) { return !item.second.busy && !schema->tables.contains(item.first); });
  const auto due = [this](const auto& item) {
    const Entry& entry = item.second;
    if (entry.busy) return Instant::max();
    if (entry.changes >= entry.head.stale_changes()) return entry.rests_until;
    // Each report is a write of the oracle's log, and every gateway makes its own.
    return entry.used || entry.changes >= reported_changes(entry.head) ? entry.rests_until + poll_interval() : Instant::max();
  };
  const auto first = std::ranges::min_element(entries_, {}, due);
  if (first == entries_.end() || due(*first) > now) return;
  auto& [table, entry] = *first;
  entry.busy = true;
  entry.wait_until = entry.urgent ? now + sample_wait_max : Instant{};
  lock.unlock();
  start(table);
}

void Statistics::close() {
  closing_ = true;
  while (jobs_ > 0) env_.sleep(sample_wait_step);
  if (!env_.spawn) return;
  for (const auto& [table, entry] : std::exchange(entries_, {}))
    if (entry.changes >= reported_changes(entry.head) && !StoredStatistics{env_.meta, table}.add_changes(entry.changes)) return;
}

void Statistics::start(uint64_t table) {
  ++jobs_;
  env_.spawn([this, table] {
    const Instant began = env_.now();
    const bool done = refresh(table).has_value();
    const Instant now = env_.now();
    {
      const std::lock_guard lock{mutex_};
      Entry& entry = entries_[table];
      entry.busy = false;
      entry.rests_until =
          now + (done ? std::max<Duration>(refresh_rest_min, (now - began) * refresh_rest_factor) : statistics_poll);
    }
    --jobs_;
  });
}

/// Reports this gateway's changes, adopts what another gateway has stored, and samples the table if that is stale.
Result<void> Statistics::refresh(uint64_t id) {
  const auto schema = env_.schema();
  const auto table = schema->tables.find(id);
  if (table == schema->tables.end()) return {};
  std::unique_lock lock{mutex_};
  Entry& entry = entries_[id];
  const uint64_t changes = std::exchange(entry.changes, 0);
  const bool used = std::exchange(entry.used, false);
  entry.head.changes += changes;
  entry.urgent |= !used && entry.head.changes >= entry.head.stale_changes();
  StatisticsHead known = entry.head;
  lock.unlock();

  StoredStatistics stored{env_.meta, id};
  const auto head = stored.add_changes(changes);
  if (!head || !used) return head ? Result<void>{} : std::unexpected(head.error());
  if (head->taken && head->taken != known.taken) {
    const auto data = stored.read_data();
    if (!data) return std::unexpected(data.error());
    known = *data ? *head : StatisticsHead{};
    publish(id, known, *data);
  } else if (head->taken || known.rows >= TableStatistics::large_rows) {
    known = *head;
  }
  const auto now = env_.kv.now();
  if (!now) return std::unexpected(now.error());
  if (head->claimed && now->millis() < head->claimed.millis() + claim_life_ms) return {};
  if (head->claimed || known.rows > awaited_rows_max) release_waiters(id);  // it takes longer than they would wait
  const auto stale = is_stale(table->second, known, *now);
  if (!stale) return std::unexpected(stale.error());
  return *stale ? analyze(id, closing_) : Result<void>{};
}

Result<bool> Statistics::is_stale(const Table& table, const StatisticsHead& head, Timestamp now) {
  if (!head.taken || head.shape != sampled_shape(table) || head.changes >= head.stale_changes()) return true;
  if (now.millis() > head.taken.millis() + sample_life_ms + head.rows) return true;
  if (head.rows >= TableStatistics::large_rows) return false;
  // A small table has no head that other gateways could report to, but it is cheap to count.
  const auto txn = env_.kv.begin({});
  const auto rows = txn ? count_keys(**txn, span_of_prefix(row_prefix(table))) : std::unexpected(txn.error());
  if (!rows) return std::unexpected(rows.error());
  return std::max(*rows, head.rows) - std::min(*rows, head.rows) > head.rows / 5;
}

Result<void> Statistics::analyze(uint64_t table, const std::atomic<bool>& interrupted) {
  const auto schema = env_.schema();
  const auto found = schema->tables.find(table);
  if (found == schema->tables.end() || found->second.text) return {};
  {
    const std::lock_guard lock{mutex_};
    entries_[table].changes = 0;
  }
  const auto began = env_.kv.now();
  if (!began) return std::unexpected(began.error());
  StoredStatistics stored{env_.meta, table};
  Instant next_claim = env_.now() + sample_wait_max / 2;
  auto sampled = sample_table(env_.kv, found->second, [&]() -> Result<void> {
    if (interrupted) return interruption();
    if (env_.now() < next_claim) return {};
    next_claim = env_.now() + claim_interval;
    const auto now = env_.kv.now();
    return now ? stored.claim(*now) : std::unexpected(now.error());
  });
  if (!env_.schema()->tables.contains(table)) return stored.erase();
  if (!sampled) return std::unexpected(sampled.error());
  const auto statistics = std::make_shared<const TableStatistics>(*std::move(sampled));
  const StatisticsHead head{.taken = *began, .rows = statistics->rows, .shape = sampled_shape(found->second)};
  publish(table, head, statistics);
  release_waiters(table);
  return head.rows >= TableStatistics::large_rows || is_on_demand_ ? stored.write(head, *statistics) : stored.erase();
}

void Statistics::publish(uint64_t table, const StatisticsHead& head, std::shared_ptr<const TableStatistics> statistics) {
  const std::lock_guard lock{mutex_};
  Entry& entry = entries_[table];
  entry.head = head;
  entry.statistics = std::move(statistics);
}

void Statistics::release_waiters(uint64_t table) {
  const std::lock_guard lock{mutex_};
  Entry& entry = entries_[table];
  if (!entry.urgent) entry.wait_until = {};
}

}  // namespace ddb::sql
