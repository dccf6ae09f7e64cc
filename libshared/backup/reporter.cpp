#include "backup/reporter.hpp"

#include <algorithm>
#include <cstring>
#include <utility>

#include "backup/hold.hpp"

namespace ddb::backup {

namespace {

using proto::BackupMode;
using proto::BackupReport;

constexpr size_t reports_max = 32;  // besides those of `auto`
constexpr size_t reported_error_bytes_max = 1000;

BackupReport report_in(const env::MetaEntry& entry) { return codec::decode<BackupReport>(entry.value).value_or(BackupReport{}); }

}  // namespace

Reporter::Reporter(Connection& connection, const Storage* storage)
    : connection_{connection},
      destination_{storage != nullptr && storage->is_remote() ? storage->name() : Hold::of_storage(connection, storage).name()},
      stored_{connection, proto::backup_report_prefix + Hold::of_storage(connection, storage).name()} {}

void Reporter::change(const std::function<void(BackupReport& report, Timestamp now)>& edit) {
  const auto now = connection_.kv().now();
  if (!now) return;
  bool is_new = false;
  (void)stored_.update([&](BackupReport& report) -> Result<void> {
    is_new = !report.began;
    if (is_new) report = {.destination = destination_, .began = *now};
    if (mode_) {
      // Nobody repeats the steps of a service that has ended.
      if (report.mode == BackupMode::service && mode_ != BackupMode::service) report.check = report.prune = {};
      if (std::exchange(report.mode, *mode_) != BackupMode::once || mode_ != BackupMode::once) report.every_ms = every_ms_;
    }
    edit(report, *now);
    return {};
  });
  if (!is_new) return;
  auto all = read_records(connection_, proto::backup_report_prefix).value_or(std::vector<env::MetaEntry>{});
  std::erase_if(all, [](const env::MetaEntry& entry) { return report_in(entry).mode == BackupMode::service; });
  evict_records(connection_, std::move(all), reports_max);
}

void Reporter::expect(BackupMode mode, Duration every) {
  mode_ = mode;
  every_ms_ = static_cast<uint64_t>(every / std::chrono::milliseconds{1});
  change([](BackupReport&, Timestamp) {});
}

void Reporter::succeeded(Step step, Timestamp moment) {
  change([&](BackupReport& report, Timestamp now) {
    if (const Timestamp before = report.restorable(); report.mode == BackupMode::once && before && moment > before)
      report.every_ms = std::max(report.every_ms, moment.millis() - before.millis());
    report.*step = {.succeeded = moment ? moment : now};
    // J42: the damage is in an older chain now. A service checks its new one itself.
    if (step == &BackupReport::full && report.mode != BackupMode::service) report.check = {};
    // A full backup has what a single increment has missed.
    if (report.mode == BackupMode::once && report.increment.failed < report.full.succeeded)
      report.increment = {.succeeded = report.increment.succeeded};
  });
}

void Reporter::failed(Step step, const Error& error) {
  change([&](BackupReport& report, Timestamp now) {
    (report.*step).failed = now;
    (report.*step).error = error.message.substr(0, reported_error_bytes_max);
  });
}

void Reporter::found_damage(Timestamp base, const Error& error) {
  change([&](BackupReport& report, Timestamp now) {
    if (report.full.succeeded <= base)
      report.check = {report.check.succeeded, now, error.message.substr(0, reported_error_bytes_max)};
  });
}

void Reporter::lost_after(Timestamp moment) {
  change([&](BackupReport& report, Timestamp now) {
    report.increment = {moment, now, "a file is missing or cut off"};
    if (report.full.succeeded > moment) report.full.succeeded = {};
  });
}

void Reporter::branched() {
  change([](BackupReport& report, Timestamp now) { report.branched = now; });
}

Result<void> forget_destination(Connection& connection, const std::string& name) {
  const auto all = read_records(connection, proto::backup_report_prefix);
  if (!all) return std::unexpected(all.error());
  const std::string given = name.substr(0, name.find_last_not_of('/') + 1);
  const std::string local = (name == "-" ? Hold::of_streams(connection) : Hold::of_path(connection, name)).name();
  Result<void> done = fail(Code::not_found, "the cluster has no record of backups to " + name, "name them as ddb-status does");
  for (const env::MetaEntry& entry : *all) {
    if (const std::string its = report_in(entry).destination; its != given && its != local) continue;
    done = Hold::of_url(connection, entry.key.substr(std::strlen(proto::backup_report_prefix))).place({}, {});
    if (!done) break;
    const auto erased = connection.persist([&] { return connection.meta().txn({}, {{entry.key, std::nullopt, {}, {}}}); });
    if (!erased) return std::unexpected(erased.error());
  }
  return done;
}

}  // namespace ddb::backup
