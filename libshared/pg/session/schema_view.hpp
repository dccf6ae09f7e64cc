// The schema as one session sees it: with what its transaction has defined, its temporary objects, and partitions as tables.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "pg/session/sql_connection.hpp"

namespace ddb::pg {

/// Schemas are cached, so a pointer changes only when its schema does. Not thread-safe.
class SchemaView {
 public:
  SchemaView(const SessionState& state, SqlConnection& connection) : state_{state}, connection_{connection} {}

  /// The stored schema that the next statement will see, for the client's migration.
  std::shared_ptr<const sql::Schema> schema();
  /// The same with temporary objects and partitions.
  std::shared_ptr<const sql::Schema> with_temporaries();
  /// The same, but partitions are only views.
  std::shared_ptr<const sql::Schema> without_partition_tables();
  /// The same for a statement with AS OF SYSTEM TIME; nullptr: it has none.
  std::shared_ptr<const sql::Schema> past(std::string_view text);
  /// For SQL functions, while a statement runs.
  std::shared_ptr<const sql::Schema> present();
  /// The part of that which the client may know of (SE9).
  std::shared_ptr<const sql::Schema> present_and_known();
  /// As of the last of those calls.
  bool has_partitions() const { return partitioned_ != nullptr || has_temporary_partitions_; }
  /// With the temporary schema. nullopt: public is searched, and there is no other schema.
  std::optional<std::vector<std::string>> search_path(const sql::Schema& schema) const;

  const std::vector<sql::Table>& temporary_tables() const { return temporaries_; }
  /// Follows a statement in SQLite's words that may have created, changed or dropped temporary relations.
  void note_definition(std::string_view sql);
  /// Any temporary relation may have been changed or dropped.
  void doubt_temporaries() { temporaries_sure_ = false; }
  /// A temporary view whose text has the names of another schema than the present one.
  struct LaggingView {
    std::string name;
    std::string script;                              // as Session::temporary_view_text()
    std::shared_ptr<const sql::Schema> written_for;  // with temporary objects and partitions
  };
  std::vector<LaggingView> lagging_views();
  bool may_have_lagging_views() const { return !view_schemas_.empty(); }
  /// The script means the same in the present schema.
  void confirm_view(const std::string& script) { view_schemas_[script] = connection_->present_schema(); }
  /// The caller may change these. Functions are those of pg_temp; triggers are those of temporary tables.
  std::vector<sql::SchemaObject>& edit_temporary_routines() { return with_.reset(), temporary_routines_; }
  std::vector<sql::Trigger>& edit_temporary_triggers() { return with_.reset(), temporary_triggers_; }

  void begin_transaction();
  /// The session is not asked about temporary tables while its transaction has failed.
  void set_failed(bool failed) { frozen_ = failed; }
  void roll_back();

 private:
  void note_temporary(const std::string& table);
  std::shared_ptr<const sql::Schema> shown(std::shared_ptr<const sql::Schema> seen);
  sql::Schema plus_temporaries(sql::Schema with) const;
  std::shared_ptr<const sql::Schema> joined(std::shared_ptr<const sql::Schema> all);
  std::shared_ptr<const sql::Schema> known(std::shared_ptr<const sql::Schema> all);

  const SessionState& state_;
  SqlConnection& connection_;
  std::vector<sql::Table> temporaries_;
  std::map<std::string, std::string> temporary_texts_;  // that their keys and indexes were read from, by name
  std::map<std::string, std::string> view_texts_;       // of those that are views, by name
  bool temporaries_sure_ = true;
  bool frozen_ = false;
  bool has_temporary_partitions_ = false;
  std::vector<sql::SchemaObject> temporary_routines_;
  std::vector<sql::SchemaObject> routines_at_begin_;
  std::vector<sql::Trigger> temporary_triggers_, triggers_at_begin_;

  // The last argument and result of shown(), joined() and known().
  std::shared_ptr<const sql::Schema> seen_, shown_;
  std::shared_ptr<const sql::Schema> without_, with_;
  std::shared_ptr<const sql::Schema> all_, known_;
  std::shared_ptr<const std::set<std::string>> hidden_;
  std::shared_ptr<const sql::Schema> searched_;     // for partitioned tables
  std::shared_ptr<const sql::Schema> partitioned_;  // the same with partitions as tables; nullptr: it has none

  // What temporary views were written for. The key is their script, because a rollback brings back an earlier one.
  std::map<std::string, std::shared_ptr<const sql::Schema>> view_schemas_, view_schemas_at_begin_;
};

}  // namespace ddb::pg
