// WITH: the parts that are visible, recursion, and the order of parts that change rows.
#pragma once

#include <algorithm>
#include <cstddef>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "pg/query/query.hpp"
#include "pg/query/scope.hpp"
#include "pg/query/select.hpp"
#include "pg/query/writer_names.hpp"

namespace ddb::pg::queries {

/// A part of WITH.
struct Common {
  std::string name;
  std::string sql_name;
  std::vector<Column> columns;  // their SQL has no alias yet
  size_t reads = 0;
  std::vector<const sql::Table*> tables = {};  // that it reads, as SourceWriter::tables_read()
  std::string definition = {};                 // "name AS (...)"
  bool changes = false;                        // it is INSERT, UPDATE or DELETE
};

class WithWriter {
 public:
  explicit WithWriter(Writers& all);

  /// Returns "WITH ... ", and makes its parts visible; empty for an absent clause.
  std::string with(const Node& clause, Scope* outer);
  /// Returns Written::modifying_ctes. Call it after the whole statement.
  std::vector<WithPart> modifying_ctes() const;
  /// Returns a WITH of all visible parts, for a query that has to run by itself.
  std::string visible_definitions() const;
  /// Finds the innermost visible part of this name, and counts the use. nullptr: there is none. Valid until the next with().
  const Common* use_part(std::string_view name);
  /// Returns the sum of those counts.
  size_t count_uses() const;
  /// What is being written reads this table, view or part, as SQLite's words name it.
  void note_read(std::string name);
  /// How many parts are visible. At the end of a query, hide_from() gets the number from before its WITH.
  size_t visible() const { return commons_.size(); }
  void hide_from(size_t count) { commons_.resize(count); }
  /// True if a visible part changes rows.
  bool has_change() const { return std::ranges::any_of(commons_, &Common::changes); }
  /// The part that is being written changes this table.
  void note_change(std::string table) { changed_ = std::move(table); }

 private:
  struct ReadBy {
    WithPart part;
    bool draws = false;
    std::set<std::string> names = {};
  };

  Select common_query(const Node& node, Common& common, Scope* outer, bool recursive);
  Select with_distinct_steps(const Node& node, const Common& common, Select start, Select step, Scope* outer);

  const Context& context_;
  Conversions& conversions_;
  ComplexityLimits& limits_;
  Aliases& aliases_;
  QueryWriter& queries_;
  SelectWriter& selects_;
  SourceWriter& sources_;
  ChangeWriter& changes_;
  ReturningWriter& returning_;
  VolatilityGuard& volatility_;

  std::vector<Common> commons_;  // that are visible, inner ones last
  std::set<std::string> common_names_;
  std::vector<ReadBy> with_parts_;    // of a WITH that changes rows
  std::set<std::string> names_read_;  // relations and parts of WITH in SQLite's words, since the last of those
  std::string changed_;               // the table of the last change, the same way
  bool records_reads_ = false;
};

}  // namespace ddb::pg::queries
