#include "sql/schema/shadow_reader.hpp"

#include <sqlite3.h>

#include <algorithm>
#include <array>
#include <map>
#include <optional>
#include <set>
#include <utility>

#include "sql/bind/comparison_traits.hpp"
#include "sql/parse/lexer.hpp"
#include "sql/parse/sql_error.hpp"
#include "sql/parse/sqlite_error.hpp"
#include "sql/parse/text_definition.hpp"
#include "sql/rewrite/rewriter.hpp"
#include "sql/row/collation_versions.hpp"
#include "sql/row/column_types.hpp"
#include "sql/row/program_collations.hpp"
#include "sql/row/query.hpp"
#include "sql/row/rows.hpp"
#include "sql/row/sqlite_versions.hpp"
#include "sql/schema/group_layout.hpp"
#include "sql/schema/index_kinds.hpp"
#include "sql/schema/partition_index.hpp"
#include "sql/schema/placeholders.hpp"
#include "sql/schema/rowid_layout.hpp"
#include "sql/schema/shadow_catalog.hpp"
#include "sql/schema/stage_ddl.hpp"
#include "sql/schema_text/default_text.hpp"
#include "sql/schema_text/index_descriptor.hpp"
#include "sql/schema_text/policy_text.hpp"
#include "sql/schema_text/sqlite_features.hpp"
#include "sql/schema_text/table_descriptor.hpp"

namespace ddb::sql {

namespace {

/// Runs a query with one text parameter and calls `row` for each of its rows.
Result<void> query(sqlite3* db, std::string_view sql, std::string_view parameter, auto&& row) {
  auto statement = Query::prepare(db, sql);
  if (!statement) return std::unexpected(statement.error());
  statement->bind(1, parameter);
  for (;;) {
    const auto there = statement->next();
    if (!there) return std::unexpected(there.error());
    if (!*there) return {};
    if (Result<void> taken = row(*statement); !taken) return taken;
  }
}

struct NamedSql {
  std::string name;
  std::string table;
  std::string sql;
};

Result<std::vector<NamedSql>> objects(sqlite3* db, std::string_view type) {
  std::vector<NamedSql> found;
  auto done = query(db, "SELECT name, tbl_name, sql FROM main.sqlite_schema WHERE type = ?1 AND name NOT LIKE 'sqlite\\_%' ESCAPE '\\' "
                        "ORDER BY rowid", type, [&](const Query& row) -> Result<void> {
    found.push_back({row.text(0), row.text(1), row.text(2)});
    return {};
  });
  if (!done) return std::unexpected(done.error());
  return found;
}

/// Without those in which SQLite keeps full-text tables. Not by pragma_table_list: it takes t_content for one, whatever t keeps there.
Result<std::vector<NamedSql>> tables_of_users(sqlite3* db) {
  auto found = objects(db, "table");
  if (!found) return found;
  std::set<std::string> parts;
  for (const NamedSql& table : *found) {
    const auto text = parse_text_definition(table.sql);
    if (!text) continue;
    for (const std::string& part : parts_of_text(table.name, text->options)) parts.insert(to_lower(part));
  }
  std::erase_if(*found, [&](const NamedSql& table) { return parts.contains(to_lower(table.name)); });
  return found;
}

std::unexpected<Error> unfit_for_keys(std::string_view collation) {
  return fail(SqlState::feature_not_supported, "a key or an index cannot use the collation " + std::string{collation} + ", which only its program has",
              "drop the index, or use NOCASE");
}

Result<Collation> known_collation(std::string_view name) {
  const auto collation = collation_named(name);
  if (!collation && is_declared_collation(name)) return unfit_for_keys(name);
  if (!collation) return std::unexpected(no_such_collation(name));
  return *collation;
}

/// What rows older than the column hold there: its DEFAULT, as the column's type makes it.
Result<Bytes> missing_bytes(const Table& table, const Column& column, const Schema* schema) {
  if (column.default_sql.empty() || column.generated != Generated::no) return Bytes{};
  PrivateDb db;
  const std::string create = "CREATE TABLE d(c " + (column.type.empty() ? "" : quote_name(column.type)) + " DEFAULT " + declared_default(column.default_sql) + ")";
  if (auto done = db.run(create + "; INSERT INTO d DEFAULT VALUES"); !done) return std::unexpected(done.error());
  auto select = Query::prepare(db.get(), "SELECT c FROM d");
  if (!select) return std::unexpected(select.error());
  if (const auto there = select->next(); !there) return std::unexpected(there.error());
  const auto value = value_for(table, column, schema, select->column(0));
  return value ? Result<Bytes>{encode_missing(*value)} : std::unexpected(value.error());
}

/// What a new row has in a column that only gateways a version behind still know.
Result<Bytes> given_bytes(const Table& table, const Column& column) {
  const Bytes value = missing_bytes(table, column, nullptr).value_or(Bytes{});  // a function that sessions alone have, as nextval, says nothing
  if (!value.empty() || !column.not_null) return value;
  switch (column.affinity) {
    case Affinity::text: return encode_missing(std::string{});
    case Affinity::blob: return encode_missing(codec::Blob{});
    default: return encode_missing(int64_t{0});
  }
}

/// Reads one table of the shadow.
class TableReader {
 public:
  TableReader(sqlite3* db, const Schema& schema, Table& table, const Table* before, uint64_t& next_id)
      : db_{db}, schema_{schema}, table_{table}, before_{before}, next_id_{next_id} {}

