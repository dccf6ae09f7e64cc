// What a database consists of: descriptors of tables, indexes, views, triggers and policies, one version of them all.
//
// Objects take ids from one counter that never goes back, so a data key never means two things; the order of
// ids is the order of creation. Columns have ids of their own within a table, which never return either.
#pragma once

#include <cstdint>
#include <functional>
#include <iterator>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <typeinfo>
#include <unordered_map>
#include <vector>

#include "base/bytes.hpp"
#include "base/field_list.hpp"
#include "base/ids.hpp"
#include "base/result.hpp"
#include "codec/key.hpp"
#include "codec/value.hpp"
#include "sql/parse/access.hpp"
#include "sql/parse/decoded.hpp"
#include "sql/parse/object_record.hpp"
#include "sql/parse/shared_map.hpp"
#include "sql/parse/trigger_record.hpp"
#include "sql/parse/type_orders.hpp"

namespace ddb::sql {

using codec::Collation;

// What the text of an object says. They are not stored: descriptor_of() in sql/schema_text returns them.
struct IndexDescriptor;
struct ObjectDescriptor;
struct TableDescriptor;
struct TriggerDescriptor;
struct IndexTrees;    // condition/index_trees.hpp
struct UsedFeatures;  // row/sqlite_versions.cpp

/// Numbers are stored: never reuse.
enum class ObjectKind : uint8_t {
  unstated = 0,  // not identified yet, as in a record of 0.4.0 (schema_text/old_definitions.hpp)
  table = 1,
  sequence = 2,
  index = 3,
  constraint = 4,  // UNIQUE or EXCLUDE, with the index that enforces it
  view = 5,
  materialized_query = 6,
  partition = 7,
  module_table = 8,
  enumeration = 9,
  composite = 10,
  range = 11,
  domain = 12,
  routine = 13,
  schema = 14,
  extension = 15,
  trigger = 16,
  rule = 17,
  policy = 18,  // only of the trigger that a Policy is printed as
  collation = 19,
};
constexpr bool is_type_kind(ObjectKind kind) { return kind >= ObjectKind::enumeration && kind <= ObjectKind::domain; }

/// The schema of a PostgreSQL session's temporary objects. To them alone its copy of the Schema gives ids from `temporary_ids` on.
constexpr std::string_view temporary_schema = "pg_temp_1";
constexpr uint64_t temporary_ids = UINT64_MAX - 1'000'000;
/// Begins their stored names, so that SQLite never takes one for a relation of public.
constexpr std::string_view temporary_prefix = "pg_temp.";

/// The schema of an object, and its name there. It refers to both.
struct ObjectPlace {
  std::string_view schema;  // "public", one that was created, or that of temporary objects
  std::string_view name;

  bool operator==(const ObjectPlace&) const = default;
};

/// What an object is, and where. The object's own field `name` is its *stored name*: the one word by which SQLite and its clients know
/// it, such as "shop.item" (schema/twin_names.hpp). That word is only a key, and is never taken apart.
struct ObjectIdentity {
  ObjectKind kind = ObjectKind::unstated;
  std::string schema{};  // of an index or a trigger: its table's; of a schema: empty
  std::string name{};    // of a routine: without the types of its arguments

  ObjectPlace place() const { return {schema, name}; }
  bool operator==(const ObjectIdentity&) const = default;
  static constexpr auto fields() { return FieldList<&ObjectIdentity::kind, &ObjectIdentity::schema, &ObjectIdentity::name>{}; }
};

/// SQLite's column affinities. Numbers are stored: never reuse.
enum class Affinity : uint8_t { blob = 0, text = 1, numeric = 2, integer = 3, real = 4 };

/// As sqlite3_libversion_number(): 3'044'000 is 3.44. A definition records the oldest one that evaluates it rightly, or zero if 3.40 does (SV1).
using SqliteVersion = uint32_t;

enum class Generated : uint8_t { no = 0, virtual_ = 1, stored = 2 };

/// Column id zero is the rowid of a table that is clustered on something else.
constexpr uint32_t rowid_column = 0;

struct Column {
  uint32_t id = 0;                // from 1, within the table; never returns
  std::string name;
  std::string type;               // as declared; may be empty
  Affinity affinity = Affinity::blob;
  Collation collation = Collation::binary;
  bool not_null = false;
  std::string default_sql;        // the DEFAULT expression; empty: none
  Bytes missing;                  // encoded Value (one-cell row) for rows older than the column; empty: NULL
  Generated generated = Generated::no;
  bool unsure = false;            // generated, and a row may say NULL instead of what it comes to (Table::unwritten)

