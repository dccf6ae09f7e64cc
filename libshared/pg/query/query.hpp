// Queries and changes in PostgreSQL's dialect, written for SQLite from their parse trees. ../README.md follows one of them.
//
// TY2. Every part of a tree is read, and every value has a type, or the statement is refused. Nothing that PostgreSQL has an answer for is passed on
//      to mean what it does in SQLite.
#pragma once

#include <cstdint>
#include <expected>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "env/kv.hpp"
#include "pg/parse/tree.hpp"
#include "pg/query/context.hpp"
#include "pg/query/refusal.hpp"
#include "pg/query/scope.hpp"

namespace ddb::pg::queries {

/// SELECT ... FOR UPDATE or a weaker form. Locks come between the order of rows and their LIMIT, where SQLite has no place for them.
/// So the rows are chosen and locked first (../execute/locking.hpp), and the query then gets a condition on their keys.
/// Its texts are SQLite's, and have the statement's parameters.
struct LockingQuery {
  enum class Wait : uint8_t { block, skip, fail };  // for a row that another transaction has locked

  std::string table;
  Wait wait = Wait::block;
  bool has_where = false;
  /// A comment that stands behind its WHERE clause, in the statement's SQL and in these texts.
  std::string mark = {};
  /// A comment that stands before each condition with a volatile function; empty: there is none. `1 OR` in its place turns them off.
  std::string volatile_mark = {};
  std::vector<std::string> keys = {};  // the columns of the table's declared key
  std::string tenant = {};             // the column that its stored key has before those; empty: none
  /// A query of all rows that it may want, in its order. The last columns are the stored key, LIMIT and OFFSET; negative: none.
  std::string candidates = {};
  /// A query of the same rows, without order and columns.
  std::string check = {};
  /// Only a correlated subquery has these, which cannot run by itself. `candidates` is then the query around it, and `check` reads only
  /// its table. With `wanted` in place of that mark, the subquery passes the stored keys of its rows to pg_wants().
  std::string wanted_mark = {};
  std::string wanted = {};

  /// What replaces the mark, so that only so many rows are left. Their keys are the parameters from `parameter` on.
  /// `excludes`: all other rows are left instead.
  std::string condition(size_t rows, size_t parameter, bool excludes = false) const;
};

/// The SQL with conditions in place of these marks.
std::string with_conditions(std::string_view sql, const std::map<std::string, std::string, std::less<>>& by_mark);

/// A part of a WITH that has INSERT, UPDATE or DELETE among its parts. SQLite has none such, so they run as statements of their own.
struct WithPart {
  std::string name;            // in SQLite's words
  std::string changed = {};    // its table; empty: it is a query
  bool returns = true;         // it has columns
  bool runs_first = false;     // its rows are computed before later parts run
  bool is_read_later = false;  // a later part reads its table
};

struct Written {
  std::string sql;
  std::vector<NamedKind> columns = {};  // that it returns; of an unknown type where only their values tell one
  /// By number from 1, as far as anything tells them. Those of type numeric are bound as text.
  std::map<size_t, uint32_t> parameters = {};
  env::LockMode lock_mode = env::LockMode::none;  // the strongest of FOR UPDATE and its weaker forms
  bool locks_what_it_reads = true;                // false: only the rows that are chosen for `locking`
  bool minds_locks = false;                       // it says SKIP LOCKED or NOWAIT
  std::vector<LockingQuery> locking = {};         // those whose rows can be chosen first, inner ones before outer ones
  /// Of a view: the columns that each * stands for, in PostgreSQL's words, by where it begins in the text.
  std::map<size_t, std::string> stars = {};
  bool is_call = false;                       // CALL: it has no rows if `columns` is empty
  bool by_tree = true;                        // else SQLite reads it as the client wrote it, and nothing is known of it
  std::vector<WithPart> modifying_ctes = {};  // in the order of `sql`; empty: no part changes rows
  std::vector<std::string> locked = {};       // the stored tables and views that FOR UPDATE and its weaker forms apply to
};

/// Of SELECT, VALUES, INSERT, UPDATE and DELETE. `size`: of its text, which bounds the work (54001). Any thread.
std::expected<Written, Refusal> write_statement(const Node& statement, size_t size, const Context& context);

/// An expression or a statement within a definition, which reads one row of each of `rows`. `column`: that stores the value, or nullptr; an
/// absent node stands for its present value. Throws a Refusal.
Value write_part(const Node& node, size_t size, const Context& context, std::vector<Source> rows,
                 const sql::Column* column = nullptr);
/// These throw a Refusal, too. The type of a variable, such as t.a%TYPE.
Declared declared_type_of(std::string_view words, const Context& context);
/// Of each argument, then of each result column, and last of the result.
std::vector<Declared> signature_of(const Callee& callee, const Polymorphs& polymorphs, const Context& context);
/// The SQL that makes ?1 a value of that type, as PL/pgSQL assigns it.
std::string write_assignment(const Kind& from, const Declared& to, const Context& context);
/// Of a table's columns, read under this alias; empty: by their names alone.
Source source_of(const sql::Table& table, const std::string& alias);

}  // namespace ddb::pg::queries
