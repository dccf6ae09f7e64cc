// How far a named import has come. It is a row of the table ddb_imports, which commits with each batch, so that a run after a
// kill neither skips a record nor inserts one twice.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <utility>

#include "shell/records.hpp"
#include "sql/session.hpp"

namespace ddb::shell {

/// Of one import into one table. Not thread-safe.
class ImportCheckpoint {
 public:
  ImportCheckpoint(std::string name, std::string table) : name_{std::move(name)}, table_{std::move(table)} {}

  /// Reads the stored checkpoint; false: there is none. Errors of all calls with a session: those of its statements.
  Result<bool> load(sql::Session& session);
  /// Stores a checkpoint before the first record, and creates ddb_imports if necessary.
  Result<void> create(sql::Session& session);
  /// Removes the stored checkpoint, if load() has found one or create() has made one.
  Result<void> erase(sql::Session& session);

  /// Counts the next record of the input, and returns whether an earlier run has imported it. refused: that run had other input.
  Result<bool> skips(const Record& record);
  Result<bool> skips(std::span<const sql::ValueView> row);
  /// At the end of the input. refused: an earlier run had more of it.
  Result<void> check_end() const;

  /// Stores the records counted so far, in the open transaction. refused: another run has advanced the checkpoint.
  sql::SqlResult<void> save(sql::Session& session) const;
  /// Notes that the transaction of save() has committed.
  void committed() { stored_ = seen_; }
  /// Records that are imported, including bad ones that were left out.
  int64_t records() const { return stored_.records; }

 private:
  struct Position {
    int64_t records = 0;
    uint64_t checksum = 0;  // of these
  };

  void add_to_checksum(size_t type, BytesView bytes);
  Result<bool> count_record();
  std::unexpected<Error> other_input() const;

  std::string name_;
  std::string table_;
  bool exists_ = false;
  Position stored_;
  Position seen_;
};

}  // namespace ddb::shell
