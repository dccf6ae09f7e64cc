// Search paths, and the names that PostgreSQL's clients see. sql/schema/twin_names.hpp translates between these and stored names.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "sql/parse/schema.hpp"
#include "sql/parse/written_names.hpp"
#include "sql/schema/twin_names.hpp"

namespace ddb::pg {

using Place = sql::ObjectPlace;
using sql::place_of, sql::temporary_ids, sql::temporary_prefix, sql::temporary_schema;

/// In place of a schema, this says that the stored name of a routine follows, which no search path may give another meaning.
constexpr std::string_view stored_routines = "pg_stored";

using sql::WrittenName;

/// In quotes where SQL needs them: "Order", or public."Order".
std::string shown_place(const Place& place, bool with_schema);
/// The stored name of a temporary object.
std::string temporary_name(std::string_view name);
/// The name of an object for a statement in PostgreSQL's dialect, which no search path gives another meaning.
std::string bound_name(const sql::Schema& schema, std::string_view stored);
/// A stored text that begins with a type, with bound_name() in place of a stored name such as "shop.mood".
std::string with_type_bound(const sql::Schema& schema, std::string_view words);
/// Whether the stored name is that of a temporary table, view or index of the session.
bool has_temporary(const sql::Schema& schema, std::string_view stored);
/// Whether a client's name of a schema means the temporary one. SQLite calls that temp.
bool is_temporary_space(const sql::Schema& schema, std::string_view space);
/// A message with the names of temporary relations as clients have written them.
std::string without_temporary_prefixes(std::string message);
/// As regclass shows it to who looks for names in `path`.
std::string shown_name(const sql::Schema& schema, std::string_view stored, const std::vector<std::string>& path);

/// nullptr: there is no schema of that name, or it is public.
inline const sql::SchemaObject* find_namespace(const sql::Schema& schema, std::string_view name) {
  return schema.find_namespace(name);
}
/// Whether there is a schema beside public.
inline bool has_namespaces(const sql::Schema& schema) { return !schema.namespaces.empty(); }

/// The schemas in which names without one are looked for, of those that there are; `setting`: search_path.
std::vector<std::string> path_of(std::string_view setting, std::string_view user, const sql::Schema& schema);
/// path_of() with the temporary schema, if that has relations: first, or behind pg_catalog where the setting lists it.
std::vector<std::string> path_with_temporaries(std::string_view setting, std::string_view user, const sql::Schema& schema);
/// The schema of a path in which objects are created.
std::string creation_schema(const std::vector<std::string>& path);

}  // namespace ddb::pg
