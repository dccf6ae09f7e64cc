// Refuses a restore whose result would differ from the saved state: ddb-backup restore --exact (J43).
#pragma once

#include <cstdint>

#include "backup/connection.hpp"
#include "backup/objects.hpp"
#include "backup/refill.hpp"
#include "backup/selection.hpp"

namespace ddb::backup {

/// Compares what is selected with the cluster as it is now. It refers to its arguments. All its own errors are `refused`.
class Exactness {
 public:
  /// `roles`: those of the cluster. `is_same_cluster`: it is the one that was saved, so equal ids mean the same thing.
  Exactness(const Selected& selected, const sql::Access& roles, bool is_same_cluster)
      : selected_{selected}, roles_{roles}, is_same_cluster_{is_same_cluster} {}

  /// Each owner, grantee and role of a policy in `restored` must still have its name.
  Result<void> check_roles(const sql::Schema& restored) const;
  /// No selected table that has stayed may have another name now. `present` is the schema of database `number`.
  Result<void> check_names(const sql::Schema& present, uint64_t number) const;
  /// As check_roles(), for single tables, and what they refer to must be as it was.
  Result<void> check_objects(const FittedObjects& fitted, const sql::Schema& present, uint64_t number) const;

 private:
  bool has_same_ids(uint64_t number) const { return is_same_cluster_ && number == selected_.databases.front().number; }
  Result<void> check_kept(const FittedObjects& fitted, const sql::Schema& present, bool has_same_ids) const;
  Result<void> check_namesakes(const sql::Schema& present, bool has_same_ids) const;
  Result<void> check_prerequisites(const sql::Schema& returning, const sql::Schema& present, bool has_same_ids) const;

  const Selected& selected_;
  const sql::Access& roles_;
  const bool is_same_cluster_;
};

/// No column of a table that has stayed may have another name now. Both tables are of one database, so equal ids mean the same.
Result<void> check_column_names(const TablePair& tables);

/// Call it after the tables of `restored` are there. Their parents may have lost rows meanwhile, which no foreign key could prevent.
Result<void> check_parents(sql::Session& session, const sql::Schema& restored);

}  // namespace ddb::backup
