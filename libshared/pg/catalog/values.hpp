// How rows of catalogs are written, and the numbers that PostgreSQL gives to what every database has.
#pragma once

#include <concepts>
#include <initializer_list>
#include <map>
#include <string_view>
#include <variant>
#include <vector>

#include "pg/catalog/catalog.hpp"
#include "pg/catalog/packed_rows.hpp"
#include "pg/type/array.hpp"
#include "pg/type/namespaces.hpp"
#include "pg/type/system_relations.hpp"

namespace ddb::pg {

namespace catalog {

using sql::Schema;

constexpr int64_t catalog_namespace = 11;
constexpr int64_t public_namespace = 2200;
constexpr int64_t information_namespace = 13000;
constexpr int64_t temporary_namespace = 13100;
constexpr int64_t rule_oids = int64_t{1} << 28;  // the rule of a view has the view's number and this
constexpr int64_t owner = 10;
constexpr int64_t open_database = 5;  // that the client has connected to

/// Of the schema that `stored` lies in.
int64_t namespace_oid(const Schema& schema, std::string_view stored);

/// What is written into a row. A Place fills the columns of a schema and a name. In information_schema that of the database comes
/// before them, and a truth is YES or NO.
struct Datum {
  Datum() = default;
  Datum(codec::Value given) : value{std::move(given)} {}
  Datum(Place place) : value{place} {}
  Datum(bool truth) : value{std::in_place_type<bool>, truth} {}
  Datum(char letter) : Datum{std::string_view{&letter, 1}} {}
  Datum(double real) : Datum{codec::Value{real}} {}
  Datum(std::integral auto number) : Datum{codec::Value{static_cast<int64_t>(number)}} {}
  Datum(const std::convertible_to<std::string_view> auto& text) : Datum{codec::Value{std::string{text}}} {}
  Datum(const Array& array) : Datum{array_text(array)} {}
  template <class Given>
  Datum(const std::optional<Given>& given) : Datum{given ? Datum{*given} : Datum{}} {}

  std::variant<codec::Value, bool, Place> value;
};
inline const Datum null;
inline Datum only_if(bool shown, Datum datum) { return shown ? std::move(datum) : Datum{}; }
inline Datum or_null(std::string_view text) { return only_if(!text.empty(), text); }

/// Of an int2vector or an oidvector.
std::string vector_text(const std::vector<int64_t>& numbers);

/// The relation that a scan asks about, by its oid or by its name without a schema; monostate: all.
using Subject = std::variant<std::monostate, int64_t, std::string>;

/// The rows of one system relation, while they are written. Columns that get no value are NULL, but in tables those of numbers are zero.
class Rows {
 public:
  using Values = std::initializer_list<Datum>;
  Rows(const SystemRelation& of, const Environment& asking, sqlite3* connection, Subject about);

  /// False: the rows about this relation may be left out. `name` is without its schema.
  bool wants(int64_t oid, std::string_view name) const;
  bool wants(const Schema& schema, uint64_t id, std::string_view stored) const;
  /// Says which column the last row is about. SQLite merges the scans of an OR by rowid, so that must not depend on the subject.
  void identify(const Attribute& column);

  /// A row with values for its first columns.
  void add(Values values);
  /// A row with values for these columns, as in an INSERT. `columns` has to be a literal. In it, udt_* stands for udt_catalog and the two
  /// columns behind that. Names that the relation lacks are passed over.
  void add(std::string_view columns, Values values) { add({}), set(columns, values); }
  /// The same of the last row.
  void set(std::string_view columns, Values values);
  /// Lets other sessions run now and then. add() calls it, and so should a long loop that adds nothing.
  void take_turns();
  /// Counters are zero in the rows that are added from now on.
  void count_nothing();
  /// Each has its relation's oid behind its columns.
  PackedRows take();

  const SystemRelation& relation;
  const Environment& environment;
  sqlite3* const db;  // knows the schema
  const Subject subject;
  bool has_description = false;    // `db` was asked for the columns of a view
  bool lacks_description = false;  // and has failed
  int abort_code = 0;              // SQLite's, if that was not the view's fault

 private:
  /// `positions`: nullptr for the first columns.
  void fill(const std::vector<size_t>* positions, Values values);

  std::vector<codec::Value> blank_;
  std::vector<codec::Value> last_;  // not yet in `rows_`; empty: none was added
  int64_t last_id_ = 0;
  size_t steps_ = 0;  // calls of take_turns()
  PackedRows rows_;
  std::map<std::string_view, std::vector<size_t>> positions_;  // of lists of columns
};

/// The columns of the tables and views that `rows` wants; sequences have none.
std::vector<Attribute> attributes_in(const Schema& schema, Rows& rows);
/// The same of system relations, and of composite types.
std::vector<Attribute> system_attributes(const Rows& rows);
std::vector<Attribute> type_attributes(const Schema& schema, const Rows& rows);

}  // namespace catalog

/// One of system_relations() that has rows.
struct Catalog {
  /// How long written rows are used.
  enum Lifetime : uint8_t {
    cached,         // by all sessions: they must depend on nothing but a Viewpoint (row_cache.hpp)
    per_statement,  // while a statement of this session reads them
    changes,        // by one cursor
  };

  std::string_view name;  // without its schema
  void (*write)(catalog::Rows& out, const sql::Schema& schema);
  Lifetime lifetime = cached;
  std::string_view subject_column = {};  // names the relation that a row is about, if `write` heeds Rows::wants()
};
using Catalogs = std::vector<Catalog>;
/// By subject, each in a file of its own.
extern const Catalogs object_catalogs, constraint_catalogs, partition_catalogs, type_catalogs, routine_catalogs, order_catalogs,
    role_catalogs, access_catalogs, system_views, activity_views, lock_views, statistics_views, zone_views, information_objects;

/// Adds pg_depend's rows for types: composite ones need those of their columns, which pg_dump writes first.
void add_type_dependencies(catalog::Rows& out, const sql::Schema& schema);

}  // namespace ddb::pg
