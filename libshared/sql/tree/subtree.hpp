// A part of a tree that a pass is making: a node of an existing statement, or a new node over other subtrees.
//
// A pass never writes SQL. It builds subtrees (build.hpp, pattern.hpp), puts them in the place of nodes (replacements.hpp), and gets the
// next statement from lay_out(), which runs neither the lexer nor the parser. Only what goes to SQLite or to another gateway is printed.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "sql/tree/statement_writer.hpp"

namespace ddb::sql {

/// Immutable; a copy takes constant time. It borrows the statements whose nodes it has.
class Subtree {
 public:
  struct Piece;

  /// The node with all that is below it. It is printed as it was written, with its spaces and comments.
  Subtree(const ParsedStatement& s, const SyntaxNode& node) : statement_{&s}, node_{&node} {}
  /// A new node. `shape` gives its kind and flags, and the precedence of its own operator.
  Subtree(const SyntaxNode& shape, std::vector<Piece> pieces);
  /// The node with other pieces, which may keep some of its tokens.
  Subtree(const ParsedStatement& s, const SyntaxNode& node, std::vector<Piece> pieces);
  /// The node as `make` returns it, of the same kind. That is called whenever it is needed, so a long list of such nodes takes little memory.
  static Subtree deferred(const SyntaxNode& node, std::function<Subtree()> make);

  NodeKind kind() const { return node_->kind; }
  bool is(NodeKind wanted) const { return node_->is(wanted); }
  bool is_expression() const { return node_->is_expression(); }
  Precedence loosest() const;
  std::vector<Subtree> children() const;
  /// The same node with one more piece at its start.
  Subtree with_first(Piece piece) const;
  /// How many tokens it has. Subtrees share their parts, so that may be far more than they take in memory.
  size_t size() const;

 private:
  friend class SubtreeLayout;
  struct Built;

  explicit Subtree(std::shared_ptr<const Built> built);

  const ParsedStatement* statement_ = nullptr;  // nullptr: the node is new
  std::shared_ptr<const Built> built_;          // nullptr: it is unchanged
  const SyntaxNode* node_;
};

/// A child of a node, one of its own tokens, or a run of the tokens and whole children that it had.
struct Subtree::Piece {
  std::optional<Subtree> child{};
  TokenKind kind = TokenKind::word;
  std::string text{};
  TokenSpan written{};          // the run, or else the token that `text` stands for, if any
  std::string_view gap = " ";   // the spaces and comments before it
  bool is_named_token = false;  // SyntaxNode::token means it
};

/// The statement whose tree is the subtree. It borrows nothing. `around`: gives it its EXPLAIN, if it has one, and the comments at its end.
StatementPtr lay_out(const Subtree& root, const ParsedStatement* around = nullptr);
/// The offset in `around` of what stands at an offset of lay_out(root, &around). A new token has that of the next old one.
size_t written_offset(const Subtree& root, const ParsedStatement& around, size_t offset);

std::string print(const Subtree& subtree, const ParsedStatement* around = nullptr);
/// The texts before and behind a new node within the subtree. nullopt: the subtree does not have that node exactly once.
std::optional<std::pair<std::string, std::string>> print_around(const Subtree& subtree, const Subtree& hole);

}  // namespace ddb::sql
