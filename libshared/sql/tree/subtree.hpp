// A part of a tree that a pass is making: a node of an existing statement, or a new node over other subtrees.
//
// A pass never writes SQL. It builds subtrees (build.hpp), puts them in the place of nodes (replacements.hpp), and gets the next
// statement from lay_out(), which runs neither the lexer nor the parser. Only what goes to SQLite or to another gateway is printed.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "sql/parse/syntax_tree.hpp"

namespace ddb::sql {

/// A statement that owns its text, and has its tree.
using StatementPtr = std::shared_ptr<const ParsedStatement>;

/// Immutable; a copy takes constant time. It borrows the statements whose nodes it has.
class Subtree {
 public:
  struct Piece;

  /// The node with all that is below it. It is printed as it was written, with its spaces and comments.
  Subtree(const ParsedStatement& s, const SyntaxNode& node) : statement_{&s}, node_{&node} {}
  /// A new node. `shape` gives its kind and flags, and the precedence of its own operator.
  Subtree(const SyntaxNode& shape, std::vector<Piece> pieces);

  NodeKind kind() const { return node_->kind; }
  bool is(NodeKind wanted) const { return node_->is(wanted); }
  bool is_expression() const { return node_->is_expression(); }
  Precedence loosest() const { return node_->loosest; }

 private:
  friend class SubtreeLayout;
  struct Built;

  const ParsedStatement* statement_ = nullptr;  // nullptr: the node is new
  std::shared_ptr<const Built> built_;
  const SyntaxNode* node_;
};

/// A child of a new node, or one of its own tokens.
struct Subtree::Piece {
  std::optional<Subtree> child{};
  TokenKind kind = TokenKind::word;
  std::string text{};
  std::string_view gap = " ";   // the spaces and comments before it
  bool is_named_token = false;  // SyntaxNode::token means it
};

StatementPtr parse_owned(std::string text);
/// The statement whose tree is the subtree. It borrows nothing. `explained`: the statement whose EXPLAIN it gets, if that has one.
StatementPtr lay_out(const Subtree& root, const ParsedStatement* explained = nullptr);

std::string print(const Subtree& subtree);
/// The texts before and behind a new node within the subtree. nullopt: the subtree does not have that node exactly once.
std::optional<std::pair<std::string, std::string>> print_around(const Subtree& subtree, const Subtree& hole);

}  // namespace ddb::sql
