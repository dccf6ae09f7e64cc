#include "backup/segment_copy.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>
#include <utility>
#include <vector>

#include "backup/background.hpp"
#include "backup/markers.hpp"
#include "backup/moment.hpp"
#include "backup/row_counts.hpp"
#include "backup/scan.hpp"
#include "backup/throttle.hpp"
#include "cli/progress.hpp"
#include "env/span.hpp"
#include "proto/collect.hpp"
#include "sql/change/work_notice.hpp"

namespace ddb::backup {

namespace {

constexpr uint64_t keys_between_notices = 64;  // at least: reading the clock costs more than a small key

/// Both counts of a segment's rows (J21).
struct Proof {
  std::vector<DatabaseSchema> databases{};  // at the segment's end
  RowCounts counts{};                       // of the nodes, at its end
  Tally tally{};                            // the rows at its beginning, and the records so far
};

/// Compresses and writes a block on a thread, while the next one is read (J16).
class BackgroundWriter {
 public:
  BackgroundWriter(Connection& connection, NewFile& file, const PublicKeys& recipients)
      : writer_{[&file](BytesView bytes) { return file.write(bytes); }, recipients}, aside_{connection} {}

  Result<void> begin(Head head) {
    return aside_.start([this, stored = std::move(head)] { return writer_.begin(stored); });
  }

  Result<void> add(BytesView key, Timestamp ts, std::optional<BytesView> value, bool is_new) {
    block_.add(key, ts, value, is_new);
    return block_.full() ? hand_over(false) : Result<void>{};
  }

  /// The size of the segment.
  Result<uint64_t> end() {
    auto done = hand_over(true);
    if (done) done = aside_.wait();
    return done ? Result<uint64_t>{writer_.bytes()} : std::unexpected(done.error());
  }

  /// Instead of end(): the destructor would wait as well, but keep the loop from renewing leases.
  void give_up() { (void)aside_.wait(); }

 private:
  Result<void> hand_over(bool is_last) {
    return aside_.start([this, is_last, records = std::exchange(block_, {})]() mutable {
      // Not for the small increments of `follow`. It does most of the computing, maybe on a node's machine.
      if (!is_last && !std::exchange(is_nice_, true)) lower_thread_priority();
      auto added = writer_.add(std::move(records));
      return added && is_last ? writer_.end() : added;
    });
  }

  SegmentWriter writer_;  // these two are the thread's
  bool is_nice_ = false;
  RecordBlock block_;
  Aside aside_;
};

std::vector<env::KeySpan> saved_spans() { return {span_of_markers(), span_of_tables(1, UINT64_MAX)}; }

/// J9: of all tables, also of those that no schema has yet. Without what is dropped, and waits to be cleared.
Result<std::vector<env::KeySpan>> living_spans(env::Meta& meta) {
  const auto range = meta.range(env::dropped_prefix, prefix_end(env::dropped_prefix));
  const auto state = range ? proto::read_collect_state(*range) : std::unexpected(range.error());
  if (!state) return std::unexpected(state.error());
  std::vector<env::KeySpan> spans = saved_spans();
  for (const proto::DroppedEntry& entry : state->dropped) {
    for (const env::KeySpan& dropped : entry.what.spans) {
      std::vector<env::KeySpan> left;
      for (const env::KeySpan& span : spans) std::ranges::move(env::subtract(span, dropped), std::back_inserter(left));
      spans = std::move(left);
    }
  }
  return spans;
}

/// The whole schemas of 2000 databases would take hundreds of megabytes.
void keep_what_counts(DatabaseSchema& database) {
  sql::Schema outline;
  for (const auto& [id, table] : database.schema.tables) {
    sql::Table counted;
    counted.id = id, counted.name = table.name, counted.rows = table.rows, counted.group = table.group;
    outline.tables.emplace(id, std::move(counted));
  }
  database.schema = std::move(outline);
}

Result<Proof> begin_proof(Connection& connection, env::Meta& metadata, const SegmentJob& job,
                          const std::vector<env::KeySpan>& changed) {
  auto databases = read_schemas(metadata, keep_what_counts);
  if (!databases) return std::unexpected(databases.error());
  const auto before = job.head.from ? count_rows(connection, *databases, job.quiet_until, job.counted) : RowCounts{};
  if (!before) return std::unexpected(before.error());
  auto counts = count_rows(connection, *databases, job.head.to, *before, changed);
  if (!counts) return std::unexpected(counts.error());
  Proof proof{*std::move(databases), *std::move(counts)};
  proof.tally.add(*before);
  return proof;
}

/// Keys are saved in their order.
void tell_place(Connection& connection, sql::WorkNotice& notice, BytesView key) {
  const auto ranges = connection.kv().places({}).value_or(std::vector<env::RangePlace>{});
  const auto is_saved = [&](const env::RangePlace& range) { return !range.span.end.empty() && range.span.end <= key; };
  notice.tell(static_cast<uint64_t>(std::ranges::count_if(ranges, is_saved)), ranges.size());
}

}  // namespace

Result<CopiedSegment> copy_segment(Connection& connection, ChangeFinder& finder, env::Meta& metadata, SegmentJob job,
                                   NewFile& file) {
  const bool is_full = !job.head.from;
  const Timestamp to = job.head.to;
  const auto spans = is_full ? living_spans(metadata) : saved_spans();
  if (!spans) return std::unexpected(spans.error());
  const auto changed = is_full ? std::vector<env::KeySpan>{} : finder.find({}, job.quiet_until, to);
  auto proof = job.counts ? begin_proof(connection, metadata, job, changed) : Proof{};
  if (!proof) return std::unexpected(proof.error());
  job.head.counts = proof->counts;

  BackgroundWriter writer{connection, file, job.recipients};
  Throttle throttle{job.rate, net::Loop::now()};
  cli::Progress progress{"ddb-backup", "keys"};
  const std::string what = fmt::format("{} backup to {}", is_full ? "full" : "incremental", job.destination);
  sql::WorkNotice notice{connection.meta(), net::Loop::now, {.kind = "backup", .what = what, .unit = "ranges"}};
  uint64_t count = 0;
  const auto add = [&](BytesView key, Timestamp ts, std::optional<BytesView> value, bool is_new) {
    if (throttle.passed(key.size() + (value ? value->size() : 0))) {
      if (const Duration pause = throttle.pause(net::Loop::now()); pause > Duration{}) connection.sleep(pause);
    }
    progress.update(++count);
    if (count % keys_between_notices == 0 && notice.is_due()) tell_place(connection, notice, key);
    if (is_new || !value) proof->tally.add(key, is_new ? 1 : -1);
    return writer.add(key, ts, value, is_new && !is_full);
  };
  const auto add_key = [&](env::KeyValue& pair) { return add(pair.key, {}, pair.value, true); };
  const auto add_change = [&](const Change& change) { return add(change.key, change.ts, change.after, !change.before); };
  auto done = writer.begin(std::move(job.head));
  for (auto span = spans->begin(); done && span != spans->end(); ++span)
    done = is_full ? scan_keys(connection, *span, to, add_key)
                   : scan_changes(connection, *span, changed, job.quiet_until, to, add_change);
  // A stream without its end cannot be taken for a backup.
  if (done) done = compare_rows(proof->databases, proof->counts, proof->tally);
  if (!done) {
    writer.give_up();
    return std::unexpected(done.error());
  }
  const auto bytes = writer.end();
  if (!bytes) return std::unexpected(bytes.error());
  return CopiedSegment{count, *bytes};
}

}  // namespace ddb::backup
