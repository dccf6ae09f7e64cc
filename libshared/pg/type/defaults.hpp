// DEFAULTs as a column's type has them. now() is stored as CURRENT_TIMESTAMP, which every gateway has: to SQLite that is a text of whole
// seconds without a zone. And a text that stands for a value of another type, as 'f' for a boolean, is to SQLite just that text.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "sql/parse/schema.hpp"

namespace ddb::pg {

/// now() is CURRENT_TIMESTAMP in small letters, by which the catalogs tell them apart.
constexpr std::string_view now_default = "current_timestamp";

/// DEFAULT gen_random_uuid(), which only PostgreSQL's clients have.
constexpr std::string_view uuid_default =
    "lower(hex(randomblob(4)) || '-' || hex(randomblob(2)) || '-4' || substr(hex(randomblob(2)), 2) || '-' || "
    "substr('89AB', 1 + (random() & 3), 1) || substr(hex(randomblob(2)), 2) || '-' || hex(randomblob(6)))";

/// The name that PostgreSQL gives a column's own sequence.
inline std::string sequence_name(const std::string& table, const std::string& column) { return table + "_" + column + "_seq"; }
/// nextval('t_id_seq'), quoted as names have to be.
std::string nextval_text(std::string_view sequence);

/// What a column's DEFAULT is then, in words of the gateway's own; empty: it is none of these.
std::string own_moment(const sql::Column& column);
/// DEFAULT 'f' of a column that is declared so, as SQLite has to read it: FALSE. nullopt: it is a text there, too, or no such value.
std::optional<std::string> typed_default(std::string_view declared, std::string_view text);
/// A table's CREATE TABLE with both, for tables that were made without.
std::string with_typed_defaults(const sql::Table& table, std::string_view create);

}  // namespace ddb::pg
