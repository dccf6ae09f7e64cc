// CREATE and DROP of functions, of the triggers that call them, and of rules.
#pragma once

#include <vector>

#include "pg/definer/definer.hpp"

namespace ddb::pg {

class RoutineDefiner : public Definer {
 public:
  explicit RoutineDefiner(const Definer& base) : Definer{base} {}

  std::string define_routine(const FunctionCommand& command, bool alone);
  std::string define_routine(const DropFunctionCommand& command, bool alone);
  std::string define_routine(const TriggerCommand& command, bool alone);
  std::string define_routine(const DropTriggerCommand& command, bool alone);
  std::string define_routine(const RuleCommand& command, bool alone);
  std::string define_routine(const DropRuleCommand& command, bool alone);
  /// Drops the triggers that an earlier release has stored with a list of all columns, for an ALTER TABLE that adds or drops columns.
  std::vector<TriggerCommand> take_triggers(const AlterCommand& command);
  /// Creates them again.
  void give_triggers(const std::vector<TriggerCommand>& triggers);

 private:
  void renew_copies(const Routine& routine);
  std::string define_temporary(const Routine& routine, bool replaces);
  std::vector<std::string> trigger_statements(const TriggerCommand& command);
  void forget_temporary(const std::string& trigger, const std::string& table);
};

}  // namespace ddb::pg
