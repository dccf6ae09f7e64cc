// Keeps rowids unique in tables that are stored by another key. No index has them there, so that an ordinary INSERT costs nothing for them.
//
//   metadata key             value
//   rowid_floor/<table id>   the table's floor, and the schema version that was published with it
//
// SC20. A drawn rowid commits unchecked only if it is at or above its table's floor, as the gateway knows it once the commit has begun. A
//       transaction with explicit rowids first raises the floor above those that others may hold, and waits for commits that do not know
//       this. For other gateways it publishes a schema version with the same objects (SC2), and they drop their blocks. Otherwise A leases
//       1 to 32, B inserts rowid 2, and A draws 2.
// SC21. A transaction with explicit rowids, or drawn ones below the floor, then looks for them in the newest rows. It reads a guard key of
//       the table before that, and writes it. Otherwise two such transactions could each miss the other's row.
#pragma once

#include <cstdint>
#include <map>
#include <mutex>

#include "base/result.hpp"
#include "env/meta.hpp"

namespace ddb::sql {

class Drafts;
class GatewaySchema;
class RowIds;

/// Of one gateway. Thread-safe; no lock is held across a request. Errors: of env::Meta, and bad_data.
class RowidFloors {
 public:
  RowidFloors(env::Meta& meta, GatewaySchema& gateway, Drafts& drafts, RowIds& row_ids)
      : meta_{meta}, gateway_{gateway}, drafts_{drafts}, row_ids_{row_ids} {}

  static Bytes key(uint64_t table);

  /// Drawn rowids below the result are revoked, and RowIds gives no more of them. One request for each table and schema version.
  Result<uint64_t> floor(uint64_t table);
  /// Afterwards no rowid in [lowest, highest] commits unchecked. RowIds must have observed them. Costs nothing if they were never given out.
  /// Also fails as GatewaySchema::await_commits().
  Result<void> revoke(uint64_t table, int64_t lowest, int64_t highest);
  /// Raises the floor above all blocks, for a table whose keys have kept its rowids unique until now.
  Result<void> revoke_all(uint64_t table);

 private:
  struct Published;
  struct Known {
    uint64_t floor = 0;
    uint64_t version = 0;     // of the schema, before the metadata was last read
    uint64_t everywhere = 0;  // a floor that all gateways obey
  };

  Known known(uint64_t table);
  /// Raises each member to that of `least`, and returns the floor.
  uint64_t learn(uint64_t table, const Known& least);
  Result<Published> read(uint64_t table);
  Result<Published> publish(uint64_t table, uint64_t needed, uint64_t wanted);

  env::Meta& meta_;
  GatewaySchema& gateway_;
  Drafts& drafts_;
  RowIds& row_ids_;
  std::mutex mutex_;
  std::map<uint64_t, Known> tables_;
};

}  // namespace ddb::sql
