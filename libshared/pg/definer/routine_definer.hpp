// CREATE and DROP of functions, of the triggers that call them, and of rules.
#pragma once

#include <vector>

#include "pg/definer/definer.hpp"

namespace ddb::pg {

class RoutineDefiner : public Definer {
 public:
  explicit RoutineDefiner(const Definer& base) : Definer{base} {}

  Tag define_routine(const FunctionCommand& command, bool alone);
  Tag define_routine(const DropFunctionCommand& command, bool alone);
  Tag define_routine(const TriggerCommand& command, bool alone);
  Tag define_routine(const DropTriggerCommand& command, bool alone);
  Tag define_routine(const RuleCommand& command, bool alone);
  Tag define_routine(const DropRuleCommand& command, bool alone);
  /// Drops the triggers that an earlier release has stored with a list of all columns, for an ALTER TABLE that adds or drops columns.
  SqlResult<std::vector<TriggerCommand>> take_triggers(const AlterCommand& command);
  /// Creates them again.
  SqlResult<void> give_triggers(const std::vector<TriggerCommand>& triggers);

 private:
  SqlResult<void> renew_copies(const Routine& routine);
  Tag define_temporary(const Routine& routine, bool replaces);
  SqlResult<std::vector<std::string>> trigger_statements(const TriggerCommand& command);
  Tag define_temporary(const sql::Table& table, const std::vector<std::string>& triggers);
};

}  // namespace ddb::pg
