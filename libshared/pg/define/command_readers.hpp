// The readers of read_command.cpp: one for each kind of root node. They throw their errors.
// Names of relations, types and routines become the stored ones.
#pragma once

#include <string>
#include <vector>

#include "pg/define/command.hpp"
#include "pg/define/refusals.hpp"
#include "pg/parse/source_editor.hpp"
#include "pg/parse/tree.hpp"
#include "pg/translate/definition_source.hpp"
#include "pg/translate/reading.hpp"
#include "sql/rewrite/rewriter.hpp"

namespace ddb::pg::commands {

using define::must, define::stop, define::unsupported;

struct CommandKind {
  std::vector<std::string_view> nodes;
  std::vector<std::string_view> objects;  // that it may be about; empty: any
  Command (*read)(const Node&, const Reading&) = nullptr;
  const char* refused = nullptr;  // in place of a reader
  const char* remedy = "";
};
using CommandKinds = std::vector<CommandKind>;
/// Each is in the file of its name. The first line that fits counts.
extern const CommandKinds idle_commands, collation_commands, session_commands, query_commands, routine_commands,
    database_commands, type_commands;

inline DefinitionSource source_of(const Reading& reading) { return {reading.text, reading.schema, reading.path}; }
inline bool says(const Node& node, std::string_view member) { return static_cast<bool>(node[member]); }
inline std::string text_of(const Node& node, std::string_view member) { return std::string{node[member].text()}; }
inline bool cascades(const Node& drop) { return drop["behavior"].text() == "DROP_CASCADE"; }
/// "TABLE", of a member that is OBJECT_TABLE.
inline std::string object_of(const Node& node, std::string_view member) {
  return text_of(node, member).substr(std::size("OBJECT"));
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
std::string created_name(sql::ObjectKind kind, const Node& names, const Reading& reading);
/// The schema of a new object. `space`: what the client has written, if anything. 3F000.
std::string schema_for_new(std::string_view space, const Reading& reading);
std::string created_name(sql::ObjectKind kind, std::string_view space, std::string_view name, const Reading& reading);

/// The stored name that a RenameStmt or an AlterObjectSchemaStmt gives to the object with this one. 3F000.
std::string changed_name(const Node& node, const std::string& stored, const Reading& reading);

/// Of SET and RESET.
Command set(const Node& node, const Reading& reading);
/// ALTER TABLE with OWNER TO or SET (audit) as its only change.
bool alters_access(const Node& node);
/// For a text that is stored, and read with any search path: types below `node` that lie outside public get their stored names,
/// such functions their schema, and t.a%TYPE gives way to the column's type. 42P01.
/// In a CHECK, or if `in_condition`, other functions get their schema too, so that no caller can replace them.
void fix_names(const Node& node, const Reading& reading, SourceEditor& editor, bool in_condition = false);

}  // namespace ddb::pg::commands
