// Tables that have been dropped, for reads of a time at which they existed: their rows stay as long as old versions do.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <vector>

#include "env/meta.hpp"
#include "sql/parse/schema.hpp"

namespace ddb::sql {

/// Of one database. Reads the journal once for each version of the schema, and again only for an earlier time. Not thread-safe.
class DroppedTables {
 public:
  /// `present`, or a copy of it with the tables that could be read at `at` and were dropped later, with their triggers and policies. Such
  /// a table takes the place of a later one of its name. `may_read` chooses among them, by id.
  /// `cluster`: the metadata that has the journal. Errors: of env::Meta.
  Result<std::shared_ptr<const Schema>> add_to(env::Meta& cluster, const std::shared_ptr<const Schema>& present, Timestamp at,
                                               const std::function<bool(uint64_t table)>& may_read);

 private:
  struct Dropped {
    Timestamp at;
    Table table;
    std::vector<Trigger> triggers;  // with its printed policies
  };

  Result<void> load(env::Meta& cluster, const Schema& present, Timestamp from);

  uint64_t version_ = 0;          // of the schema when dropped_ was read
  Timestamp from_{UINT64_MAX};    // it has what was dropped after this
  std::vector<Dropped> dropped_;  // oldest first
  // The last result and what it was made of: sessions keep their plans only while the schema is the same object.
  std::shared_ptr<const Schema> base_;
  std::vector<uint64_t> added_;
  std::shared_ptr<const Schema> made_;
};

}  // namespace ddb::sql
