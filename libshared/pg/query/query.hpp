// Translates queries and changes from PostgreSQL's dialect into SQLite's: binds, rewrites and prints them. ../README.md follows one.
//
// TY2. Every part of a tree is read, and every value has a type, or the statement is refused. Nothing that PostgreSQL has an answer for is passed on
//      to mean what it does in SQLite.
#pragma once

#include <cstdint>
#include <expected>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "env/kv.hpp"
#include "pg/parse/tree.hpp"
#include "pg/query/bind/context.hpp"
#include "pg/query/print/printer.hpp"
#include "pg/query/tree/refusal.hpp"
#include "pg/query/tree/steps.hpp"
#include "sql/parse/head.hpp"
#include "sql/parse/statement_options.hpp"

namespace ddb::pg::queries {

/// How PostgreSQL's EXPLAIN shows the rows that SQLite's gives. none: as they are, or it is another statement.
enum class PlanFormat : uint8_t { none, lines, json, json_of_run };

struct Written {
  /// What a tree tells of its statement.
  struct Head {
    sql::StatementKind kind = sql::StatementKind::select;
    std::string changed = {};  // the stored name of its table
    bool upserts = false;      // and may have several rows
  };

  std::string sql;
  sql::StatementPtr parsed = {};        // `sql` as it was printed, with its tree; nullptr: the session has to parse it
  std::vector<NamedKind> columns = {};  // that it returns; of an unknown type where only their values tell one
  /// By number from 1, as far as anything tells them. Those of type numeric are bound as text.
  std::map<size_t, uint32_t> parameters = {};
  size_t parameter_count = 0;                             // the highest number in `sql`, if that was printed
  bool parameters_ascend = false;                         // they are known to come once each, from ?1 on
  std::optional<Head> head = {};                          // nullopt: only the parser can tell it from `sql`
  std::shared_ptr<const sql::ViewPaths> view_paths = {};  // for sql::StatementOptions; nullptr: it changes no view
  sql::StatementEffects effects = {};
  /// Of a view: the columns that each * stands for, in PostgreSQL's words, by the offset of its node.
  std::map<size_t, std::string> stars = {};
  bool is_call = false;     // CALL: it has no rows if `columns` is empty
  bool may_commit = false;  // its procedure may end the transaction
  PlanFormat plan_format = PlanFormat::none;
  bool gives_keys = false;  // for sql::StatementOptions
  bool by_tree = true;      // else SQLite reads it as the client wrote it

  env::LockMode lock_mode = env::LockMode::none;  // the strongest of FOR UPDATE and its weaker forms
  bool locks_what_it_reads = true;                // false: only the rows that are chosen for `locking`
  bool minds_locks = false;                       // it says SKIP LOCKED or NOWAIT
  std::vector<std::string> locked = {};           // the stored tables and views that those apply to
  ViewLocks view_locks = {};                      // of the views that it reads, which count for `lock_mode`
  std::vector<LockingQuery> locking = {};         // those whose rows can be chosen first, inner ones before outer ones
  std::shared_ptr<const Select> tree = {};        // as rewritten, if there are any or Context::keeps_tree

  std::vector<WithPart> modifying_ctes = {};  // empty: no part of its WITH changes rows
  std::vector<PrintedPart> parts = {};        // one for each of them
  sql::PrintedStatement rest = {};            // the statement behind those
  std::string as_of = {};                     // a space and the AS OF SYSTEM TIME that `sql` ends with

  std::shared_ptr<const MergePlan> merge = {};  // of MERGE, whose query is `sql`
  std::shared_ptr<const CallPlan> calls = {};   // another way to run `sql`, in which its functions can change the schema

  /// Makes `sql`, `parts` and `rest` those of a changed `tree`.
  void print_again();
  /// Returns the statement that runs once the rows of `locking` are chosen.
  Written with_slots(const Slots& slots) const;
};

/// Of SELECT, VALUES, INSERT, UPDATE, DELETE, MERGE and CALL. `size`: of its text, which bounds the work (54001). Any thread.
std::expected<Written, Refusal> write_statement(const Node& statement, size_t size, const Context& context);

}  // namespace ddb::pg::queries
