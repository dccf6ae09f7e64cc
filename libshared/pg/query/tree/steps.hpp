// What runs before a statement that SQLite cannot do in one step.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "pg/query/tree/change.hpp"
#include "pg/query/tree/select.hpp"
#include "sql/tree/statement_writer.hpp"

namespace ddb::pg::queries {

/// SELECT ... FOR UPDATE or a weaker form. Locks come between the order of rows and their LIMIT, where SQLite has no place for them.
/// So the rows are chosen and locked first (../../execute/locking.hpp), and the query then gets a condition on their keys.
/// Its trees are rewritten, and have the statement's parameters.
struct LockingQuery {
  using Wait = Lock::Wait;

  std::string table;
  Wait wait = Wait::block;
  bool wants_all = false;            // it has no LIMIT
  int32_t slot = 0;                  // at the end of its WHERE, in the statement and in these queries
  int32_t volatile_slot = 0;         // around each condition with a volatile function; zero: there is none
  std::vector<Value> keys = {};      // the columns of the table's declared key
  std::optional<Value> tenant = {};  // the column that its stored key has before those
  /// A query of all rows that it may want, in its order. The last columns are the stored key, LIMIT and OFFSET; negative: none.
  std::shared_ptr<const Select> candidates = {};
  /// A query of the same rows, without order and columns.
  std::shared_ptr<const Select> check = {};
  /// Only a correlated subquery has these, which cannot run by itself. `candidates` is then the query around it, and `check` reads only
  /// its table. With `wanted` in that slot, the subquery passes the stored keys of its rows to pg_wants().
  int32_t wanted_slot = 0;
  std::optional<Value> wanted = {};

  /// Returns the condition for `slot` that leaves only so many rows. Their keys are the parameters from `parameter` on.
  Value condition(size_t rows, size_t parameter) const;
};

/// MERGE runs as one query, which joins, chooses an action for each row and computes its values, and then as changes that only store them.
///
///   MERGE INTO t USING s ON t.id = s.id WHEN MATCHED THEN UPDATE SET n = t.n + s.n WHEN NOT MATCHED THEN INSERT VALUES (s.id, s.n)
///
///   SELECT CASE WHEN t.id IS NOT NULL THEN [0, [t.id, t.n], [t.id, t.n + s.n]]
///               WHEN t.id IS NULL THEN [1, NULL, [s.id, s.n]] END FROM s LEFT JOIN t ON t.id = s.id
///   UPDATE t SET n = ?2 WHERE t.id = ?1
///   INSERT INTO t VALUES (?1, ?2)
///
/// Brackets stand for pg_one_row(). A result has the number of the action, what the query has seen of the row, and the action's
/// parameters in one or more packs.
struct MergePlan {
  /// A statement in two forms. The key of a matched row comes first among its values.
  struct Step {
    sql::StatementPtr one = {};   // takes the values of one row as parameters
    sql::StatementPtr many = {};  // takes packed rows as its only parameter
    size_t fixed = 0;             // those must agree in so many of their first values
    Change::Verb verb = Change::Verb::update;
  };
  std::vector<Step> actions = {};
  /// Takes a key and what was seen of its row. Counts the rows that are still so.
  Step check = {};
  size_t key_size = 0;
  bool is_temporary = false;
  bool has_triggers = false;
  bool has_policies = false;
  bool calls_use_table = false;  // a volatile function of the query may read or write it
};

/// A query whose results call a function that changes the schema, which it can only while no cursor is open (RT5).
///
///   SELECT sum(drop_table(name)) FROM t    -->    SELECT name FROM t;  SELECT drop_table(?1);  SELECT sum(c0) FROM pg_lateral(?1)
///
/// All three have the statement's own parameters first.
struct CallPlan {
  sql::StatementPtr rows = {};
  sql::StatementPtr each = {};  // takes the values of one of these rows
  sql::StatementPtr rest = {};  // takes the results of `each` as packed rows
};

/// A part of a WITH that has INSERT, UPDATE or DELETE among its parts. SQLite has none such, so they run as statements of their own.
struct WithPart {
  std::string id;
  std::string changed = {};    // the stored name of its table; empty: it is a query
  bool runs_first = false;     // its rows are computed before later parts run
  bool is_read_later = false;  // a later part reads its table
};

}  // namespace ddb::pg::queries
