// What the meaning of a statement depends on, besides its text.
#pragma once

#include <cstdint>
#include <functional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "pg/parse/tree.hpp"
#include "pg/query/callee.hpp"
#include "pg/query/type_rules.hpp"
#include "pg/type/error.hpp"
#include "pg/type/zone.hpp"
#include "sql/parse/answer.hpp"
#include "sql/parse/schema.hpp"

namespace ddb::pg::queries {

/// The columns of a statement in SQLite's words, or why SQLite refuses it. Nothing runs.
using Describe = std::function<SqlResult<std::vector<sql::ColumnInfo>>(const std::string& sql)>;

/// nextval() and its like, whose first argument is the name of a relation.
bool names_relation_first(std::string_view function);

/// How an expression is written that a schema stores: see portable.hpp.
enum class Stored : uint8_t {
  no,
  exactly,    // it computes what a query does
  immutably,  // the same, but what depends on the time zone or the date is refused (42P17)
  loosely,    // with SQLite's operators and functions, whatever they compute
};

struct Resolutions;

struct Context {
  const sql::Schema& schema;
  Zone zone = {};                             // in which literals are read
  std::span<const uint32_t> parameters = {};  // their types, as far as the client has declared them
  bool view = false;                          // the query is stored, and other clients may run it
  bool awaits_tables = false;                 // a relation that does not exist may come later, with columns of any type (TY3)
  bool strict = false;                        // ddb.strict
  Stored stored = Stored::no;
  std::span<const std::string> path = {};  // the schemas that are searched for names; empty: public, and nothing temporary
  std::string_view alias_prefix = {};      // of all aliases, if it becomes a part of another statement
  /// Empty: they are not known.
  std::function<std::vector<NamedKind>(const sql::View&)> columns_of_view = {};
  std::function<SqlResult<Tree>(const sql::View&)> query_of_view = {};  // where columns_of_view is set
  Describe describe = {};  // without it, only the schema and the table of functions tell what there is
  std::function<std::vector<Callee>(const Node& names)> routines = {};  // users' functions that this name may mean
  std::function<std::string(const std::string& stored)> domain = {};    // its definition; empty: it is none
  Variables* variables = nullptr;                                       // of the function that the statement belongs to
  Resolutions* resolutions = nullptr;                                   // is told what names mean

  bool is_stored() const { return stored != Stored::no; }
  bool is_loose() const { return stored == Stored::loosely; }
  /// What the schema calls the relation or type with this name, whether there is one or not. `space`: its schema; empty: any of the path.
  std::string stored_name(std::string_view space, std::string_view name) const;
  /// The same for a name within a literal, as nextval() and regclass take it.
  std::string stored_text(std::string_view text) const;
  /// Empty: SQLite refuses the query, or cannot be asked.
  std::vector<NamedKind> described(const std::string& query) const;
};

}  // namespace ddb::pg::queries
