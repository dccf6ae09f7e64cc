// Queries and their clauses, as nodes of the typed tree. Members marked "bound" are gone after the rewrites.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "env/kv.hpp"
#include "pg/query/tree/value.hpp"
#include "sql/parse/schema.hpp"

namespace ddb::pg::queries {

struct Change;

struct SortKey {
  Value value;
  bool descending = false;
  bool nulls_first = false;  // it counts only if the value is nullable
  size_t target = SIZE_MAX;  // that it names
};

struct Window {
  enum class Unit : uint8_t { none, range, rows, groups };  // none: it has no frame
  enum class Exclusion : uint8_t { none, row, group, ties };
  struct Edge {
    enum class Side : uint8_t { preceding, current, following };
    Side side = Side::current;
    std::optional<Value> offset = {};  // nullopt: unbounded
  };

  std::vector<Value> partition = {};
  std::vector<SortKey> order = {};
  Unit unit = Unit::none;
  Edge start = {};
  Edge end = {};
  Exclusion exclusion = Exclusion::none;
};

/// Of an aggregate or a window function. count(*) has a star as its operand.
/// A bound aggregate that belongs to an outer query has one of that query's sources as Value::source.
struct Clauses {
  bool distinct = false;
  std::vector<SortKey> order = {};  // bound
  std::optional<Value> filter = {};
  std::optional<Window> window = {};
};

struct Target {
  std::string name;
  Value value;
  /// It is the first of so many that are all columns of one source. They are printed as a star while they are those, under their names.
  size_t star_size = 0;
  bool keeps_name = false;  // when SQLite renames its column
  size_t key = SIZE_MAX;    // bound: the group key that names it, where an equal expression would not be the same

  /// It is the star of a table that does not exist yet, and stands for any number of columns.
  bool is_open() const { return value.op == Op::star; }
};

/// A hidden column that tells a row of NULLs from none: it is NULL only where an outer join has found no row.
constexpr const char* found_column = "pg_found";

/// As Value::number of Op::quantified: for which rows its test has to hold.
enum class Quantifier : uint8_t { any, all, sole };
inline Quantifier quantifier_of(const Value& value) { return static_cast<Quantifier>(value.number); }

/// An item of FROM.
struct From {
  enum class Shape : uint8_t {
    relation,
    common,
    subquery,
    function,  // a table function of SQLite's
    join,
    calls,       // bound: its arguments are PostgreSQL's functions, which advance side by side
    transition,  // bound: a trigger's transition table, whose handle is its argument
    sequence,    // bound
  };
  enum class Join : uint8_t { inner, cross, left, right, full };

  Shape shape = Shape::relation;
  SourceId id = {};                   // empty: it gets no alias
  std::string name = {};              // stored name of a relation, Common::id, or a table function; unquoted
  std::string space = {};             // one of SQLite's databases
  const sql::Table* table = nullptr;  // both are valid while the statement is translated, and rewrites keep them
  const sql::View* view = nullptr;
  std::shared_ptr<const Select> query = {};
  std::vector<Value> arguments = {};

  Join join = Join::inner;
  std::shared_ptr<const From> left = {};
  std::shared_ptr<const From> right = {};
  std::optional<Value> on = {};
  std::vector<std::string> merged = {};  // USING, where it is left to SQLite
  bool natural = false;                  // the same

  std::vector<NamedKind> columns = {};  // bound: of a relation that is no plain table
  bool ordinality = false;              // bound: a last column numbers the rows of its functions
  std::string view_path = {};           // the mark of a sql::ViewPath, if a changed view reads it
  bool not_indexed = false;
  bool is_locked = false;           // FOR UPDATE or a weaker form applies to this relation
  bool is_body = false;             // bound: the subquery stands for a function, whose rows nobody locks
  bool checks_policies = false;     // those for UPDATE, because it is locked
  std::optional<Value> ahead = {};  // bound: its functions run before the statement, if this holds
  Effects own = {};                 // of a view's query, or of a table function
  size_t offset = std::string_view::npos;
};

/// A part of WITH.
struct Common {
  enum class Storage : uint8_t { any, materialized, inlined };

  std::string name;
  std::string id = {};                  // its name for SQLite, which no other part or relation has
  std::vector<NamedKind> columns = {};  // after the rewrites their names differ
  std::shared_ptr<const Select> query = {};
  Storage storage = Storage::any;
  bool is_recursive = false;  // its query has two terms, of which the second may read it
};

/// One of the queries of a set operation. They apply from left to right, and the first one's operation does not count.
struct Term {
  enum class Operation : uint8_t { unite, intersect, except };

  std::shared_ptr<const Select> query;
  Operation operation = Operation::unite;
  bool all = false;
};

/// FOR UPDATE or a weaker form.
struct Lock {
  enum class Wait : uint8_t { block, skip, fail };  // for a row that another transaction has locked

  env::LockMode mode = env::LockMode::none;
  Wait wait = Wait::block;
  std::vector<SourceId> sources = {};
};

/// A query, or a change: that has its other sources in `from`, and its RETURNING in `targets`.
struct Select {
  enum class Shape : uint8_t { plain, values, compound, change };

  Shape shape = Shape::plain;
  std::vector<Common> with = {};
  bool recursive = false;  // WITH RECURSIVE
  bool distinct = false;
  std::vector<Target> targets = {};  // of VALUES and a compound only the names and kinds count
  std::vector<From> from = {};
  std::optional<Value> where = {};
  std::vector<Value> group = {};
  std::optional<Value> having = {};
  std::vector<std::vector<Value>> rows = {};  // of VALUES
  std::vector<Term> terms = {};
  std::shared_ptr<const Change> change = {};
  std::vector<SortKey> order = {};
  std::optional<Value> limit = {};
  std::optional<Value> offset = {};  // printed only with a limit

  std::vector<Lock> locks = {};                // bound
  std::vector<std::vector<size_t>> sets = {};  // bound: GROUPING SETS, as places in `group`
  size_t distinct_keys = 0;                    // bound: so many keys of `order` are those of DISTINCT ON
  bool with_ties = false;                      // bound
  std::vector<SourceId> whole_rows = {};       // bound: the sources that need a found_column
  /// Bound: it only converts the results of its subquery, each from the column at the same place.
  bool is_projection = false;

  bool compares = false;    // a rewritten compound whose columns have the collations for that
  bool aggregates = false;  // it has groups, or one row for all
  bool windows = false;
  bool by_position = false;  // ORDER BY names results by their numbers
  bool single = false;       // it has at most one row

  /// It has clauses that SQLite allows only for a whole query.
  bool has_own_clauses() const { return !with.empty() || !order.empty() || limit || offset; }
  /// Only SQLite will know its columns.
  bool is_open() const;
  /// What SQLite calls its columns within another query: all differ.
  std::vector<std::string> names() const;
};

/// True if the first targets are still the columns of their star, under their own names.
bool is_star(std::span<const Target> targets);
std::shared_ptr<const Select> shared(Select select);
/// (query) AS id
From subquery_source(Select query, SourceId id = {});
From joined(From left, From::Join join, From right, std::optional<Value> on = {});

}  // namespace ddb::pg::queries
