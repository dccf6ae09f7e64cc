// The changes that one pass makes to a tree. The tree itself is immutable, so what is known about its nodes holds throughout the pass.
//
//   SELECT a FROM t WHERE ?1 IS NULL OR a = ?1
//
//   changes.replace(disjunction, changes.of(comparison));   the OR gives way to its second operand
//   changes.add_behind(result, build::result(b));           one more result
//   changes.statement();                                    SELECT a, "b" FROM t WHERE a = ?1
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "sql/tree/subtree.hpp"

namespace ddb::sql {

/// Borrows the statement, which must have a tree.
class Replacements {
 public:
  explicit Replacements(const ParsedStatement& s) : s_{&s} {}

  /// The node and all changes below it give way to the subtree, which gets parentheses if its place needs them.
  void replace(const SyntaxNode& node, Subtree subtree) { replace_by_list(node, {std::move(subtree)}); }
  /// The same for an item of a list, which gives way to several.
  void replace_by_list(const SyntaxNode& item, std::vector<Subtree> subtrees);
  /// Takes a clause out of its SELECT, with its keywords.
  void remove(const SyntaxNode& clause) { replace_by_list(clause, {}); }
  /// Adds an item behind one of a list, or a clause behind one of a SELECT.
  void add_behind(const SyntaxNode& node, Subtree subtree);
  /// Gives an alias to a result or a source that has none.
  void add_alias(const SyntaxNode& node, std::string alias);
  /// Gives a function that has a name without quotes another one.
  void rename_function(const SyntaxNode& call, std::string name);
  /// Makes the condition the last term of the WHERE of a SELECT that has a FROM, or else the first.
  void add_condition(const SyntaxNode& select, Subtree condition, bool is_first = false);
  /// Takes the changes of others, which must be of other nodes.
  void merge(Replacements other);

  bool empty() const { return changes_.empty(); }
  /// True if the node itself is replaced or removed.
  bool replaces(const SyntaxNode& node) const;
  /// The node with the changes so far, or the one subtree that replaces it.
  Subtree of(const SyntaxNode& node) const;
  /// The statement with all changes.
  StatementPtr statement() const { return lay_out(of(*s_->tree().root()), s_); }

 private:
  struct Change {
    std::optional<std::vector<Subtree>> instead{};
    std::vector<Subtree> behind{};
    std::string alias{};
    std::string function{};
  };

  Change& change(const SyntaxNode& node);
  const Change* find(const SyntaxNode& node) const;
  void add_child(const SyntaxNode& child, std::vector<Subtree::Piece>& pieces) const;
  std::string_view gap_before(size_t token) const;

  const ParsedStatement* s_;
  std::map<const SyntaxNode*, Change> changes_;  // its order decides nothing
  std::set<const SyntaxNode*> affected_;         // the changed nodes and all above them; the same
};

}  // namespace ddb::sql
