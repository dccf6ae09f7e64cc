// Translates CREATE INDEX and EXCLUDE. Errors are thrown, as text.hpp says.
#pragma once

#include <string>
#include <vector>

#include "pg/define/command.hpp"
#include "pg/define/table_elements.hpp"
#include "pg/define/text.hpp"

namespace ddb::pg::define {

Command create_index(const Text& text, const Node& root);
/// Of WITH (...): name=value.
std::vector<std::string> storage_options(const Text& text, const Node& list);
/// Of a Constraint that is an EXCLUDE.
Unique exclusion_of(const Text& text, const Node& node, const sql::Table& table);
/// That of an index of `table`, for another table with its columns.
Unique copied_exclusion(const sql::Table& table, const sql::Index& index, const sql::Table& other);

/// What LIKE makes of an index that is no constraint. The result refers to it.
Unique copied_index(const sql::Table& table, const sql::Index& index);
/// The SQL of an expression that replaces a key of an index, with the order that CREATE INDEX would give it. `position`: from 0.
std::string key_in_place_of(const Expression& key, const sql::Table& table, const sql::Index& index, size_t position);
/// The keys and the WHERE of a CREATE INDEX.
std::string behind_table(const sql::Index& index);

}  // namespace ddb::pg::define