  bool operator==(const Column&) const = default;
  static constexpr auto fields() {
    return FieldList<&Column::id, &Column::name, &Column::type, &Column::affinity, &Column::collation, &Column::not_null,
                     &Column::default_sql, &Column::missing, &Column::generated, &Column::unsure>{};
  }
};

/// Its texts are decimal numbers, and sort so.
inline bool is_decimal_column(const Column& column) { return column.collation == Collation::decimal; }

/// Behind a declared type, this only gives the column text affinity, so that SQLite does not make a number of the jsonb 1.0.
constexpr std::string_view text_affinity_suffix = " 'text'";
constexpr std::string_view without_affinity_suffix(std::string_view type) {
  return type.ends_with(text_affinity_suffix) ? type.substr(0, type.size() - text_affinity_suffix.size()) : type;
}

/// One column of a primary key or an index.
struct KeyColumn {
  uint32_t column = 0;            // column id, or rowid_column; of an expression: expression_column
  Collation collation = Collation::binary;
  bool descending = false;
  std::string expression;         // SQL, when it is one
  std::string type_order{};       // the name of Collation::of_type (type_orders.hpp); empty for the others

  codec::KeyOrder order() const { return {collation, descending, collation == Collation::of_type ? find_type_order(type_order) : nullptr}; }
  /// The collation by which it tells equal values. A language's order may sort them, and only the same bytes be equal.
  Collation equality() const { return collation == Collation::of_type && has_byte_equality(type_order) ? Collation::binary : collation; }
  bool operator==(const KeyColumn&) const = default;
  static constexpr auto fields() {
    return FieldList<&KeyColumn::column, &KeyColumn::collation, &KeyColumn::descending, &KeyColumn::expression, &KeyColumn::type_order>{};
  }
};
constexpr uint32_t expression_column = UINT32_MAX;

/// The life of an index; every step waits until all gateways have taken it (Rae et al., VLDB 2013, section 3).
/// Each may live beside its neighbours only. Numbers are stored: never reuse.
///
///   (absent) <-> delete_only <-> write_only <-> public_
enum class IndexState : uint8_t {
  delete_only = 1,  // entries are removed, none is added
  write_only = 2,   // entries are kept up, nobody reads them; backfill runs here
  public_ = 3,
};

/// text: the index that a full-text table has by itself; primary_key: see Table::key_index() and has_key_beside_rowid();
/// partitions: see schema/partition_index.hpp. No statement can name these.
enum class IndexOrigin : uint8_t { create = 1, unique = 2, primary_key = 3, text = 4, partitions = 5 };

/// What a token index cuts its values into (row/token_entries.hpp). Numbers are stored: never reuse.
enum class Tokens : uint8_t {
  none = 0,      // an ordinary index
  fts5 = 1,      // words of all columns of a full-text table, by its tokenizer
  lexemes = 2,   // of PostgreSQL's tsvector
  trigrams = 3,  // for LIKE
  json = 4,         // the values and keys of jsonb (row/container_tokens.hpp)
  json_values = 5,  // its values alone
  elements = 6,     // of an array
  networks = 7,     // the cell of an inet or a cidr (row/cell_tokens.hpp)
  ranges = 8,       // the cells that cover a range
  word_trigrams = 9,  // as trigrams, and also pg_trgm's, for similarity
};

/// A secondary index. One that its program could not read (condition/partial_index.hpp) holds entries only if it is unique.
struct Index {
  uint64_t id = 0;
  std::string name;               // sqlite_autoindex_T_N for constraints
  std::string sql;                // CREATE INDEX; empty for constraints
  bool unique = false;
  IndexOrigin origin = IndexOrigin::create;
  IndexState state = IndexState::public_;
  std::vector<KeyColumn> columns;
  std::string where;              // of a partial index, SQL
  bool readable = false;          // one with a WHERE or expressions that queries can read
  uint64_t moved = 0;             // schema version that gave it its state
  /// Rows older than a generated column have their entries by what it comes to. What earlier versions built does not, and says NULL.
  bool knows_generated = false;
  Tokens tokens = Tokens::none;   // other than none: a row has an entry for each of its tokens
  SqliteVersion oldest_sqlite = 0;
  ObjectIdentity identity{};
  std::string collation_version{};  // that has computed its entries (row/collation_versions.hpp); empty: they depend on none
  Decoded<IndexDescriptor> decoded{};
  Decoded<IndexTrees> trees{};
  Decoded<UsedFeatures> features{};

