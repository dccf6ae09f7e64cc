// The counters of temporary sequences.
//
// Such a sequence is a temporary table of the usual form (../schema_text/sequence_text.hpp), so transactions create, alter and drop it.
// Its counter is here, where no rollback reaches it. The table's only row has a random number that identifies the counter.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "sql/numbering/row_ids.hpp"
#include "sql/schema_text/sequence_text.hpp"

struct sqlite3;

namespace ddb::sql {

/// The statements that create a sequence. It is temporary if its name says so.
std::vector<std::string> creation_of(const Sequence& sequence, const std::string& name, bool if_not_exists = false);

/// Of one connection. Not thread-safe.
class TemporarySequences {
 public:
  struct Counter {
    const Table* table = nullptr;  // as it was last found
    uint64_t mark = 0;             // the next number; zero: none was drawn or set
    bool is_called = true;

    /// nullopt: the numbers are used up.
    std::optional<int64_t> next(const Course& course);
  };

  explicit TemporarySequences(sqlite3* db) : db_{db} {}

  /// By its stored name. nullptr: there is no such sequence. The table is valid until the next call.
  const Table* find(const std::string& name);
  /// nullptr: find() has returned no table with this id.
  Counter* counter(uint64_t id);

 private:
  sqlite3* db_;
  std::map<uint64_t, Counter> counters_;
  std::map<std::string, Table> tables_;  // by name, each with its counter's number as its id
};

}  // namespace ddb::sql
