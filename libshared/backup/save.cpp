#include "backup/save.hpp"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <iterator>
#include <set>
#include <sstream>
#include <utility>
#include <vector>

#include "backup/background.hpp"
#include "backup/chain_check.hpp"
#include "backup/exact_numbers.hpp"
#include "backup/hold.hpp"
#include "backup/local_storage.hpp"
#include "backup/markers.hpp"
#include "backup/merger.hpp"
#include "backup/moment.hpp"
#include "backup/row_counts.hpp"
#include "backup/scan.hpp"
#include "backup/suspect.hpp"
#include "backup/throttle.hpp"
#include "backup/times.hpp"
#include "cli/progress.hpp"
#include "codec/archive.hpp"
#include "env/span.hpp"
#include "proto/collect.hpp"
#include "proto/meta_list.hpp"
#include "sql/catalog/drafts.hpp"
#include "sql/catalog/named_txn.hpp"
#include "sql/change/work_notice.hpp"

namespace ddb::backup {

namespace {

constexpr const char* last_backup_key = "backup/last";    // "SECONDS KIND BYTES", for ddb-status and the metrics
constexpr const char* last_stream_key = "backup/stream";  // "TIMESTAMP RECOVERED proven [RECIPIENTS]" of the last stream
constexpr Duration hold_while_running = std::chrono::minutes{10};
constexpr Duration closing_wait = std::chrono::milliseconds{400};  // then an increment wakes no range (F5, F11)
constexpr uint64_t keys_between_notices = 64;                      // at least: reading the clock costs more than a small key
constexpr int quiet_increments = 150;  // J27: the time of so many may pass without a file, and between two listings

/// What the next increment follows.
struct Base {
  Timestamp at;
  Revision recovered;
  Revision revision{};                             // of the metadata; zero: unknown
  std::optional<std::vector<Revision>> written{};  // as SavedMetadata's; nullopt: unknown
  RowCounts counts{};                              // at `at`, as far as they are known
  Metadata numbers{};                              // as Head::numbers, if `written` is known
  Timestamp saved{};                               // where the last file ends; nothing has changed from then to `at` (J27)
};

/// What the counts in a segment's head are compared with (J21).
struct Proof {
  std::vector<DatabaseSchema> databases{};  // at the segment's end
  Tally tally{};                            // the rows at its beginning, and the records so far
};

/// Compresses and writes a block on a thread, while the next one is read (J16).
class BackgroundWriter {
 public:
  BackgroundWriter(Connection& connection, NewFile& file, const PublicKeys& recipients)
      : writer_{[&file](BytesView bytes) { return file.write(bytes); }, recipients}, aside_{connection} {}