  bool has_expressions() const;   // in its columns or in WHERE
  /// Keeps entries at all (see above).
  bool has_entries() const { return unique || readable || tokens != Tokens::none || !has_expressions(); }
  bool operator==(const Index&) const = default;
  static constexpr auto fields() {
    return FieldList<&Index::id, &Index::name, &Index::sql, &Index::unique, &Index::origin, &Index::state, &Index::columns,
                     &Index::where, &Index::readable, &Index::moved, &Index::knows_generated, &Index::tokens, &Index::oldest_sqlite,
                     &Index::identity, &Index::collation_version>{};
  }
};

/// What a row's key is made of. Numbers are stored: never reuse.
enum class Clustering : uint8_t {
  rowid = 1,        // the rowid, which is the INTEGER PRIMARY KEY if there is one
  primary_key = 2,  // the declared PRIMARY KEY of a rowid table; a rowid completes it when NULLs are in it. Without one: tenant and rowid
  without_rowid = 3,
};

/// A column that was dropped, while gateways a version behind may still read it (SC7): rows keep what they have there.
struct HiddenColumn {
  uint32_t id = 0;
  Bytes missing;  // as Column::missing
  Bytes given;    // the same for new rows: its DEFAULT, or else what its type has for nothing

  bool operator==(const HiddenColumn&) const = default;
  static constexpr auto fields() { return FieldList<&HiddenColumn::id, &HiddenColumn::missing, &HiddenColumn::given>{}; }
};

/// What a column of one side of a migration is made of, where it is not the same column there.
struct MadeColumn {
  uint32_t column = 0;
  std::string expression;       // SQL over a row of the other side, columns by their names there
  std::vector<uint32_t> reads;  // their ids; empty: a constant

  bool operator==(const MadeColumn&) const = default;
  static constexpr auto fields() { return FieldList<&MadeColumn::column, &MadeColumn::expression, &MadeColumn::reads>{}; }
};

/// How who writes one side of a migration keeps up a table of the other.
struct Upkeep {
  std::vector<MadeColumn> made{};
  IndexState rows = IndexState::public_;  // of the other side, where it has its own
  bool must_fit = false;                  // who writes what the other side does not take is refused

  bool operator==(const Upkeep&) const = default;
};

/// From when on rows or entries are there as the table says.
struct ReadableSince {
  uint64_t rows_or_index = 0;  // as in their keys
  Timestamp since;

  bool operator==(const ReadableSince&) const = default;
  static constexpr auto fields() { return FieldList<&ReadableSince::rows_or_index, &ReadableSince::since>{}; }
};

/// Where the documents of a full-text table are. Numbers are stored: never reuse.
enum class Content : uint8_t {
  own = 1,
  external = 2,  // in another table or a view; its own rows have only rowids
  none = 3,      // nowhere; the same
};

/// What CREATE VIRTUAL TABLE ... USING fts5 has said, besides the names of columns.
struct TextOptions {
  std::vector<std::string> tokenizer{"unicode61"};  // its name, then its arguments
  std::vector<uint32_t> unindexed{};                // positions of columns
  Content content = Content::own;
  std::string content_table{};
  std::string content_rowid = "rowid";
  bool column_sizes = true;  // only for the files of SQLite

