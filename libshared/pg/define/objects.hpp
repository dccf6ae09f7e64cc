// Translates DROP, RENAME, TRUNCATE and COMMENT. nullopt: it is about another kind of object. Errors are thrown, as text.hpp says.
#pragma once

#include <optional>

#include "pg/define/command.hpp"
#include "pg/define/text.hpp"

namespace ddb::pg::define {

std::optional<Command> drop_relations(const Text& text, const Node& root);
/// RENAME, and SET SCHEMA.
std::optional<Command> rename_or_move(const Text& text, const Node& root);
/// Of a RenameStmt of a column, an attribute or a constraint.
Command renamed_part(const std::string& table, const Node& root);
Command truncate_tables(const Text& text, const Node& root);
Command comment_on(const Text& text, const Node& root);

}  // namespace ddb::pg::define
