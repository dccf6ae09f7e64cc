// The tree of a statement or expression in SQLite's dialect. Its nodes are spans of tokens, so each keeps the text that a client wrote.
//
// The parser knows all queries and changes, and the queries and expressions within CREATE VIEW, TRIGGER and TABLE. It accepts more than
// SQLite, which still decides what is valid. Anything else has an empty tree, and runs without rewrites.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <vector>

#include "sql/parse/head.hpp"

namespace ddb::sql {

/// Each line names the children in their order, and then what SyntaxNode::token is. The span of a clause lacks its keywords.
enum class NodeKind : uint8_t {
  definition,    // [names], and its queries, changes and expressions
  change,        // [with], target, and its clauses; the verb
  query,         // [with], a select or values for each arm, [order_by], [limit]
  select,        // results, [from], [where], [group_by], [having], windows
  values,        // rows
  with,          // common_tables; the span has the keyword
  common_table,  // [names], query; its name
  names,         // a name for each
  name,
  target,   // the name of the changed table
  results,  // a result or star for each; also of RETURNING
  result,   // an expression; its alias
  star,
  from,         // sources, with a join between each two
  join,         // a comma, or the keywords
  source,       // a table, table_call, subquery or nested_join, and [on or names]; its alias
  table,        // the name without its schema
  table_call,   // arguments; the same
  nested_join,  // from
  on,           // an expression
  where,        // an expression; also of FILTER and ON CONFLICT
  having,       // an expression
  group_by,     // expressions
  window,       // [name], expressions and [order_by]
  order_by,     // sort_terms; also the key of ON CONFLICT
  sort_term,    // an expression
  limit,        // one expression or two, as they are written; the comma or OFFSET between them
  assignment,   // [names], an expression

  // Expressions.
  literal,      // also a parameter
  column,       // the name without its qualifiers
  call,         // arguments, [order_by], [where], [window]; the name
  cast,         // an expression
  cases,        // [operand], and conditions and outcomes
  outcome,      // the expression behind THEN or ELSE
  parentheses,  // an expression
  row,          // expressions; also the list of IN
  subquery,     // query
  exists,       // subquery

  // Operators. Their token is their word without any NOT before it.
  unary,        // an expression
  binary,       // two expressions, and that of ESCAPE
  collate,      // an expression
  null_test,    // an expression, before ISNULL, NOTNULL or NOT NULL
  between,      // three expressions
  in,           // an expression, and a row, subquery, table or table_call
  conjunction,  // all operands of AND in a row
  disjunction,  // the same of OR
};

/// How strongly an operator binds.
enum class Precedence : uint8_t {
  none,
  ors,
  ands,
  nots,
  equality,
  order,
  bits,
  sums,
  products,
  concatenation,
  collation,
  sign,
  atom
};

/// Passes recurse over trees. SQLite refuses an expression of half this height.
constexpr uint16_t tree_height_max = 2100;

struct SyntaxNode {
  static constexpr size_t no_token = SIZE_MAX;

  NodeKind kind = NodeKind::literal;
  Precedence loosest = Precedence::atom;  // of all its operators outside parentheses, calls and CASE
  bool keeps_left = false;                // of a join: LEFT or FULL
  bool keeps_right = false;               // of a join: RIGHT or FULL
  bool is_natural = false;                // of a join
  bool is_cross = false;                  // of a join: it says CROSS
  uint16_t height = 1;                    // up to one more than tree_height_max
  TokenSpan span = {};
  size_t token = no_token;
  const SyntaxNode* parent = nullptr;
  std::vector<const SyntaxNode*> children = {};
  const SyntaxNode* common_table = nullptr;  // of a table: the part of a WITH that its name means

  /// The node without its place in a statement.
  SyntaxNode shape() const { return {kind, loosest, keeps_left, keeps_right, is_natural, is_cross}; }
  /// Becomes the parent of one of its children.
  void adopt(SyntaxNode& child);

  bool is(NodeKind wanted) const { return kind == wanted; }
  bool is_expression() const { return kind >= NodeKind::literal; }
  /// It reads a table, a view, a part of a WITH or a table-valued function by its name.
  bool is_relation() const { return kind == NodeKind::table || kind == NodeKind::table_call; }
  const SyntaxNode& operator[](size_t place) const { return *children[place]; }
  /// The first one of this kind; nullptr: there is none.
  const SyntaxNode* child(NodeKind wanted) const;
  /// The span of that child, or an empty one.
  TokenSpan span_of(NodeKind wanted) const;
  /// The expression within its parentheses.
  const SyntaxNode& unwrapped() const;
  /// The nearest node around an expression that is none itself, or else the root.
  const SyntaxNode& clause() const;
  /// True if that is WHERE, ON or HAVING.
  bool is_in_condition() const;
  /// Of an operator: NOT stands before its word.
  bool is_negated() const { return token > children.front()->span.last; }
  /// The operands of a conjunction or disjunction, unwrapped and flattened. Another expression is its only operand.
  std::vector<const SyntaxNode*> operands(NodeKind connective) const;
};

/// Get it from ParsedStatement::tree(). Parsing takes linear time, and gives up beyond 1000 levels of nesting, as many operators in a row other than AND and OR,
/// or tree_height_max.
class SyntaxTree {
 public:
  explicit SyntaxTree(const ParsedStatement& s);
  /// Takes nodes that were built, and not parsed (../tree/subtree.hpp).
  SyntaxTree(const ParsedStatement& s, std::deque<SyntaxNode> nodes);
  SyntaxTree(const SyntaxTree&) = delete;
  SyntaxTree& operator=(const SyntaxTree&) = delete;

  /// nullptr: the parser does not know the statement.
  const SyntaxNode* root() const { return nodes_.empty() ? nullptr : &nodes_.back(); }
  /// Each node comes after its children.
  const std::deque<SyntaxNode>& nodes() const { return nodes_; }
  /// The innermost node that has this token; nullptr: none has.
  const SyntaxNode* at(size_t token) const { return token < owners_.size() ? owners_[token] : nullptr; }
  /// The expression with exactly this span; nullptr: there is none.
  const SyntaxNode* expression(TokenSpan span) const;
  /// The part of a WITH that the name at this token reads, by SQLite's scopes; nullptr: it means something else.
  const SyntaxNode* common_table_at(size_t token) const;
  /// True if a node within the span passes the test. Without a tree, any span that is not empty may have one.
  bool may_have(TokenSpan span, const std::function<bool(const SyntaxNode&)>& test) const;

 private:
  std::deque<SyntaxNode> nodes_;
  std::vector<const SyntaxNode*> owners_;  // what at() returns
};

/// The token by which columns name a source: its alias, or else its table's name. no_token: it has neither.
size_t label_of(const SyntaxNode& source);
/// The token that names the source of a column or a star. no_token: it has none, or is another node.
size_t qualifier_of(const SyntaxNode& node);
/// The join before a source; nullptr: it is the first of its FROM.
const SyntaxNode* join_of(const SyntaxNode& source);

}  // namespace ddb::sql
