// ENABLE and DISABLE TRIGGER, which the schema stores for all sessions.
#pragma once

#include <string>

#include "pg/define/definition.hpp"
#include "pg/definer/definer.hpp"

namespace ddb::pg {

class TriggerSwitcher : public Definer {
 public:
  explicit TriggerSwitcher(const Definer& base) : Definer{base} {}

  /// 42P01, 42704; 42501: the role does not own the table, or a table whose foreign key it would turn off (SE17).
  void step(const std::string& name, const SwitchTrigger& change);

 private:
  void switch_keys(const sql::Table& table, bool ignores);
};

}  // namespace ddb::pg
