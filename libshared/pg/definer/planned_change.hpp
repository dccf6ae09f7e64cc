// Carries out what ../depend plans for the dependents of a change.
#pragma once

#include <functional>
#include <vector>

#include "pg/definer/definer.hpp"
#include "pg/depend/change_planner.hpp"

namespace ddb::pg {

/// For one statement. Dependents are printed again whoever owns them, but the role has to own those that are dropped.
class PlannedChange : Definer {
 public:
  /// Throws the planner's refusal. 42501: the role does not own what it changes.
  PlannedChange(const Definer& base, const std::vector<depend::Change>& changes);

  /// There is nothing to do besides the change itself, which needs no transaction then.
  bool is_idle() const { return plan_.steps.empty() && !renames_view_ && renamed_.empty(); }
  /// Drops dependents, calls `change` to change tables, prints the others again, and calls `convert` before any is rebuilt. Objects that are
  /// stored as views are renamed here. Begins the implicit transaction unless it is idle.
  void run(const std::function<void()>& change = {}, const std::function<void()>& convert = {});
  /// The same with statements in SQLite's words. Commits if the statement is all there is.
  void run(const std::vector<std::string>& statements, bool alone);

 private:
  Reading reading_of(const sql::Schema& schema);
  void drop_dependents();
  void drop(const depend::Dependent& dependent);
  void set_views_aside();

  depend::ChangePlan plan_;
  bool renames_view_ = false;
  std::vector<depend::Change> renamed_;  // of relations, if a column may have their names
  bool adds_overload_ = false;           // then the routines that the changes name stay as they are, and may have other owners
};

}  // namespace ddb::pg