  Result<void> read() {
    if (before_ == nullptr) table_.id = next_id_++;
    if (before_ != nullptr) table_.rows = before_->rows;
    table_.oldest_sqlite = before_ != nullptr && before_->sql == table_.sql ? before_->oldest_sqlite : oldest_sqlite_for(table_.sql);
    table_.collation_version = collation_version_for(descriptor_of(table_).uses, before_ != nullptr ? before_->collation_version : "");
    if (const auto text = parse_text_definition(table_.sql)) return read_text(*text);
    for (const auto step : {&TableReader::read_kind, &TableReader::read_columns, &TableReader::keep_column_ids,
                            &TableReader::read_indexes, &TableReader::read_stage})
      if (auto done = (this->*step)(); !done) return done;
    if (before_ == nullptr && needs_partition_index(table_)) add_partition_index(table_, next_id_++);
    if (before_ == nullptr) return {};
    inherit_partition_index(table_, *before_);
    inherit_layout(table_, *before_);
    return inherit_group(table_, *before_, next_id_);
  }

 private:
  Result<void> read_text(const TextDefinition& text) {
    if (before_ == nullptr && !text.unsupported_option.empty())
      return fail(Code::refused, "the option " + text.unsupported_option + " of fts5 is not supported: " + table_.name, "create the table without it");
    table_.text = text.options;
    for (const std::string& name : text.columns)
      table_.columns.push_back({.id = table_.next_column_id++, .name = name, .type = {}, .default_sql = {}, .missing = {}});
    // Its entries begin with a text, like those of an index on one column.
    Index index{.name = table_.name + "_idx", .sql = {}, .origin = IndexOrigin::text,
                .columns = {{.column = 1, .expression = {}}}, .where = {}, .knows_generated = true, .tokens = Tokens::fts5};
    index.id = before_ != nullptr ? before_->indexes.front().id : next_id_++;
    if (before_ != nullptr && before_->name == table_.name) index.identity = before_->indexes.front().identity;
    table_.indexes = {std::move(index)};
    table_.stage_sql = {"CREATE TABLE " + quote_name(stage_name(table_.name)) + "(" + declared_columns(table_) + ")"};
    return {};
  }

  Result<void> read_kind() {
    return query(db_, "SELECT type, wr, strict FROM pragma_table_list(?1) WHERE schema = 'main'", table_.name,
                 [&](const Query& row) -> Result<void> {
                   if (row.text(0) == "virtual") return std::unexpected(Error{SqlState::feature_not_supported, "virtual tables are not supported: " + table_.name}.with(Cause::virtual_table));
                   table_.clustering = row.integer(1) != 0 ? Clustering::without_rowid : Clustering::rowid;
                   table_.strict = row.integer(2) != 0;
                   return {};
                 });
  }

