// Holds SQLite's locks on a database file, to exclude other writers.
#pragma once

#include <memory>
#include <string>

#include "base/result.hpp"

struct sqlite3;

namespace ddb::sqlite {

class LockedFile {
 public:
  /// In rollback mode, so that the file is all there is. Errors: try_again, a program writes to it, or has it open in WAL mode.
  static Result<std::unique_ptr<LockedFile>> open(const std::string& path);
  ~LockedFile();
  LockedFile(const LockedFile&) = delete;
  LockedFile& operator=(const LockedFile&) = delete;

  bool had_wal() const { return had_wal_; }
  /// Nothing is in it.
  bool is_empty() const;
  /// The file remains the database: it is unlocked, and gets its journal mode back.
  void give_up();

  /// From now on SQLite calls the file "not a database", also in programs that have it open.
  /// `path`: where it is by now. Errors: io.
  static Result<void> close_to_all(const std::string& path);
  static bool is_closed_to_all(const std::string& path);
  /// Puts a file that nobody has open into WAL mode. Errors: io.
  static Result<void> use_wal(const std::string& path);

 private:
  explicit LockedFile(sqlite3* db) : db_{db} {}
  sqlite3* db_;
  bool had_wal_ = false;
};

}  // namespace ddb::sqlite
