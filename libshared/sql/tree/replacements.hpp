// The changes that passes make to a tree. The tree itself is immutable, so what is known about its nodes holds throughout.
//
//   SELECT a FROM t WHERE ?1 IS NULL OR a = ?1
//
//   changes.replace(disjunction, changes.of(comparison));   the OR gives way to its second operand
//   changes.add_behind(result, build::result(b));           one more result
//   changes.statement();                                    SELECT a, "b" FROM t WHERE a = ?1
//
// Passes that know nothing of each other can share one object, if they use wrap(): it sees the changes below its node, whenever these are made.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "sql/tree/subtree.hpp"

namespace ddb::sql {

/// Borrows the statement. If that has no tree, nothing of it can be changed.
class Replacements {
 public:
  using Pieces = std::vector<Subtree::Piece>;
  using Wrapper = std::function<Subtree(const Subtree&)>;

  explicit Replacements(const ParsedStatement& s) : s_{&s} {}

  // Nodes.

  /// The node, its wrappers and all changes below it give way to the subtree, which gets parentheses if its place needs them.
  void replace(const SyntaxNode& node, Subtree subtree) { replace_by_list(node, {std::move(subtree)}); }
  /// The same for an item of a list or a step of a trigger, which gives way to several.
  void replace_by_list(const SyntaxNode& item, std::vector<Subtree> subtrees);
  /// As replace(), but the wrappers stay, and go around the subtree.
  void substitute(const SyntaxNode& node, Subtree subtree) { change(node).instead = std::vector{std::move(subtree)}; }
  /// The node gives way to what the function makes of it. Later wrappers go around earlier ones.
  void wrap(const SyntaxNode& node, Wrapper wrapper);
  /// Takes a clause out of its query or change, with its keywords.
  void remove(const SyntaxNode& clause);
  /// Adds an item behind one of a list, a step behind one of a trigger, or a clause behind another.
  void add_behind(const SyntaxNode& node, Subtree subtree);
  /// Adds an item before one of a list, a step before one of a trigger, or an arm of UNION ALL before the first.
  void add_before(const SyntaxNode& node, Subtree subtree);
  /// Gives an alias to a result or a source that has none. A second one is ignored.
  void add_alias(const SyntaxNode& node, std::string_view alias);
  /// Gives a function that has a name without quotes another one.
  void rename_function(const SyntaxNode& call, std::string name) { respell(call.token, {.text = std::move(name)}); }
  /// Makes the condition the last term of the WHERE of a SELECT that has a FROM, or else the first.
  void add_condition(const SyntaxNode& select, Subtree condition, bool is_first = false);

  // The tokens of a node, which are its names and keywords. The caller keeps to the grammar.

  /// The token gives way to another of the same role. Without a tree it stays.
  void respell(size_t token, Subtree::Piece other);
  /// The same for a name, which gets quotes.
  void rename(size_t token, std::string_view name);
  /// The tokens and whole children of the node within the span give way to the pieces.
  void splice(const SyntaxNode& node, TokenSpan span, Pieces pieces = {});
  /// Adds a clause, with its keywords, before a token of a query or a change, or at its end.
  void add_clause(const SyntaxNode& node, size_t token, Subtree clause);
  /// Puts the name of a schema before that of a table which has none.
  void qualify(const SyntaxNode& table, std::string_view schema);

  /// Takes the changes of others, which must be of other nodes.
  void merge(Replacements other);

  bool empty() const { return changes_.empty(); }
  /// True if the node itself is replaced or removed.
  bool replaces(const SyntaxNode& node) const;
  /// The node with the changes so far, or the one subtree that replaces it.
  Subtree of(const SyntaxNode& node) const;
  /// The same of each.
  std::vector<Subtree> of(const std::vector<const SyntaxNode*>& nodes) const;
  /// The statement with all changes.
  StatementPtr statement() const { return empty() ? owned_copy(*s_) : lay_out(whole(), s_); }
  /// Only the text of that statement, which takes far less memory.
  std::string text() const { return empty() ? std::string{s_->text} : print(whole(), s_); }
  /// Where an offset of that statement's text is in the original.
  size_t written_offset(size_t offset) const;

 private:
  struct Splice {
    TokenSpan span;
    Pieces pieces;
  };
  struct Change {
    std::optional<std::vector<Subtree>> instead{};
    std::vector<Wrapper> wrappers{};
    std::vector<Splice> splices{};
    bool has_alias = false;
  };
  /// A changed child, and the first subtree in its place.
  using ChangedChild = std::pair<const SyntaxNode*, Subtree>;

  Change& change(const SyntaxNode& node);
  const Change* find(const SyntaxNode& node) const;
  /// It borrows this object, which must not change meanwhile.
  Subtree whole() const { return first_of(*s_->tree().root(), true); }
  /// `defers`: the rows of VALUES are made only when they are laid out.
  Subtree first_of(const SyntaxNode& node, bool defers = false) const;
  Subtree rebuilt(const SyntaxNode& node, const std::vector<ChangedChild>& children) const;
  Splice splice_of(const SyntaxNode& child, const Subtree& changed) const;
  std::string_view gap_before(size_t token) const;

  const ParsedStatement* s_;
  std::map<const SyntaxNode*, Change> changes_;  // its order decides nothing
  std::set<const SyntaxNode*> affected_;         // the changed nodes and all above them; the same
};

}  // namespace ddb::sql