  Result<void> read_columns() {
    return query(db_, "SELECT name, type, \"notnull\", dflt_value, pk, hidden FROM pragma_table_xinfo(?1)", table_.name,
                 [&](const Query& row) -> Result<void> {
                   Column column{.name = row.text(0), .type = row.text(1), .not_null = row.integer(2) != 0,
                                 .default_sql = row.text(3), .missing = {}};
                   column.affinity = table_.strict && same_name(column.type, "ANY") ? Affinity::blob
                                                                                    : affinity_of_type(column.type);
                   if (row.integer(5) >= 2) column.generated = row.integer(5) == 2 ? Generated::virtual_ : Generated::stored;
                   if (auto done = read_metadata(column); !done) return done;
                   if (row.integer(4) == 1) first_key_column_ = table_.columns.size();
                   table_.columns.push_back(std::move(column));
                   return {};
                 });
  }

  Result<void> read_metadata(Column& column) {
    const char* collation = nullptr;
    int autoincrement = 0;
    if (sqlite3_table_column_metadata(db_, "main", table_.name.c_str(), column.name.c_str(), nullptr, &collation, nullptr,
                                      nullptr, &autoincrement) != SQLITE_OK)
      return std::unexpected(sqlite_error(db_));
    table_.autoincrement |= autoincrement != 0;
    const bool is_of_program = !collation_named(collation) && (is_declared_collation(collation) ||
                               (before_ != nullptr && std::ranges::count(program_collations(*before_), to_lower(collation)) > 0));
    const auto known = is_of_program ? Collation::of_program : known_collation(collation);
    if (!known) return std::unexpected(known.error());
    column.collation = *known;
    return {};
  }

  /// One statement adds one column at the end, drops one, or renames one in its place.
  Result<void> keep_column_ids() {
    const size_t had = before_ == nullptr ? 0 : before_->columns.size();
    table_.next_column_id = before_ == nullptr ? 1 : before_->next_column_id;
    for (size_t i = 0; i < table_.columns.size(); ++i) {
      Column& column = table_.columns[i];
      const Column* old = nullptr;
      if (table_.columns.size() < had) {
        old = before_->find_column(column.name);
      } else if (i < had) {
        old = &before_->columns[i];
      }
      column.id = old != nullptr ? old->id : table_.next_column_id++;
      if (old != nullptr) {
        column.missing = old->missing;
        column.unsure = old->unsure;
      } else if (before_ != nullptr) {
        auto missing = missing_bytes(table_, column, &schema_);
        if (!missing) return std::unexpected(missing.error());
        column.missing = std::move(*missing);
      }
    }
    return before_ == nullptr ? Result<void>{} : bridge_columns(table_, *before_);
  }

  Result<void> read_indexes() {
    std::vector<Index> found;
    bool has_key_index = false;
    auto done = query(db_, "SELECT l.name, l.\"unique\", l.origin, l.partial, s.sql, s.rowid FROM pragma_index_list(?1) l LEFT JOIN "
                           "main.sqlite_schema s ON s.type = 'index' AND s.name = l.name ORDER BY s.rowid", table_.name,
                      [&](const Query& row) -> Result<void> {
      Index index{.name = row.text(0), .sql = row.text(4), .unique = row.integer(1) != 0, .columns = {}, .where = {}};
      index.origin = row.text(2) == "pk" ? IndexOrigin::primary_key : row.text(2) == "u" ? IndexOrigin::unique : IndexOrigin::create;
      if (auto read = read_index_columns(index, row.integer(3) != 0); !read) return read;
      if (index.origin == IndexOrigin::primary_key) {
        has_key_index = true;
        take_primary_key(std::move(index), !codec::is_null(row.column(5)));
      } else {
        found.push_back(std::move(index));
      }
      return {};
    });
    if (!done) return done;
    if (first_key_column_ && !has_key_index) take_rowid_alias();
    for (auto& index : found) keep_index(std::move(index));
    std::ranges::sort(table_.indexes, {}, &Index::id);
    return {};
  }

