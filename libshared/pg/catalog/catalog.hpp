// The schema as PostgreSQL's catalogs show it.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "codec/value.hpp"
#include "pg/catalog/environment.hpp"
#include "pg/define/shown_expression.hpp"
#include "pg/translate/routine.hpp"
#include "pg/type/types.hpp"
#include "sql/access/rights.hpp"
#include "sql/numbering/sequence.hpp"
#include "sql/parse/schema.hpp"
#include "sql/schema_text/index_words.hpp"

namespace ddb::pg {

/// Numbers of our own objects begin where PostgreSQL's own ones end.
constexpr int64_t first_oid = 16384;
/// Indexes that exist only for the eye, of keys that are the rows' own order, have their table's number and this.
constexpr int64_t key_oids = int64_t{1} << 30;
/// So have the sequences of columns that number themselves.
constexpr int64_t sequence_oids = int64_t{1} << 29;
/// Ids of databases beside the main one differ from each other's in their upper half.
inline int64_t oid_of(uint64_t id) { return first_oid + static_cast<int32_t>(id); }

/// A column of a table, a view or a catalog.
struct Attribute {
  int64_t relation = 0;
  std::string_view relation_name;
  std::string name;
  DeclaredType type;     // text where there is none
  int64_t position = 0;  // from 1
  bool not_null = false;
  std::string default_sql = {};
  std::string generated = {};  // what it is computed from, or empty
  bool of_view = false;
  sql::Identity identity = sql::Identity::none;
};

/// It says so, or is in a key that takes no NULL.
bool is_not_null(const sql::Table& table, const sql::Column& column);

/// The table that has this oid, or whose index has it, or the sequence of its INTEGER PRIMARY KEY; nullptr: none.
const sql::Table* table_of_oid(const sql::Schema& schema, int64_t oid);

/// An index, or a primary key that needs none.
struct IndexView {
  const sql::Table* table = nullptr;
  int64_t oid = 0;
  std::string name;
  bool unique = false;
  bool primary = false;
  bool constraint = false;              // of CREATE TABLE
  bool deferrable = false;              // until the transaction commits, if asked for
  bool deferred = false;                // the same, if not asked otherwise
  std::vector<sql::KeyColumn> columns;  // first its own, then those that it only includes
  std::string where;
  size_t keys = 0;  // how many columns are its own
  sql::IndexWords words = {};
  std::vector<std::string> excludes = {};  // of an EXCLUDE: the operator of each of its own columns
  std::string comment = {};
  const sql::Schema* schema = nullptr;  // has the names of the collations that users have created
  bool equal_nulls = false;             // NULLS NOT DISTINCT

