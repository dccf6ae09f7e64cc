// Decides whether backups need an operator. ddb-status, the console and the alerts all use this rule (J34).
#pragma once

#include <cstdint>
#include <vector>

#include "env/meta.hpp"
#include "keeper/health.hpp"
#include "proto/backup_report.hpp"

namespace ddb::keeper {

/// Increments may be late by so much: a standby takes over in less.
constexpr Duration backup_lag_max = std::chrono::seconds{45};

/// Decodes the reports among these entries, the one with the latest backup first.
std::vector<proto::BackupReport> read_backup_reports(const std::vector<env::MetaEntry>& entries);

/// Returns at most one warning for each destination. `now`: Unix seconds. `age_max`: of the last backup to a destination that
/// gets them again and again, unless its pauses have been longer; the caller judges the age of the latest backup of all.
std::vector<Problem> backup_problems(const std::vector<proto::BackupReport>& reports, int64_t now, Duration age_max);
/// The same with backup_age_usual.
std::vector<Problem> backup_problems(const std::vector<proto::BackupReport>& reports, int64_t now);

}  // namespace ddb::keeper
