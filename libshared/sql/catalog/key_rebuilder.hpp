// ALTER TABLE ... ADD PRIMARY KEY: the rows are written a second time, in their new order; then both change places.
//
// Rows on their way to another order: delete_only, write_only and back as for an index, with an exchange at the top. Who is a
// version behind it reads the old rows, who is there the new ones, and both write both.
#pragma once

#include <cstdint>

#include "base/result.hpp"
#include "sql/catalog/schema_publisher.hpp"
#include "sql/catalog/work_watches.hpp"
#include "sql/change/add_primary_key.hpp"

namespace ddb::sql {

struct KeyRebuilderUses {
  env::Kv& kv_;
  GatewaySchema& gateway_;
  const CatalogOptions& options_;
  SchemaPublisher& publisher_;
  const WorkWatches& watches_;
};

/// The caller has the SchemaChanger's turn.
class KeyRebuilder : private KeyRebuilderUses {
 public:
  explicit KeyRebuilder(const KeyRebuilderUses& uses) : KeyRebuilderUses{uses} {}

  /// Goes on where a gateway that is gone may have left off.
  Result<void> add_primary_key(const AddPrimaryKey& key);
  /// Finishes the new key of a table that has two copies. After a failure of the cluster it keeps both.
  Result<void> resume(const Table& table);

 private:
  /// One attempt at a new primary key (JB8).
  struct Rebuild {
    uint64_t table = 0;
    uint64_t rows = 0;  // Table::rows of the new copy
    /// Whether the table's copies are those of this attempt, before or after the exchange.
    bool owns(const Table& now) const;
  };
  Result<Rebuild> add_second(const AddPrimaryKey& key);
  Result<void> set_second(Rebuild rebuild, IndexState state);
  Result<uint64_t> fill_second(Rebuild rebuild);
  Result<void> exchange(Rebuild rebuild, uint64_t filled);
  Result<void> drop_second(Rebuild rebuild);
};

}  // namespace ddb::sql