  bool operator==(const TextOptions&) const = default;
  static constexpr auto fields() {
    return FieldList<&TextOptions::tokenizer, &TextOptions::unindexed, &TextOptions::content, &TextOptions::content_table,
                     &TextOptions::content_rowid, &TextOptions::column_sizes>{};
  }
};

/// A table's place in a group, which stores the rows of all its tables tenant by tenant.
struct TableGroup {
  uint64_t id = 0;
  std::string name{};
  uint32_t tenant = 0;           // column id; zero: the table is alone in its group, and spread by a hash of its key
  std::vector<KeyColumn> key{};  // the tenant and then the declared key; empty: the declared key begins with the tenant

  bool operator==(const TableGroup&) const = default;
  static constexpr auto fields() { return FieldList<&TableGroup::id, &TableGroup::name, &TableGroup::tenant, &TableGroup::key>{}; }
};

struct Table {
  uint64_t id = 0;
  uint64_t version = 0;           // schema version that last changed it
  Timestamp since{};              // of that change
  std::string name;
  std::string sql;                // as sqlite_schema shows it
  std::vector<Column> columns;    // in order of declaration
  uint32_t next_column_id = 1;
  Clustering clustering = Clustering::rowid;
  std::vector<KeyColumn> primary_key;  // declared; empty: none. INTEGER PRIMARY KEY: one column
  uint32_t rowid_alias = 0;       // column id of the INTEGER PRIMARY KEY; zero: none
  uint64_t primary_key_index = 0; // id of sqlite_autoindex for a declared key that is no rowid: name only, no entries
  std::string primary_key_index_name;
  bool autoincrement = false;
  bool strict = false;
  std::vector<Index> indexes;     // by id
  /// What the stage is made by: CREATE TABLE "name$w" with generated columns STORED, then its UNIQUE indexes.
  std::vector<std::string> stage_sql;
  uint64_t rows = 0;              // stands in the keys of the rows where an index's id does in those of its entries
  /// While the rows are being clustered anew: the same table, with its rows and indexes in another order, which nobody
  /// reads and everybody writes as second_state says. At most one.
  std::vector<Table> second;
  IndexState second_state = IndexState::delete_only;
  std::vector<HiddenColumn> hidden{};
  /// Ids of generated columns that rows do not say for now, because who changes what they are made of may not know of them (SC7).
  std::vector<uint32_t> unwritten{};
  /// What that change has left as it was. All else can be read from `since` on.
  std::vector<ReadableSince> readable{};
  /// Not stored: the table as the other schema has it while a migration is open (SC8), where whoever writes this one has something to
  /// do for it: with the indexes that this one lacks, or, if it has rows of its own (SC9), with all. At most one.
  std::vector<Table> other{};
  Upkeep upkeep{};  // the same, of the table in `other` alone
  std::optional<TextOptions> text{};  // of a full-text table, whose only index is its token index
  SqliteVersion oldest_sqlite = 0;    // of `sql`; each index has its own
  std::optional<TableGroup> group{};
  ObjectIdentity identity{};
  std::string collation_version{};    // as that of an index, for the keys and expressions in `sql`
  Decoded<TableDescriptor> decoded{};

