// Partitions (define/partition.hpp) that are added, changed and removed.
#pragma once

#include <functional>
#include <string>

#include "pg/define/definition.hpp"
#include "pg/define/partition.hpp"
#include "pg/definer/relation_definer.hpp"

namespace ddb::pg {

class PartitionDefiner : public Definer {
 public:
  PartitionDefiner(const Definer& base, RelationDefiner& relations) : Definer{base}, relations_{relations} {}

  void step(const std::string& table, const PartitionBy& partitioning);
  void step(const std::string& parent, const AddPartition& added);
  void step(const std::string& parent, const DetachPartition& detached);
  void step(const std::string& parent_index, const AttachIndex& attached);
  /// ATTACH PARTITION of a table that others know: `steps` runs the definition once nobody can change the table.
  std::string attach_shared(const std::string& table, bool alone, const std::function<std::string()>& steps);
  std::string alter_partition(const AlterCommand& command, bool alone);
  /// Any DROP of relations, which may be or have partitions.
  std::string drop(const DropCommand& command, bool alone);
  /// Any TRUNCATE.
  std::string truncate(const TruncateCommand& command, bool alone);

 private:
  void evaluate(PartitionBound::Value& value, const sql::Table& table, const std::string& column);
  PartitionBound evaluated(const Partitioning& all, PartitionBound bound);
  void share_foreign_keys(const sql::Schema& schema, const Partitioning& all, const std::string& name);
  void attach(const sql::Schema& schema, const Partition& partition);
  void delete_rows(const Partition& partition);
  void remove_late_rows(const std::string& parent, const std::string& condition, const std::string& table);
  void fit_parent(const std::string& parent);
  void drop_partition(const std::string& name, bool cascades);
  void alter_one(const Partition& partition, const AlterCommand::Action& action);

  RelationDefiner& relations_;
};

}  // namespace ddb::pg
