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

  SqlResult<void> step(const std::string& table, const PartitionBy& partitioning);
  SqlResult<void> step(const std::string& parent, const AddPartition& added);
  SqlResult<void> step(const std::string& parent, const DetachPartition& detached);
  SqlResult<void> step(const std::string& parent_index, const AttachIndex& attached);
  /// ATTACH PARTITION of a table that others know: `steps` runs the definition once nobody can change the table.
  Tag attach_shared(const std::string& table, bool alone, const std::function<Tag()>& steps);
  Tag alter_partition(const AlterCommand& command, bool alone);
  /// Any DROP of relations, which may be or have partitions.
  Tag drop(const DropCommand& command, bool alone);
  /// Any TRUNCATE.
  Tag truncate(const TruncateCommand& command, bool alone);

 private:
  SqlResult<void> evaluate(PartitionBound::Value& value, const sql::Table& table, const std::string& column);
  SqlResult<PartitionBound> evaluated(const Partitioning& all, PartitionBound bound);
  SqlResult<void> share_foreign_keys(const sql::Schema& schema, const Partitioning& all, const std::string& name);
  SqlResult<void> attach(const sql::Schema& schema, const Partition& partition);
  SqlResult<void> delete_rows(const Partition& partition);
  void remove_late_rows(const std::string& parent, const std::string& condition, const std::string& table);
  SqlResult<void> fit_parent(const std::string& parent);
  SqlResult<void> drop_partition(const std::string& name, bool cascades);
  SqlResult<void> alter_one(const Partition& partition, const AlterCommand::Action& action);

  RelationDefiner& relations_;
};

}  // namespace ddb::pg