  bool has_rowid() const { return clustering != Clustering::without_rowid; }
  /// True if the rows are stored by rowid and the primary key is an index, as in a file of SQLite (schema/rowid_layout.hpp).
  bool has_key_beside_rowid() const { return clustering == Clustering::rowid && rowid_alias == 0 && !primary_key.empty(); }
  const Column* column(uint32_t column_id) const;               // nullptr: no such column
  const Column* find_column(std::string_view column_name) const;  // ASCII case-insensitive
  /// Position in `columns`; columns.size() when there is none.
  size_t position(uint32_t column_id) const;
  const Index* index(uint64_t index_id) const;
  /// This table, or its second one, by what stands in the keys of its rows and entries; nullptr: neither.
  const Table* holding(uint64_t rows_or_index) const;
  /// Reads below it miss some, or do not fit what the table says. `rows_or_index`: `rows`, or a public index's id.
  Timestamp readable_since(uint64_t rows_or_index) const;
  /// The columns that make up the row's key, the rowid that completes a NULL aside: the declared key, with the tenant in front of it if
  /// prepends_tenant().
  const std::vector<KeyColumn>& key_columns() const;
  /// The primary key, or rowid_column if there is none or has_key_beside_rowid().
  const std::vector<KeyColumn>& declared_key() const;
  bool prepends_tenant() const { return group && !group->key.empty(); }
  /// Keeps the primary key unique over all tenants if prepends_tenant(); nullptr: there is none.
  const Index* key_index() const;
  bool operator==(const Table&) const = default;
  static constexpr auto fields() {
    return FieldList<&Table::id, &Table::version, &Table::name, &Table::sql, &Table::columns, &Table::next_column_id,
                     &Table::clustering, &Table::primary_key, &Table::rowid_alias, &Table::primary_key_index,
                     &Table::primary_key_index_name, &Table::autoincrement, &Table::strict, &Table::indexes, &Table::stage_sql,
                     &Table::since, &Table::rows, &Table::second, &Table::second_state, &Table::hidden, &Table::unwritten,
                     &Table::readable, &Table::text, &Table::oldest_sqlite, &Table::group, &Table::identity, &Table::collation_version>{};
  }
};

/// A view, a type, a routine, a schema, an extension or a collation. Types, routines and the queries of materialized
/// views have their fields in `record`; schema_text/object_descriptor.hpp reads those of the other kinds from `sql`.
struct SchemaObject {
  uint64_t id = 0;
  std::string name;
  std::string sql;  // with a record it is only printed, so change both by schema_text/record_text.hpp
  SqliteVersion oldest_sqlite = 0;
  ObjectIdentity identity{};
  /// Release 0.5.0 skips it, and omits it when it writes the object, so it cannot outlast the text that was printed from it.
  std::optional<ObjectRecord> record{};
  Decoded<ObjectDescriptor> decoded{};
  Decoded<UsedFeatures> features{};

  ObjectKind kind() const { return identity.kind; }
  bool operator==(const SchemaObject&) const = default;
  static constexpr auto fields() {
    return FieldList<&SchemaObject::id, &SchemaObject::name, &SchemaObject::sql, &SchemaObject::oldest_sqlite, &SchemaObject::identity,
                     &SchemaObject::record>{};
  }
};
/// One of Schema::views.
using View = SchemaObject;
using ObjectMap = std::map<uint64_t, SchemaObject>;

/// A trigger or a rule. SQLite runs `sql`, or at least keeps it through every ALTER TABLE.
struct Trigger {
  uint64_t id = 0;
  std::string name;
  std::string table;  // or view
  std::string sql;    // change it together with the record, by schema_text/trigger_text.hpp
  SqliteVersion oldest_sqlite = 0;
  ObjectIdentity identity{};
  /// It is stored only under schema/trigger/ in the metadata. For a trigger from anywhere else, put_trigger() reads it from the text.
  std::optional<TriggerRecord> record{};
  Decoded<TriggerDescriptor> decoded{};

