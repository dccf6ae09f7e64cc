// Moves tables into groups and out of them while they are in use (GR9).
//
// Each table gets a second copy (Table::second) in the wanted layout. All tables of a request take each step in one schema version:
//
//   one copy -> new one delete_only -> write_only -(backfill)-> exchanged, old one write_only -> delete_only -> one copy
//
// The next step follows from the descriptors alone. So any gateway can finish a request, or turn back by the opposite one.
#pragma once

#include "env/kv.hpp"
#include "env/meta.hpp"
#include "sql/parse/group_request.hpp"

namespace ddb::sql {

class GatewaySchema;
class RowidFloors;
class SchemaChanger;

/// refused: the cluster may still go back to a release without groups, or runs one. Other errors: of env::KvTxn.
Result<void> check_cluster_knows_groups(env::Kv& kv);

/// Of one gateway and database. Thread-safe. The caller holds no pin, except for check().
class Regrouper {
 public:
  /// All must outlive it.
  struct Context {
    env::Kv& kv;
    env::Meta& cluster;  // has the placement rules
    GatewaySchema& gateway;
    SchemaChanger& changer;
    RowidFloors& floors;
    uint32_t backfill_rows;
  };
  explicit Regrouper(const Context& context) : context_{context} {}

  /// Whether run() would begin, as far as that does not depend on other schema changes. Errors: failed, refused.
  Result<void> check(const GroupRequest& request, const Schema& schema) const;
  /// Returns when the tables have their layout on all gateways. If a row cannot be copied, they keep the old one. After try_again or a
  /// failure of the cluster, they may have two copies until resume() or another request finishes the move.
  Result<void> run(const GroupRequest& request) const;
  /// Tables that a transaction has rebuilt under their names join their groups again, if they still have the tenant column.
  Result<void> rejoin(const Schema& before, const Schema& after) const;
  /// Does the same for one rebuilt table, whose gateway has left that undone.
  Result<void> rejoin(uint64_t table, const TableGroup& group) const;
  /// Moves the table to the newer of its two copies. Does nothing unless it is being moved. Errors: as run().
  Result<void> resume(uint64_t table) const;

 private:
  const Context context_;
};

}  // namespace ddb::sql
