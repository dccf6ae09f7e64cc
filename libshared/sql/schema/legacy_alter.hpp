// PRAGMA legacy_alter_table for one statement: a renamed table keeps its old name in views and in the bodies of triggers, and in the foreign
// keys of other tables unless these are enforced. The statement says so in a comment, because only its text reaches the shadow.
#pragma once

#include <sqlite3.h>

#include <string>
#include <string_view>

namespace ddb::sql {

/// Sets the shadow up for a statement, until the end of a scope.
class LegacyAlter {
 public:
  /// `rest`: what follows the word ALTER.
  static std::string marked(std::string_view rest, bool foreign_keys) {
    return std::string{foreign_keys ? mark_with_keys : mark}.append(rest);
  }

  LegacyAlter(sqlite3* shadow, std::string_view ddl)
      : shadow_{ddl.starts_with(mark) || ddl.starts_with(mark_with_keys) ? shadow : nullptr} {
    set(true, ddl.starts_with(mark_with_keys));
  }
  ~LegacyAlter() { set(false, false); }
  LegacyAlter(const LegacyAlter&) = delete;
  LegacyAlter& operator=(const LegacyAlter&) = delete;

 private:
  static constexpr std::string_view mark = "ALTER /* legacy */", mark_with_keys = "ALTER /* legacy, foreign keys */";

  void set(bool legacy, bool foreign_keys) const {
    if (shadow_ == nullptr) return;
    sqlite3_db_config(shadow_, SQLITE_DBCONFIG_LEGACY_ALTER_TABLE, legacy ? 1 : 0, nullptr);
    sqlite3_db_config(shadow_, SQLITE_DBCONFIG_ENABLE_FKEY, foreign_keys ? 1 : 0, nullptr);
  }

  sqlite3* const shadow_;
};

}  // namespace ddb::sql
