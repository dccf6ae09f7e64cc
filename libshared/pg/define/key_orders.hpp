// Keys of types that have several texts for one value, as 1 day and 24 hours, compare by the type's order (../type/type_order.hpp).
// Keys of texts have the order of their language if the database has a locale, or a user has created the collation.
// Only the key says so, by a COLLATE. Its column stays one that stock SQLite and earlier releases can use.
#pragma once

#include <string>
#include <vector>

#include "pg/query/tree/type_rules.hpp"
#include "sql/parse/schema.hpp"
#include "sql/schema_text/index_words.hpp"

namespace ddb::pg::define {

/// The name of that order; empty: the bytes, or the column's own collation, tell the values apart.
std::string key_order(const sql::Schema& schema, Kind kind);
std::string key_order(const sql::Schema& schema, const sql::Column& column);
/// The same for the key at `place` of an index, which may have a collation or an operator class of its own.
std::string key_order(const sql::Schema& schema, Kind kind, const sql::IndexWords& words, size_t place);
/// Such as `a, b COLLATE "pg_interval"`. Empty: none of these columns of the table has such an order.
std::string ordered_key(const sql::Schema& schema, const sql::Table& table, const std::vector<std::string>& columns);
/// True if a key within the table's CREATE TABLE has the column in another order than key_order(). Only a rebuild changes that.
bool has_outdated_key(const sql::Schema& schema, const sql::Table& table, const sql::Column& column);
/// A key's expression without the COLLATE that gives it the order of its type, which PostgreSQL implies.
std::string_view without_type_order(const sql::KeyColumn& key);

}  // namespace ddb::pg::define
