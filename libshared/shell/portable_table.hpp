// Adapts a table for stock SQLite: removes definitions that use ddb's functions or collations, and keeps the values.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "sql/parse/schema.hpp"

namespace ddb::shell {

struct PortableTable {
  /// A generated column that SQLite cannot compute is an ordinary one; such a CHECK, COLLATE or index is left out. Only `sql`, `columns`
  /// and `indexes` are changed, so it cannot decode stored rows.
  sql::Table table;
  /// What is left out, in the definition's own words.
  std::vector<std::string> lost;
};

/// Of a DEFAULT that SQLite cannot compute. It takes such a table, and refuses the statements that may need the value: also each REPLACE.
enum class Defaults : uint8_t { kept, left_out };

/// Asks the SQLite library that this program is linked with.
PortableTable portable_table(const sql::Table& table, Defaults defaults);

/// CREATE TABLE of the table or of its stage, in which its STORED generated columns are ordinary ones. SQLite stores the rows of both alike.
std::string without_stored_expressions(const sql::Table& table, std::string_view create);
/// The table with this text, for copying those values instead of computing them. As above, it cannot decode stored rows.
sql::Table with_stored_values(sql::Table table);

}  // namespace ddb::shell
