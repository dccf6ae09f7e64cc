// What an adopted database keeps of its SQLite file besides the data: the PRAGMAs of the header, and the paths of its stubs.
//
//   metadata key          value
//   setting/sqlite_file   FileSettings; not there: the defaults
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "env/meta.hpp"

namespace ddb::gateway {

inline constexpr std::string_view file_settings_key = "setting/sqlite_file";

/// A path at which programs are meant to open the database, on any machine. The numbers describe the stub where it was enrolled.
struct EnrolledPath {
  std::string path;         // canonical
  uint64_t directory = 0;   // a digest that tells its directory from those of other machines; zero: unknown
  uint64_t changed_ns = 0;  // its ctime
  uint64_t rights = 0;      // a digest of its owner and mode

  bool operator==(const EnrolledPath&) const = default;
  static constexpr auto fields() {
    return FieldList<&EnrolledPath::path, &EnrolledPath::directory, &EnrolledPath::changed_ns, &EnrolledPath::rights>{};
  }
};

/// Stored: only append fields.
struct FileSettings {
  bool is_wal = false;
  int64_t page_size = 4096;
  int64_t auto_vacuum = 0;
  int64_t default_cache_size = 0;  // zero: SQLite's default
  bool refuses_other_paths = false;
  std::vector<EnrolledPath> paths{};  // empty: the one at which the stub says that it was adopted

  bool operator==(const FileSettings&) const = default;
  static constexpr auto fields() {
    return FieldList<&FileSettings::is_wal, &FileSettings::page_size, &FileSettings::auto_vacuum,
                     &FileSettings::default_cache_size, &FileSettings::refuses_other_paths, &FileSettings::paths>{};
  }
};

}  // namespace ddb::gateway
