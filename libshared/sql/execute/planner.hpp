// Turns statements into plans: it refuses what no plan can run, and passes the rest to select_planner or change_planner.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string_view>

#include "sql/execute/plan_cache.hpp"
#include "sql/execute/planning_context.hpp"

namespace ddb::sql {

/// Of one connection. It checks no privileges, so only the Preparer may keep plans here. Not thread-safe.
class Planner {
 public:
  Planner(sqlite3* db, Stages& stages, const Temporary& temporary, const ProgramTriggers& programs, const SessionOptions& options)
      : db_{db}, stages_{stages}, temporary_{temporary}, programs_{programs}, options_{options} {}

  /// Forgets all plans. The schema must outlive its use.
  void use_schema(const Schema& stored);
  /// With the session's temporary triggers.
  const Schema& schema() const { return *schema_; }

  /// Of the statement, and of the views that it may read and the triggers that it may fire.
  MisleadingForms forms_of(const ParsedStatement& s);
  MisleadingForms forms_of_triggers() const { return MisleadingForms{} | stored_forms_ | temporary_forms_; }

  /// Plans a statement that is none of transaction control, PRAGMA, and DDL but for temporary objects.
  SqlResult<Plan> make(const ParsedStatement& s, Author author = Author::client);

  /// Plans are kept and found for this role from now on.
  void plan_for(uint64_t role) { role_ = role; }
  /// The paths of the statement that is being planned or run; nullptr: none. Plans are kept for these.
  const ViewPaths*& view_paths() { return view_paths_; }
  /// As PlanCache's.
  const std::shared_ptr<Plan>* find(std::string_view sql, const ViewPaths* paths) { return cache_.find({sql, role_, paths}); }
  void keep(std::string_view sql, std::shared_ptr<Plan> plan) { cache_.keep({sql, role_, view_paths_}, std::move(plan)); }
  size_t size() const { return cache_.size(); }

 private:
  std::optional<SqlError> refusal(const ParsedStatement& s, const DmlHead& change, Author author) const;

  sqlite3* const db_;
  Stages& stages_;
  const Temporary& temporary_;
  const ProgramTriggers& programs_;
  const SessionOptions& options_;
  const Schema* schema_ = nullptr;
  bool has_decimals_ = false;                      // a table has columns of them
  MisleadingForms stored_forms_{};                 // in the schema's views and triggers
  MisleadingForms temporary_forms_{false, false};  // in temporary ones, of which nobody says when they go
  uint64_t next_totals_ = 1;
  uint64_t role_ = everybody;
  const ViewPaths* view_paths_ = nullptr;
  PlanCache cache_;
};

}  // namespace ddb::sql
