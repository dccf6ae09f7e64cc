#include "pg/definer/collation_definer.hpp"

#include <fmt/format.h>

#include "pg/define/names.hpp"
#include "pg/definer/planned_change.hpp"
#include "pg/type/collation.hpp"
#include "sql/row/collation_versions.hpp"

namespace ddb::pg {

std::string CollationDefiner::define_collation(const CollationCommand& command, bool alone) {
  if (command.kind == CollationCommand::Kind::create) return create(command, alone), "CREATE COLLATION";
  if (command.kind == CollationCommand::Kind::drop) return drop(command, alone), "DROP COLLATION";
  if (!command.names.empty() && command.names.front() != state().environment.database)
    define::unsupported("REFRESH COLLATION VERSION of another database", "connect to it");
  rebuild_outdated(nullptr, alone);
  return command.names.empty() ? "ALTER COLLATION" : "ALTER DATABASE";
}

void CollationDefiner::rebuild_outdated(const sql::Table* only, bool alone) {
  const auto before = schema();
  for (const auto& [id, table] : before->tables) {
    const std::string* const version = only == nullptr || only->id == id ? sql::other_collation_version(table) : nullptr;
    if (version == nullptr) continue;
    check_owner(table, "table");
    notice(fmt::format("rebuilding table {}: changing version from {} to {}", table.name, *version,
                       sql::running_collation_version()));
    run_together({fmt::format("ALTER TABLE {} REBUILD", sql::quote_name(table.name))}, alone);
  }
}

void CollationDefiner::create(const CollationCommand& command, bool alone) {
  const std::string& name = command.names.front();
  if (name == sql::default_collation_name) return set_locale(command.definition, alone);
  const auto before = schema();
  if (has_relation(*before, name))
    return skip(command.conditional, "42710",
                exists_already("collation", name.substr(0, name.size() - sql::collation_suffix.size())));
  // The number comes from the name, so that equal schemas get equal texts. A renamed collation may have it still.
  constexpr uint32_t numbers = 1'000'000;
  sql::LanguageName language = sql::LanguageName::parse(command.definition.order).value();
  language.number = type_of_composite(name) % numbers + 1;
  while (find_created_collation(*before, language.text()) != nullptr) ++language.number;
  sql::CollationDescriptor numbered = command.definition;
  numbered.order = language.text();
  run_together({numbered.encode(name)}, alone);
}

/// Stored keys and views would keep the former order. A locale without an order is none.
void CollationDefiner::set_locale(const sql::CollationDescriptor& locale, bool alone) {
  const auto before = schema();
  const auto* const present = default_collation(*before);
  if ((present != nullptr ? present->order : "") == locale.order) return;
  if (!before->tables.empty() || !before->views.empty() || !before->types.empty())
    stop("55000", "cannot change the locale of a database that has tables, views or types",
         "load pg_dump's output into a new database");
  std::vector<std::string> statements;
  if (present != nullptr) statements.push_back("DROP VIEW " + sql::quote_name(sql::default_collation_name));
  if (!locale.order.empty()) statements.push_back(locale.encode(sql::default_collation_name));
  run_together(statements, alone);
}

void CollationDefiner::drop(const CollationCommand& command, bool alone) {
  std::vector<depend::Change> changes;
  std::vector<std::string> statements;
  for (const std::string& name : command.names) {
    changes.push_back(depend::Change::dropping(name, command.cascades));
    statements.push_back("DROP VIEW IF EXISTS " + sql::quote_name(name));
  }
  if (!statements.empty()) PlannedChange{*this, changes}.run(statements, alone);
}

}  // namespace ddb::pg
