#include "move/selection.hpp"

#include <fmt/format.h>

#include "move/catalog.hpp"

namespace ddb::move {

namespace {

void select_named(Connection& postgres, const std::string& name, Handling handling, Selection& selection) {
  const std::string query = fmt::format(R"(
    SELECT c.oid::regclass, relispartition FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace, parse_ident({}) parts
    WHERE relkind IN ('r', 'p'{}) AND ARRAY[nspname, relname]::text[] IN (parts, 'public'::text || parts))",
                                        quote_text(name), handling == Handling::excluded ? ", 'v', 'm', 'f'" : "");
  Answer found;
  if (refusal_of([&] { found = postgres.query(query); }) || found.empty())
    stop(Code::usage, "PostgreSQL has no table " + name, "write its name as in SQL, with its schema unless that is public");
  if (found[0][1] == "t") stop(Code::usage, name + " is a partition", "name its table");
  if (selection.emplace(found[0][0], handling).first->second != handling)
    stop(Code::usage, "two options name table " + name, "leave one out");
}

}  // namespace

Selection select_tables(const Job& job, Connection& postgres) {
  Selection selection;
  for (const std::string& name : job.excluded) select_named(postgres, name, Handling::excluded, selection);
  for (const std::string& name : job.excluded_rows) select_named(postgres, name, Handling::without_rows, selection);
  for (const std::string& name : job.at_finish) select_named(postgres, name, Handling::at_finish, selection);
  if (job.rest_at_finish)
    for (const std::string& name : read_unfollowable(postgres, selection)) selection[name] = Handling::at_finish;
  return selection;
}

/// An empty one has no table, so release 0.4.0 can clean such a move away.
void write_selection(Connection& ddb, const Selection& selection) {
  if (selection.empty()) return;
  std::string lines;
  for (const auto& [name, handling] : selection) lines += copy_line({name, std::to_string(static_cast<int>(handling))});
  ddb.run("CREATE TABLE ddb_move.selection (name text PRIMARY KEY, handling int NOT NULL CHECK (handling BETWEEN 1 AND 3))");
  ddb.copy_in("COPY ddb_move.selection FROM STDIN", lines);
}

Selection stored_selection(Connection& ddb) {
  Selection selection;
  if (ddb.value("SELECT pg_catalog.to_regclass('ddb_move.selection')").empty()) return selection;
  for (const auto& row : ddb.query("SELECT name, handling FROM ddb_move.selection"))
    selection[row[0]] = static_cast<Handling>(to_number(row[1]));
  return selection;
}

}  // namespace ddb::move
