// ALTER TABLE of a partition, and what that of a root means for the columns of its partitions.
#pragma once

#include <string>

#include "pg/definer/partition_store.hpp"
#include "pg/definer/relation_definer.hpp"
#include "sql/change/add_primary_key.hpp"
#include "sql/schema_text/alter_statement.hpp"

namespace ddb::pg {

/// For one command, which it refers to.
class PartitionAlteration : public Definer {
 public:
  PartitionAlteration(const Definer& base, RelationDefiner& relations, const AlterCommand& command)
      : Definer{base}, relations_{relations}, command_{command}, store_{base} {}

  /// The command names a partition.
  std::string run(bool alone);
  /// False: follow() has nothing to do for this action.
  static bool follows(const AlterCommand::Action& action);
  /// Call it after each action on a root, in the same transaction. `before`: the schema before that, with partitions as tables.
  void follow(const sql::Schema& before, const AlterCommand::Action& action);
  /// Call it after an action that may have added a key. As in PostgreSQL, that takes the place of an equal key of each partition.
  void adopt_keys(const sql::Schema& before);

 private:
  void act(const sql::Schema& before, const Partition& partition, const AlterCommand::Action& action);
  void drop_adopted(const sql::Index& own);
  void add(const Partition& partition, OwnConstraint constraint);
  std::string primary_key_index(const sql::Table& table, const Partition& partition, const sql::AddPrimaryKey& key);
  void change_sequence(const sql::Schema& before, const std::string& statement);
  void follow_types(const sql::Schema& before, Partition partition, const std::vector<std::string>& retyped);
  void set_not_null(const Partition& partition, const std::string& column);
  void drop_or_rename(const sql::Table& table, const Partition& partition, const sql::AlterTable& change,
                      const AlterCommand::Action& action);

  RelationDefiner& relations_;
  const AlterCommand& command_;
  PartitionStore store_;
};

}  // namespace ddb::pg
