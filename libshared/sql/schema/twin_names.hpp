// To SQLite names that differ only in case are the same, and to PostgreSQL they are not. Of relations with such names the first is stored as
// it is, and each of its twins with a mark before its name, behind that of its schema: things and ~2~Things, or shop.~2~Things.
// A name means the twin that is spelled exactly so, and otherwise what it means to SQLite.
#pragma once

#include <array>
#include <string>
#include <string_view>

#include "sql/parse/schema.hpp"

namespace ddb::sql {

constexpr std::array<std::string_view, 3> twin_marks{"~2~", "~3~", "~4~"};

/// The stored name of the table, view or index that SQLite takes a name for; empty: none.
std::string stored_spelling(const Schema& schema, std::string_view name);
/// Whether a stored name has a mark.
bool is_twin(std::string_view name);
/// The stored name of the table, view, index or sequence that is a twin and is spelled as `name`; else `name`.
std::string twin_or_same(const Schema& schema, std::string name);
/// The same for a new relation, whose own name begins at `own`: with a mark if only its case differs from that of another, and one is free.
std::string new_twin_or_same(const Schema& schema, std::string name, size_t own);
/// A name, or a text with names in quotes, as PostgreSQL's clients have written it.
std::string without_twin_marks(std::string text);

}  // namespace ddb::sql
