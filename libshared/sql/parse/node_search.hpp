// Questions to the syntax tree about a span. A statement that lacks a necessary word is not parsed for them. Of one that the parser does
// not know, the answers go by its words, and err towards yes.
#pragma once

#include <cstddef>
#include <functional>
#include <initializer_list>
#include <string>
#include <string_view>
#include <vector>

#include "sql/parse/syntax_tree.hpp"

namespace ddb::sql {

/// Each comes after its children. Without a tree there are none.
std::vector<const SyntaxNode*> nodes_within(const ParsedStatement& s, TokenSpan span);
/// As nodes_within(), but without those inside of the span's subqueries and parts of WITH.
std::vector<const SyntaxNode*> nodes_outside_subqueries(const ParsedStatement& s, TokenSpan span);

/// The nodes of a kind at or below `node`, from left to right. `enters_subqueries`: also those within subqueries.
std::vector<const SyntaxNode*> find_nodes(const SyntaxNode& node, NodeKind kind, bool enters_subqueries = true);
/// True if the node, or one below it, is of this kind. It may be nullptr.
bool has_node(const ParsedStatement& s, const SyntaxNode* node, NodeKind kind);
/// True if the node calls one of these functions, without ORDER BY, FILTER and OVER.
bool is_call_of(const ParsedStatement& s, const SyntaxNode& node, std::initializer_list<std::string_view> names);
/// The expression within its parentheses and COLLATE clauses.
const SyntaxNode& without_collation(const SyntaxNode& expression);
inline bool contains(TokenSpan outer, TokenSpan inner) { return outer.first <= inner.first && inner.last <= outer.last; }

/// True if the span has a node of this kind, with its keyword.
bool may_have(const ParsedStatement& s, TokenSpan span, NodeKind kind);
bool may_have_outer_join(const ParsedStatement& s);

/// The tokens that name called functions, also table-valued ones and the operators LIKE, GLOB, REGEXP and MATCH.
std::vector<size_t> calls_within(const ParsedStatement& s, TokenSpan span);
/// The tokens that name the relations which the span reads or changes.
std::vector<size_t> relations_within(const ParsedStatement& s, TokenSpan span);
/// True if the statement calls this function, or reads it as a table.
bool may_call(const ParsedStatement& s, std::string_view function);
/// True of an INSERT, UPDATE or DELETE of this table.
bool changes_table(std::string_view sql, std::string_view table);

/// Both take a sort_term.
bool is_descending(const ParsedStatement& s, const SyntaxNode& term);
bool has_nulls_last(const ParsedStatement& s, const SyntaxNode& term);

/// Prints an expression for comparison with another: without its spaces, case and quotes, and with `column_text` for each column.
std::string normal_spelling(const ParsedStatement& s, TokenSpan span,
                            const std::function<std::string(const SyntaxNode&)>& column_text);
/// Prints only the keywords and names of any text, so that statements which differ in their values give the same.
std::string without_values(std::string_view sql);

}  // namespace ddb::sql
