// Translates between the collations that clients name and their *orders*, which types, keys and stored SQL have. An order is
// "C", "POSIX" or a sql::LanguageName, and empty for the database's. It never changes, so a renamed collation leaves them as they are.
//
//   COLLATE "sv-x-icu"      sv-x-icu
//   COLLATE "de_AT.utf8"    de-AT-x-libc
//   COLLATE shop.caseless   und-u-ks-level2-x-icu-loose-81724, of the object "shop.caseless$collation"
#pragma once

#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "sql/parse/schema.hpp"

namespace ddb::pg {

constexpr std::string_view language_suffix = "-x-icu";
/// Of a database that was given none.
constexpr std::string_view plain_locale = "C.UTF-8";

/// "EN-us-x-icu" is "en-US-x-icu". Empty: it is no sql::LanguageName.
std::string language_collation(std::string_view name);
/// True for the orders, and the C library's locales, that sort by bytes and in which only the letters of ASCII have a case.
constexpr bool has_ascii_case(std::string_view name) { return name == "C" || name == "POSIX"; }
/// True if the order is not that of bytes.
bool sorts_by_language(std::string_view order);
/// True if different texts may be equal.
bool is_nondeterministic(std::string_view order);
/// The tag for a locale of the C library, such as de_AT.UTF-8; empty: it is malformed.
std::string tag_of_libc_locale(std::string_view locale);
/// The orders of the collations in pg_catalog that have a language, in a sequence that stays.
const std::vector<std::string>& language_collations();

/// One that a user has created; nullptr: there is none. `space`: the schema that the client has written, if any.
const sql::SchemaObject* find_created_collation(const sql::Schema& schema, std::span<const std::string> path,
                                                std::string_view space, std::string_view name);
/// The same by its order.
const sql::SchemaObject* find_created_collation(const sql::Schema& schema, std::string_view order);
/// Returns the order of any collation; nullopt: there is none of this name. May throw a sql::MissingLibrary.
std::optional<std::string> find_collation(const sql::Schema& schema, std::span<const std::string> path, std::string_view space,
                                          std::string_view name);
/// The schema and the name of the collation with this order, as clients know them.
sql::ObjectIdentity collation_identity(const sql::Schema& schema, std::string_view order);
/// The same as SQL, which no search path gives another meaning.
std::string shown_collation(const sql::Schema& schema, std::string_view order);
const std::string& order_of_collation(const sql::SchemaObject& created);
/// A column's declared type with an order.
std::string declared_with(std::string declaration, std::string_view order);

}  // namespace ddb::pg
