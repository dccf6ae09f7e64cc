// A copy of a database's definitions in the key space, for an oracle that has lost most of its members (N7).
//
//   key (system_table, 5, database)        the copy's schema version and revision, and for earlier releases a list of its keys
//   key (system_table, 5, database, key)   the value of a metadata key under schema/, migration/ or rowid/
#pragma once

#include "env/kv.hpp"
#include "env/meta.hpp"
#include "sql/parse/schema.hpp"

namespace ddb::sql {

/// Whether `after` has moved, dropped or redefined anything that `before` reads. New tables, columns and indexes do not count.
bool invalidates_schema(const Schema& before, const Schema& after);

/// Any number of programs may use it at once. Errors of all calls: of env::Meta and env::KvTxn; bad_data.
class SchemaCopy {
 public:
  /// `meta`: as the database's catalog sees it. Borrows both arguments.
  SchemaCopy(env::Meta& meta, env::Kv& kv) : meta_{meta}, kv_{kv} {}

  /// Brings the copy up to the newest schema, by the changes since its revision. Calls recover() instead if the schema is in doubt.
  Result<void> update();
  /// If the schema is in doubt, replaces it by a newer copy, or else confirms it.
  Result<void> recover();

  /// The keys of the copy, which go when the database is dropped.
  static env::KeySpan span(uint64_t database);

 private:
  Result<bool> try_recover();

  env::Meta& meta_;
  env::Kv& kv_;
};

}  // namespace ddb::sql
