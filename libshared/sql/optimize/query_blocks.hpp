// The SELECTs of a statement, cut into their clauses, with the tables that they read.
#pragma once

#include <deque>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "sql/condition/syntax.hpp"
#include "sql/parse/schema.hpp"

namespace ddb::sql::optimize {

struct Block;

/// An item of FROM. At most one of `table`, `view` and `query` is set; with none, nothing is known of its columns.
struct Source {
  const Block* block = nullptr;  // whose FROM it is in
  TokenSpan item = {};           // without its alias
  std::string label = {};        // the alias, or else the name; may be empty
  const Table* table = nullptr;
  const View* view = nullptr;
  const Block* query = nullptr;  // a subquery, or a part of WITH that nothing else reads
  TokenSpan on = {};
  bool has_alias = false;
  bool is_function = false;
  bool is_list = false;   // a function that makes untyped rows of its arguments alone
  bool optional = false;  // an outer join may put NULLs in its place
  bool pinned = false;    // SQLite will not make it the outermost loop
};

struct ResultColumn {
  TokenSpan expression = {};  // or *, or t.*
  std::string name = {};      // the alias, or that of the column; empty: it has neither
  bool has_alias = false;
  bool is_star = false;
};

struct SortTerm {
  TokenSpan whole = {};
  TokenSpan expression = {};
  bool descending = false;
  bool nulls_high = false;  // ASC NULLS LAST or DESC NULLS FIRST
};

/// One SELECT. The spans of clauses are without their keywords, and empty for those that it lacks.
struct Block {
  TokenSpan whole, select_list, from, where, group_by, having, limit, offset;
  std::vector<ResultColumn> results;
  std::deque<Source> sources;
  std::vector<SortTerm> order;
  const Source* reader = nullptr;  // whose `query` it is
  bool distinct = false;
  bool compound = false;        // an arm of UNION or the like: it has no order or limit of its own
  bool merges_columns = false;  // by USING or NATURAL

  /// "FROM ... WHERE ...", of a block that has sources.
  TokenSpan rows() const { return {from.first - 1, where.empty() ? from.last : where.last}; }
  /// WHERE and each ON.
  std::vector<TokenSpan> conditions() const;
};

inline bool is_rowid_name(std::string_view name) {
  return same_name(name, "rowid") || same_name(name, "_rowid_") || same_name(name, "oid");
}

/// What the names in FROM can mean.
struct Names {
  const Schema& schema;
  std::function<bool(std::string_view)> is_temporary;
};

/// Borrows its arguments.
class QueryBlocks {
 public:
  QueryBlocks(const Syntax& s, const Names& names);
  QueryBlocks(const QueryBlocks&) = delete;
  QueryBlocks& operator=(const QueryBlocks&) = delete;

  const Names& names() const { return names_; }
  /// Each comes before those that contain it.
  const std::deque<Block>& all() const { return blocks_; }
  /// The one that fills this span; nullptr: none.
  const Block* find(TokenSpan span) const;
  /// A temporary object or a part of WITH has this name.
  bool is_shadowed(std::string_view name) const { return common_.contains(to_lower(name)) || names_.is_temporary(name); }

 private:
  void add_block(const SyntaxNode& select);
  ResultColumn result_of(const SyntaxNode& result) const;
  SortTerm sort_term_of(const SyntaxNode& term) const;
  void add_sources(const SyntaxNode& from, Block& block) const;
  void bind(const SyntaxNode& node, Source& source) const;
  void link(Source& source);

  const Syntax& s_;
  const Names& names_;
  std::set<std::string> common_;               // the names of all parts of WITH, in lower case
  std::map<const SyntaxNode*, size_t> reads_;  // of each part; never iterated
  std::deque<Block> blocks_;
};

}  // namespace ddb::sql::optimize
