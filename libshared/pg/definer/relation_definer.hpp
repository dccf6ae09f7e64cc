// CREATE, DROP and TRUNCATE of tables, views, indexes and sequences, where PostgreSQL's take more than one of ddb's statements.
#pragma once

#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "pg/definer/definer.hpp"
#include "sql/parse/head.hpp"

namespace ddb::pg {

class RelationDefiner : public Definer {
 public:
  RelationDefiner(const Definer& base, KeyForms& forms) : Definer{base}, forms_{forms} {}

  std::string run_script(const ScriptCommand& command, bool alone);
  std::string create(const CreateCommand& command, std::span<const sql::Parameter> parameters, bool alone);
  /// CREATE in SQLite's words.
  std::string run_create(const Statement& statement, std::span<const sql::Parameter> parameters, bool alone);
  std::string create_as(const CreateAsCommand& command, std::span<const sql::Parameter> parameters,
                        std::span<const uint32_t> parameter_types, bool alone);
  void tell_if_unsearched(const std::string& name);
  /// CREATE INDEX in SQLite's words; false: it is about no partition.
  bool index_partition(const std::string& create);
  std::string rename_index(const RenameIndexCommand& command, bool alone);
  std::string reindex(const ReindexCommand& command);
  std::string define_sequence(const SequenceCommand& command, bool alone);
  /// See define/materialized.hpp.
  std::string define_materialized(const MaterializedCommand& command, bool alone);
  std::string truncate(const TruncateCommand& command, bool alone);
  /// Waits for open transactions that have changed these tables.
  void await_writers(const std::vector<std::string>& tables);
  /// Of relations that are no partitions, and have none.
  std::string drop(const DropCommand& command, bool alone);

  /// Before a unique index or a key is dropped: CASCADE drops the foreign keys that need it. Without, 2BP01 under ddb.strict.
  void release_key(const sql::Table& table, const std::string& index, bool cascades);

 private:
  /// Needs an open transaction.
  std::string truncate(const TruncateCommand& command);
  std::string alter_sequence(const SequenceCommand& command, bool alone);
  void note_population(const std::string& name, bool is_populated);
  void note_at_commit(const sql::Head& create, const OnCommit& action);
  bool numbers_a_column(std::string_view sequence);
  std::string create_materialized(const MaterializedCommand& command);
  std::string refresh_materialized(const MaterializedCommand& command, bool alone);
  void match_owners(const std::string& materialized);
  std::string drop_materialized(const MaterializedCommand& command);

  KeyForms& forms_;
};

}  // namespace ddb::pg