  bool is_rule() const { return identity.kind == ObjectKind::rule; }
  /// The text implies the record, so a copy without one is equal.
  bool operator==(const Trigger& other) const;
  static constexpr auto fields() { return FieldList<&Trigger::id, &Trigger::name, &Trigger::table, &Trigger::sql, &Trigger::oldest_sqlite, &Trigger::identity>{}; }
};
using TriggerMap = std::map<uint64_t, Trigger>;

/// A policy of row-level security, or one of a table's two switches for it. SQLite, dumps and earlier releases know it as a trigger, which
/// schema_text/policy_text.hpp prints from these fields.
struct Policy {
  /// Numbers are stored: never reuse.
  enum class Kind : uint8_t {
    policy = 0,
    enabled = 1,  // ENABLE ROW LEVEL SECURITY
    forced = 2,   // FORCE ROW LEVEL SECURITY
  };
  uint64_t id = 0;
  uint64_t table = 0;     // its id, or that of a partition
  std::string trigger{};  // the stored name, which no trigger may have too
  Kind kind = Kind::policy;
  // A switch has none of the following.
  std::string name{};
  std::string command = "all";       // or select, insert, update, delete
  bool permissive = true;            // else restrictive
  std::string visible{};             // USING: an expression in PostgreSQL's dialect; empty: none
  std::string check{};               // WITH CHECK, the same
  std::vector<std::string> roles{};  // at least one; "public": all. role_ids_of() tells whom they mean
  /// The cache of pg/depend/mentions.hpp, whose layer has the grammar of the expressions.
  Decoded<std::optional<std::set<std::string>>> mentions{};

  bool is_switch() const { return kind != Kind::policy; }
  bool operator==(const Policy&) const = default;
  static constexpr auto fields() {
    return FieldList<&Policy::id, &Policy::table, &Policy::trigger, &Policy::kind, &Policy::name, &Policy::command, &Policy::permissive,
                     &Policy::visible, &Policy::check, &Policy::roles>{};
  }
};

/// What one schema has that another has not, object by object.
struct SchemaChanges {
  std::vector<Table> tables;  // as they are now, new ones included
  std::vector<SchemaObject> objects;
  std::vector<Trigger> triggers;  // and printed policies, because gateways of earlier releases read this too
  std::vector<uint64_t> gone;     // ids of all kinds

  bool empty() const { return tables.empty() && objects.empty() && triggers.empty() && gone.empty(); }
  bool operator==(const SchemaChanges&) const = default;
  static constexpr auto fields() {
    return FieldList<&SchemaChanges::tables, &SchemaChanges::objects, &SchemaChanges::triggers, &SchemaChanges::gone>{};
  }
};

/// How far a migration is. Numbers are stored: never reuse.
enum class MigrationStep : uint8_t {
  filling = 1,   // the schema before it is read, the one after it written as well, where rows fit
  serving = 2,   // both are read and written
  closing = 3,   // the schema after it is read, the one before it written as well
  proving = 4,   // as filling, but rows have to fit; whether all do is being looked at
  leaving = 5,   // as closing, but what the schema before it has of its own is only removed
  undoing = 6,   // as filling, but what the schema after it has of its own is only removed
};

/// How the rows of a table go from one side of a migration to the other, if that takes more than sharing them.
struct Passage {
  uint64_t table = 0;
  std::vector<MadeColumn> up{};    // of the schema after it
  std::vector<MadeColumn> down{};  // of the schema before it
  bool tighter = false;            // the schema after it does not take every row, as it is
  bool looser = false;             // the schema before it does not
  /// Of a table that has its rows twice: how far those of the schema after it are, and the version that made it so.
  IndexState copy = IndexState::public_;
  uint64_t moved = 0;
  bool refers = false;             // the schema after it has foreign keys of the table that the one before it lacks (SC10)

  bool operator==(const Passage&) const = default;
  static constexpr auto fields() {
    return FieldList<&Passage::table, &Passage::up, &Passage::down, &Passage::tighter, &Passage::looser, &Passage::copy,
                     &Passage::moved, &Passage::refers>{};
  }
};

/// Two schemas over the same rows (schema/sides.hpp).
struct OpenMigration {
  std::string name;                // of its last file
  std::vector<std::string> files;  // names of all
  MigrationStep step = MigrationStep::filling;
  SchemaChanges next;              // what it makes of the schema
  /// Who gives clients that do not say the schema after it: gateways, by the names of their leases, or all of them.
  std::vector<std::string> gateways{};
  bool all = false;
  bool paused = false;             // nobody goes on with it before it is resumed
  std::vector<Passage> passages{};
  bool proven = false;             // of a migration that not every row has to fit: all do
  std::vector<std::string> seeds{};  // INSERTs for new tables, which are yet to run: nobody reads these before

