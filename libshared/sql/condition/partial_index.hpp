// Which queries may read a partial index: SQLite's proof, as far as xBestIndex lets one see it.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "codec/value.hpp"
#include "sql/condition/constraint.hpp"
#include "sql/parse/schema.hpp"

struct sqlite3_index_info;

namespace ddb::sql {

struct SyntaxNode;

/// "column op value", true of every row in the index.
struct PartialTerm {
  ConstraintOp op = ConstraintOp::eq;
  uint32_t column = 0;
  codec::Value value;  // none of is_null and not_null
  bool operator==(const PartialTerm&) const = default;
};

/// The terms whose AND is the WHERE of an index; none: it has all rows. A virtual table sees nothing of conditions that are more than a
/// column compared with a literal. One term on `expression_column` stands for all those, which optimize/rule_partial.cpp proves.
/// nullopt: no query can read the index, for example since its entries may be wrong (Index::knows_generated).
std::optional<std::vector<PartialTerm>> readable_where(const Table& table, const Index& index);
/// The conditions that this one term stands for, as nodes of IndexTrees::where.
std::vector<const SyntaxNode*> hidden_conditions(const Table& table, const Index& index);

/// The constraints that prove that every row wanted fulfils all of these: each is a condition of the query, or says that a column
/// which the query compares with something is not NULL. nullopt: there is no proof. Whoever relies on it has to take the constraints
/// as arguments: else SQLite believes that they need not hold, as those of a LEFT JOIN's ON do not for the table on the left.
std::optional<std::vector<int>> proof(const Table& table, const std::vector<PartialTerm>& terms, sqlite3_index_info* info, MisleadingForms forms);

}  // namespace ddb::sql
