// Names of the hidden columns that read tables have beside the user's (read/read_table.hpp). They show what is in columns that a role may
// not read, and views and triggers can hold any text. So nobody can say these names: each process draws its own.
#pragma once

#include <string>
#include <string_view>

namespace ddb::sql {

/// "$key" and what was drawn.
std::string hidden_name(std::string_view name);
/// The text without what was drawn: errors may name a column.
std::string without_drawn(std::string text);
/// Erases a part of internal names from a text that clients will see.
std::string without_mark(std::string text, std::string_view mark);

}  // namespace ddb::sql
