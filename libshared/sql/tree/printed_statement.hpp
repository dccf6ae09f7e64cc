// The text of a statement, with its tree until drop_tree().
#pragma once

#include <string>
#include <utility>

#include "sql/tree/statement_writer.hpp"

namespace ddb::sql {

/// For plans that last: a tree takes twenty times the memory of its text. Not thread-safe.
class PrintedStatement {
 public:
  PrintedStatement() = default;
  explicit PrintedStatement(StatementPtr parsed) : text_{parsed->text}, parsed_{std::move(parsed)} {}

  const std::string& text() const { return text_; }
  bool empty() const { return text_.empty(); }
  /// Runs the parser if there is no tree.
  StatementPtr parsed() const { return parsed_ ? parsed_ : parse_owned(text_); }
  /// nullptr: it has been dropped.
  const ParsedStatement* kept_tree() const { return parsed_.get(); }
  /// A high tree stays, because passes can build what is too deep for the parser.
  void drop_tree() const {
    const SyntaxNode* const root = parsed_ ? parsed_->tree().root() : nullptr;
    if (root == nullptr || root->height < tree_height_max / 4) parsed_ = nullptr;
  }

 private:
  std::string text_;
  mutable StatementPtr parsed_;
};

}  // namespace ddb::sql
