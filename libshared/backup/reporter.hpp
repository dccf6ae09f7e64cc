// Publishes in the cluster how the backups to one destination fare (J34).
#pragma once

#include <optional>
#include <string>

#include "backup/storage.hpp"
#include "backup/stored_record.hpp"
#include "proto/backup_report.hpp"

namespace ddb::backup {

/// A report that cannot be stored is dropped: the next one replaces it, and a silent writer gets a warning too.
class Reporter {
 public:
  using Step = proto::BackupStep proto::BackupReport::*;

  /// `storage` null: standard output.
  Reporter(Connection& connection, const Storage* storage);

  /// The holder of the lock of increments says how often they are to be expected.
  void expect(proto::BackupMode mode, Duration every);
  /// `moment` zero: now.
  void succeeded(Step step, Timestamp moment = {});
  void failed(Step step, const Error& error);
  /// J42: a check of the chain that begins with this full backup has failed. The next full backup ends the warning.
  void found_damage(Timestamp base, const Error& error);
  /// J18: nothing after this moment can be restored.
  void lost_after(Timestamp moment);
  /// J31: the cluster has found files of another history.
  void branched();

 private:
  void change(const std::function<void(proto::BackupReport& report, Timestamp now)>& edit);

  Connection& connection_;
  const std::string destination_;
  const StoredRecord<proto::BackupReport> stored_;
  std::optional<proto::BackupMode> mode_;  // these two as given to expect()
  uint64_t every_ms_ = 0;
};

/// Removes the report and the hold of a destination, which is named as a path, or as in its report. not_found: it has no report.
Result<void> forget_destination(Connection& connection, const std::string& name);

}  // namespace ddb::backup
