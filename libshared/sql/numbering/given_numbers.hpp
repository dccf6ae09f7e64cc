// Numbers of sequences, and of rows of AUTOINCREMENT tables, that must not be given again, though the oracle may have forgotten them (N5).
//
//   metadata rowid/<table>                              where the next block begins (row_ids.hpp)
//   key (system_table, given_numbers, table, number)    numbers up to this one may have been given; the highest counts
//
// An oracle that has lost most of its members may know marks from long ago. Stores report these keys to it (proto/held_ids.hpp).
#pragma once

#include <vector>

#include "env/kv.hpp"
#include "sql/parse/schema.hpp"

namespace ddb::sql {

/// Thread-safe. Errors of all calls: of env::KvTxn.
class GivenNumbers {
 public:
  explicit GivenNumbers(env::Kv& kv) : kv_{kv} {}

  /// To be called before numbers below `end` are given. `ahead`, at or above it, is noted in its place, if anything has to be written:
  /// then later calls write nothing for a while. Returns what is noted now. Both in [2, 2^63].
  Result<uint64_t> note(uint64_t table, uint64_t end, uint64_t ahead);

  /// The keys of the tables from `first` to before `end`: they are dropped with them.
  static env::KeySpan span(uint64_t first, uint64_t end);

 private:
  env::Kv& kv_;
};

/// Adds all that is to be cleared when the table is dropped.
void add_spans(const Table& table, std::vector<env::KeySpan>& dropped);

}  // namespace ddb::sql
