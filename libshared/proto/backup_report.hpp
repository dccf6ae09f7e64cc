// What ddb-backup publishes about each of its destinations, for ddb-status, the console and the metrics (J34).
#pragma once

#include <cstdint>
#include <string>

#include "base/field_list.hpp"
#include "base/ids.hpp"

namespace ddb::proto {

/// The rest of the key names the destination, as its hold does (J5).
inline constexpr const char* backup_report_prefix = "backup/report/";

/// One kind of work on a destination. Stored: append fields only.
struct BackupStep {
  Timestamp succeeded{};  // the last time; zero: never
  Timestamp failed{};     // the last attempt, if it has failed
  std::string error{};    // of that attempt

  bool operator==(const BackupStep&) const = default;
  static constexpr auto fields() { return FieldList<&BackupStep::succeeded, &BackupStep::failed, &BackupStep::error>{}; }
};

/// Which command writes the increments. Numbers are stored.
enum class BackupMode : uint8_t { once = 0, follow = 1, service = 2 };

/// Stored: append fields only.
struct BackupReport {
  std::string destination{};  // as `ddb-backup forget` takes it, on any machine
  BackupMode mode = BackupMode::once;
  uint64_t every_ms = 0;   // between two increments; in the mode `once`, the longest pause between two backups so far
  Timestamp began{};       // when the report was first written
  BackupStep increment{};  // `succeeded` of these two is the moment up to which all commits were saved
  BackupStep full{};
  BackupStep check{};
  BackupStep prune{};
  Timestamp branched{};  // when the cluster last found files of another history there (J31)

  /// A restore has all commits up to this moment; zero: there is no backup.
  Timestamp restorable() const { return increment.succeeded > full.succeeded ? increment.succeeded : full.succeeded; }
  bool operator==(const BackupReport&) const = default;
  static constexpr auto fields() {
    return FieldList<&BackupReport::destination, &BackupReport::mode, &BackupReport::every_ms, &BackupReport::began,
                     &BackupReport::increment, &BackupReport::full, &BackupReport::check, &BackupReport::prune,
                     &BackupReport::branched>{};
  }
};

}  // namespace ddb::proto