  bool is_read_by(const std::string& gateway) const;
  /// Some rows may not fit the schema after it.
  bool needs_proof() const;
  bool operator==(const OpenMigration&) const = default;
  static constexpr auto fields() {
    return FieldList<&OpenMigration::name, &OpenMigration::files, &OpenMigration::step, &OpenMigration::next,
                     &OpenMigration::gateways, &OpenMigration::all, &OpenMigration::paused, &OpenMigration::passages,
                     &OpenMigration::proven, &OpenMigration::seeds>{};
  }
};

struct Schema;

/// The views, types, routines, schemas and extensions of a Schema, which it refers to. It reads as one const map by id.
class AllObjects {
 public:
  using mapped_type = SchemaObject;
  struct Iterator {
    using iterator_category = std::forward_iterator_tag;
    using value_type = ObjectMap::value_type;
    using difference_type = std::ptrdiff_t;
    using pointer = const value_type*;
    using reference = const value_type&;

    reference operator*() const { return *entry; }
    pointer operator->() const { return entry; }
    Iterator& operator++() { return *this = AllObjects{*schema}.lower_bound(entry->first + 1); }
    Iterator operator++(int);
    bool operator==(const Iterator&) const = default;

    const Schema* schema = nullptr;
    pointer entry = nullptr;
  };

  explicit AllObjects(const Schema& schema) : schema_{&schema} {}

  Iterator begin() const { return lower_bound(0); }
  Iterator end() const { return {schema_, nullptr}; }
  Iterator find(uint64_t id) const;
  bool contains(uint64_t id) const { return find(id) != end(); }
  /// Throws std::out_of_range.
  const SchemaObject& at(uint64_t id) const;
  size_t size() const;
  bool empty() const { return size() == 0; }
  bool operator==(const AllObjects& other) const;

 private:
  Iterator lower_bound(uint64_t id) const;

  const Schema* schema_;
};

/// Where objects are by their names, in a schema that does not change any more: among hundreds of tables each name of a statement would
/// be compared with them all. A copy knows nothing.
class SchemaNames {
 public:
  SchemaNames() = default;
  SchemaNames(const SchemaNames&) {}
  SchemaNames& operator=(const SchemaNames&) { return tables = {}, objects = {}, known = false, *this; }
  ~SchemaNames() = default;

  void read(const Schema& schema);

  struct Hash {
    size_t operator()(std::string_view name) const;
  };
  struct Same {
    bool operator()(std::string_view a, std::string_view b) const;
  };
  template <class Object>
  using Map = std::unordered_map<std::string_view, const Object*, Hash, Same>;
  Map<Table> tables;
  Map<SchemaObject> objects;
  bool known = false;
};

/// What was computed from a sealed schema, one value for each type. A copy is empty, and keeps nothing. Thread-safe.
class DerivedValues {
 public:
  DerivedValues() = default;
  DerivedValues(const DerivedValues&) {}
  DerivedValues& operator=(const DerivedValues&) { return kept_.reset(), *this; }
  ~DerivedValues() = default;

  void start_keeping();
  std::shared_ptr<const void> of(const std::type_info& type, const std::function<std::shared_ptr<const void>()>& make) const;

