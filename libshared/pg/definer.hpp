// Runs definitions that take several of ddb's statements and depend on the schema as it is then.
#pragma once

#include <string>
#include <vector>

#include "pg/backend_inside.hpp"
#include "pg/define/definition.hpp"
#include "pg/define/partition.hpp"

namespace ddb::pg {

/// Of one statement. Not thread-safe; may be suspended where SQL is.
class Backend::Definer {
 public:
  explicit Definer(Backend& backend) : backend_{backend} {}

  /// In one transaction.
  Tag run(const Definition& definition, bool alone);
  /// 0A000, 2BP01: it changes a column that a partition key or a policy depends on.
  SqlResult<void> may_alter(const AlterCommand& command);

  // Primary keys (definer_key.cpp). Both take one change of ALTER TABLE, and are false if it is no such change.
  /// ADD PRIMARY KEY. `alone`: nothing else is in its transaction.
  SqlResult<bool> add_key(const std::string& sql, bool alone);
  /// DROP CONSTRAINT of a key that numbers the rows: its column goes on doing so, by a sequence.
  SqlResult<bool> drop_numbering_key(const std::string& sql, const std::string& table, const std::string& constraint);

  // Statements that may name partitions (definer_partition.cpp).
  Tag drop(const DropCommand& command, bool alone);
  Tag truncate(const TruncateCommand& command, bool alone);
  Tag alter_partition(const AlterCommand& command, bool alone);
  /// CREATE INDEX in SQLite's words; false: it is about no partition.
  SqlResult<bool> index_partition(const std::string& create);
  /// Transactions that began before a partition was removed may still have put rows there. The commit has waited for them, so after it these
  /// rows can follow the others. Failures are warnings.
  void remove_late_rows();

 private:
  Tag run_steps(const Definition& definition);
  SqlResult<void> step(const std::string& object, const PlainStep& step);
  SqlResult<void> step(const std::string& type, const ChangeAttribute& change);
  SqlResult<void> execute(const std::vector<std::string>& statements);
  /// The first row of a query in SQLite's words; empty: there is none.
  SqlResult<std::vector<codec::Value>> first_row(const std::string& query);
  /// Waits for other definitions of a table.
  SqlResult<void> lock(const std::string& table);

  // definer_policy.cpp
  SqlResult<void> step(const std::string& table, const SwitchRowSecurity& change);
  SqlResult<void> step(const std::string& table, const ChangePolicy& change);
  SqlResult<void> may_secure(const std::string& table);
  SqlResult<sql::Policy> checked(const std::string& table, sql::Policy policy);

  // definer_partition.cpp
  SqlResult<void> step(const std::string& table, const PartitionBy& partitioning);
  SqlResult<void> step(const std::string& parent, const AddPartition& added);
  SqlResult<void> step(const std::string& parent, const DetachPartition& detached);
  SqlResult<void> step(const std::string& parent_index, const AttachIndex& attached);
  SqlResult<PartitionBound> evaluated(const Partitioning& all, PartitionBound bound);
  SqlResult<void> evaluate(PartitionBound::Value& value, const sql::Table& table, const std::string& column);
  SqlResult<void> share_foreign_keys(const sql::Schema& schema, const Partitioning& all, const std::string& name);
  Tag attach_shared(const Definition& definition, const std::string& table, bool alone);
  SqlResult<void> attach(const sql::Schema& schema, const Partition& partition);
  SqlResult<void> alter_partition(const Partition& partition, const AlterCommand::Action& action);
  SqlResult<void> move_rows(const std::string& sql);
  SqlResult<void> delete_rows(const Partition& partition);
  SqlResult<void> drop_partition(const std::string& name, bool cascades);
  SqlResult<void> fit_parent(const std::string& parent);

  Backend& backend_;
};

}  // namespace ddb::pg
