// What runs before a statement that SQLite cannot do in one step.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "pg/query/tree/select.hpp"

namespace ddb::pg::queries {

/// SELECT ... FOR UPDATE or a weaker form. Locks come between the order of rows and their LIMIT, where SQLite has no place for them.
/// So the rows are chosen and locked first (../../execute/locking.hpp), and the query then gets a condition on their keys.
/// Its trees are rewritten, and have the statement's parameters.
struct LockingQuery {
  using Wait = Lock::Wait;

  std::string table;
  Wait wait = Wait::block;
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

/// A part of a WITH that has INSERT, UPDATE or DELETE among its parts. SQLite has none such, so they run as statements of their own.
struct WithPart {
  std::string id;
  std::string changed = {};    // the stored name of its table; empty: it is a query
  bool runs_first = false;     // its rows are computed before later parts run
  bool is_read_later = false;  // a later part reads its table
};

}  // namespace ddb::pg::queries