 private:
  struct Kept;
  std::shared_ptr<Kept> kept_;
};

/// One version of the schema; immutable once published, shared by pointer.
struct Schema {
  uint64_t version = 0;  // rises by one with every change
  uint64_t next_id = 1;  // of objects
  SharedMap<Table> tables;
  ObjectMap views;  // also materialized queries, partitions and the tables of modules
  TriggerMap triggers;  // also rules
  std::map<uint64_t, Policy> policies{};
  ObjectMap types{};
  ObjectMap routines{};
  ObjectMap namespaces{};  // the schemas beside public
  ObjectMap extensions{};
  ObjectMap collations{};  // also the locale of the database
  std::vector<OpenMigration> open{};  // at most one; none in what a session sees
  std::shared_ptr<const Access> access{};  // who may do what; nullptr: nobody was granted anything
  bool migrated = false;            // not stored: it is that after an open migration
  /// Not stored: tables as the other schema of an open migration has them, between which are foreign keys that this one lacks, and that
  /// whoever writes it keeps (SC10). nullptr: there are none.
  std::shared_ptr<const Schema> beyond{};
  ObjectMap temporary_views{};      // not stored: those of one session, by the ids of the tables that stand for them
  SchemaNames names{};
  DerivedValues derived_values{};

  /// Returns T(*this, arguments...). A sealed schema makes it once, for all sessions, so it must depend on the schema alone. It may point
  /// into the schema, but must not own it.
  template <class T>
  std::shared_ptr<const T> derived(auto&... arguments) const {
    return std::static_pointer_cast<const T>(
        derived_values.of(typeid(T), [&] { return std::make_shared<const T>(*this, arguments...); }));
  }

  AllObjects objects() const { return AllObjects{*this}; }
  /// Adds an object to the map of its kind, in place of any with its id.
  void put(SchemaObject object);
  /// Returns an object for a change that keeps its kind. Throws std::out_of_range.
  SchemaObject& edit_object(uint64_t id);
  /// Removes the table, trigger, policy or other object with this id, if there is one.
  void erase(uint64_t id);

  /// By stored name, ASCII case-insensitive; nullptr: none.
  const Table* find_table(std::string_view name) const;
  const View* find_view(std::string_view name) const;
  const SchemaObject* find_type(std::string_view name) const;
  const SchemaObject* find_routine(std::string_view name) const;  // "shop.price(integer)"
  const SchemaObject* find_object(std::string_view name) const;   // any of objects()
  const Table* find_table_of_index(std::string_view index_name) const;
  const Index* find_index(std::string_view name) const;
  /// By the schema's own name; nullptr: there is none, or it is public.
  const SchemaObject* find_namespace(std::string_view name) const;
  /// The migration of this name, if it is open; else nullptr.
  const OpenMigration* find_open(std::string_view name) const;
  OpenMigration* find_open(std::string_view name);
  /// Returns the id of the table, or of any of objects(), with this stored name; zero: there is none.
  uint64_t relation_id(std::string_view name) const;
  /// Returns the stored name for such an id; empty: there is none.
  std::string_view relation_name(uint64_t id) const;
  bool has_relation(uint64_t id) const { return tables.contains(id) || objects().contains(id); }
  /// Returns the id of the trigger or policy with this stored name; zero: there is none.
  uint64_t trigger_id(std::string_view name) const;
  /// These are of a table or view, in order of creation. A disabled one counts, because a replica's session may run it.
  std::vector<const Trigger*> triggers_of(std::string_view table) const;
  std::vector<const Trigger*> rules_of(std::string_view table) const;
  /// All that a change of the table may fire.
  std::vector<const Trigger*> triggers_and_rules_of(std::string_view table) const;
  bool has_triggers_or_rules(std::string_view table) const;
  /// The policies and switches of a table or partition, in order of creation.
  std::vector<const Policy*> policies_on(std::string_view table) const;
};

/// The parts of Schema::objects().
constexpr ObjectMap Schema::* object_maps[]{&Schema::views, &Schema::types, &Schema::routines, &Schema::namespaces, &Schema::extensions, &Schema::collations};

/// It does not change any more.
std::shared_ptr<const Schema> sealed(Schema schema);

/// SQLite's own rule for names: ASCII letters compare without case.
bool same_name(std::string_view a, std::string_view b);
/// "it ""is""": a name as SQL text.
std::string quote_name(std::string_view name);

}  // namespace ddb::sql
