// The SELECTs and changes of a statement, each with its clauses and with the relations that the names in its FROM mean.
#pragma once

#include <deque>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "sql/parse/schema.hpp"
#include "sql/parse/syntax_tree.hpp"

struct sqlite3;

namespace ddb::sql {

/// What the names in FROM can mean.
struct VisibleRelations {
  const Schema& schema;
  std::function<bool(std::string_view)> is_temporary{};  // empty: there are no temporary tables or views
  sqlite3* temporary = nullptr;                          // the connection that has those; nullptr: their columns are not known
};

struct Block;

/// An item of FROM, or the target of a change. At most one of `table`, `view`, `query` and `nested` is set.
struct Source {
  const Block* block = nullptr;      // whose FROM it is in
  const SyntaxNode* item = nullptr;  // without its alias
  std::string label{};               // the alias, or else the name; may be empty
  const Table* table = nullptr;      // never a full-text table
  const View* view = nullptr;
  const Block* query = nullptr;    // a subquery, or a part of WITH that nothing else reads, if that is one SELECT
  const Block* nested = nullptr;   // a join in parentheses
  const SyntaxNode* on = nullptr;  // the condition
  bool has_alias = false;
  bool is_list = false;   // a function that makes untyped rows of its arguments alone
  bool optional = false;  // an outer join may put NULLs in its place
  bool pinned = false;    // SQLite will not make it the outermost loop

  bool is_function() const { return item->is(NodeKind::table_call); }
  /// The query of a subquery or of a part of WITH, whatever its form; nullptr: the source is something else.
  const SyntaxNode* query_node() const {
    return (item->common_table != nullptr ? item->common_table : item)->child(NodeKind::query);
  }
};

struct SortTerm {
  const SyntaxNode* expression = nullptr;  // its parent is the whole term
  bool descending = false;
  bool nulls_high = false;  // ASC NULLS LAST or DESC NULLS FIRST
};

/// One SELECT, change, RETURNING or join in parentheses. A clause that it lacks is nullptr.
struct Block {
  const SyntaxNode* node = nullptr;
  TokenSpan whole{};                                      // with its own ORDER BY and LIMIT, and without WITH
  const SyntaxNode *from = nullptr, *group_by = nullptr;  // these are the clauses
  const SyntaxNode *where = nullptr, *having = nullptr, *limit = nullptr, *offset = nullptr;  // and these their expressions
  std::deque<Source> sources{};
  std::vector<SortTerm> order{};
  const Source* reader = nullptr;  // whose `query` it is
  bool distinct = false;
  bool compound = false;        // an arm of UNION or the like: it has no order or limit of its own
  bool merges_columns = false;  // by USING or NATURAL
  bool has_right_join = false;  // or a full one

  /// Of a SELECT: its children are results and stars.
  const SyntaxNode& results() const { return (*node)[0]; }
  /// Of the first result of a SELECT; nullptr: that is a star.
  const SyntaxNode* first_expression() const { return results()[0].is(NodeKind::result) ? &results()[0][0] : nullptr; }
  /// From FROM to the end of WHERE, in a SELECT that has sources.
  TokenSpan rows() const { return {from->span.first, (where != nullptr ? where : from)->span.last}; }
  /// The expressions of WHERE and of each ON.
  std::vector<const SyntaxNode*> conditions() const;
  /// The clauses of a SELECT that come after FROM and WHERE have chosen its rows, without LIMIT.
  std::vector<const SyntaxNode*> later_clauses() const;
};

inline bool is_rowid_name(std::string_view name) {
  return same_name(name, "rowid") || same_name(name, "_rowid_") || same_name(name, "oid");
}

/// True if USING or NATURAL joins the source, which is a node, by a column of this name, provided that it has one.
bool joins_by(const ParsedStatement& s, const SyntaxNode& source, std::string_view name);

/// True if the node, a table or a target, means a temporary table or view.
bool names_temporary(const ParsedStatement& s, const SyntaxNode& relation, const VisibleRelations& names);
/// True if the node, a table or a target, can mean only a table or view of the schema.
bool names_stored(const ParsedStatement& s, const SyntaxNode& relation, const VisibleRelations& names);

/// Borrows its arguments.
class QueryBlocks {
 public:
  QueryBlocks(const ParsedStatement& s, const VisibleRelations& names);
  QueryBlocks(const QueryBlocks&) = delete;
  QueryBlocks& operator=(const QueryBlocks&) = delete;

  /// The SELECTs, from right to left. So each comes before those that contain it.
  const std::deque<Block>& selects() const { return selects_; }
  /// Of a select, of a change, or of the results of a change.
  const Block& of(const SyntaxNode& owner) const { return *by_node_.at(&owner); }
  /// The SELECT that is the whole query, which may stand in a subquery; nullptr: it is a compound, VALUES, has a WITH, or is no query.
  const Block* only_select(const SyntaxNode& query) const;

 private:
  Block& add_block(std::deque<Block>& to, const SyntaxNode& node);
  void add_select(const SyntaxNode& select);
  void add_change(const SyntaxNode& change);
  void add_sources(const SyntaxNode& from, Block& block);
  Source& add_source(const SyntaxNode& item, size_t alias, Block& block);
  void link(Source& source);

  const ParsedStatement& s_;
  const VisibleRelations& names_;
  std::deque<Block> selects_;
  std::deque<Block> others_;
  std::map<const SyntaxNode*, Block*> by_node_;  // never iterated
  std::map<const SyntaxNode*, size_t> reads_;    // of each part of WITH; never iterated
};

}  // namespace ddb::sql
