// The size of a database, for PRAGMA page_count. Caches ask for it with each write, so it is measured once and then follows the
// changes (J1), which costs writers nothing.
#pragma once

#include <cstdint>
#include <set>

#include "env/kv.hpp"
#include "sql/parse/schema.hpp"

namespace ddb::gateway {

/// Used on its loop's thread; the calls of several fibers may overlap.
class DatabaseSize {
 public:
  /// The bytes of all committed rows and index entries, with their keys. Beyond 4 MB or 4096 rows, a table is estimated from a
  /// sample. Errors: of env::KvTxn.
  Result<int64_t> bytes(env::Kv& kv, const sql::Schema& schema);

 private:
  struct Measure {
    Timestamp at{};              // zero: there is none
    std::set<Bytes> prefixes{};  // of the tables and indexes
    int64_t bytes = 0;
    int64_t scanned_bytes = 0;  // what the last scan of all has found
  };

  /// Adds the changes since `measure.at`. False: they are not known, or too many.
  static bool add_changes(env::KvTxn& txn, Measure& measure);

  Measure last_;
};

}  // namespace ddb::gateway
