// Translates between places and stored names. The plain stored name of shop.item is "shop.item", and that of public.item is "item".
//
// Two places can have the same one, because SQLite ignores case and a name may contain a dot. The later object then is a *twin*, with a
// mark before its own name: "~2~Things" beside "things", and "~2~shop.item" for public."shop.item" beside the schema shop.
// A new object always gets a stored name that implies its place, so a dump needs to say no more.
#pragma once

#include <string>
#include <string_view>

#include "sql/parse/schema.hpp"
#include "sql/schema_text/stored_names.hpp"

namespace ddb::sql {

/// The place of the object with exactly this stored name, or else where one would be created. It refers to both arguments.
ObjectPlace place_of(const Schema& schema, std::string_view stored);
/// The stored name of the relation or type at a place. If there is none, it is the name for a new one, which SQLite may take for an
/// object of that schema in another case, but never for one of another schema.
std::string stored_name_of(const Schema& schema, const ObjectPlace& place);
/// The same for routines, without their arguments.
std::string stored_name_of_routine(const Schema& schema, const ObjectPlace& place);
/// The stored name of an object that is no twin.
std::string plain_stored_name(const ObjectPlace& place);

/// The stored name of the table, index or other object that SQLite takes a name for; empty: none.
std::string stored_spelling(const Schema& schema, std::string_view name);
/// Whether a stored name has a mark.
bool is_twin(std::string_view name);
/// The stored name of the relation or type that is a twin and is spelled as `name`; else `name`.
std::string twin_or_same(const Schema& schema, std::string name);
/// The same for a new one: with a mark if only its case differs from that of another, and one is free.
std::string new_twin_or_same(const Schema& schema, std::string name);
/// As twin_or_same(), for a routine without its arguments.
std::string routine_twin_or_same(const Schema& schema, std::string_view name);
/// A name, or a text with names in quotes, as PostgreSQL's clients have written it.
std::string without_twin_marks(std::string text);

}  // namespace ddb::sql
