#include "sql/schema/shadow_catalog.hpp"

#include <sqlite3.h>

#include <optional>
#include <utility>

#include "base/assert.hpp"
#include "sql/parse/head.hpp"
#include "sql/parse/text_definition.hpp"
#include "sql/row/function_library.hpp"
#include "sql/row/program_collations.hpp"
#include "sql/row/query.hpp"
#include "sql/row/sqlite_versions.hpp"
#include "sql/schema/included_columns.hpp"
#include "sql/schema/legacy_alter.hpp"
#include "sql/schema/placeholders.hpp"
#include "sql/schema/schema_merge.hpp"
#include "sql/schema/schema_part.hpp"
#include "sql/schema/shadow_reader.hpp"
#include "sql/schema/stand_ins.hpp"
#include "sql/schema_text/identities.hpp"

namespace ddb::sql {

namespace {

/// Sessions run what is stored inside texts of their own, which nest a little deeper.
constexpr int stored_depth_max = PrivateDb::expression_depth_max - 20;
/// Together, this many statements on a loaded shadow cost about as much as loading it again.
constexpr int statements_before_unload = 32;

Result<void> insert_row(sqlite3* db, const Table& table, const Row& row) {
  std::string names;
  std::string marks;
  for (const auto& column : table.columns) {
    if (column.generated != Generated::no) continue;
    names += (names.empty() ? "" : ", ") + quote_name(column.name);
    marks += marks.empty() ? "?" : ", ?";
  }
  auto insert = Query::prepare(db, "INSERT INTO main." + quote_name(table.name) + "(" + names + ") VALUES(" + marks + ")");
  if (!insert) return std::unexpected(insert.error());
  int parameter = 0;
  for (size_t i = 0; i < table.columns.size(); ++i)
    if (table.columns[i].generated == Generated::no) insert->bind(++parameter, to_view(row.values[i]));
  const auto done = insert->next();
  if (!done) return std::unexpected(done.error());
  return {};
}

/// The table that a CREATE TABLE makes, or that a CREATE INDEX is on; empty: others may change.
std::string table_made(std::string_view ddl) {
  const ParsedStatement s = parse_statement(ddl);
  if (s.head.tag == "CREATE TABLE" && !s.head.object.empty()) return s.head.object.back();
  return s.head.tag == "CREATE INDEX" ? s.own_name(s.head.on_table) : "";
}

/// The table that a statement makes, changes or drops, or that its index or trigger is on.
std::string table_defined(const ParsedStatement& s) {
  if (s.head.tag == "CREATE TABLE" || s.head.tag == "ALTER TABLE" || s.head.tag == "DROP TABLE") return s.head.object.empty() ? "" : s.head.object.back();
  return s.own_name(s.head.on_table);
}

/// SQLite 3.52 has such forms. Here they would check no row, so they must come by alter_table.hpp.
bool adds_constraint(const ParsedStatement& s) {
  const size_t verb = s.symbol(3, ".") ? 5 : 3;
  return s.head.kind == StatementKind::alter &&
         (s.is(verb, "ALTER") || (s.is(verb, "ADD") && (s.is(verb + 1, "CONSTRAINT") || s.is(verb + 1, "CHECK"))));
}

}  // namespace

struct ShadowCatalog::Impl {
  std::unique_ptr<PrivateDb> db;  // null: it is not loaded
  int statements_on_parts = 0;    // in a row that would not have needed it
  Schema schema;
  Schema before;          // the last execute()
  bool can_undo = false;  // the savepoint of the last execute() is open, if it is loaded
  bool stays_loaded = false;

  Result<void> settle() {
    if (!std::exchange(can_undo, false) || db == nullptr) return {};
    return db->run("RELEASE ddl");
  }
  Result<void> roll_back() { return db->run("ROLLBACK TO ddl; RELEASE ddl"); }