  Result<void> read_index_columns(Index& index, bool partial) {
    const IndexDescriptor& text = descriptor_of(index);
    if (partial) index.where = text.where;
    return query(db_, "SELECT cid, \"desc\", coll FROM pragma_index_xinfo(?1) WHERE key = 1 ORDER BY seqno", index.name,
                 [&](const Query& row) -> Result<void> {
                   const std::string name = to_lower(row.text(2));
                   const auto collation = find_type_order(name) != nullptr ? Collation::of_type : known_collation(row.text(2));
                   if (!collation) return std::unexpected(collation.error());
                   KeyColumn column{.collation = *collation, .descending = row.integer(1) != 0, .expression = {}};
                   if (column.collation == Collation::of_type) column.type_order = name;
                   const int64_t cid = row.integer(0);
                   if (cid >= 0) {
                     const Column& indexed = table_.columns[static_cast<size_t>(cid)];
                     if (indexed.collation == Collation::of_program) return unfit_for_keys(program_collation(table_, indexed));
                     column.column = indexed.id;
                   } else if (cid == -1) {
                     column.column = rowid_column;
                   } else {
                     column.column = expression_column;
                     column.expression = text.columns.at(index.columns.size());
                   }
                   index.columns.push_back(std::move(column));
                   return {};
                 });
  }

  /// The rows themselves are in the order of a declared key: its index is but a name.
  void take_primary_key(Index index, bool listed) {
    table_.primary_key = std::move(index.columns);
    if (table_.clustering == Clustering::rowid) table_.clustering = Clustering::primary_key;
    if (!listed) return;
    table_.primary_key_index = before_ != nullptr && before_->primary_key_index != 0 ? before_->primary_key_index : next_id_++;
    table_.primary_key_index_name = std::move(index.name);
  }

  void take_rowid_alias() {
    table_.rowid_alias = table_.columns[*first_key_column_].id;
    table_.primary_key = {KeyColumn{.column = table_.rowid_alias, .expression = {}}};
  }

  void keep_index(Index index) {
    if (const Index* old = old_index(index)) {
      index.id = old->id;
      index.state = old->state;
      index.moved = old->moved;
      index.readable = old->readable;
      index.knows_generated = old->knows_generated;
      index.tokens = old->tokens;
      index.oldest_sqlite = old->oldest_sqlite;
      index.collation_version = old->collation_version;
      if (index.name == old->name) index.identity = old->identity;
    } else {
      index.id = next_id_++;
      index.knows_generated = true;
      index.tokens = tokens_of(table_, index);
      index.oldest_sqlite = oldest_sqlite_for(index.sql);
      index.collation_version = collation_version_for(descriptor_of(index).uses);
      index.readable = would_be_readable(table_, index);
    }
    table_.indexes.push_back(std::move(index));
  }

  /// Automatic names follow a renamed table; their number does not change.
  const Index* old_index(const Index& index) const {
    if (before_ == nullptr) return nullptr;
    const auto number = [](const Index& i) { return i.name.substr(i.name.rfind('_') + 1); };
    for (const auto& old : before_->indexes) {
      if (old.sql.empty() != index.sql.empty() || old.origin == IndexOrigin::primary_key ||
          old.origin == IndexOrigin::partitions)
        continue;
      if (index.sql.empty() ? number(old) == number(index) : same_name(old.name, index.name)) return &old;
    }
    return nullptr;
  }

  Result<void> read_stage() {
    auto ddl = stage_ddl(table_);
    if (!ddl) return std::unexpected(ddl.error());
    table_.stage_sql = std::move(*ddl);
    return {};
  }

