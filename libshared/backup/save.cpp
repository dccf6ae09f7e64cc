#include "backup/save.hpp"

#include <algorithm>
#include <utility>

#include "backup/destination.hpp"
#include "backup/hold.hpp"
#include "backup/ledger.hpp"
#include "backup/metadata_delta.hpp"
#include "backup/segment_copy.hpp"
#include "backup/times.hpp"
#include "client/cluster_level.hpp"

namespace ddb::backup {

namespace {

using proto::BackupMode;
using proto::BackupReport;

constexpr Duration closing_wait = std::chrono::milliseconds{400};  // then an increment wakes no range (F5, F11)
constexpr Duration yield_pause = std::chrono::seconds{3};          // a standby asks for the lock more often
constexpr Duration level_interval = std::chrono::seconds{10};
constexpr int quiet_increments = 150;  // J27: the time of so many may pass without a file, and between two listings
constexpr int file_attempts_max = 5;
constexpr uint64_t range_bytes_usual = 256 << 20;

/// What the next increment follows.
struct Base {
  ChainEnd end;
  Timestamp saved;           // where the last file ends; nothing has changed from then to `end.at` (J27)
  bool is_mirrored = false;  // this process has taken the moment `end.at`
};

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
        hold_{Hold::of_storage(connection, storage_)},
        reporter_{connection, storage_},
        destination_{open_destination(connection, storage_, reporter_, {writer, fingerprints(options.recipients), quiet_time()})},
        mirror_{connection} {}

  Result<void> run(Kind kind) {
    if (kind == Kind::follow && storage_ == nullptr) return fail(Code::usage, "follow needs a directory or a bucket");
    auto done = destination_->lock(true);
    if (done) done = kind == Kind::full ? full() : kind == Kind::incr ? increment() : follow();
    if (!done) report(done.error());
    return done;
  }

 private:
  bool is_remote() const { return storage_ != nullptr && storage_->is_remote(); }
  Duration quiet_time() const { return options_.every * quiet_increments; }

  Result<void> full() {
    if (auto taken = take(Kind::full); !taken) return taken;
    // While increments are being taken, the hold is theirs.
    const auto increments = storage_ == nullptr ? nullptr : storage_->lock(connection_, Kind::incr);
    const bool no_increments = !increments || increments->take(false).has_value();
    const auto time = options_.hold ? options_.hold : hold_.time();
    if (no_increments && time && *time) keep(**time);
    return {};
  }

  Result<void> increment() {
    if (auto opened = open(); !opened) return opened;
    reporter_.expect(BackupMode::once, {});
    if (auto taken = take(Kind::incr); !taken) return taken;
    keep(options_.hold.value_or(hold_usual));
    return {};
  }

  Result<void> follow() {
    if (auto opened = open(); !opened) return opened;
    connection_.outwait_trouble();
    reporter_.expect(options_.service ? BackupMode::service : BackupMode::follow, options_.every);
    const Duration hold = options_.hold.value_or(hold_usual);
    for (std::string_view awaited;;) {
      const Instant began = net::Loop::now();
      auto taken = take(Kind::follow);
      if (taken) {
        if (!awaited.empty()) connection_.note(std::string{std::exchange(awaited, {})});
        keep(hold);
        const bool is_healthy = !options_.service || options_.service(timeline_);
        if (auto paused = pause(began + options_.every - net::Loop::now(), !is_healthy); !paused) return paused;
        continue;
      }
      if (end_of_trouble(taken.error()).empty()) return taken;
      if (awaited.empty()) connection_.note(to_string(taken.error()) + "; the changes wait in the cluster");
      awaited = end_of_trouble(taken.error());
      report(taken.error());
      // J6: the hold alone keeps the changes, and is not renewed, or this disk would fill those of the nodes.
      if (hold != Duration{}) pin_.reset();
      const Duration time = is_remote() && base_ ? options_.every : std::max(options_.every, net::Loop::now() - began);
      if (auto paused = pause(time, options_.service != nullptr); !paused) return paused;
    }
  }

  /// J35. busy: a standby has taken over.
  Result<void> pause(Duration time, bool yields) {
    if (yields) destination_->unlock();
    connection_.sleep(yields ? std::max(time, yield_pause) : time);
    return yields ? destination_->lock(false) : Result<void>{};
  }

