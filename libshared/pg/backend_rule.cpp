// CREATE and DROP RULE.
#include "pg/backend_inside.hpp"
#include "pg/define/read_definition.hpp"
#include "pg/type/namespaces.hpp"

namespace ddb::pg {

namespace {

std::string stored_rule(std::string_view name, std::string_view table) {
  return "rule " + std::string{name} + " on " + std::string{table};
}

}  // namespace

/// Each row that the event is about has the rule's statements run, with what it has as NEW and OLD.
Backend::Tag Backend::define_routine(const RuleCommand& command, bool alone) {
  const auto schema = with_temporaries();
  const sql::Table* const table = schema->find_table(command.table);
  const bool view = table == nullptr && schema->find_view(command.table) != nullptr;
  if (table == nullptr && !view) return refuse("42P01", "relation \"" + command.table + "\" does not exist");
  if (view && !command.instead) return refuse("0A000", "a rule of a view has to say DO INSTEAD");
  const std::string name = sql::quote_name(stored_rule(command.name, command.table));
  const bool temporary = table != nullptr && table->id >= temporary_ids;
  const char* const timing = view ? "INSTEAD OF " : command.instead ? "BEFORE " : "AFTER ";
  std::string text = std::string{temporary ? "CREATE TEMP TRIGGER " : "CREATE TRIGGER "} + name + " " + timing + command.event +
                     " ON " + sql::quote_name(command.table) + (command.condition.empty() ? "" : " WHEN " + command.condition) +
                     " BEGIN";
  for (const std::string& one : command.statements) text += " " + one + ";";
  if (command.instead && !view) text += " SELECT RAISE(IGNORE);";
  else if (command.statements.empty()) text += " SELECT 1;";
  const auto trigger = trigger_in_sqlite({text += " END", *schema, settings_.zone(), search_path(*schema)});
  if (!trigger) return std::unexpected(trigger.error());
  std::vector<std::string> statements;
  if (command.replaces) statements.push_back("DROP TRIGGER IF EXISTS " + name);
  statements.push_back(*trigger);
  if (auto done = run_together(statements, alone); !done) {
    if (done.error().error.message.contains("already exists"))
      return refuse("42710", "rule \"" + command.name + "\" for relation \"" + command.table + "\" already exists");
    return std::unexpected(done.error());
  }
  return "CREATE RULE";
}

Backend::Tag Backend::define_routine(const DropRuleCommand& command, bool alone) {
  const std::string name = sql::quote_name(stored_rule(command.name, command.table));
  auto done = run_together({"DROP TRIGGER " + name}, alone);
  if (done) return "DROP RULE";
  const std::string absent = "rule \"" + command.name + "\" for relation \"" + command.table + "\" does not exist";
  if (!command.if_exists) return refuse("42704", absent);
  return notice(Severity::notice, "00000", absent + ", skipping"), "DROP RULE";
}

}  // namespace ddb::pg
