// Partitions (define/partition.hpp) that are added and removed.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "pg/define/definition.hpp"
#include "pg/definer/partition_store.hpp"
#include "pg/definer/relation_definer.hpp"

namespace ddb::pg {

class AttachedTable;

class PartitionDefiner : public Definer {
 public:
  PartitionDefiner(const Definer& base, RelationDefiner& relations) : Definer{base}, relations_{relations}, store_{base} {}

  void step(const std::string& object, const PartitionBy& partitioning);
  void step(const std::string& parent, const AddPartition& added);
  void step(const std::string& parent, const DetachPartition& detached);
  void step(const std::string& parent_index, const AttachIndex& attached);
  /// Any DROP of relations, which may be or have partitions.
  std::string drop(const DropCommand& command, bool alone);

 private:
  void evaluate(PartitionBound::Value& value, const Kind& kind);
  PartitionBound evaluated(const Partitioning& bounds, PartitionBound bound);
  void attach(const sql::Schema& before, const AttachedTable& attached, Partition partition);
  std::vector<std::string> move_below(const sql::Schema& before, const Partition& from, const Partition& to);
  void copy_rows(const std::string& target, const std::string& from, bool checks_keys);
  void pass_rights(uint64_t former, const std::string& relation);
  void check_unreferenced(const Partition& partition, SqlState violation);
  void remove(const Partition& partition, Partitioning bounds, const std::string& heir);
  void remove_late_rows(const std::string& parent, const Partition& partition, const std::string& heir);
  void drop_partition(const std::string& name, bool cascades);

  RelationDefiner& relations_;
  PartitionStore store_;
};

}  // namespace ddb::pg