  /// The segment begins at `from`, which may be before the changes that are read for it (J27).
  Result<void> begin(Head head, Timestamp from) {
    head.from = from;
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

/// J17: the records after `seen`. Definitions that were committed with rows (SC4) get the timestamp of these, which their marker has.
Result<void> add_journal(Connection& connection, std::vector<sql::JournalRecord> journal, Revision seen, Head& head) {
  std::set<Bytes> announced;
  for (sql::JournalRecord& record : journal) {
    // A note that came during the reading is the next increment's. A definition may be in this one already.
    if (record.revision <= seen || (record.revision > head.revision && record.entry.ops.empty())) continue;
    std::erase_if(record.entry.ended,
                  [](const env::KeyValue& pair) { return proto::key_in_database(pair.key).starts_with(proto::schema_prefix); });
    if (announced.contains(record.entry.draft)) {
      const env::KeySpan marker = env::point_span(sql::outcome_key(sql::DraftTicket::name_of(record.entry.draft)));
      const auto scanned = scan_changes(connection, marker, head.from, head.to, [&](const Change& change) -> Result<void> {
        if (change.after) record.entry.at = change.ts;
        record.with_rows = true;
        return {};
      });
      if (!scanned) return scanned;
    }
    for (const env::MetaOp& op : record.entry.ops) {
      if (proto::key_in_database(op.key) != proto::schema_head_key || !op.value) continue;
      const Bytes draft = codec::decode<proto::SchemaHead>(*op.value).value_or(proto::SchemaHead{}).committing;
      if (!draft.empty()) announced.insert(draft);
    }
    head.journal.push_back(std::move(record));
  }
  return {};
}

Hold hold_of(Connection& connection, const Storage* storage) {
  if (storage == nullptr) return Hold::of_streams(connection);
  return storage->is_remote() ? Hold::of_url(connection, storage->url()) : Hold::of_path(connection, storage->name());
}

/// What `follow` says when this trouble is over; empty: it does not wait for that.
std::string_view end_of_trouble(const Error& error) {
  if (error.code == Code::store_full) return "there is room again";
  return error.detail == storage_away ? "the bucket takes backups again" : "";
}

class Saver {
 public:
  /// `writer`: full or incr. A full backup may be taken while increments are: they lead on from it as well.
  Saver(Connection& connection, const SaveOptions& options, Kind writer)
      : connection_{connection},
        options_{options},
        storage_{options.storage.get()},
        writer_{writer},
        recipients_{fingerprints(options.recipients)},
        hold_{hold_of(connection, storage_)} {
    if (is_stream()) return;
    lock_ = storage_->lock(connection, writer);
    chain_.emplace(*storage_);
  }

  Result<void> full() {
    if (auto entered = enter(true); !entered) return entered;
    if (const auto last = find_base(); !last && last.error().code != Code::not_found) return std::unexpected(last.error());
    if (auto claimed = claim(); !claimed) return claimed;
    const auto moment = take(Kind::full);
    if (!moment) return std::unexpected(moment.error());
    // While increments are being taken, the hold is theirs.
    const auto increments = is_stream() ? nullptr : storage_->lock(connection_, Kind::incr);
    const bool no_increments = is_stream() || increments->take(false).has_value();
    const auto time = options_.hold ? options_.hold : hold_.time();
    if (no_increments && time && *time) keep(moment->at, **time);
    return {};
  }

  Result<void> increment() {
    if (auto entered = enter(true); !entered) return entered;
    if (auto resumed = resume(); !resumed) return resumed;
    const auto moment = take(Kind::incr);
    if (!moment) return std::unexpected(moment.error());
    keep(moment->at, options_.hold.value_or(hold_usual));
    return {};
  }

  Result<void> follow() {
    if (is_stream()) return fail(Code::usage, "follow needs a directory or a bucket");
    if (auto entered = enter(true); !entered) return entered;
    if (auto resumed = resume(); !resumed) return resumed;
    connection_.outwait_trouble();
    const Duration hold = options_.hold.value_or(hold_usual);
    merger_.emplace(connection_, *storage_);
    for (std::string_view awaited;;) {
      const Instant began = net::Loop::now();
      const auto moment = take(Kind::follow);
      if (!moment && end_of_trouble(moment.error()).empty()) {
        if (base_ && !is_remote() && chain_->last_moment().value_or(base_->at) < base_->at)
          continue;  // the directory went during the writing (J18)
        return std::unexpected(moment.error());
      }
      if (!moment) {
        if (awaited.empty()) connection_.note(to_string(moment.error()) + "; the changes wait in the cluster");
        awaited = end_of_trouble(moment.error());
        // J6: the hold alone keeps the changes, and is not renewed, or this disk would fill those of the nodes.
        if (hold != Duration{}) pin_.reset();
        connection_.sleep(is_remote() && base_ ? options_.every : std::max(options_.every, net::Loop::now() - began));
        continue;
      }
      if (!awaited.empty()) connection_.note(std::string{std::exchange(awaited, {})});
      keep(base_->saved, hold);
      if (options_.on_increment) options_.on_increment();
      connection_.sleep(began + options_.every - net::Loop::now());
    }
  }

 private:
  bool is_stream() const { return storage_ == nullptr; }
  bool is_remote() const { return !is_stream() && storage_->is_remote(); }
  std::string destination() const { return is_stream() ? "a stream" : storage_->name(); }
  Duration quiet_time() const { return options_.every * quiet_increments; }

  /// `waits`: as for WriterLock::take().
  Result<void> enter(bool waits) {
    if (is_stream()) {
      if (::isatty(STDOUT_FILENO) == 0) return {};
      return fail(Code::usage, "standard output is a terminal", "redirect it, or name a directory");
    }
    auto locked = lock_->take(waits);
    if (locked || locked.error().code != Code::busy) return locked;
    return fail(Code::busy, "another ddb-backup is writing to " + destination(), "wait until it has finished, or stop it");
  }

  Result<void> claim() { return is_stream() ? Result<void>{} : storage_->claim(connection_.cluster()); }

  /// J26: compares with the keys of an earlier backup. not_found: an increment cannot follow that one.
  Result<void> check_recipients(const std::string& before) const {
    if (before == recipients_) return {};
    if (!recipients_.empty()) return fail(Code::not_found, "the backup before is not encrypted to these keys");
    return fail(Code::refused, fmt::format("the backups to {} are encrypted to key {}", destination(), before),
                "name the public key with --encrypt-to");
  }

  /// not_found says why an increment has nothing to follow.
  Result<Base> find_base() {
    if (is_stream()) return find_last_stream();
    const auto parts = storage_->list();
    if (!parts) return std::unexpected(parts.error());
    if (parts->empty()) return fail(Code::not_found, "there is no backup in " + destination());
    const auto last = read_label(*storage_, parts->back());
    if (!last && last.error().detail == storage_away) return std::unexpected(last.error());
    // A damaged file must not hide whose backups these are, and that they are encrypted.
    auto label = last;
    for (auto part = parts->rbegin() + 1; !label && part != parts->rend(); ++part) label = read_label(*storage_, *part);
    if (label && label->head.cluster != connection_.cluster())
      return fail(Code::refused, destination() + " has backups of another cluster", "name another directory");
    if (auto same = label ? check_recipients(label->recipients) : Result<void>{}; !same) return std::unexpected(same.error());
    if (!last) return fail(Code::not_found, last.error().message);
    Base base{parts->back().to, last->head.recovered};
    if (last->head.counts && last->head.to == base.at) base.counts = *last->head.counts;
    return base;
  }

  Result<Base> find_last_stream() {
    const auto last = connection_.persist([&] { return connection_.meta().range(last_stream_key, {}); });
    if (!last) return std::unexpected(last.error());
    Base base;
    std::istringstream text{last->entries.empty() ? "" : last->entries.front().value};
    if (!(text >> base.at.value >> base.recovered.value) || !base.at)
      return fail(Code::not_found, "no backup has gone to standard output yet");
    std::string proven, recipients;
    text >> proven >> recipients;
    if (auto same = writer_ == Kind::incr ? check_recipients(recipients) : Result<void>{}; !same)
      return std::unexpected(same.error());
    if (!proven.empty()) return base;
    const auto grouped = connection_.persist([&] { return grouped_tables(connection_.meta()); });
    if (!grouped) return std::unexpected(grouped.error());
    if (grouped->empty()) return base;
    return fail(Code::not_found, "the last backup is suspect: release 0.3.0 may have left out grouped or spread tables");  // J22
  }

  void start_over(const std::string& why) {
    connection_.note(why + ": taking a full backup");
    base_.reset();
    if (merger_) merger_->clear();
  }

  /// J18: an increment is of no use unless whole files lead to its beginning.
  Result<void> check_chain() {
    if (!base_ || is_stream()) return {};
    if (is_remote() && (net::Loop::now() < next_check_ || (merger_ && merger_->is_merging()))) return {};
    const auto last = chain_->last_moment();
    if (!last) return std::unexpected(last.error());
    next_check_ = net::Loop::now() + quiet_time();
    if (*last >= base_->saved) {
      auto fits = chain_->suspect() ? fail(Code::not_found, chain_->suspect()->message)  // J22
                                    : check_recipients(chain_->recipients());
      if (fits || fits.error().code != Code::not_found) return fits;
      start_over(fits.error().message);
      return {};
    }
    start_over(fmt::format("a backup is missing from {}, or is cut off", destination()));
    // The full backup may take hours, or fail.
    const std::string text = fmt::format("{} {} 0", last->millis() / 1000, *last ? "broken" : "none");
    const auto noted = connection_.persist([&] { return connection_.meta().txn({}, {{last_backup_key, text, {}, {}}}); });
    if (!noted) return std::unexpected(noted.error());
    const auto entered = enter(false);  // the lock and the claim may have gone with the files
    return entered ? claim() : entered;
  }

  Result<void> resume() {
    auto base = find_base();
    if (!base && base.error().code != Code::not_found) return std::unexpected(base.error());
    if (auto claimed = claim(); !claimed) return claimed;
    const Duration time = std::max(options_.hold.value_or(hold_usual), hold_while_running);
    const auto held = base ? hold_.place(base->at, time) : std::unexpected(base.error());
    if (!held && held.error().code != Code::not_found && held.error().code != Code::too_old) return held;
    if (!held) {
      start_over(held.error().message);
      return {};
    }
    base->saved = base->at;
    return move_to(*base);
  }

  Result<void> move_to(Base base) {
    auto pin = connection_.pin(base.at);
    if (!pin) return std::unexpected(pin.error());
    pin_ = *std::move(pin);
    base_ = std::move(base);
    return {};
  }

  /// One backup: full, unless there is a base.
  Result<Moment> take(Kind kind) {
    if (auto checked = check_chain(); !checked) return std::unexpected(checked.error());
    SavedMetadata saved;
    ExactNumbers numbers;
    std::vector<sql::JournalRecord> journal;
    std::vector<env::KeySpan> spans;
    auto moment = take_moment(connection_, std::nullopt, [&](const SchemaVersions& databases) -> Result<void> {
      auto living = base_ ? saved_spans() : living_spans(connection_.meta());
      auto metadata = living ? read_saved_metadata(connection_.meta()) : std::unexpected(living.error());
      if (!metadata) return std::unexpected(metadata.error());
      spans = *std::move(living);
      saved = *std::move(metadata);
      auto records =
          base_ ? sql::read_journal(connection_.meta(), proto::journal_start(base_->at)) : std::vector<sql::JournalRecord>{};
      if (!records) return std::unexpected(records.error());
      journal = *std::move(records);
      return numbers.read_bases(connection_.meta(), connection_.kv(), databases, saved.definitions);
    });
    if (!moment) return moment;
    if (base_ && base_->recovered != moment->recovered) start_over("ranges have lost their quorum, and were recovered");  // J10
    if (base_ && base_->at >= moment->at) start_over("the last backup is of a time that the cluster has not reached");
    Head head{.cluster = connection_.cluster(),
              .from = base_ ? base_->at : Timestamp{},
              .to = moment->at,
              .recovered = moment->recovered};
    head.numbers = std::move(saved.numbers);
    head.revision = saved.revision;
    if (base_) connection_.sleep(std::min(closing_wait, options_.every / 2));
    Part part{base_ ? kind : Kind::full, base_ ? base_->saved : Timestamp{}, head.to};
    auto written = base_ ? add_journal(connection_, std::move(journal), base_->revision, head) : Result<void>{};
    auto proof = written ? count(part.kind, saved.definitions, head) : std::unexpected(written.error());
    if (!proof) written = std::unexpected(proof.error());
    if (written) written = add_definitions(saved, numbers, head);
    if (written) written = publish(head, spans, *proof, part);
    if (!written && written.error().code == Code::too_old && base_ && !is_stream()) {
      start_over("the changes since " + shown(base_->at) + " are no longer kept");
      return take(kind);
    }
    if (!written && written.error().code == Code::bad_data && base_ && !is_stream()) {
      start_over(written.error().message);
      return take(kind);
    }
    if (!written) return std::unexpected(written.error());
    const bool has_file = part.bytes > 0;
    Base next{.at = moment->at,
              .recovered = moment->recovered,
              .revision = saved.revision,
              .written = std::move(saved.written),
              .numbers = std::move(head.numbers),
              .saved = has_file ? part.to : part.from};
    if (auto moved = move_to(std::move(next)); !moved) return std::unexpected(moved.error());
    if (!has_file) return moment;
    if (is_remote()) chain_->trust(part);
    if (auto recorded = record(part); !recorded) return std::unexpected(recorded.error());
    if (merger_) merger_->add(part);
    return moment;
  }

  /// J21: puts the nodes' counts into the head. `follow` has no time to read every table for each increment.
  Result<Proof> count(Kind kind, const Metadata& definitions, Head& head) {
    head.counts.emplace();
    if (kind == Kind::follow) return Proof{};
    MetadataView view{definitions};
    auto databases = read_schemas(view);
    auto counts = databases ? count_rows(connection_, *databases, head.to) : std::unexpected(databases.error());
    if (!counts) return std::unexpected(counts.error());
    head.counts = *std::move(counts);
    const auto before = base_ ? count_rows(connection_, *databases, base_->at, base_->counts) : RowCounts{};
    if (!before) return std::unexpected(before.error());
    Proof proof{*std::move(databases)};
    proof.tally.add(*before);
    return proof;
  }

  /// An increment leaves them out if nothing has changed them.
  Result<void> add_definitions(SavedMetadata& saved, const ExactNumbers& numbers, Head& head) {
    const auto has_commits = base_ ? ExactNumbers::correct_journal(connection_, head) : false;
    if (!has_commits) return std::unexpected(has_commits.error());
    if (base_ && base_->written == saved.written && !*has_commits) return {};
    head.definitions = std::move(saved.definitions);
    return numbers.correct(connection_, head.to, *head.definitions);
  }

  /// Writes the file, and sets `part.bytes`: to zero if it is left out (J27).
  Result<void> publish(const Head& head, const std::vector<env::KeySpan>& spans, Proof& proof, Part& part) {
    const auto file = is_stream() ? Result<std::unique_ptr<NewFile>>{standard_output()} : storage_->create(part, writer_);
    const auto records = file ? write(head, spans, proof, **file, part) : std::unexpected(file.error());
    if (!records) return std::unexpected(records.error());
    if (auto held = is_remote() ? enter(false) : Result<void>{}; !held && held.error().code == Code::busy) return held;  // J28
    if (*records > 0 || !may_leave_out(head, part)) return connection_.aside([&] { return (*file)->publish(); });
    part.bytes = 0;
    return {};
  }

  /// J27: of an increment without records.
  bool may_leave_out(const Head& head, const Part& part) const {
    return is_remote() && part.kind == Kind::follow && !head.definitions && head.journal.empty() &&
           head.numbers == base_->numbers && part.from > earlier(part.to, quiet_time());
  }

  /// Returns the number of records.
  Result<uint64_t> write(const Head& head, const std::vector<env::KeySpan>& spans, Proof& proof, NewFile& file, Part& part) {
    BackgroundWriter writer{connection_, file, options_.recipients};
    Throttle throttle{options_.rate, net::Loop::now()};
    cli::Progress progress{"ddb-backup", "keys"};
    const std::string what = fmt::format("{} backup to {}", head.from ? "incremental" : "full", destination());
    sql::WorkNotice notice{connection_.meta(), net::Loop::now, {.kind = "backup", .what = what, .unit = "ranges"}};
    uint64_t count = 0;
    const auto add = [&](BytesView key, Timestamp ts, std::optional<BytesView> value, bool is_new) {
      if (throttle.passed(key.size() + (value ? value->size() : 0))) {
        if (const Duration pause = throttle.pause(net::Loop::now()); pause > Duration{}) connection_.sleep(pause);
      }
      progress.update(++count);
      if (count % keys_between_notices == 0 && notice.is_due()) tell_place(notice, key);
      if (is_new || !value) proof.tally.add(key, is_new ? 1 : -1);
      return writer.add(key, ts, value, is_new && head.from);
    };
    const auto add_key = [&](env::KeyValue& pair) { return add(pair.key, {}, pair.value, true); };
    const auto add_change = [&](const Change& change) { return add(change.key, change.ts, change.after, !change.before); };
    auto done = writer.begin(head, part.from);
    for (auto span = spans.begin(); done && span != spans.end(); ++span)
      done = head.from ? scan_changes(connection_, *span, head.from, head.to, add_change)
                       : scan_keys(connection_, *span, head.to, add_key);
    // A stream without its end cannot be taken for a backup.
    if (done) done = compare_rows(proof.databases, *head.counts, proof.tally);
    if (!done) {
      writer.give_up();
      return std::unexpected(done.error());
    }
    const auto bytes = writer.end();
    if (!bytes) return std::unexpected(bytes.error());
    part.bytes = *bytes;
    return count;
  }

  /// Keys are saved in their order.
  void tell_place(sql::WorkNotice& notice, BytesView key) {
    const auto ranges = connection_.kv().places({}).value_or(std::vector<env::RangePlace>{});
    const auto is_saved = [&](const env::RangePlace& range) { return !range.span.end.empty() && range.span.end <= key; };
    notice.tell(static_cast<uint64_t>(std::ranges::count_if(ranges, is_saved)), ranges.size());
  }

  Result<void> record(const Part& part) {
    std::vector<env::MetaOp> ops{
        {last_backup_key, fmt::format("{} {} {}", part.to.millis() / 1000, name_of(part.kind), part.bytes), {}, {}},
        {proven_key, "yes", {}, {}}};
    if (is_stream())
      ops.push_back(
          {last_stream_key,
           fmt::format("{} {} proven{}{}", base_->at.value, base_->recovered.value, recipients_.empty() ? "" : " ", recipients_),
           {},
           {}});
    const auto done = connection_.persist([&] { return connection_.meta().txn({}, ops); });
    if (done) return {};
    return fail(done.error().code, "the backup is complete, but the cluster could not note that: " + done.error().message);
  }

  /// Without the hold the backup is whole all the same, and the next one is a full one.
  void keep(Timestamp at, Duration time) {
    const auto held = hold_.place(at, time);
    if (!held) connection_.note("the changes from now on may not be kept: " + held.error().message);
  }

  Connection& connection_;
  const SaveOptions& options_;
  Storage* const storage_;
  const Kind writer_;
  const std::string recipients_;  // as fingerprints()
  Hold hold_;
  std::unique_ptr<WriterLock> lock_;  // a stream has neither this nor the next
  std::optional<ChainCheck> chain_;
  Instant next_check_{};  // of the chain in a bucket
  std::optional<Base> base_;
  std::unique_ptr<env::KvTxn> pin_;  // at the base
  std::optional<Merger> merger_;     // of `follow`
};

}  // namespace

Result<void> save(Connection& connection, Kind kind, const SaveOptions& options) {
  Saver saver{connection, options, kind == Kind::full ? Kind::full : Kind::incr};
  return kind == Kind::full ? saver.full() : kind == Kind::incr ? saver.increment() : saver.follow();
}

}  // namespace ddb::backup
