#include "pg/definer/definers.hpp"

#include <variant>

#include "base/overloaded.hpp"
#include "pg/define/names.hpp"
#include "pg/definer/trigger_switcher.hpp"

namespace ddb::pg {

std::string Definers::run(const Definition& definition, bool alone) {
  return atomically(alone, [&] { return run_steps(definition); });
}

std::string Definers::run_steps(const Definition& definition) {
  const auto schema = with_temporaries();
  if (!definition.created.empty() && has_relation(*schema, definition.created))
    return skip(definition.if_not_exists, "42P07", exists_already("relation", definition.created)), definition.tag;
  if (definition.if_exists && !has_relation(*schema, definition.object))
    return skip(true, "42P01", is_missing("relation", definition.object)), definition.tag;
  const Overloaded step{[&](const PlainStep& plain) { perform(*Statement::of_command({}, plain.command)); },
                        [&](const ChangeAttribute& change) { types.step(definition.object, change); },
                        [&](const SwitchRowSecurity& change) { policies.step(definition.object, change); },
                        [&](const SwitchTrigger& change) { TriggerSwitcher{*this}.step(definition.object, change); },
                        [&](const ChangePolicy& change) { policies.step(definition.object, change); },
                        [&](const ChangeDomain& change) { domains.step(definition.object, change); },
                        [&](const AdoptDomain& change) { domains.step(definition.object, change); },
                        [&](const auto& change) {
                          if constexpr (requires(ObjectDefiner& one, const std::string& name) { one.step(name, change); })
                            objects.step(definition.object, change);
                          else with_all_rows([&] { partitions.step(definition.object, change); });
                        }};
  for (const Definition::Step& next : definition.steps) std::visit(step, next);
  return definition.tag;
}

}  // namespace ddb::pg
