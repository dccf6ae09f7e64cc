// A session's SQLite connection, with everything that is attached to it for one version of the schema.
#pragma once

#include <sqlite3.h>

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "sql/catalog/catalog.hpp"
#include "sql/constraint/deferred_unique.hpp"
#include "sql/constraint/foreign_key_checks.hpp"
#include "sql/execute/internal_plans.hpp"
#include "sql/execute/optimizer.hpp"
#include "sql/execute/plan_memory.hpp"
#include "sql/numbering/random_numbers.hpp"
#include "sql/numbering/sequence.hpp"
#include "sql/read/list_table.hpp"
#include "sql/row/sqlite_values.hpp"
#include "sql/write/temporary_keys.hpp"
#include "sql/write/typed_values.hpp"

namespace ddb::sql {

/// Owns these parts, and moves them from one version of the schema to the next together.
class Workspace {
 public:
  using SqlFunction = void (*)(sqlite3_context*, int, sqlite3_value**);

  /// `hidden`: returns the objects that sqlite_schema must not show.
  Workspace(Catalog& catalog, const SessionOptions& options, HiddenNames hidden);
  /// Adds the functions and tables that need nothing else. Call it once.
  Result<void> open();
  /// Registers a function, whose name may be quoted. It gets `owner` back from owner_of().
  void add_function(std::string_view name, int arguments, void* owner, SqlFunction body, int flags = 0);
  template <class Owner>
  static Owner& owner_of(sqlite3_context* context) {
    return *static_cast<Owner*>(sqlite3_user_data(context));
  }

  /// The installed schema; nullptr before the first install().
  const std::shared_ptr<const Schema>& schema() const { return schema_; }
  /// Moves all parts to a schema, unless it is installed. schema() is the new one even after an error.
  Result<void> install(const std::shared_ptr<const Schema>& schema) {
    return schema == schema_ && is_installed_ ? Result<void>{} : replace_schema(schema);
  }
  /// Makes the next install() start from nothing, because a rollback or a setting has changed the connection's objects.
  void invalidate() { is_installed_ = false; }
  Result<void> reinstall() { return invalidate(), install(schema_); }
  /// Discards all plans, because names may mean something else now.
  void forget_plans();
  /// Discards the plans of the client's statements, so that their privileges are checked again.
  void forget_checked_plans();
  /// After a statement: charges plans, stages and tables to the budget. `is_idle`: outside of a transaction, where it discards
  /// them if they are too many.
  void charge_memory(bool is_idle);

  /// Sets the interpreter before the first statement. It must outlive the last one; nullptr: there is none.
  void use_routines(Routines* routines);
  Routines* routines() const { return routines_; }
  bool uses(Mechanism mechanism) { return tables_.mechanisms().has(mechanism); }
  /// Call it between statements.
  void use_mechanisms(Mechanisms on);

  sqlite3* db() const { return db_.get(); }
  /// Runs SQL on the connection as it is.
  Result<void> run(const std::string& sql) { return db_.run(sql); }
  SpillPolicy& spill() { return spill_; }
  MemoryGuard& memory() { return memory_; }
  ForeignKeyChecks& foreign_keys() { return foreign_keys_; }
  DeferredUnique& deferred_unique() { return deferred_unique_; }
  RandomNumbers& random() { return random_; }
  SequenceFunctions& sequences() { return sequences_; }
  TypedFunction& typed() { return typed_; }
  ProgramTriggers& triggers() { return triggers_; }
  Stages& stages() { return stages_; }
  Temporary& temporary() { return temporary_; }
  TemporaryKeys& temporary_keys() { return temporary_keys_; }
  ReadTables& tables() { return tables_; }
  Planner& planner() { return planner_; }
  Optimizer& optimizer() { return optimizer_; }
  InternalPlans& internal_plans() { return internal_plans_; }

 private:
  Result<void> replace_schema(std::shared_ptr<const Schema> schema);
  Result<void> drop_all_objects();
  Result<std::shared_ptr<const ListRows>> temporary_schema_rows();

  const SessionOptions& options_;
  SpillPolicy spill_;
  MemoryGuard memory_;
  PlanMemory plan_memory_;
  PrivateDb db_;
  ForeignKeyChecks foreign_keys_;
  DeferredUnique deferred_unique_;
  RandomNumbers random_;
  SequenceFunctions sequences_;
  TypedFunction& typed_ = TypedFunction::add_to(db_.get());
  Routines* routines_ = nullptr;
  ProgramTriggers triggers_;
  Stages stages_;
  Temporary temporary_;
  TemporaryKeys temporary_keys_;
  ReadTables tables_;
  Planner planner_;
  Optimizer optimizer_;
  InternalPlans internal_plans_;
  std::shared_ptr<const Schema> schema_;
  bool is_installed_ = false;
};

/// Copies the row that a query stands on.
std::vector<Value> owned_row(const Query& query);

}  // namespace ddb::sql
