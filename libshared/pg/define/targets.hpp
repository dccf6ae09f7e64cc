// What DROP, ALTER, TRUNCATE and REFRESH act on. A query also finds a name in another case, and in public when search_path lacks that.
// To these statements such a near miss does not exist: the functions here throw PostgreSQL's error for it, unless IF EXISTS skips it.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "pg/define/command.hpp"
#include "pg/translate/reading.hpp"

namespace ddb::pg::define {

/// Checks the objects of any statement. Returns a command that does nothing if all of them are skipped.
std::optional<Command> check_targets(const Node& root, const Reading& reading);
/// Checks one of the objects of a DropStmt.
bool skips_object(const Node& drop, const Node& object, const Reading& reading);
/// Checks a relation. `space`: its schema; empty: any of the path.
bool skips_relation(std::string_view space, std::string_view name, bool if_exists, const Reading& reading);
/// Returns the type, function or other hidden object that SQLite would take this name of a relation for (SE21); nullptr: none.
const sql::SchemaObject* hidden_object_named(std::string_view space, std::string_view name, const Reading& reading);
/// Checks a type or a function, by its list of names.
bool skips_type(const Node& names, bool if_exists, const Reading& reading);
bool skips_routine(const Node& names, bool if_exists, const Reading& reading);
/// Checks the column or constraint of an AlterTableCmd or RenameStmt. `relation`: the stored name of its table or type.
bool skips_change(const Node& change, const std::string& relation, const sql::Schema& schema);

/// Whether SQLite takes a stored name for a relation or type that PostgreSQL would tell from it.
bool has_other_case(const sql::Schema& schema, const std::string& stored);

}  // namespace ddb::pg::define