  sqlite3* db_;
  const Schema& schema_;
  Table& table_;
  const Table* before_;
  uint64_t& next_id_;
  std::optional<size_t> first_key_column_;
};

/// The old object of each name; the one old name that is gone goes to the one new name, a rename.
template <class Map>
std::vector<const typename Map::mapped_type*> match(const Map& before, const std::vector<NamedSql>& after) {
  std::map<std::string, const typename Map::mapped_type*> named;
  for (const auto& [id, candidate] : before) named[to_lower(candidate.name)] = &candidate;
  std::vector<const typename Map::mapped_type*> matched;
  std::set<uint64_t> kept;
  for (const auto& object : after) {
    const auto found = named.find(to_lower(object.name));
    const auto* const old = found == named.end() ? nullptr : found->second;
    if (old != nullptr) kept.insert(old->id);
    matched.push_back(old);
  }
  if (std::ranges::count(matched, nullptr) == 1 && kept.size() + 1 == before.size()) {
    for (const auto& [id, candidate] : before)
      if (!kept.contains(id)) *std::ranges::find(matched, nullptr) = &candidate;
  }
  return matched;
}

using IndexTexts = std::map<std::string, std::string>;  // CREATE INDEX by name

/// The CREATE INDEX texts of each table.
Result<std::map<std::string, IndexTexts>> index_texts(sqlite3* db) {
  const auto found = objects(db, "index");
  if (!found) return std::unexpected(found.error());
  std::map<std::string, IndexTexts> texts;
  for (const auto& index : *found) texts[index.table][index.name] = index.sql;
  return texts;
}

/// A descriptor follows from the texts of its table and indexes alone, so equal texts spare reading it back.
bool same_texts(const Table& before, const NamedSql& table, const IndexTexts& indexes) {
  if (before.name != table.name || declarable_sql(before) != table.sql) return false;
  IndexTexts had;
  for (const auto& index : before.indexes)
    if (!index.sql.empty()) had[index.name] = declarable_sql(before, index);
  return had == indexes;
}

bool reserved(std::string_view name) { return name.starts_with('$') || name.ends_with("$w"); }

/// A process may not add a CHECK, generated column or index that it would compute wrongly for the rows that exist.
Result<void> can_evaluate_additions(const Table& table, const Table* old) {
  for (const Index& index : table.indexes)
    if (auto can = old == nullptr || old->index(index.id) == nullptr ? can_evaluate(index) : Result<void>{}; !can) return can;
  return old != nullptr && old->sql != table.sql ? can_evaluate(table) : Result<void>{};
}

Result<Table> read_table(sqlite3* db, const Schema& before, const Table* old, const NamedSql& object, uint64_t& next_id) {
  Table table{.name = object.name, .sql = object.sql, .columns = {}, .primary_key = {}, .primary_key_index_name = {}, .indexes = {}, .stage_sql = {}, .second = {}};
  if (reserved(table.name)) return fail(SqlState::reserved_name, "object name reserved for internal use: " + table.name);
  if (old != nullptr) {
    table.id = old->id;
    table.version = old->version;
    table.identity = table.name == old->name ? old->identity : ObjectIdentity{old->identity.kind};
  }
  if (auto done = TableReader{db, before, table, old, next_id}.read(); !done) return std::unexpected(done.error());
  if (auto done = old != nullptr ? restore_definitions(table, *old) : Result<void>{}; !done) return std::unexpected(done.error());
  if (auto can = can_evaluate_additions(table, old); !can) return std::unexpected(can.error());
  if (old == nullptr || table != *old) table.version = before.version + 1;
  return table;
}

Result<void> read_tables(sqlite3* db, const Schema& before, Schema& after) {
  const auto found = tables_of_users(db);
  if (!found) return std::unexpected(found.error());
  auto indexes = index_texts(db);
  if (!indexes) return std::unexpected(indexes.error());
  const auto old = match(before.tables, *found);
  for (size_t i = 0; i < found->size(); ++i) {
    if (old[i] != nullptr && same_texts(*old[i], (*found)[i], (*indexes)[(*found)[i].name])) {
      after.tables.share(before.tables, old[i]->id);
      continue;
    }
    auto table = read_table(db, before, old[i], (*found)[i], after.next_id);
    if (!table) return std::unexpected(table.error());
    after.tables.emplace(table->id, *std::move(table));
  }
  return {};
}

/// What read_schema() says of `made`.
Result<Schema> with_made(sqlite3* db, const Schema& before, std::string_view made) {
  NamedSql object;
  IndexTexts indexes;
  auto done = query(db, "SELECT type = 'table', name, sql FROM main.sqlite_schema WHERE tbl_name = ?1 COLLATE NOCASE AND type IN ('table', 'index') AND sql IS NOT NULL",
                    made, [&](const Query& row) -> Result<void> {
                      if (row.integer(0) != 0) object = {row.text(1), row.text(1), row.text(2)};
                      else indexes[row.text(1)] = row.text(2);
                      return {};
                    });
  if (!done) return std::unexpected(done.error());
  Schema after = before;
  const Table* const old = before.find_table(object.name);
  if (old != nullptr && same_texts(*old, object, indexes)) return after;
  auto table = read_table(db, before, old, object, after.next_id);
  if (!table) return std::unexpected(table.error());
  if (old == nullptr || *table != *old) ++after.version;
  after.tables.insert_or_assign(table->id, *std::move(table));
  return after;
}

template <class Map>
Result<void> read_plain(sqlite3* db, std::string_view type, const Map& before, const Schema& earlier, Schema& after) {
  const auto found = objects(db, type);
  if (!found) return std::unexpected(found.error());
  const auto old = match(before, *found);
  for (size_t i = 0; i < found->size(); ++i) {
    typename Map::mapped_type object;
    object.id = old[i] != nullptr ? old[i]->id : after.next_id++;
    object.name = (*found)[i].name;
    object.sql = (*found)[i].sql;
    if constexpr (requires { object.table; }) object.table = (*found)[i].table;
    const bool is_placeholder = old[i] != nullptr && has_placeholder(object.sql) && !has_placeholder(old[i]->sql);  // SV3
    if (is_placeholder) object.sql = old[i]->sql;
    object.oldest_sqlite = old[i] != nullptr && old[i]->sql == object.sql ? old[i]->oldest_sqlite : oldest_sqlite_for(object.sql);
    if (reserved(object.name)) return fail(SqlState::reserved_name, "object name reserved for internal use: " + object.name);
    if (old[i] != nullptr && old[i]->name == object.name) object.identity = old[i]->identity;
    if (old[i] != nullptr && old[i]->sql == object.sql) object.record = old[i]->record;
    if constexpr (requires { object.table; }) {
      if (old[i] != nullptr && old[i]->table != object.table) object.identity.schema.clear();
      const auto policy = earlier.policies.find(object.id);
      const bool is_same_policy = policy != earlier.policies.end() && old[i] != nullptr && old[i]->sql == object.sql;
      put_trigger(after, std::move(object), is_same_policy ? &policy->second : nullptr);
    } else {
      after.put(std::move(object));
    }
  }
  return {};
}

}  // namespace

Result<void> bridge_columns(Table& table, const Table& before) {
  table.hidden = before.hidden;
  table.unwritten = before.unwritten;
  for (const Column& column : before.columns) {
    if (table.column(column.id) != nullptr) continue;
    if (column.generated != Generated::no) {
      table.unwritten.push_back(column.id);
      continue;
    }
    auto given = given_bytes(before, column);
    if (!given) return std::unexpected(given.error());
    table.hidden.push_back({column.id, column.missing, *std::move(given)});
  }
  for (Column& column : table.columns) {
    if (column.generated == Generated::no || column.id < before.next_column_id) continue;
    column.unsure = true;
    table.unwritten.push_back(column.id);
  }
  return {};
}

Result<Schema> read_schema(sqlite3* db, const Schema& before, std::string_view made) {
  if (!made.empty()) return with_made(db, before, made);
  Schema after{.version = before.version, .next_id = before.next_id, .tables = {}, .views = {}, .triggers = {}, .open = before.open, .access = before.access, .beyond = before.beyond};
  if (auto done = read_tables(db, before, after); !done) return std::unexpected(done.error());
  if (auto done = read_plain(db, "view", before.objects(), before, after); !done) return std::unexpected(done.error());
  if (auto done = read_plain(db, "trigger", stored_triggers(before), before, after); !done)
    return std::unexpected(done.error());
  if (after.tables != before.tables || after.objects() != before.objects() || after.triggers != before.triggers ||
      after.policies != before.policies)
    ++after.version;
  return after;
}

}  // namespace ddb::sql