  void report(const Error& error) {
    const bool is_cluster_away = error.code == Code::unavailable && error.detail != storage_away;
    if (error.code == Code::busy || error.code == Code::usage || is_cluster_away || connection_.client().loop().stopped()) return;
    // A command with wrong keys or another cluster's directory says nothing about the backups that are there.
    if (error.code == Code::refused && error.detail != storage_away && !has_begun_) return;
    reporter_.failed(writer_ == Kind::full ? &BackupReport::full : &BackupReport::increment, error);
  }

  /// Finds the base, if there is one.
  Result<void> open() {
    base_.reset();
    auto end = destination_->open();
    if (!end && end.error().code != Code::not_found) return std::unexpected(end.error());
    is_open_ = true;
    if (writer_ == Kind::full) return {};
    const Duration time = std::max(options_.hold.value_or(hold_usual), hold_while_running);
    auto held = end ? hold_.place(end->at, time) : std::unexpected(end.error());
    if (held) return move_to({*end, end->at});
    if (held.error().code != Code::not_found && held.error().code != Code::too_old) return held;
    start_over(held.error().message);
    return {};
  }

  void start_over(const std::string& why) {
    connection_.note(why + ": taking a full backup");
    base_.reset();
  }

  Result<void> move_to(Base base) {
    auto pin = connection_.pin(base.end.at);
    if (!pin) return std::unexpected(pin.error());
    pin_ = *std::move(pin);
    base_ = std::move(base);
    return {};
  }

  Result<void> check_chain() {
    auto whole = base_ ? destination_->check_chain(base_->saved) : Result<void>{};
    if (whole || whole.error().code != Code::not_found) return whole;
    start_over(whole.error().message);
    return {};
  }

  /// One backup: full, unless there is a base.
  Result<void> take(Kind kind) {
    for (int attempt = 1;; ++attempt) {
      auto done = is_open_ ? Result<void>{} : open();
      if (done) done = check_chain();
      if (done) done = try_take(kind);
      if (done || storage_ == nullptr || attempt == file_attempts_max || !prepare_retry(done.error())) return done;
    }
  }

  /// False if another attempt would fail alike.
  bool prepare_retry(const Error& error) {
    if (error.detail == chain_changed) {
      is_open_ = false;
    } else if (error.detail == outgrown_parts) {
      connection_.note(error.message + ": beginning again with larger ones");
      underestimate_ *= 8;
    } else if (error.detail == storage_away) {
      if (error.code != Code::conflict) return false;
      connection_.note(error.message + ": beginning the upload again");
    } else if (base_ && error.code == Code::too_old) {
      start_over("the changes since " + shown(base_->end.at) + " are no longer kept");
    } else if (base_ && error.code == Code::bad_data) {
      start_over(error.message);
    } else {
      return base_ && !is_remote() && check_chain() && !base_;  // the directory went during the writing (J18)
    }
    return true;
  }

  Result<Moment> next_moment() {
    if (base_) {
      auto moment = mirror_.advance(std::min(closing_wait, options_.every / 2));
      if (!moment) return moment;
      if (base_->end.recovered != moment->recovered) start_over("ranges have lost their quorum, and were recovered");  // J10
      else if (base_->end.at >= moment->at) start_over("the last backup is of a time that the cluster has not reached");
      else return moment;
    }
    return take_full_moment(connection_, mirror_);
  }

