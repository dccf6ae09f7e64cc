// Where the AUTOINCREMENT counters were when a connection took the write lock, so that a rollback can set them back. Counters are in the
// metadata, outside of transactions. One that a client without the lock has moved since stays where it is.
#pragma once

#include <cstdint>
#include <map>
#include <string_view>

#include "sql/catalog/catalog.hpp"

namespace ddb::sqlite {

/// Needs the loop lock.
class CounterMarks {
 public:
  /// The connection has got the write lock. `is_alone`: the database's other writers take it too.
  void begin_turn(bool is_alone);
  void drew(uint64_t table, int64_t rowid);
  /// Around a change of sqlite_sequence.
  void before_change(sql::Catalog& catalog);
  void after_change(sql::Catalog& catalog);
  /// The transaction is rolled back, and still has the lock.
  void go_back(sql::Catalog& catalog);

 private:
  struct Mark {
    uint64_t next = 1;
    uint64_t held_from = 1;  // as RowIds::take_back()
  };

  bool is_alone_ = false;
  std::map<uint64_t, Mark> marks_;  // by table
};

/// The statement is an INSERT, UPDATE or DELETE of sqlite_sequence.
bool changes_counters(std::string_view sql);

}  // namespace ddb::sqlite
