// CREATE, DROP and TRUNCATE of tables, views, indexes and sequences, where PostgreSQL's take more than one of ddb's statements.
#pragma once

#include <set>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "pg/definer/definer.hpp"

namespace ddb::pg {

class RelationDefiner : public Definer {
 public:
  RelationDefiner(const Definer& base, KeyForms& forms) : Definer{base}, forms_{forms} {}

  Tag run_script(const ScriptCommand& command, bool alone);
  Tag create(const CreateCommand& command, std::span<const sql::Parameter> parameters, bool alone);
  /// CREATE in SQLite's words.
  Tag run_create(const Statement& statement, std::span<const sql::Parameter> parameters, bool alone);
  Tag create_as(const CreateAsCommand& command, std::span<const sql::Parameter> parameters, bool alone);
  /// CREATE INDEX in SQLite's words; false: it is about no partition.
  SqlResult<bool> index_partition(const std::string& create);
  Tag rename_index(const RenameIndexCommand& command);
  Tag reindex(const ReindexCommand& command);
  Tag define_sequence(const SequenceCommand& command, bool alone);
  /// Of tables that are no partitions.
  Tag truncate(const TruncateCommand& command, bool alone);
  /// Waits for open transactions that have changed these tables.
  SqlResult<void> await_writers(const std::vector<std::string>& tables);
  /// Of relations that are no partitions, and have none.
  Tag drop(const DropCommand& command, bool alone);
  /// The other views that can be read, and name one of these.
  std::vector<std::string> views_of(const std::vector<std::string>& names);

 private:
  SqlResult<void> note_at_commit(const std::string& sql);
  SqlResult<void> drop_views_of(const std::string& gone);
  bool numbers_a_column(std::string_view sequence);

  KeyForms& forms_;
  std::set<std::string> dropped_sequences_;  // of columns that number themselves all the same
};

}  // namespace ddb::pg
