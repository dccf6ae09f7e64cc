// Where the AUTOINCREMENT counters were when a connection took the write lock or set a savepoint, so that a rollback can set them back.
// Counters are in the metadata, outside of transactions. None goes below an id that a client without the lock has drawn meanwhile.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string_view>
#include <vector>

#include "sql/catalog/catalog.hpp"

namespace ddb::sqlite {

/// Needs the loop lock.
class CounterMarks {
 public:
  /// Before all else. It must outlive the other calls.
  void use_catalog(sql::Catalog& catalog) { catalog_ = &catalog; }
  /// The connection has got the write lock. `is_alone`: the database's other writers take it too.
  void begin_turn(bool is_alone);
  /// The transaction has so many savepoints now.
  void follow_savepoints(size_t count);

  void drew(uint64_t table, int64_t rowid);
  /// A row of an AUTOINCREMENT table is written, and may raise the counter by an id of its own. Makes no request.
  void writes(uint64_t table);
  /// Around a change of sqlite_sequence.
  void before_change();
  void after_change();
  /// The transaction still has the lock, and is rolled back to its newest savepoint, or whole if it has none.
  void go_back();

 private:
  struct Mark {
    uint64_t next = 1;
    uint64_t held_from = 1;  // as RowIds::take_back()
    bool is_local = false;   // `next` is this gateway's, and another may have been beyond it
  };
  using Marks = std::map<uint64_t, Mark>;  // by table

  sql::Catalog* catalog_ = nullptr;
  bool is_alone_ = false;
  std::vector<Marks> levels_{1};  // of the transaction, then of each savepoint
};

/// The statement is an INSERT, UPDATE or DELETE of sqlite_sequence.
bool changes_counters(std::string_view sql);

}  // namespace ddb::sqlite
