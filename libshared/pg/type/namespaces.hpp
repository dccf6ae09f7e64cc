// Schemas beside public. What is in one has its name before its own, with a point between them: shop.item is the table "shop.item" to
// everybody else. The schema itself is an object that SQL has anyway, as a type is (enumeration.hpp): a view called "shop.".
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "sql/parse/schema.hpp"

namespace ddb::pg {

/// The session's own, where its temporary tables are. To them alone the catalogs' copy of the schema gives ids from `temporary_ids` on.
constexpr std::string_view temporary_schema = "pg_temp_1";
constexpr uint64_t temporary_ids = UINT64_MAX - 1'000'000;
/// Begins the stored name of each temporary relation and function, so that SQLite never takes one for a relation of public.
constexpr std::string_view temporary_prefix = "pg_temp.";

/// Where an object is, and what it is called there.
struct Place {
  std::string_view schema;  // "public", one that was created, or that of temporary tables
  std::string_view name;
};

/// Of what the database calls `stored`; refers to it.
Place place_of(const sql::Schema& schema, std::string_view stored);
/// In quotes where SQL needs them: "Order", or public."Order".
std::string shown_place(const Place& place, bool with_schema);
/// The other way.
std::string stored_name(std::string_view schema, std::string_view name);
/// A stored name for a statement in PostgreSQL's dialect, which no search path gives another meaning.
std::string bound_name(std::string_view stored);
/// Whether the stored name is that of a temporary table, view or index of the session.
bool has_temporary(const sql::Schema& schema, std::string_view stored);
/// Whether a client's name of a schema means the temporary one. SQLite calls that temp.
bool is_temporary_space(const sql::Schema& schema, std::string_view space);
/// A message with the names of temporary relations as clients have written them.
std::string without_temporary_prefixes(std::string message);
/// As regclass shows it to who looks for names in `path`.
std::string shown_name(const sql::Schema& schema, std::string_view stored, const std::vector<std::string>& path);

/// The view that stands for a schema; nullptr: there is none of that name, or it is public.
const sql::View* find_namespace(const sql::Schema& schema, std::string_view name);
/// Its name; empty: the view is another.
std::string_view namespace_of(const sql::View& view);
/// Whether there is a schema beside public.
bool has_namespaces(const sql::Schema& schema);

/// The schemas in which names without one are looked for, of those that there are; `setting`: search_path.
std::vector<std::string> path_of(std::string_view setting, std::string_view user, const sql::Schema& schema);
/// path_of() with the temporary schema, if that has relations: first, or behind pg_catalog where the setting lists it.
std::vector<std::string> path_with_temporaries(std::string_view setting, std::string_view user, const sql::Schema& schema);
/// The schema of a path in which objects are created.
std::string creation_schema(const std::vector<std::string>& path);

}  // namespace ddb::pg
