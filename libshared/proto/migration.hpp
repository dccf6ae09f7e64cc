// The metadata record of a migration, which is kept after it has finished.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "base/bytes.hpp"
#include "base/field_list.hpp"

namespace ddb::proto {

// migration/<name>       MigrationRecord; the name is that of its last file
inline constexpr const char* migration_prefix = "migration/";
inline Bytes migration_key(const std::string& name) { return migration_prefix + name; }

// migrating/<name>       MigrationWork, under a lease: whoever works on the open migration is that far
inline constexpr const char* migration_work_prefix = "migrating/";

/// New members at the end.
struct MigrationWork {
  std::string step;   // "copy person"
  uint64_t done = 0;  // rows
  uint64_t total = 0;
  uint64_t seconds = 0;  // since the step began
  std::string who;       // user@host

  bool operator==(const MigrationWork&) const = default;
  static constexpr auto fields() {
    return FieldList<&MigrationWork::step, &MigrationWork::done, &MigrationWork::total, &MigrationWork::seconds,
                     &MigrationWork::who>{};
  }
};

struct MigrationFile {
  std::string name;      // without .sql
  std::string checksum;  // migrate::Migration::checksum

  bool operator==(const MigrationFile&) const = default;
  static constexpr auto fields() { return FieldList<&MigrationFile::name, &MigrationFile::checksum>{}; }
};

/// New members at the end.
struct MigrationRecord {
  uint64_t order = 0;                // from 1, as they were started; never given twice
  std::vector<MigrationFile> files;  // in their order
  uint64_t started_ms = 0;           // Unix time
  uint64_t done_ms = 0;              // zero: it is open
  std::string who;                   // user@host that started it
  std::string reverts{};             // the migration that it takes back: when it is done, neither is recorded; empty: none
  uint64_t attempt = 0;              // a timestamp, unique to each start (JB8); zero from releases before 0.5.0

  bool operator==(const MigrationRecord&) const = default;
  static constexpr auto fields() {
    return FieldList<&MigrationRecord::order, &MigrationRecord::files, &MigrationRecord::started_ms, &MigrationRecord::done_ms,
                     &MigrationRecord::who, &MigrationRecord::reverts, &MigrationRecord::attempt>{};
  }
};

}  // namespace ddb::proto
