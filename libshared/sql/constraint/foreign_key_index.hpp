// The foreign keys of one version of a schema, by id and by table. Sessions share it through Schema::derived().
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "sql/constraint/constraint_keys.hpp"
#include "sql/schema/foreign_key.hpp"

namespace ddb::sql {

/// It points into its schema.
class ForeignKeyIndex {
 public:
  struct Roles {
    std::vector<ConstraintId> as_child;
    std::vector<ConstraintId> as_parent;
    std::vector<ConstraintId> as_mismatch;  // parent as well, of constraints that make no sense
  };

  ForeignKeyIndex() = default;
  /// Constraints keep the ids that they have in `earlier`, whose schema may be gone.
  explicit ForeignKeyIndex(const Schema& schema, const ForeignKeyIndex* earlier = nullptr);

  std::map<ConstraintId, ForeignKey> keys;
  std::map<uint64_t, Roles> by_table[2];  // indexed by ForeignKey::beyond
  std::map<uint64_t, bool> at_once;       // parents_that_show()

 private:
  void add(std::vector<ForeignKey> more);
  size_t number_of(const ForeignKey& key);

  std::map<std::string, size_t> numbers_;  // of constraints, by what they consist of
};

}  // namespace ddb::sql
