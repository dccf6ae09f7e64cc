// Writes a root's partitions to the schema: their views, and the constraints, indexes and triggers that the root stores for them.
// No call reads rows, except to build an index.
#pragma once

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "pg/define/partition_parts.hpp"
#include "pg/definer/definer.hpp"

namespace ddb::pg {

class PartitionStore : public Definer {
 public:
  explicit PartitionStore(const Definer& base) : Definer{base} {}

  /// The schema in which partitions are only views, with the temporary tables.
  std::shared_ptr<const sql::Schema> stored() { return schemas().without_partition_tables(); }
  /// Waits for other definitions of a relation's root. 42501: the role does not own that.
  void lock_root(const std::string& relation);
  OwnConstraints constraints(const std::string& root);
  void put(const std::string& root, OwnConstraints own);
  /// Creates its view, or restates the one that it has.
  void put(const Partition& partition);
  /// Stores `own`, and makes the key's CHECK and the default partition fit the bounds.
  void put(const Partitioning& bounds, OwnConstraints own);
  /// Gives a partition another condition or root. Returns the statements that create the indexes again that it had to drop.
  std::vector<std::string> move(const Partition& from, const Partition& to);
  /// Drops those of the sequences that the role owns, and that no DEFAULT draws from any more.
  void drop_unused(const std::vector<std::string>& sequences);
  struct Attached {
    std::vector<sql::Trigger> triggers;
    std::vector<std::pair<std::string, sql::Policy>> policies;  // each with the stored name of its relation
  };
  /// Drops the triggers and policies of a relation and of its partitions, and returns them.
  Attached take_triggers(const std::string& relation);
  /// Creates them again, wherever their relations are stored now.
  void give_triggers(const Attached& taken);
  /// Gives new partitions the states that their parent's triggers have, and forgets those of former ones.
  void pass_trigger_states(const std::string& parent, const std::vector<std::string>& added);
};

}  // namespace ddb::pg
