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

// Tokens, for patterns and for the changes of a node's own.

/// A keyword, or a name that needs no quotes.
Subtree::Piece word(std::string_view text);
Subtree::Piece quoted(std::string_view name);
Subtree::Piece symbol(std::string_view text);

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
/// +(x), which has the value and the collation of x, but no affinity. SQLite's planner does not look into it.
Subtree opaque(const Subtree& operand);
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
/// The same with a condition and an outcome for each branch. One more at the end is that of ELSE.
Subtree cases(Subtrees branches);
/// `type`: one word.
Subtree cast(Subtree value, std::string_view type);
Subtree subquery(Subtree query);
Subtree exists(Subtree query);

// Queries.

/// `label`: of one source; empty: of all.
Subtree star(std::string_view label = {});
/// `alias` may be empty, here and in source().
Subtree result(Subtree expression, std::string_view alias = {});
/// Expressions may stand for results.
Subtree results(Subtrees items);
/// `schema` may be empty.
Subtree table(std::string_view name, std::string_view schema = {});
/// `item`: a table, a call of a table-valued function or a subquery.
Subtree source(Subtree item, std::string_view alias = {}, bool is_not_indexed = false);
/// The FROM clause with one source.
Subtree from(Subtree item, std::string_view alias = {}, bool is_not_indexed = false);
/// The FROM clause with the sources of one, a comma, and those of another.
Subtree from_both(const Subtree& first, const Subtree& second);
/// The FROM clause with one more source, behind JOIN or LEFT JOIN.
Subtree joined(const Subtree& from_clause, bool keeps_left, Subtree item, std::string_view alias, Subtree condition);
/// The FROM clause with further joins and sources of another.
Subtree continued(const Subtree& from_clause, Subtrees joins_and_sources);
/// `nulls_last` adds NULLS LAST.
Subtree sort_term(Subtree expression, bool descending, bool nulls_last = false);
/// A where, having or group_by over these expressions.
Subtree clause(NodeKind kind, Subtrees expressions);
/// The keywords before such a clause; for results, RETURNING.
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
  std::optional<Subtree> limit{};  // an expression, or the whole clause
  std::optional<Subtree> offset{};
};
Subtree query(Select select);
/// The query of one arm, which is a select or values.
Subtree query_of_arm(Subtree arm);
/// The arm VALUES (...).
Subtree values(Subtrees one_row);

Subtree name(std::string_view unquoted);
/// Without the parentheses, which are tokens of the parent.
Subtree names(const std::vector<std::string>& unquoted);
/// "$1", "$2" and so on, as names of columns.
std::vector<std::string> numbered_names(size_t count);
/// A column without a label for each name.
Subtrees columns(const std::vector<std::string>& unquoted);

enum class Storage : uint8_t { any, materialized, not_materialized };
/// A part of a WITH. `column_names` may be empty.
Subtree common_table(std::string_view table_name, const std::vector<std::string>& column_names, Subtree body,
                     Storage storage = Storage::any);
Subtree with(Subtrees common_tables);
/// The query, which has no WITH, behind this one.
Subtree behind(Subtree with_clause, const Subtree& body);
/// WITH name(columns) AS (body) SELECT * FROM name.
Subtree renamed_columns(std::string_view table_name, const std::vector<std::string>& column_names, Subtree body,
                        Storage storage = Storage::any);

// Changes.

Subtree assignment(const std::vector<std::string>& column_names, Subtree value);

}  // namespace ddb::sql::build
