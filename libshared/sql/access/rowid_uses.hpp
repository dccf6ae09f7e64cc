// How a statement uses the rowids of a table in FROM, whose place a subquery with its policies is about to take (SE13).
#pragma once

#include <cstddef>
#include <set>
#include <string>

#include "sql/parse/schema.hpp"
#include "sql/parse/syntax_tree.hpp"
#include "sql/tree/replacements.hpp"

namespace ddb::sql {

/// The statement and the table must outlive it.
class RowidUses {
 public:
  /// `name`: the token of the table's name.
  RowidUses(const ParsedStatement& s, size_t name, const Table& table);

  /// Those of rowid, _rowid_ and oid that may mean the table's rowid.
  const std::set<std::string>& names() const { return names_; }
  /// Lists the table's columns in place of each star that would show the new ones.
  /// False: columns of these names would change the meaning of the statement all the same.
  bool hide_from_stars(Replacements& changes) const;

 private:
  const ParsedStatement& s_;
  const Table& table_;
  const SyntaxNode& source_;
  const SyntaxNode* reader_ = &source_;  // the SELECT or the change that has it in its FROM
  std::set<std::string> names_;
  bool is_qualified_ = true;  // each use names the table
};

}  // namespace ddb::sql
