#include "pg/definer/step_definer.hpp"

#include <variant>

#include "base/overloaded.hpp"

namespace ddb::pg {

Tag StepDefiner::run(const Definition& definition, bool alone) {
  const auto* const added = std::get_if<AddPartition>(&definition.steps.front());
  const auto schema = this->schema();
  const sql::Table* const attached = added != nullptr && added->attaches ? schema->find_table(added->name) : nullptr;
  if (attached != nullptr && state().surroundings.schema()->tables.contains(attached->id))
    return partitions_.attach_shared(attached->name, alone, [&] { return run_steps(definition); });
  return executor().atomically(alone, [&] { return run_steps(definition); });
}

Tag StepDefiner::run_steps(const Definition& definition) {
  const auto schema = with_temporaries();
  const auto exists = [&](const std::string& name) {
    return schema->find_table(name) != nullptr || schema->find_view(name) != nullptr;
  };
  if (!definition.created.empty() && exists(definition.created)) {
    const std::string message = "relation \"" + definition.created + "\" already exists";
    if (!definition.if_not_exists) return refuse("42P07", message);
    return notice(Severity::notice, "42P07", message + ", skipping"), definition.tag;
  }
  if (definition.if_exists && !exists(definition.object))
    return notice(Severity::notice, "00000", "relation \"" + definition.object + "\" does not exist, skipping"), definition.tag;
  const Overloaded step{[&](const PlainStep& plain) { return perform(*Statement::of_command({}, plain.command)); },
                        [&](const ChangeAttribute& change) { return types_.step(definition.object, change); },
                        [&](const SwitchRowSecurity& change) { return policies_.step(definition.object, change); },
                        [&](const ChangePolicy& change) { return policies_.step(definition.object, change); },
                        [&](const auto& change) { return partitions_.step(definition.object, change); }};
  for (const Definition::Step& next : definition.steps)
    if (auto done = std::visit(step, next); !done) return std::unexpected(done.error());
  return definition.tag;
}

}  // namespace ddb::pg