  std::string method() const { return words.method.empty() ? "btree" : words.method; }
};

/// All indexes of a table, the primary key first.
std::vector<IndexView> indexes_of(const sql::Table& table);
std::optional<IndexView> find_index(const sql::Schema& schema, int64_t oid);
/// Of a column, from 0; text of an expression.
DeclaredType type_of_key(const IndexView& index, size_t position);
/// CREATE UNIQUE INDEX i ON public.t USING btree (a, b DESC) INCLUDE (d) WITH (fillfactor='50') WHERE c
std::string index_text(const IndexView& index, Parentheses parentheses = Parentheses::all);
/// The part of index_text() after USING.
std::string index_body(const IndexView& index, Parentheses parentheses = Parentheses::all);
/// Of a partial one.
std::string index_condition(const IndexView& index, Parentheses parentheses = Parentheses::all);
std::string index_column(const IndexView& index, size_t position);  // from 1; quoted where it has to be
std::string constraint_text(const IndexView& index);                // PRIMARY KEY (a)

/// A sequence, or what numbers an INTEGER PRIMARY KEY.
struct SequenceView {
  int64_t oid = 0;
  std::string name;
  sql::Sequence sequence;                        // of a serial column within what that holds
  const sql::Table* table = nullptr;             // that draws from it by a DEFAULT; nullptr: none
  size_t position = 0;                           // of the column that does, from 1
  uint32_t type = oid::int8;                     // that of the column which owns it
  sql::Identity identity = sql::Identity::none;  // of that column
};
std::vector<SequenceView> sequences_in(const sql::Schema& schema);
/// Those of them whose `table` has this oid.
std::vector<SequenceView> sequences_of(const sql::Schema& schema, int64_t table);
/// What a generated column is computed from, in parentheses; empty: it is none.
std::string generation_text(const sql::Schema& schema, const sql::Table& table, const sql::Column& column);

struct DomainView {
  struct Check {
    int64_t oid = 0;
    std::string name;  // without a schema
    std::string text;  // CHECK (VALUE > 0)
    std::string expression;
  };
  int64_t oid = 0;
  std::string name;        // the stored one
  DeclaredType type = {};  // below all domains
  int64_t base = 0;        // the type or domain that it is declared as
  bool not_null = false;
  std::string default_sql = {};
  std::vector<Check> checks = {};
};

/// In order of creation.
std::vector<DomainView> domains_in(const sql::Schema& schema);
/// The stored one; empty: no domain has this number.
std::string domain_name(const sql::Schema& schema, int64_t oid);

/// What COMMENT ON has said of a column, from 1, or of the table; empty: nothing.
std::string description(const sql::Table& table, size_t position);
/// The same of a view, a type, a routine or a schema. `catalog`: such as pg_proc; empty: any.
std::string object_description(const sql::Schema& schema, std::string_view catalog, int64_t oid);

/// Partitions and materialized queries are views to SQL alone.
bool is_relation(const sql::View& view);
std::optional<std::string> relation_name(const sql::Schema& schema, int64_t oid);
/// By its stored name.
std::optional<int64_t> relation_number(const sql::Schema& schema, std::string_view name);

/// The tables and views that a view uses, by their oids.
std::map<int64_t, std::string> relations_named_in(const sql::View& view, const sql::Schema& schema);

/// Adds acldefault(), who may do what with an object of which nobody has said it.
/// `environment` must outlive the connection.
Result<void> add_access_functions(sqlite3* db, Environment* environment);
/// Roles and rights (access.cpp).
/// Those that there are. Until the next call.
const sql::Access& roles_of(const Environment& environment);
/// Names of databases, with their oids.
std::map<std::string, int64_t> databases_of(const Environment& environment);
constexpr int64_t database_owner = 6171;  // a role whose member is the owner: public is its
int64_t role_oid(uint64_t role);
/// The number that pg_database_owner has for this client.
int64_t public_owner(const Environment& environment);
/// The owner's, of a table or view.
int64_t owner_oid(const sql::Schema& schema, uint64_t object);
std::string role_name(const Environment& environment, int64_t oid);
/// nullopt: no role has this name.
std::optional<int64_t> role_number(const Environment& environment, std::string_view name);
/// {ada=r/boss}; NULL: nothing was granted on it.
codec::Value shown_access(const Environment& environment, const sql::Schema& schema, uint64_t object,
                          uint32_t column = sql::all_columns);
/// pg_namespace.nspacl or pg_database.datacl.
codec::Value shown_scope_access(const Environment& environment, const sql::Schema& schema, uint64_t scope);
/// The rights of a role in the session's schema.
sql::Rights rights_in(const Environment& environment, const sql::Schema& schema, uint64_t role);
/// Removes from a search path the schemas that the present role may not use.
std::vector<std::string> usable_part(std::vector<std::string> path, const Environment& environment, const sql::Schema& schema);
bool is_superuser(const Environment& environment);
/// Superusers, and those who have the rights of its role or of pg_read_all_stats.
bool may_see(const Environment& environment, const Activity& one);
/// The same with pg_signal_backend, but only superusers interrupt or end the session of a superuser.
bool may_signal(const Environment& environment, const Activity& one);
/// Those that hold the client of this process up, at a lock of any kind, each once.
std::vector<int64_t> blocking(const Environment& environment, int64_t process);
/// What pg_type and pg_attribute say of a type's values (catalog_types.cpp): typbyval of one with so many bytes, and typstorage.
bool is_by_value(int64_t size);
std::string_view storage_of(uint32_t type);
/// Functions that read and write values of types, in their order: int4in, int4out, int4recv, int4send.
const std::vector<std::string>& type_functions();
/// In pg_proc; zero: it is none of them.
int64_t type_function_number(std::string_view name);
/// pg_proc.proacl of the view that holds a function.
codec::Value shown_function_access(const Environment& environment, const sql::Schema& schema, uint64_t function);
/// CREATE TRIGGER as PostgreSQL words it; empty: there is none of that number.
std::string trigger_text_of(const sql::Schema& schema, int64_t oid, Parentheses parentheses, bool searches_public);
std::optional<Routine> find_routine(const sql::Schema& schema, int64_t oid);

}  // namespace ddb::pg
