#include "pg/definer/materialized_definer.hpp"

namespace ddb::pg {

Tag MaterializedDefiner::define_materialized(const MaterializedCommand& command, bool alone) {
  using Step = MaterializedCommand::Kind;
  const bool own = is_own(alone);
  if (auto begun = transaction().begin_implicit(); !begun) return std::unexpected(begun.error());
  Tag done = command.kind == Step::create    ? create_materialized(command)
             : command.kind == Step::refresh ? refresh_materialized(command)
             : command.kind == Step::drop    ? drop_materialized(command)
                                             : rename_materialized(command);
  if (!done || !own) return done;
  if (auto ended = transaction().end_implicit(); !ended) return std::unexpected(ended.error());
  return done;
}

Tag MaterializedDefiner::create_materialized(const MaterializedCommand& command) {
  const std::string& name = command.names.front();
  std::string tag = "CREATE MATERIALIZED VIEW";
  const auto before = schema();
  if (before->find_table(name) != nullptr || before->find_view(name) != nullptr) {
    if (!command.conditional) return refuse("42P07", "relation \"" + name + "\" already exists");
    notice(Severity::notice, "42P07", "relation \"" + name + "\" already exists, skipping");
    return tag;
  }
  Tag made = relations_.create_as(command.table, {}, false);
  if (!made) return made;
  if (auto kept = execute_own(command.view); !kept) return std::unexpected(kept.error());
  return command.table.fills ? std::move(made) : Tag{tag};
}

Tag MaterializedDefiner::refresh_materialized(const MaterializedCommand& command) {
  const std::string& name = command.names.front();
  const auto now = schema();
  if (find_query(*now, name) == nullptr) {
    const bool there = now->find_table(name) != nullptr || now->find_view(name) != nullptr;
    return there ? refuse("42809", "\"" + name + "\" is not a materialized view")
                 : refuse("42P01", "relation \"" + name + "\" does not exist");
  }
  if (auto emptied = execute_own("DELETE FROM " + sql::quote_name(name)); !emptied) return std::unexpected(emptied.error());
  if (command.filled) {
    const auto insertion =
        planner().read("INSERT INTO " + sql::quote_name(name) + " SELECT * FROM " + sql::quote_name(query_name(name)));
    if (!insertion) return std::unexpected(insertion.error());
    if (auto filled = execute_own((*insertion)->sql()); !filled) return std::unexpected(filled.error());
  }
  return "REFRESH MATERIALIZED VIEW";
}

Tag MaterializedDefiner::drop_materialized(const MaterializedCommand& command) {
  DropCommand tables{.kind = "TABLE", .names = {}, .cascades = command.cascades};
  for (const std::string& name : command.names) {
    if (find_query(*schema(), name) == nullptr) {
      const std::string absent = "materialized view \"" + name + "\" does not exist";
      if (!command.conditional) return refuse("42P01", absent);
      notice(Severity::notice, "00000", absent + ", skipping");
      continue;
    }
    if (auto dropped = execute_own("DROP VIEW " + sql::quote_name(query_name(name))); !dropped)
      return std::unexpected(dropped.error());
    tables.names.push_back(name);
  }
  if (!tables.names.empty())
    if (auto dropped = relations_.drop(tables, false); !dropped) return dropped;
  return "DROP MATERIALIZED VIEW";
}

Tag MaterializedDefiner::rename_materialized(const MaterializedCommand& command) {
  const std::string& name = command.names.front();
  std::string tag = "ALTER MATERIALIZED VIEW";
  const auto now = schema();
  const sql::View* const query = find_query(*now, name);
  if (query == nullptr) {
    const std::string absent = "relation \"" + name + "\" does not exist";
    if (!command.conditional) return refuse("42P01", absent);
    notice(Severity::notice, "00000", absent + ", skipping");
    return tag;
  }
  const std::string& next = command.names.back();
  const sql::ParsedStatement s = sql::parse_statement(query->sql);  // CREATE VIEW name ...
  for (const std::string& statement :
       {"ALTER TABLE " + sql::quote_name(name) + " RENAME TO " + sql::quote_name(next),
        "DROP VIEW " + sql::quote_name(query->name),
        "CREATE VIEW " + sql::quote_name(query_name(next)) + " " + std::string{s.cut({3, s.tokens.size()})}})
    if (auto done = execute_own(statement); !done) return std::unexpected(done.error());
  return tag;
}

}  // namespace ddb::pg
