// Comparisons with a COLLATE that SQLite does not tell a virtual table of (BI4).
#pragma once

#include "sql/tree/replacements.hpp"

namespace ddb::sql {

/// For an IN, SQLite reports the collation of its left side only, so a read table would leave out rows that match under the right side's.
/// "+(a IN (SELECT b COLLATE NOCASE ...))" hides such an IN from the table. "a = 'x' COLLATE NOCASE AND 1 OR ..." keeps SQLite from making one.
void keep_explicit_collations(const ParsedStatement& s, Replacements& changes);

}  // namespace ddb::sql
