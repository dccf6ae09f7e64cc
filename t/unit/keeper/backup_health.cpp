// When backups need an operator: J34.
#include "keeper/backup_health.hpp"

#include <doctest/doctest.h>

using namespace ddb;
using proto::BackupMode;
using proto::BackupReport;

namespace {

Timestamp backup_second(uint64_t second) { return Timestamp::of(second * 1000, 0); }

BackupReport saved_until(uint64_t second, BackupMode mode) {
  return {.destination = "b", .mode = mode, .every_ms = 2000, .began = backup_second(1), .increment = {backup_second(second)}};
}

std::string backup_warnings(const std::vector<BackupReport>& reports, int64_t now) {
  std::string all;
  for (const keeper::Problem& problem : keeper::backup_problems(reports, now)) all += problem.text;
  return all;
}

}  // namespace

TEST_CASE("J34: a writer that has promised increments is missed within a minute") {
  for (const BackupMode mode : {BackupMode::follow, BackupMode::service}) {
    CHECK(backup_warnings({saved_until(100, mode)}, 147).empty());
    CHECK(backup_warnings({saved_until(100, mode)}, 148) == "the backups in b lack the last 48s");
    CHECK(backup_warnings({saved_until(0, mode)}, 50).starts_with("the first backup to b has not ended"));
    CHECK(backup_warnings({saved_until(100, mode), saved_until(110, BackupMode::once)}, 200).empty() ==
          (mode == BackupMode::follow));
  }
  CHECK(backup_warnings({saved_until(100, BackupMode::once)}, 5000).empty());
}

TEST_CASE("J34: backups to one destination do not hide that those to another have stopped") {
  constexpr uint64_t day = 86'400;
  const auto warnings = [](uint64_t pause, uint64_t age) {
    BackupReport other = saved_until(100, BackupMode::once);
    other.every_ms = pause * 1000;
    return backup_warnings({saved_until(100 + age, BackupMode::service), other}, static_cast<int64_t>(100 + age));
  };
  CHECK(warnings(3600, day).empty());
  CHECK(warnings(3600, 2 * day).starts_with("the last backup to b is"));
  CHECK(warnings(7 * day, 8 * day).empty());
  CHECK_FALSE(warnings(7 * day, 9 * day).empty());
  CHECK(warnings(0, 100 * day).empty());
}

TEST_CASE("J34: fresh increments hide no failure of another step") {
  for (const auto step : {&BackupReport::increment, &BackupReport::full, &BackupReport::check, &BackupReport::prune}) {
    BackupReport report = saved_until(100, BackupMode::service);
    (report.*step).failed = backup_second(50);
    (report.*step).error = "HTTP 403";
    CHECK(backup_warnings({report, saved_until(101, BackupMode::once)}, 101).ends_with("b has failed: HTTP 403"));
  }
}

TEST_CASE("J34: a destination that never took a backup is forgiven after a later one, and a branch after a day") {
  const BackupReport mistyped{.full = {.failed = backup_second(50)}};
  CHECK_FALSE(backup_warnings({mistyped, saved_until(40, BackupMode::once)}, 100).empty());
  CHECK(backup_warnings({mistyped, saved_until(60, BackupMode::once)}, 100).empty());
  const BackupReport branched{.branched = backup_second(50)};
  CHECK(backup_warnings({branched}, 86'400).contains("new timeline"));
  CHECK(backup_warnings({branched}, 100'000).empty());
}
