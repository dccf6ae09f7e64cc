// Makes new nodes. An operand gets the parentheses that its operator needs, and a name its quotes.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "sql/tree/subtree.hpp"

namespace ddb::sql::build {

using Subtrees = std::vector<Subtree>;

// Values.

Subtree null();
Subtree integer(int64_t value);
Subtree text(std::string_view value);
Subtree parameter(size_t number);
/// Any other literal, as SQLite spells it.
Subtree literal(TokenKind kind, std::string spelling);
/// `label`: of its source; may be empty.
Subtree column(std::string_view label, std::string_view name);

// Operators. Those that take `symbol` accept SQLite's operators of one token, such as <= and IS.

Subtree prefix(std::string_view symbol, Subtree operand);
Subtree infix(Subtree left, std::string_view symbol, Subtree right);
Subtree between(Subtree value, Subtree low, Subtree high);
/// `list`: a row or a subquery.
Subtree in(Subtree value, Subtree list);
/// `name` may be empty, and then this is the operand.
Subtree collate(Subtree operand, std::string_view name);
/// AND and OR. Both need an operand, and are that operand if it is the only one.
Subtree all_of(Subtrees operands);
Subtree any_of(Subtrees operands);
Subtree parentheses(Subtree expression);
/// The expression as an operand of a node of this kind.
Subtree as_operand(Subtree expression, NodeKind of);

Subtree row(Subtrees values);
Subtree call(std::string_view function, Subtrees arguments);
/// function(*).
Subtree call_on_rows(std::string_view function);
/// CASE WHEN condition THEN outcome END.
Subtree case_when(Subtree condition, Subtree outcome);
Subtree subquery(Subtree query);
Subtree exists(Subtree query);

// Queries.

Subtree star();
/// `alias` may be empty, here and in source().
Subtree result(Subtree expression, std::string_view alias = {});
Subtree table(std::string_view name);
/// `item`: a table, a call of a table-valued function or a subquery.
Subtree source(Subtree item, std::string_view alias = {});
/// The FROM clause with one source.
Subtree from(Subtree item, std::string_view alias = {});
/// `nulls_last` adds NULLS LAST.
Subtree sort_term(Subtree expression, bool descending, bool nulls_last = false);
/// A where, having or group_by over these expressions.
Subtree clause(NodeKind kind, Subtrees expressions);
/// The keywords before such a clause.
std::vector<Subtree::Piece> keywords_of(NodeKind clause);

/// A query of one SELECT. An expression may stand for a result or a sort term.
struct Select {
  std::optional<Subtree> with{};
  Subtrees results{};
  std::optional<Subtree> from{};
  std::optional<Subtree> where{};
  Subtrees group_by{};
  std::optional<Subtree> having{};
  Subtrees order_by{};
  std::optional<Subtree> limit{};
  std::optional<Subtree> offset{};
};
Subtree query(Select select);

}  // namespace ddb::sql::build
