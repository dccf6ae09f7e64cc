// Where the words of a command matter beside its tree: types as they are written, values of settings, and spellings that PostgreSQL's
// grammar does not have.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "pg/parse/tree.hpp"
#include "pg/type/error.hpp"

namespace ddb::pg {

/// Where the token begins that is `count` tokens behind the one at or behind `offset`.
size_t token_behind(std::string_view statement, size_t offset, size_t count = 1);
/// Behind the words of a TypeName: timestamp(3) with time zone[].
size_t behind_type(std::string_view statement, const Node& type);
/// The stored name (namespaces.hpp) that a list of names spells out, whatever the search path is.
std::string spelled_name(const Node& names);
/// Returns a, b and c of a.b.c; none if the text is more than that.
std::vector<std::string> dotted_names(std::string_view text);
/// Where the query begins in CREATE TABLE ... AS; zero: it is another statement.
size_t query_of_new_table(std::string_view text);

/// What a VariableSetStmt with values sets, as SHOW would have it: "$user", public.
std::string setting_value(const Node& set);

/// The tree of a command that PostgreSQL's grammar refuses as it is: with BEGIN IMMEDIATE, names in SQLite's quotes, a setting's value without
/// quotes, or SQLite's dialect in a query or condition. Such a query or condition is a stand-in there, and has to be taken from the text;
/// offsets stay. 42601: it is no such command.
SqlResult<Tree> respelled_tree(std::string_view statement);

}  // namespace ddb::pg