  Result<void> try_take(Kind kind) {
    has_begun_ = true;
    const auto moment = next_moment();
    if (!moment) return std::unexpected(moment.error());
    Part part{base_ ? kind : Kind::full, base_ ? base_->saved : Timestamp{}, moment->at};
    auto own_ends = destination_->begin(part);
    if (!own_ends) return std::unexpected(own_ends.error());
    const Head times{
        .cluster = connection_.cluster(), .to = moment->at, .recovered = moment->recovered, .revision = moment->revision};
    SegmentJob job{.head = times,
                   .quiet_until = base_ ? base_->end.at : Timestamp{},
                   .counts = part.kind != Kind::follow,  // J21: it has no time to read every table for each increment
                   .counted = base_ ? base_->end.counts : RowCounts{},
                   .recipients = options_.recipients,
                   .rate = options_.rate,
                   .destination = storage_ == nullptr ? "a stream" : storage_->name()};
    const auto has_news = base_ ? fill_increment(job.head, *std::move(own_ends)) : add_metadata(job.head, mirror_, {}, 0);
    if (!has_news) return std::unexpected(has_news.error());

    part.bytes = expected_bytes();
    const auto file = destination_->create(part);
    const auto copied =
        file ? copy_segment(connection_, finder_, mirror_.view(), std::move(job), **file) : std::unexpected(file.error());
    if (!copied) return std::unexpected(copied.error());
    part.bytes = copied->bytes;
    const bool is_left_out = is_remote() && part.kind == Kind::follow && copied->records == 0 && !*has_news &&
                             part.from > earlier(part.to, quiet_time());  // J27
    if (auto published = is_left_out ? Result<void>{} : destination_->publish(**file, part, times); !published) return published;

    timeline_ = part.timeline;
    underestimate_ = 1;
    if (part.kind == Kind::full) reporter_.succeeded(&BackupReport::full, part.to);
    if (writer_ != Kind::full) reporter_.succeeded(&BackupReport::increment, part.to);
    auto moved = move_to({{moment->at, moment->recovered, moment->revision}, is_left_out ? part.from : part.to, true});
    if (moved) mirror_.mark_saved();
    return moved;
  }

  /// Returns false if the metadata alone need no file.
  Result<bool> fill_increment(Head& head, std::vector<TimeSpan> own_ends) {
    head.from = base_->end.at;
    if (auto added = mirror_.add_journal(head, base_->end.revision); !added) return std::unexpected(added.error());
    head.from = base_->saved;
    const auto fulls = full_moments_within(connection_, head.from, head.to);
    if (!fulls) return std::unexpected(fulls.error());
    head.follows = std::move(own_ends);
    head.follows->insert(head.follows->end(), fulls->begin(), fulls->end());
    // A full backup may have a key that came and went unseen by the mirror.
    const MetadataBase known{base_->end.revision, base_->is_mirrored && head.follows->empty()};
    return add_metadata(head, mirror_, known, cluster_level()) || !head.journal.empty();
  }

  uint32_t cluster_level() {
    if (level_ < level_of_metadata_deltas && net::Loop::now() >= level_due_) {
      level_ = client::ask_cluster_level(connection_.client().oracle(), connection_.scheduler());
      level_due_ = net::Loop::now() + level_interval;
    }
    return level_;
  }

  /// As Storage::create() takes it.
  uint64_t expected_bytes() {
    constexpr uint64_t ranges_min = 16;
    const uint64_t ranges =
        is_remote() && !base_ ? connection_.kv().places({}).value_or(std::vector<env::RangePlace>{}).size() : 0;
    return std::max(ranges, ranges_min) * range_bytes_usual * underestimate_;
  }

  /// Without the hold the backup is whole all the same, and the next one is a full one.
  void keep(Duration time) {
    const auto held = hold_.place(base_->saved, time);
    if (!held) connection_.note("the changes from now on may not be kept: " + held.error().message);
  }

  Connection& connection_;
  const SaveOptions& options_;
  Storage* const storage_;  // null: standard output
  const Kind writer_;
  Hold hold_;
  Reporter reporter_;
  const std::unique_ptr<Destination> destination_;
  bool is_open_ = false;
  bool has_begun_ = false;               // a backup
  Timeline timeline_ = Timeline::first;  // of the last backup
  SavedMirror mirror_;
  ChangeFinder finder_{connection_};
  std::optional<Base> base_;
  std::unique_ptr<env::KvTxn> pin_;  // at the base
  uint64_t underestimate_ = 1;       // the factor by which the next file has proved larger than expected
  uint32_t level_ = 0;               // of the cluster
  Instant level_due_{};
};

}  // namespace

Result<void> save(Connection& connection, Kind kind, const SaveOptions& options) {
  return Saver{connection, options, kind == Kind::full ? Kind::full : Kind::incr}.run(kind);
}

}  // namespace ddb::backup
