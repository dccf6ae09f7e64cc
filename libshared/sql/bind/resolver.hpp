// Finds what the names of a statement in SQLite's dialect mean. README.md has an example, and says when an answer is certain.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "sql/bind/scopes.hpp"
#include "sql/bind/source_columns.hpp"

namespace ddb::sql {

/// What a name, or the position of a result, stands for. If neither `column` nor `expression` is set, that is not known.
struct Meaning {
  const SyntaxNode* select = nullptr;  // or the change, to which it belongs; nullptr: not known
  std::optional<SourceColumn> column{};
  const SyntaxNode* expression = nullptr;  // of a result
};

/// Its answers hold for a statement that SQLite accepts. It works only when it is asked. Borrows its arguments. Not thread-safe.
class Resolver {
 public:
  /// `outer`: as SourceColumns takes it.
  Resolver(const ParsedStatement& s, const VisibleRelations& names, SourceColumns* outer = nullptr)
      : s_{s}, names_{names}, columns_{s, *this, outer} {}

  const ParsedStatement& statement() const { return s_; }
  const VisibleRelations& relations() const { return names_; }
  const QueryBlocks& blocks();
  const Block& block_of(const SyntaxNode& owner) { return blocks().of(owner); }
  SourceColumns& columns() { return columns_; }

  // These answers are certain. Where a name may mean something else, there is none.

  Meaning resolve_name(const SyntaxNode& column);
  /// nullopt: the node is neither a column, nor a position in GROUP BY or ORDER BY.
  std::optional<Meaning> resolve(const SyntaxNode& node);
  /// What the name means without a qualifier among the block's own sources, as in USING.
  std::optional<SourceColumn> column_in(const Block& block, std::string_view name);
  std::optional<std::vector<SourceColumn>> columns_of(const Source& source);
  /// What * or t.* in a SELECT stands for.
  std::optional<std::vector<SourceColumn>> expand(const SyntaxNode& star);
  /// The results of a SELECT, with stars expanded. Empty: they are not known.
  std::vector<Meaning> outputs_of(const SyntaxNode& select);
  /// One of those, from 0. It may be known although later ones are not.
  Meaning output_at(const SyntaxNode& select, size_t position);
  /// True if the node needs no row from outside, nor do the parts of WITH that it reads.
  bool is_closed(const SyntaxNode& node);
  /// True if no SELECT within `around` has a source or a result that the column means.
  bool is_free_in(const SyntaxNode& column, const SyntaxNode& around);

  // These are the best guesses, for callers to whom a wrong one does no harm.

  std::optional<SourceColumn> likely_column(const SyntaxNode& column);
  /// That column's source, or else the nearest one whose columns are not all known; nullptr: there is none.
  const Source* likely_source(const SyntaxNode& column);
  /// They say themselves whether they are exact.
  ComparisonTraits traits_of_name(const SyntaxNode& column);

  /// The qualifier of a column or a star; empty: it has none.
  std::string label_in(const SyntaxNode& node) const;

 private:
  struct Name {
    std::string schema, label, column;
  };
  /// The search for a name in one or more places. With neither a meaning nor a doubt, it is certainly not there.
  struct Search {
    Meaning found{};
    const Source* doubtful = nullptr;  // the first source that may have the name without listing it
    bool is_certain = true;

    bool has_meaning() const { return found.column || found.expression != nullptr; }
  };

  Name name_in(const SyntaxNode& column) const;
  Search search(const SyntaxNode& column, const SyntaxNode* within = nullptr);
  Search search_scope(const EnclosingScope& scope, const SyntaxNode& column, const Name& name);
  Search search_results(const SyntaxNode& select, const std::string& name);
  Search search_sources(const Block& block, const Name& name);
  Search search_source(const Source& source, const Name& name);
  std::optional<Meaning> resolve_position(const SyntaxNode& literal);

  const ParsedStatement& s_;
  const VisibleRelations& names_;
  std::optional<QueryBlocks> blocks_;
  SourceColumns columns_;
  std::map<const SyntaxNode*, bool> closed_;  // never iterated
};

}  // namespace ddb::sql
