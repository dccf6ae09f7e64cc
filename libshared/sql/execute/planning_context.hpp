// What the planners of queries and of changes share: the connection, and the steps that every statement takes on its way to SQLite.
#pragma once

#include <cstdint>

#include "sql/execute/plan.hpp"
#include "sql/execute/session_options.hpp"
#include "sql/parse/syntax_tree.hpp"
#include "sql/rewrite/rewriter.hpp"
#include "sql/tree/replacements.hpp"
#include "sql/write/stage.hpp"
#include "sql/write/temporary.hpp"

namespace ddb::sql {

/// Who has written a statement. Only the executor may use reserved names.
enum class Author : uint8_t {
  client,
  executor,
  row_change,  // the executor, for one row that it has chosen, and whose triggers it runs itself
};

/// Made for one statement. The planners derive from it privately.
struct PlanningContext {
  /// Returns the plan of `s` that has this main query, without the details of its body.
  SqlResult<Plan> plan_of(const ParsedStatement& s, SqlResult<Query> query, Plan::Body body) const;
  /// Prepares the statement with the changes. Errors: SQLite's, at their place in `s`.
  SqlResult<Query> prepare(const ParsedStatement& s, const Replacements& changes) const;

  /// Returns the changes that read tables need in any statement. `numbered`: they also number the parameters.
  Replacements for_read_tables(const ParsedStatement& s, bool numbered) const;
  /// Prepares a statement that SQLite runs as a whole, in which conditions may also use indexes of tokens.
  SqlResult<Query> prepare_whole(const ParsedStatement& s) const;

  /// Also those of the temporary objects that it names.
  StatementEffects all_effects_of(const ParsedStatement& s) const;
  bool names_temporary(const ParsedStatement& s) const;

  sqlite3* const db_;
  Stages& stages_;
  const Temporary& temporary_;
  const ProgramTriggers& programs_;
  const SessionOptions& options_;
  const Schema& schema_;
  const bool has_decimals_;  // a table has columns of them
  const Author author_;
};

IsTemporary temporary_names(const Temporary& temporary);
SqlError error_at(const ParsedStatement& s, size_t offset, Error error);
/// RT5: the query may stop for this call of a stored function.
bool is_marked_call(const ParsedStatement& s, const SyntaxNode& node);
/// True if the statement itself calls a stored function that is not VOLATILE.
bool has_stable_call(const ParsedStatement& s);

}  // namespace ddb::sql
