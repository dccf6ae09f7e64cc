// What the meaning of a statement depends on, besides its text.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "pg/parse/block.hpp"
#include "pg/parse/tree.hpp"
#include "pg/query/tree/callee.hpp"
#include "pg/query/tree/destination.hpp"
#include "pg/query/tree/select.hpp"
#include "pg/type/error.hpp"
#include "pg/type/zone.hpp"
#include "sql/parse/answer.hpp"
#include "sql/parse/leniency.hpp"
#include "sql/parse/schema.hpp"

namespace ddb::pg::queries {

/// nextval() and its like, whose first argument is the name of a relation.
bool names_relation_first(std::string_view function);

/// Gives a statement the values of names that are no columns.
class Variables {
 public:
  virtual ~Variables() = default;
  /// `names`: a.b.c, without a final star; {"$1"} of a parameter. nullopt: it is none. It may throw a Refusal.
  virtual std::optional<Value> find(std::span<const std::string> names, size_t offset) = 0;
  /// A trigger's transition table, as the handle of its LentRows, with the kind of one row. nullopt: there is none of this name.
  virtual std::optional<Value> table(std::string_view /*name*/) { return std::nullopt; }
  /// Sees each expression of the text after its operands, and may return one that is cheaper to run.
  virtual Value simplified(Value value) { return value; }

  Conflicts conflicts = Conflicts::error;
  bool is_bound = true;              // the names of the text were resolved when it was stored; false of a body in quotes
  size_t rows_max = 0;               // that are wanted of a query; zero: all
  std::vector<std::string> outputs;  // told by CALL: for each result the variable that was given for it, or nothing
};

/// What the query of a view says by FOR UPDATE and its weaker forms.
struct ViewLock {
  env::LockMode mode = env::LockMode::none;
  bool never_waits = false;                 // SKIP LOCKED or NOWAIT
  std::vector<std::string> relations = {};  // as Written::locked
};
using ViewLocks = std::map<uint64_t, ViewLock>;  // by the id of the view

struct Resolutions;

/// Reading of ../../translate/reading.hpp makes it, for statements and definitions alike.
struct Context {
  const sql::Schema& schema;
  Zone zone = {};                             // in which literals are read
  std::span<const uint32_t> parameters = {};  // their types, as far as the client has declared them
  bool view = false;                          // the query is stored, and other clients may run it
  bool awaits_tables = false;                 // a relation that does not exist may come later, with columns of any type (TY3)
  sql::Strictness strictness = {};            // ddb.strict
  std::string_view stored_sql = {};           // of the existing view or index whose expression is bound again; empty: none is
  bool keeps_tree = false;                    // in Written::tree
  Stored stored = Stored::no;
  std::span<const std::string> path = {};  // the schemas that are searched for names; empty: public, and nothing temporary
  std::string_view alias_prefix = {};      // of all aliases, if it becomes a part of another statement
  /// Empty: they are not known.
  std::function<std::vector<NamedKind>(const sql::View&)> columns_of_view = {};
  std::function<SqlResult<Tree>(const sql::View&)> query_of_view = {};          // where columns_of_view is set
  std::function<sql::StatementEffects(const sql::View&)> effects_of_view = {};  // the same; of its query
  std::function<ViewLocks(const sql::View&)> locks_of_view = {};                // the same; with those of the views below it
  /// Returns SELECT and an expression of an index of this table, as its maker wrote it.
  std::function<SqlResult<Tree>(std::string_view stored, const sql::Table&)> query_of_expression = {};
  /// Returns the tree of a function's body if its names pass the checks that the statement's have passed, or else nullptr.
  /// Empty: no function that returns a table is inlined.
  std::function<std::shared_ptr<const Tree>(const Callee&)> query_of_body = {};
  /// Returns the columns of a rewritten query, or none if SQLite refuses it. Without this, only the schema and the table of functions tell what there is.
  std::function<std::vector<sql::ColumnInfo>(const Select&)> describe = {};
  std::function<std::vector<Callee>(const Node& names)> routines = {};  // users' functions that this name may mean
  Variables* variables = nullptr;                                       // of the function that the statement belongs to
  Resolutions* resolutions = nullptr;                                   // is told what names mean

  bool is_stored() const { return stored != Stored::no; }
  bool is_loose() const { return stored == Stored::loosely; }
  /// What the schema calls the relation or type with this name, whether there is one or not. `space`: its schema; empty: any of the path.
  std::string stored_name(std::string_view space, std::string_view name) const;
  /// The same for a name within a literal, as nextval() and regclass take it.
  std::string stored_text(std::string_view text) const;
  /// Empty: SQLite does not know the source, or cannot be asked.
  std::vector<NamedKind> described(const From& source) const;
  /// True if SQLite has a function of this name that takes so many arguments.
  bool describes_function(std::string_view name, size_t arguments) const;
};

}  // namespace ddb::pg::queries