  Result<Schema> run(std::string_view ddl, const std::map<std::string, Row>& samples) {
    for (const auto& [name, row] :
         samples) {  // a stored row has met its CHECKs, which may call functions that only a session has
      auto done = db->run("PRAGMA ignore_check_constraints = ON");
      if (done) done = insert_row(db->get(), *schema.find_table(name), row);
      if (auto checks = db->run("PRAGMA ignore_check_constraints = OFF"); done) done = checks;
      if (!done) return std::unexpected(done.error());
    }
    const ParsedStatement s = parse_statement(ddl);
    std::optional<StandIns> stand_ins;
    Result<std::vector<std::string>> set_aside;
    if (s.head.kind == StatementKind::alter) {
      set_aside = drop_unrelated_placeholders(db->get(), schema, table_defined(s));
      if (!set_aside) return std::unexpected(set_aside.error());
      add_called_functions(db->get(), ddl);
      stand_ins.emplace(db->get(), schema);
    }
    const LegacyAlter legacy{db->get(), ddl};
    CollationStandIns collations{db->get()};
    auto statement = Query::prepare(db->get(), ddl);
    while (!statement && collations.add_missed(is_declared_collation)) statement = Query::prepare(db->get(), ddl);
    if (!statement) return std::unexpected(statement.error());
    if (statement->get() == nullptr) return fail(SqlState::syntax_error, "there is no statement");
    if (adds_constraint(s))
      return fail(Code::refused, "this form of ALTER TABLE is not supported", "see ddb-sql(7) for those that add a constraint");
    if (const Table* const owner = owner_of_part(schema, table_defined(s))) {
      if (s.head.tag == "CREATE TABLE") return schema;  // IF NOT EXISTS, as .schema prints it after the full-text table
      return fail(SqlState::wrong_object_type, "table " + table_defined(s) + " may not be modified",
                  "it is a part of the full-text table " + owner->name);
    }
    if (const auto stepped = statement->next(); !stepped) return std::unexpected(stepped.error());
    for (const std::string& create : *set_aside)
      if (auto done = db->run(create); !done) return std::unexpected(done.error());
    if (auto done = rename_included_columns(db->get(), ddl); !done) return std::unexpected(done.error());
    stand_ins.reset();
    auto after = read_schema(db->get(), schema, table_made(ddl));
    if (!after) return after;
    // The trigger that stands for a policy names a column that no table needs. SQLite would rename it there too.
    const auto is_lost = [&](const auto& entry) { return after->triggers.contains(after->trigger_id(entry.second.trigger)); };
    if (s.head.kind == StatementKind::alter && std::ranges::any_of(schema.policies, is_lost))
      return fail(SqlState::feature_not_supported, "this rename would end the row-level security of table " + table_defined(s),
                  "add a column with the new name, copy the values, and drop the old one");
    // CREATE TABLE AS and the rows of above: the shadow stays empty.
    for (const auto& [id, table] : after->tables) {
      if (table.text || (schema.tables.contains(id) && !samples.contains(table.name))) continue;
      if (auto done = db->run("DELETE FROM main." + quote_name(table.name)); !done) return std::unexpected(done.error());
    }
    return after;
  }
};

ShadowCatalog::ShadowCatalog(std::unique_ptr<Impl> impl) : impl_{std::move(impl)} {}
ShadowCatalog::~ShadowCatalog() = default;

Result<std::unique_ptr<ShadowCatalog>> ShadowCatalog::open(const Schema& schema) {
  auto shadow = unloaded(schema);
  shadow->impl_->stays_loaded = true;
  if (auto loaded = shadow->load(); !loaded) return std::unexpected(loaded.error());
  return shadow;
}

std::unique_ptr<ShadowCatalog> ShadowCatalog::unloaded(const Schema& schema) {
  auto impl = std::make_unique<Impl>();
  impl->schema = schema;
  return std::unique_ptr<ShadowCatalog>{new ShadowCatalog{std::move(impl)}};
}

bool ShadowCatalog::is_loaded() const { return impl_->db != nullptr; }

Result<void> ShadowCatalog::load() {
  impl_->statements_on_parts = 0;
  if (is_loaded()) return {};
  auto db = std::make_unique<PrivateDb>();
  sqlite3_limit(db->get(), SQLITE_LIMIT_EXPR_DEPTH, stored_depth_max);
  // No trigger may fire for a sample row.
  sqlite3_db_config(db->get(), SQLITE_DBCONFIG_ENABLE_TRIGGER, 0, nullptr);
  if (auto done = db->run("PRAGMA foreign_keys = OFF"); !done) return done;
  for (const auto& row : declarable_rows(impl_->schema)) {
    auto done = row.sql ? db->run(*row.sql) : Result<void>{};
    if (!done && row.type == "view") done = db->run(placeholder_for(*impl_->schema.find_object(row.name), done.error()));
    if (!done) return done;
  }
  impl_->db = std::move(db);
  impl_->can_undo = false;
  return {};
}

Result<Schema> ShadowCatalog::execute_on(const Schema& part, std::string_view ddl, const std::map<std::string, Row>& samples,
                                         const StatedIdentities& stated) {
  const auto small = open(part);
  auto part_after = small ? (*small)->impl_->run(ddl, samples) : std::unexpected(small.error());
  if (!part_after) return part_after;
  Schema after = changed(impl_->schema, difference(part, *part_after), stated);
  after.version = part_after->version;
  after.next_id = part_after->next_id;
  impl_->before = std::exchange(impl_->schema, after);
  impl_->can_undo = true;
  return after;
}

Result<Schema> ShadowCatalog::execute(std::string_view ddl, const std::map<std::string, Row>& samples, const StatedIdentities& stated) {
  if (auto done = impl_->settle(); !done) return std::unexpected(done.error());
  if (const auto part = impl_->stays_loaded ? std::nullopt : part_for_definition(impl_->schema, ddl)) {
    if (is_loaded() && ++impl_->statements_on_parts > statements_before_unload) impl_->db.reset();
    if (!is_loaded()) return execute_on(*part, ddl, samples, stated);
  } else if (auto loaded = load(); !loaded) {
    return std::unexpected(loaded.error());
  }
  if (auto done = impl_->db->run("SAVEPOINT ddl"); !done) return std::unexpected(done.error());
  auto after = impl_->run(ddl, samples);
  if (!after) {
    if (auto done = impl_->roll_back(); !done) return std::unexpected(done.error());
    return after;
  }
  identify_objects(*after, impl_->schema.namespaces, stated);
  impl_->before = std::exchange(impl_->schema, *after);
  impl_->can_undo = true;
  return after;
}

Result<void> ShadowCatalog::undo() {
  DDB_ASSERT(impl_->can_undo);
  impl_->can_undo = false;
  impl_->schema = std::move(impl_->before);
  return is_loaded() ? impl_->roll_back() : Result<void>{};
}

const Schema& ShadowCatalog::schema() const { return impl_->schema; }
void ShadowCatalog::number_from(uint64_t id) { impl_->schema.next_id = id; }
void ShadowCatalog::adopt(Schema schema) { impl_->schema = std::move(schema); }

Result<void> ShadowCatalog::replace(Schema schema, uint64_t table) {
  if (auto done = impl_->settle(); !done) return done;
  if (!is_loaded()) return adopt(std::move(schema)), Result<void>{};
  const std::string name = schema.tables.at(table).name;
  // Without SQLite's look at views that read it.
  if (auto done = impl_->db->run("PRAGMA legacy_alter_table = ON; DROP TABLE main." + quote_name(name) +
                                 "; PRAGMA legacy_alter_table = OFF");
      !done)
    return done;
  for (const auto& row : declarable_rows(schema))
    if (row.sql && row.type != "view" && same_name(row.tbl_name, name))
      if (auto done = impl_->db->run(*row.sql); !done) return done;
  impl_->schema = std::move(schema);
  return {};
}

sqlite3* ShadowCatalog::connection() {
  DDB_ASSERT(is_loaded());
  return impl_->db->get();
}

Result<void> ShadowCatalog::with_connection(const std::function<Result<void>(sqlite3*)>& use) {
  const auto loaded = load();
  return loaded ? use(connection()) : loaded;
}

}  // namespace ddb::sql
