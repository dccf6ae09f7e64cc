// Calls of volatile functions, which may have effects or another result each time. SQLite calls them once for a row. Read tables and stages
// would evaluate some expressions twice, so they have to know of these calls (BI6, ST4).
#pragma once

#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "sql/condition/comparison.hpp"
#include "sql/rewrite/loaded_once.hpp"
#include "sql/rewrite/rewriter.hpp"
#include "sql/tree/build.hpp"
#include "sql/tree/replacements.hpp"

struct sqlite3;

namespace ddb::sql {

/// An application has a function of this name that is not deterministic. For all connections of the process, from now on: to take a
/// function for volatile costs only time. Any thread.
void declare_volatile(std::string_view function);

/// The second argument of "$volatile"(column, flags), which is always true. It precedes a comparison of the column with a volatile operand.
struct VolatileMark {
  static constexpr int no_affinity = 1;  // only the column's affinity applies
  static constexpr int joins = 2;        // the operand names columns
  static constexpr int each_row = 4;     // no key can serve the comparison
};

/// Of one statement or definition. Borrows its arguments.
class VolatileCalls {
 public:
  /// `db`: where it will be prepared. An error of that connection is lost.
  VolatileCalls(sqlite3* db, const Schema& schema, const ParsedStatement& s);
  ~VolatileCalls();

  /// The span makes some, itself or by way of views and common tables.
  bool in(TokenSpan span);
  /// What an UPDATE or DELETE of this text must not evaluate twice.
  LoadedOnce loaded_once(const DmlHead& change);
  /// Adds a mark for each column that WHERE or ON compares with a volatile operand. A mark belongs next to its
  /// comparison, so call this before other passes wrap that.
  void mark_comparisons(Replacements& changes);

 private:
  /// A result column or a common table.
  struct Named {
    std::string name;
    const SyntaxNode* node;  // its expression or query
  };
  /// In the order in which they outweigh each other.
  enum class Operand : uint8_t { stable, no_affinity, any_affinity };

  bool is_call(size_t token);
  bool names(TokenSpan span, std::string_view source) const;
  VolatileCalls* view_at(size_t token);
  bool in_common_table(TokenSpan span);
  void find_names();
  Operand result_named(std::string_view name);
  Operand operand(const SyntaxNode& value);
  bool varies(TokenSpan span);
  bool is_correlated(const SyntaxNode& subquery);
  bool has_affinity(const SyntaxNode& value);
  void add_marks(const SyntaxNode& side, const std::vector<const SyntaxNode*>& others, bool seeks, build::Subtrees& marks);
  void add_marks(const SyntaxNode& term, build::Subtrees& marks);
  void mark_terms(const SyntaxNode& condition, Replacements& changes);

  sqlite3* db_;
  const Schema& schema_;
  const ParsedStatement& s_;
  std::vector<Named> results_, common_tables_;
  bool has_names_ = false;
  struct ReadView;
  using Views = std::map<const View*, std::unique_ptr<ReadView>>;
  Views own_views_;
  Views* views_ = &own_views_;                        // shared with the views that are read
  std::map<std::string, bool> calls_;                 // by the function's name
  std::map<std::pair<size_t, size_t>, bool> bodies_;  // what in() has found
  std::map<std::string, Operand> named_;              // what result_named() has found
};

/// A view or trigger with mark_comparisons().
StatementPtr with_volatile_marks(sqlite3* db, const Schema& schema, const ParsedStatement& s);
/// For the name of a result column, which is its text.
std::string without_volatile_marks(std::string text);

}  // namespace ddb::sql
