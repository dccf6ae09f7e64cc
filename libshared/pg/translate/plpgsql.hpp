// PL/pgSQL without loops, as expressions: a function is the value that it returns, and a trigger's is what it makes of NEW.
//
//   IF NEW.a IS NULL THEN NEW.a := 1; END IF; NEW.b := NEW.a;   -->   a: CASE WHEN NEW.a IS NULL THEN 1 ELSE NEW.a END, b: the same
//
// It is run in the head, with what each variable stands for at each point. What cannot be said so is refused by its name (0A000).
#pragma once

#include <string>
#include <vector>

#include "pg/translate/routine.hpp"
#include "pg/type/namespaces.hpp"

namespace ddb::pg {

/// What f(a, b) comes to, in PostgreSQL's words. Of a function in SQL, too.
SqlResult<std::string> routine_value(const Routine& routine, const std::vector<std::string>& arguments);

/// Its body speaks of FOUND, or of records, which are known only while it runs.
bool is_program(const Routine& routine);

/// For which row a trigger's function runs.
struct TriggerRun {
  const TriggerCommand& trigger;
  std::string_view operation;  // INSERT, UPDATE, DELETE
  const sql::Table& table;
  Place place = {};  // of the table
};
/// CREATE TRIGGER as ddb has it (sql/write/new_values.hpp), but for PostgreSQL's functions; empty: it does nothing.
SqlResult<std::string> trigger_text(const Routine& routine, const TriggerRun& run);
/// One that runs as a program (firings.hpp), whatever it does. 0A000: BEFORE an UPDATE or a DELETE of a table without a primary key.
SqlResult<std::string> fired_trigger_text(const Routine& routine, const TriggerRun& run);
/// The same FOR EACH STATEMENT.
std::string statement_trigger_text(const TriggerRun& run);
/// It is called so, for each of its events.
std::string stored_trigger(const TriggerCommand& trigger, std::string_view operation);
/// INSERT, UPDATE or DELETE, from that name.
std::string operation_of(std::string_view stored_trigger);
/// What stored_trigger() begins with.
std::string trigger_prefix(std::string_view name, std::string_view table);

}  // namespace ddb::pg
