#include "pg/catalog/expiry_dependents.hpp"

#include <algorithm>
#include <set>

#include "pg/translate/routine.hpp"
#include "sql/schema/foreign_key.hpp"

namespace ddb::pg {

uint32_t count_expiry_dependents(const sql::Schema& schema, const sql::Table& table) {
  const std::vector<sql::ForeignKey> keys = sql::foreign_keys(schema);
  std::vector<const sql::Table*> reached{&table};
  size_t count = 0;
  for (size_t i = 0; i < reached.size(); ++i) {
    std::set<std::string> triggers;  // one for several events is stored several times
    for (const sql::Trigger* trigger : schema.triggers_of(reached[i]->name))
      if (const auto command = trigger_command(*trigger)) triggers.insert(command->name);
    count += triggers.size();
    for (const sql::ForeignKey& key : keys) {
      if (key.parent == nullptr || key.parent->id != reached[i]->id || key.mismatch) continue;
      ++count;
      if (key.on_delete == sql::KeyAction::cascade && std::ranges::count(reached, key.child->id, &sql::Table::id) == 0)
        reached.push_back(key.child);
    }
  }
  return static_cast<uint32_t>(count);
}

}  // namespace ddb::pg
