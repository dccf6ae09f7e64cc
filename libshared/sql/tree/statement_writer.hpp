// Writes the text, the tokens and the nodes of a statement in one walk, so that neither the lexer nor the parser has to read it.
//
// As in the parser, a node adopts all that was closed since its Start. The caller answers for the shape: it must be the one that
// ../parse/syntax_parser.cpp would give the text.
#pragma once

#include <deque>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "sql/parse/syntax_tree.hpp"

namespace ddb::sql {

/// A statement that owns its text.
using StatementPtr = std::shared_ptr<const ParsedStatement>;

/// Runs the lexer and the parser.
StatementPtr parse_owned(std::string text);
/// Copies the text and the tokens, and shares the tree.
StatementPtr owned_copy(const ParsedStatement& s);

/// Sees each statement that is written with a tree. The unit tests let the parser judge them in this way. Set it before any thread starts.
inline void (*written_statement_observer)(const ParsedStatement&) = nullptr;

class StatementWriter {
 public:
  struct Start {
    size_t token = 0;
    size_t nodes = 0;
  };

  /// Without `makes_tree` it writes only the text.
  explicit StatementWriter(bool makes_tree);

  /// Returns the token's index. It gets a space before it if it would otherwise become one with the last.
  size_t token(TokenKind kind, std::string_view text);
  /// Spaces and comments.
  void gap(std::string_view text) { text_ += text; }
  /// SQL whose tokens are not known. The statement has no tree then.
  void opaque(std::string_view sql) { makes_tree_ = false, text_ += sql; }
  /// Copies the tokens with all that is between them, and the nodes within them that come before `end`, which may be nullptr.
  void copy(const ParsedStatement& s, TokenSpan span, const SyntaxNode* end);

  Start open() const { return {tokens_.size(), orphans_.size()}; }
  /// `shape` has the node's kind, flags and token, and the precedence of its own operator.
  void close(Start start, const SyntaxNode& shape);

  size_t bytes() const { return text_.size(); }
  bool makes_tree() const { return makes_tree_; }
  /// False if it is not to make one, has written opaque SQL, or has a tree that is too high for the parser.
  bool has_tree() const { return makes_tree_ && !nodes_.empty() && nodes_.back().height <= tree_height_max; }
  /// Without a tree, the lexer reads the text.
  StatementPtr statement() &&;
  std::string text() && { return std::move(text_); }

 private:
  void separate_from(char next);
  void adopt(const SyntaxNode& shape, TokenSpan span, size_t token, size_t children);

  bool makes_tree_;
  bool follows_dot_ = false;
  std::string text_;
  std::vector<Token> tokens_;
  std::deque<SyntaxNode> nodes_;
  std::vector<SyntaxNode*> orphans_;  // nodes without a parent yet
};

}  // namespace ddb::sql
