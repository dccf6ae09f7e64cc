#include "sql/condition/constraint.hpp"

#include <sqlite3.h>

#include "sql/condition/index_expressions.hpp"
#include "sql/parse/node_search.hpp"
#include "sql/parse/syntax_tree.hpp"

namespace ddb::sql {

MisleadingForms MisleadingForms::of(const ParsedStatement& s, const Schema& schema, const IsTemporary& is_temporary) {
  return {.outer_joins = may_have_outer_join(s),
          .casts = may_have(s, s.all(), NodeKind::cast),
          .unsafe = unsafe_optimizations(s, schema, is_temporary)};
}

std::optional<ConstraintOp> constraint_op(int sqlite_op) {
  switch (sqlite_op) {
    case SQLITE_INDEX_CONSTRAINT_EQ: return ConstraintOp::eq;
    case SQLITE_INDEX_CONSTRAINT_NE: return ConstraintOp::ne;
    case SQLITE_INDEX_CONSTRAINT_LT: return ConstraintOp::lt;
    case SQLITE_INDEX_CONSTRAINT_LE: return ConstraintOp::le;
    case SQLITE_INDEX_CONSTRAINT_GT: return ConstraintOp::gt;
    case SQLITE_INDEX_CONSTRAINT_GE: return ConstraintOp::ge;
    case SQLITE_INDEX_CONSTRAINT_IS: return ConstraintOp::is;
    case SQLITE_INDEX_CONSTRAINT_ISNOT: return ConstraintOp::is_not;
    case SQLITE_INDEX_CONSTRAINT_ISNULL: return ConstraintOp::is_null;
    case SQLITE_INDEX_CONSTRAINT_ISNOTNULL: return ConstraintOp::not_null;
    default: return std::nullopt;
  }
}

bool tells(const sqlite3_index_info* info, int constraint, bool outer_joins) {
  const int op = info->aConstraint[constraint].op;
  const bool offered = op == SQLITE_INDEX_CONSTRAINT_NE || op == SQLITE_INDEX_CONSTRAINT_ISNOT || op == SQLITE_INDEX_CONSTRAINT_ISNOTNULL;
  return info->aConstraint[constraint].usable != 0 && !(outer_joins && offered);
}

uint32_t column_id(const Table& table, int number) {
  constexpr uint32_t no_column = UINT32_MAX - 1;
  if (number < 0) return table.rowid_alias != 0 ? table.rowid_alias : rowid_column;
  const auto at = static_cast<size_t>(number);
  if (at >= table.columns.size() + 2) return expression_id(at - table.columns.size() - 2);
  return at < table.columns.size() ? table.columns[at].id : no_column;
}

}  // namespace ddb::sql
