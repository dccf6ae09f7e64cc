#include "backup/service.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "backup/archive.hpp"
#include "backup/reporter.hpp"
#include "backup/timeline.hpp"
#include "backup/times.hpp"
#include "proto/cluster_time.hpp"

namespace ddb::backup {

namespace {

constexpr Duration standby_pause = std::chrono::seconds{1};
constexpr Duration renewal_interval_max = std::chrono::minutes{30};  // between two looks, and after a failure

/// Renews, checks and prunes the backups, on a fiber beside the increments.
class Renewal {
 public:
  Renewal(Connection& connection, SaveOptions options, const Schedule& schedule)
      : connection_{connection},
        options_{std::move(options)},
        schedule_{schedule},
        reporter_{connection, options_.storage.get()} {}

  void start_if_due(Timeline timeline) {
    if (net::Loop::now() < next_ || std::exchange(is_running_, true)) return;
    timeline_ = timeline;
    connection_.spawn([this] {
      const auto done = run();
      if (!done) connection_.note(to_string(done.error()));
      has_failed_ = !done && done.error().code != Code::bad_data && done.error().code != Code::busy;
      next_ = net::Loop::now() + std::min(schedule_.full_every / 4, renewal_interval_max);
      is_running_ = false;
    });
  }

  bool is_running() const { return is_running_; }
  /// True once after each failure that another machine might not have.
  bool take_failure() { return std::exchange(has_failed_, false); }

 private:
  Result<Parts> list() {
    auto parts = options_.storage->list();
    return parts ? parts_of(*std::move(parts), timeline_) : parts;
  }

  Result<void> run() {
    auto parts = list();
    const auto now = parts ? connection_.kv().now() : std::unexpected(parts.error());
    if (!now) return std::unexpected(now.error());
    const Timestamp newest = full_moment(*parts, *now);
    if (newest > damaged_ && newest > earlier(*now, schedule_.full_every)) return check_and_prune(*parts);
    if (auto saved = save(connection_, Kind::full, options_); !saved) return saved;
    parts = list();
    return parts ? check_and_prune(*parts) : std::unexpected(parts.error());
  }

  /// Once for each full backup: reads back all that was written since the one before it.
  Result<void> check_and_prune(const Parts& parts) {
    const Timestamp newest = full_moment(parts, Timestamp{UINT64_MAX});
    if (newest <= checked_) return {};
    const bool prunes = may_prune();
    Result<Parts> checked, removed;
    auto done = connection_.aside([&]() -> Result<void> {
      Archive archive{options_.storage};
      const auto found = archive.use_timeline(timeline_);
      checked = found ? archive.verify(full_moment(parts, newest.prev())) : std::unexpected(found.error());
      if (!checked) return std::unexpected(checked.error());
      if (prunes) removed = archive.prune(schedule_.keep);
      return removed ? Result<void>{} : std::unexpected(removed.error());
    });
    if (connection_.client().loop().stopped()) return done;
    report(&proto::BackupReport::check, checked);
    if (checked && prunes) report(&proto::BackupReport::prune, removed);
    if (done || done.error().code == Code::bad_data) checked_ = newest;
    if (!checked && checked.error().code == Code::bad_data) {
      damaged_ = newest;
      done.error().hint = "nothing was removed, and another full backup follows";
    }
    if (done)
      connection_.note(fmt::format("the full backup of {} is checked; old files removed: {}", shown(newest), removed->size()));
    return done;
  }

  /// CK4. What stays now goes after the next full backup.
  bool may_prune() {
    const auto time = proto::await_undisputed_time(connection_.meta(), [this] {
      connection_.sleep(standby_pause);
      return !connection_.client().loop().stopped();
    });
    if (!time) connection_.note(to_string(time.error()));
    return time.has_value();
  }

  void report(Reporter::Step step, const Result<Parts>& outcome) {
    outcome ? reporter_.succeeded(step) : reporter_.failed(step, outcome.error());
  }

  static Timestamp full_moment(const Parts& parts, Timestamp until) {
    const Part* const full = full_before(parts, until);
    return full != nullptr ? full->to : Timestamp{};
  }

  Connection& connection_;
  const SaveOptions options_;
  const Schedule schedule_;
  Reporter reporter_;
  Timeline timeline_ = Timeline::first;
  Timestamp checked_;  // the newest full backup that was checked
  Timestamp damaged_;  // the newest whose check has failed
  Instant next_{};
  bool is_running_ = false;
  bool has_failed_ = false;
};

}  // namespace

Result<void> run_service(Connection& connection, SaveOptions options, const Schedule& schedule) {
  Renewal renewal{connection, options, schedule};
  std::string told;
  const auto tell = [&](const std::string& state) {
    if (std::exchange(told, state) != state) connection.note(state);
  };
  options.service = [&](Timeline timeline) {
    tell("saving to " + options.storage->name());
    renewal.start_if_due(timeline);
    return !renewal.take_failure();
  };
  for (;; connection.sleep(standby_pause)) {
    auto ended = save(connection, Kind::follow, options);
    // A key that the bucket refuses at the start is wrong; later, it may be replaced.
    const bool is_away = ended.error().detail == storage_away && !told.empty();
    if ((may_pass(ended.error().code) || is_away) && !connection.client().loop().stopped()) {
      tell(ended.error().message + ": standing by");
      if (ended.error().code != Code::busy) connection.sleep(3 * standby_pause);  // J35: healthy standbys come first
      continue;
    }
    while (renewal.is_running() && !connection.client().loop().stopped()) connection.sleep(standby_pause);
    return ended;
  }
}

}  // namespace ddb::backup
