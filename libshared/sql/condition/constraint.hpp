// What SQLite tells xBestIndex about one column, in our words.
#pragma once

#include <cstdint>
#include <optional>

#include "sql/parse/schema.hpp"
#include "sql/rewrite/sqlite_bugs.hpp"

struct sqlite3_index_info;

namespace ddb::sql {

enum class ConstraintOp : uint8_t { eq, ne, lt, le, gt, ge, is, is_not, is_null, not_null, in };

/// What a statement, its views or its triggers may have that misleads SQLite, or makes a constraint mean less than it seems to.
struct MisleadingForms {
  bool outer_joins = true;  // see tells()
  bool casts = true;        // SQLite shows CAST(5 AS INT) as 5, but unlike 5 it equals the text '05'
  Optimizations unsafe = 0;

  static MisleadingForms of(const ParsedStatement& s, const Schema& schema, const IsTemporary& is_temporary = {});
  MisleadingForms operator|(MisleadingForms other) const { return {outer_joins || other.outer_joins, casts || other.casts, unsafe | other.unsafe}; }
  bool operator==(const MisleadingForms&) const = default;
};

/// SQLITE_INDEX_CONSTRAINT_...; a list looks like eq. nullopt: LIKE, LIMIT and others.
std::optional<ConstraintOp> constraint_op(int sqlite_op);

/// Whether a constraint tells of the rows that are wanted. SQLite 3.40 offers <>, IS NOT and NOT NULL of an outer join's ON for the
/// tables on its left, too, whose rows come whatever they are; = and the others it does not.
bool tells(const sqlite3_index_info* info, int constraint, bool outer_joins);

/// The column id behind a column number of the virtual table; the rowid and its alias are one. "$key" and "$row" have none that a
/// column could have; for expressions see index_expressions.hpp.
uint32_t column_id(const Table& table, int number);

}  // namespace ddb::sql
