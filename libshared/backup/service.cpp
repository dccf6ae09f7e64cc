#include "backup/service.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "backup/archive.hpp"
#include "backup/times.hpp"

namespace ddb::backup {

namespace {

constexpr Duration standby_pause = std::chrono::seconds{1};
constexpr Duration renewal_interval_max = std::chrono::minutes{30};  // between two looks, and after a failure

/// Renews, checks and prunes the backups, on a fiber beside the increments.
class Renewal {
 public:
  Renewal(Connection& connection, SaveOptions options, const Schedule& schedule)
      : connection_{connection}, options_{std::move(options)}, schedule_{schedule} {}

  void start_if_due() {
    if (net::Loop::now() < next_ || std::exchange(is_running_, true)) return;
    connection_.spawn([this] {
      if (const auto done = run(); !done) connection_.note(to_string(done.error()));
      next_ = net::Loop::now() + std::min(schedule_.full_every / 4, renewal_interval_max);
      is_running_ = false;
    });
  }

  bool is_running() const { return is_running_; }

 private:
  Result<void> run() {
    auto parts = options_.storage->list();
    const auto now = parts ? connection_.kv().now() : std::unexpected(parts.error());
    if (!now) return std::unexpected(now.error());
    const Timestamp newest = full_moment(*parts, *now);
    if (newest > damaged_ && newest > earlier(*now, schedule_.full_every)) return check_and_prune(*parts);
    if (auto saved = save(connection_, Kind::full, options_); !saved) return saved;
    parts = options_.storage->list();
    return parts ? check_and_prune(*parts) : std::unexpected(parts.error());
  }

  /// Once for each full backup: reads back all that was written since the one before it.
  Result<void> check_and_prune(const Parts& parts) {
    const Timestamp newest = full_moment(parts, Timestamp{UINT64_MAX});
    if (newest <= checked_) return {};
    Result<Parts> checked, removed;
    auto done = connection_.aside([&]() -> Result<void> {
      Archive archive{options_.storage};
      checked = archive.verify(full_moment(parts, newest.prev()));
      removed = checked ? archive.prune(schedule_.keep) : checked;
      return removed ? Result<void>{} : std::unexpected(removed.error());
    });
    if (done || done.error().code == Code::bad_data) checked_ = newest;
    if (!checked && checked.error().code == Code::bad_data) {
      damaged_ = newest;
      done.error().hint = "nothing was removed, and another full backup follows";
    }
    if (done)
      connection_.note(fmt::format("the full backup of {} is checked; old files removed: {}", shown(newest), removed->size()));
    return done;
  }

  static Timestamp full_moment(const Parts& parts, Timestamp until) {
    const Part* const full = full_before(parts, until);
    return full != nullptr ? full->to : Timestamp{};
  }

  Connection& connection_;
  const SaveOptions options_;
  const Schedule schedule_;
  Timestamp checked_;  // the newest full backup that was checked
  Timestamp damaged_;  // the newest whose check has failed
  Instant next_{};
  bool is_running_ = false;
};

}  // namespace

Result<void> run_service(Connection& connection, SaveOptions options, const Schedule& schedule) {
  Renewal renewal{connection, options, schedule};
  std::string told;
  const auto tell = [&](const std::string& state) {
    if (std::exchange(told, state) != state) connection.note(state);
  };
  options.on_increment = [&] {
    tell("saving to " + options.storage->name());
    renewal.start_if_due();
  };
  for (;; connection.sleep(standby_pause)) {
    auto ended = save(connection, Kind::follow, options);
    if (may_pass(ended.error().code) && !connection.client().loop().stopped()) {
      tell(ended.error().message + ": standing by");
      continue;
    }
    while (renewal.is_running() && !connection.client().loop().stopped()) connection.sleep(standby_pause);
    return ended;
  }
}

}  // namespace ddb::backup
