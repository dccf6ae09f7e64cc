// The readers of read_command.cpp: one for each kind of root node. Names of relations, types and routines become the stored ones.
#pragma once

#include <string>

#include "pg/parse/tree.hpp"
#include "pg/translate/command.hpp"
#include "pg/translate/definition_source.hpp"
#include "pg/translate/reading.hpp"
#include "sql/parse/rewriter.hpp"

namespace ddb::pg::commands {

using Read = SqlResult<Command>;

inline DefinitionSource source_of(const Reading& reading) { return {reading.text, reading.schema, reading.path}; }
inline bool says(const Node& node, std::string_view member) { return static_cast<bool>(node[member]); }
inline std::string text_of(const Node& node, std::string_view member) { return std::string{node[member].text()}; }
inline bool cascades(const Node& drop) { return drop["behavior"].text() == "DROP_CASCADE"; }
inline std::unexpected<SqlError> unsupported(const std::string& what, std::string remedy = {}) {
  return refuse("0A000", what + " is not supported", std::move(remedy));
}

/// Of a DefElem, which counts as read from then on.
std::string_view option_name(const Node& option);
/// Empty for CURRENT_USER and its like.
std::string role_name(const Node& role);
/// Of a relation or type, whether it exists or not.
std::string existing_name(std::string_view space, std::string_view name, const Reading& reading);
/// Of a RangeVar, or of a list of names.
std::string existing_name(const Node& names, const Reading& reading);
/// Of a list of names. 3F000.
SqlResult<std::string> created_name(const Node& names, const Reading& reading);
SqlResult<std::string> created_name(std::string_view space, std::string_view name, const Reading& reading);

// session_commands.cpp
Read transaction(const Node& node, const Reading& reading);
Read set(const Node& node, const Reading& reading);
Read show(const Node& node, const Reading& reading);
Read discard(const Node& node, const Reading& reading);
Read set_constraints(const Node& node, const Reading& reading);
Read lock(const Node& node, const Reading& reading);
Read listen(const Node& node, const Reading& reading);
Read notify(const Node& node, const Reading& reading);
Read upkeep(const Node& node, const Reading& reading);
Read reindex(const Node& node, const Reading& reading);

// query_commands.cpp
Read copy(const Node& node, const Reading& reading);
Read declare(const Node& node, const Reading& reading);
Read fetch(const Node& node, const Reading& reading);
Read close(const Node& node, const Reading& reading);
Read prepare(const Node& node, const Reading& reading);
Read execute(const Node& node, const Reading& reading);
Read deallocate(const Node& node, const Reading& reading);

// database_commands.cpp
Read create_database(const Node& node, const Reading& reading);
Read drop_database(const Node& node, const Reading& reading);
Read defaults(const Node& node, const Reading& reading);
Read create_schema(const Node& node, const Reading& reading);
Read drop_schemas(const Node& node, const Reading& reading);
Read create_extension(const Node& node, const Reading& reading);
Read drop_extensions(const Node& node, const Reading& reading);
Read change_owner(const Node& node, const Reading& reading);
Read roles_or_rights(const Node& node, const Reading& reading);
/// ALTER TABLE with OWNER TO or SET (audit) as its only change.
bool alters_access(const Node& node);

// type_commands.cpp
Read create_enumeration(const Node& node, const Reading& reading);
Read alter_enumeration(const Node& node, const Reading& reading);
Read create_composite(const Node& node, const Reading& reading);
Read create_range(const Node& node, const Reading& reading);
Read drop_types(const Node& node, const Reading& reading);
Read create_domain(const Node& node, const Reading& reading);
Read drop_domains(const Node& node, const Reading& reading);
/// For a text that is stored, and read with any search path: types below `node` that lie outside public get their stored names, and
/// t.a%TYPE gives way to the column's type. 42P01.
SqlResult<void> name_types(const Node& node, const Reading& reading, sql::Edits& edits);

// routine_commands.cpp
Read create_routine(const Node& node, const Reading& reading);
Read create_aggregate(const Node& node, const Reading& reading);
Read grant_on_routines(const Node& node, const Reading& reading);
Read drop_routines(const Node& node, const Reading& reading);
Read change_routine_owner(const Node& node, const Reading& reading);
Read create_trigger(const Node& node, const Reading& reading);
Read create_rule(const Node& node, const Reading& reading);
Read drop_trigger_or_rule(const Node& node, const Reading& reading);
Read run_block(const Node& node, const Reading& reading);

}  // namespace ddb::pg::commands
