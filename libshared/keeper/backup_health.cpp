#include "keeper/backup_health.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <functional>
#include <optional>
#include <utility>

#include "base/brief.hpp"
#include "codec/archive.hpp"

namespace ddb::keeper {

namespace {

using proto::BackupMode;
using proto::BackupReport;

/// `latest`: the moment of the last backup to any destination.
std::optional<Problem> backup_problem(const BackupReport& report, Timestamp latest, int64_t now, Duration age_max) {
  const auto age = [&](Timestamp time) -> Duration {
    return std::chrono::seconds{std::max<int64_t>(now - static_cast<int64_t>(time.millis() / 1000), 0)};
  };
  const auto warning = [](std::string text, std::string remedy) {
    return Problem{Severity::warning, "backup", std::move(text), std::move(remedy)};
  };
  const std::string remedy = "see the log of ddb-backup; if that destination is given up: ddb-backup forget DIR";
  const bool is_service = report.mode == BackupMode::service;
  for (const auto& [what, step] : {std::pair{"backup to", &report.increment}, std::pair{"full backup to", &report.full},
                                   std::pair{"check of", &report.check}, std::pair{"pruning of", &report.prune}}) {
    // A destination that never took a backup was mistyped, or was meant for one day only.
    const bool is_replaced = !is_service && !report.restorable() && latest > step->failed;
    if (step->failed && !is_replaced)
      return warning(fmt::format("the last {} {} has failed: {}", what, report.destination, step->error), remedy);
  }
  const Timestamp saved = report.restorable() ? report.restorable() : report.began;
  const bool is_expected = is_service || (report.mode == BackupMode::follow && saved >= latest);
  if (is_expected && age(saved) > backup_lag_max + std::chrono::milliseconds{report.every_ms}) {
    return warning(report.restorable()
                       ? fmt::format("the backups in {} lack the last {}", report.destination, brief_time(age(saved)))
                       : fmt::format("the first backup to {} has not ended after {}", report.destination, brief_time(age(saved))),
                   remedy);
  }
  // Backups to another destination must not hide that these have stopped. A single backup promises no second.
  const Duration pause = std::chrono::milliseconds{report.every_ms};
  if (report.restorable() && saved < latest && pause != Duration{} && age(saved) > std::max(age_max, pause + pause / 4))
    return warning(fmt::format("the last backup to {} is {} old", report.destination, brief_time(age(saved))), remedy);
  if (!report.branched || age(report.branched) > backup_age_usual) return std::nullopt;
  return warning(
      fmt::format("the backups in {} began a new timeline {} ago: the cluster was copied, or has gone back to a snapshot",
                  report.destination, brief_time(age(report.branched))),
      "ddb-backup list DIR; give a copy its own destination: ddb-backup(1)");
}

}  // namespace

std::vector<BackupReport> read_backup_reports(const std::vector<env::MetaEntry>& entries) {
  std::vector<BackupReport> reports;
  for (const env::MetaEntry& entry : entries) {
    if (!entry.key.starts_with(proto::backup_report_prefix)) continue;
    if (auto report = codec::decode<BackupReport>(entry.value)) reports.push_back(*std::move(report));
  }
  std::ranges::stable_sort(reports, std::greater{}, &BackupReport::restorable);
  return reports;
}

std::vector<Problem> backup_problems(const std::vector<BackupReport>& reports, int64_t now, Duration age_max) {
  Timestamp latest;
  for (const BackupReport& report : reports) latest = std::max(latest, report.restorable());
  std::vector<Problem> problems;
  for (const BackupReport& report : reports) {
    if (auto problem = backup_problem(report, latest, now, age_max)) problems.push_back(*std::move(problem));
  }
  return problems;
}

std::vector<Problem> backup_problems(const std::vector<BackupReport>& reports, int64_t now) {
  return backup_problems(reports, now, backup_age_usual);
}

}  // namespace ddb::keeper
