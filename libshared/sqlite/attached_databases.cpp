#include "sqlite/attached_databases.hpp"

#include <algorithm>
#include <set>

#include "sql/bind/database_names.hpp"
#include "sql/bind/relation_names.hpp"
#include "sql/bind/sources.hpp"
#include "sql/parse/edits.hpp"
#include "sql/parse/node_search.hpp"
#include "sql/parse/text_definition.hpp"
#include "sql/read/virtual_table.hpp"
#include "sql/rewrite/rewriter.hpp"
#include "sql/row/query.hpp"
#include "sqlite/calls.hpp"
#include "sqlite/connection.hpp"

namespace ddb::sqlite {

namespace {

/// In lower case, and in the order in which SQLite searches them.
std::vector<std::string> attached_to(sqlite3* outer) {
  std::vector<std::string> names;
  for (int i = 2;; ++i) {  // after main and temp
    const char* const name = sqlite3_db_name(outer, i);
    if (name == nullptr) return names;
    names.push_back(sql::to_lower(name));
  }
}

/// Whether a qualified name in the statement begins with one of `databases`.
bool names_one_of(const sql::ParsedStatement& s, const std::vector<std::string>& databases) {
  return std::ranges::any_of(sql::database_qualifiers(s),
                             [&](size_t token) { return std::ranges::count(databases, sql::to_lower(s.name(token))) > 0; });
}

/// The cluster has a table, view, index or trigger of this name.
bool is_in(const sql::Schema& schema, const std::string& name) {
  const auto has_index = [&](const auto& table) {
    return std::ranges::any_of(table.second.indexes, [&](const sql::Index& index) { return sql::same_name(index.name, name); });
  };
  return schema.find_table(name) != nullptr || schema.find_object(name) != nullptr ||
         std::ranges::any_of(schema.tables, has_index) || schema.trigger_id(name) != 0;
}

/// The existing tables and the like that a statement names without their database.
std::vector<std::string> objects_of(const sql::ParsedStatement& s) {
  std::vector<std::string> names;
  for (const sql::SourceName& source : sql::sources_of(s))
    if (source.schema == source.name) names.push_back(s.name(source.name));
  if (changes_rows(s.head.kind) && s.head.dml.schema.empty()) names.push_back(s.head.dml.table);
  if (s.head.kind == sql::StatementKind::drop && s.head.object.size() == 1) names.push_back(s.head.object.front());
  if (s.head.kind == sql::StatementKind::alter && !s.symbol(3, ".")) names.push_back(s.name(2));
  const sql::PragmaHead& pragma = s.head.pragma;
  if (s.head.kind == sql::StatementKind::pragma && pragma.assigns && pragma.schema.empty()) names.push_back(pragma.value);
  return names;
}

bool has_object(Connection& connection, const std::string& database, const std::string& name) {
  if (Connection* const attachment = connection.beside.adopted().find(database)) {
    const auto schema = attachment->schema_for(sql::quote_name(name));
    return schema && is_in(*schema, name);
  }
  sqlite3* const outer = connection.outer();
  const ReentrancyGuard inside;
  const auto query =
      sql::Query::prepare(outer, "SELECT 1 FROM " + sql::quote_name(database) + ".sqlite_schema WHERE name = ? COLLATE NOCASE");
  if (query) query->bind(1, std::string_view{name});
  return query && query->step() == SQLITE_ROW;
}

bool is_in_main_or_temp(Connection& connection, const std::string& name) {
  if (connection.local) {
    const ReentrancyGuard inside;
    return sql::Query::prepare(connection.outer(), "SELECT 1 FROM main." + sql::quote_name(name)) ||
           has_object(connection, "main", name) ||
           (own.sqlite3_db_filename(connection.outer(), "temp") != nullptr && has_object(connection, "temp", name));
  }
  const auto schema = connection.schema();
  return !schema || is_in(**schema, name) || connection.is_temporary(name);
}

bool creates_temporary_virtual(const sql::ParsedStatement& s) {
  return s.is(0, "CREATE") && s.is(1, "VIRTUAL") && s.head.object.size() == 2 && sql::same_name(s.head.object.front(), "temp");
}

/// Temporary virtual tables are SQLite's, because their modules call it on the program's connection while a statement runs.
std::set<std::string> virtual_tables(sqlite3* outer) {
  const ReentrancyGuard inside;
  std::set<std::string> names;
  const auto tables =
      sql::Query::prepare(outer, "SELECT lower(name) FROM sqlite_temp_schema WHERE sql NOT LIKE '%USING ddb!_shown' ESCAPE '!'");
  while (tables && tables->step() == SQLITE_ROW) names.insert(tables->text(0));
  return names;
}

/// Whether the statement creates, changes or drops a temporary virtual table.
bool aims_at_virtual(sqlite3* outer, const sql::ParsedStatement& s) {
  const bool drops = s.head.kind == sql::StatementKind::drop && !s.head.object.empty();
  const std::string database = drops ? (s.head.object.size() == 2 ? s.head.object.front() : "") : s.head.dml.schema;
  const bool may_be = database.empty() || sql::same_name(database, "temp");
  return creates_temporary_virtual(s) ||
         (may_be && virtual_tables(outer).contains(sql::to_lower(drops ? s.head.object.back() : s.head.dml.table)));
}

/// The prefix of shown tables that represent SQLite's system tables, whose names are reserved.
constexpr std::string_view own_table_mark = "$";

/// Exposes to the outer connection each table or view of the session that the statement may refer to.
Result<void> show_tables(Connection& connection, ShownTables& tables, const sql::Schema& schema,
                         const sql::ParsedStatement& statement) {
  std::set<std::string> seen;
  std::vector<size_t> relations = sql::relations_within(statement, statement.all());
  for (const sql::RelationName& one : sql::relation_names(statement)) relations.push_back(one.token);
  for (const size_t i : relations) {
    if (!seen.insert(sql::to_lower(statement.name(i))).second) continue;
    const std::string name = statement.name(i);
    const auto show = [&](const std::string& database, const std::string& source) {
      return tables.show(connection, database, name, source);
    };
    Result<void> shown;
    const bool is_own = name.starts_with(std::string{own_table_mark} + "sqlite_");
    const std::string own = is_own ? name.substr(own_table_mark.size()) : name;
    const std::string source = (is_own && own != "sqlite_sequence" ? "" : "main.") + sql::quote_name(own);
    const auto is_there = [&](const sql::Schema& in) {
      return is_own || in.find_table(name) != nullptr || in.find_object(name) != nullptr;
    };
    if (is_there(schema) || sql::owner_of_part(schema, name) != nullptr) shown = show("main", source);
    for (const std::string& database : attached_to(connection.outer())) {
      Connection* const attachment = connection.beside.adopted().find(database);
      const auto its_schema = attachment != nullptr ? attachment->schema_for(statement.text) : nullptr;
      if (shown && its_schema && is_there(*its_schema)) shown = show(database, source);
    }
    if (shown && connection.is_temporary(name)) shown = show("temp", "temp." + sql::quote_name(name));
    if (!shown) return shown;
  }
  return {};
}

/// An authorizer for the outer connection. Its main and temp databases are not the program's, so a statement must neither change
/// them nor read their schema.
struct Warden {
  const Modules& modules;
  int calls;  // module calls in progress at the start; a module may run statements while SQLite plans
  Authorizer authorizer;
  bool defines = false;
  bool is_virtual = false;  // the statement's target is a virtual table
  bool strays = false;
  static int ask(void* warden, int action, const char* a, const char* b, const char* database, const char* view) {
    auto& self = *static_cast<Warden*>(warden);
    if (self.modules.calls() != self.calls) return is_forbidden(action, b, database) ? SQLITE_DENY : SQLITE_OK;
    const bool ours = database != nullptr && !is_attached(database);
    const bool writes = action == SQLITE_INSERT || action == SQLITE_UPDATE || action == SQLITE_DELETE;
    const bool of_schema = action == SQLITE_READ && std::string_view{a}.starts_with("sqlite_");
    // ALTER TABLE looks for temporary triggers and views to rewrite.
    const bool looks = self.defines && ours && ::sqlite3_stricmp(database, "temp") == 0 && action != SQLITE_INSERT;
    self.strays = self.strays || (ours && (writes || of_schema) && !looks && !self.is_virtual);
    if (self.authorizer.authorize == nullptr) return SQLITE_OK;
    const int said = self.authorizer.authorize(self.authorizer.app, action, a, b, database, view);
    return said == SQLITE_IGNORE ? SQLITE_DENY : said;
  }
};

/// nullopt: SQLite can run the text by itself. `on_duty`: the Warden of a statement that is being checked already, or nullptr.
std::optional<Trouble> check(Connection& connection, std::string_view text, bool defines, bool is_virtual, void*& on_duty) {
  const ReentrancyGuard inside;
  sqlite3* const outer = connection.outer();
  Warden warden{connection.modules, connection.modules.calls(), connection.hooks.authorizer, defines, is_virtual};
  void* const before = std::exchange(on_duty, &warden);
  own.sqlite3_set_authorizer(outer, Warden::ask, &warden);
  const bool prepared = sql::Query::prepare(outer, text).has_value();
  const Trouble trouble = trouble_at(outer);
  on_duty = before;
  if (before != nullptr) own.sqlite3_set_authorizer(outer, Warden::ask, before);
  else forbid_tables(outer);
  if (warden.strays)
    return Trouble{SQLITE_ERROR,
                   "a statement about an attached database cannot change the schema of the adopted one: use two statements"};
  return prepared ? std::nullopt : std::optional{trouble};
}

std::string numbered(const sql::ParsedStatement& statement, sql::TokenSpan span) {
  const std::string whole = sql::with_parameters(statement.text, [](size_t) { return ""; });
  return std::string{sql::parse_statement(whole).cut(span)};
}

/// nullopt: the statement has no form that copies rows.
std::optional<Transfer> transfer_of(const sql::ParsedStatement& s) {
  const auto before = [&](size_t token) { return std::string{s.text.substr(0, s.tokens[token].offset)}; };
  if (const sql::CreateAsHead& head = s.head.create_as; !head.select.empty())
    return Transfer{numbered(s, head.select), "INSERT INTO " + std::string{s.cut(head.name)}, before(head.name.last)};
  const sql::DmlHead& dml = s.head.dml;
  const bool plain = s.head.kind == sql::StatementKind::insert && !dml.source.empty() && dml.upsert.empty() &&
                     dml.returning.empty() && dml.with.empty();
  if (!plain) return std::nullopt;
  return Transfer{numbered(s, dml.source), before(dml.source.first), ""};
}

/// The statement changes a table of the cluster, or creates one there from a query.
bool aims_at_cluster(Connection& connection, const sql::ParsedStatement& s, const sql::Schema& schema) {
  if (const sql::CreateAsHead& head = s.head.create_as; !head.select.empty())
    return head.name.last - head.name.first == 1 || !is_attached(s.name(head.name.first).c_str());
  const sql::DmlHead& dml = s.head.dml;
  return changes_rows(s.head.kind) &&
         (dml.schema.empty() ? is_in(schema, dml.table) || connection.is_temporary(dml.table) : !is_attached(dml.schema.c_str()));
}

/// Sets query_only for this step alone, because the outer connection must still be able to create shown tables.
int step_query_only(sqlite3* outer, sqlite3_stmt* stmt) {
  (void)run_outer(outer, "PRAGMA query_only = ON");
  const int code = own.sqlite3_step(stmt);
  const Trouble trouble = trouble_at(outer);
  (void)run_outer(outer, "PRAGMA query_only = OFF");
  if (code != SQLITE_ROW && code != SQLITE_DONE) set_error(outer, trouble);
  return code;
}

}  // namespace

std::string database_of(Connection& connection, const std::string& name) {
  if (name.starts_with("sqlite_") || is_in_main_or_temp(connection, name)) return "main";
  for (const std::string& database : attached_to(connection.outer()))
    if (has_object(connection, database, name)) return database;
  return "";
}

std::string target_attachment(Connection& connection, const sql::ParsedStatement& s) {
  if (connection.beside.adopted().empty()) return "";
  std::string database = s.head.object.size() == 2 ? s.head.object.front() : s.head.dml.schema;
  if (database.empty() && changes_rows(s.head.kind)) database = database_of(connection, s.head.dml.table);
  return connection.beside.adopted().find(database) != nullptr ? database : "";
}

std::expected<Transfer, Trouble> transfer_into(const std::string& attachment, const sql::ParsedStatement& statement) {
  auto transfer = transfer_of(statement);
  if (!transfer)
    return std::unexpected(Trouble{SQLITE_ERROR,
                                   "only INSERT and CREATE TABLE AS can change an adopted database by a table of another "
                                   "database: copy its rows into a table first"});
  if (!attachment.empty())
    for (std::string* text : {&transfer->insert, &transfer->create}) *text = as_main(sql::parse_statement(*text), attachment);
  transfer->attachment = attachment;
  return *std::move(transfer);
}

bool aims_at_module_table(Connection& connection, const sql::ParsedStatement& statement, const sql::Schema& schema) {
  const sql::DmlHead& dml = statement.head.dml;
  return changes_rows(statement.head.kind) && sql::find_module_table(schema, dml.table) &&
         (dml.schema.empty() ? !connection.is_temporary(dml.table) : is_main(dml.schema.c_str()));
}

std::string with_shown_schema(const Connection& connection, const sql::ParsedStatement& statement) {
  sql::Edits edits{statement.text};
  for (const sql::SourceName& source : sql::sources_of(statement)) {
    std::string name = sql::to_lower(statement.name(source.name));
    const std::string database = source.schema == source.name ? "main" : statement.name(source.schema);
    const bool is_schema = name.starts_with("sqlite_") && (name.ends_with("_master") || name.ends_with("_schema"));
    const bool is_adopted = connection.beside.adopted().find(database) != nullptr;
    if ((!is_schema && name != "sqlite_sequence") || (is_attached(database.c_str()) && !is_adopted)) continue;
    if (is_schema && sql::same_name(database, "temp")) name = "sqlite_temp_schema";
    edits.replace(statement.tokens[is_adopted ? source.name : source.schema].offset, statement.tokens[source.name].end(),
                  sql::quote_name(std::string{own_table_mark} + name));
  }
  return edits.apply();
}

/// Does nothing during a call of a module, whose own table might be dropped.
void AttachedDatabases::keep_up(Connection& connection) {
  if (connection.modules.calls() > 0) return;
  const auto schema = connection.schema();
  if (schema && std::exchange(schema_, *schema) != *schema) shown_.refresh(connection);
}

bool AttachedDatabases::takes(const sql::ParsedStatement& statement) {
  const bool attaches = statement.is(0, "ATTACH"), detaches = statement.is(0, "DETACH");
  used_ = used_ || attaches;
  const bool of_tokenizers = statement.is(0, "SELECT") && statement.is(1, "fts3_tokenizer") && sql::sources_of(statement).empty();
  return attaches || detaches || of_tokenizers;
}

bool AttachedDatabases::is_named(Connection& connection, const sql::ParsedStatement& statement) {
  if (creates_temporary_virtual(statement)) return used_ = has_virtual_ = true;
  if (!used_) return false;
  if (has_virtual_) {
    const auto tables = virtual_tables(connection.outer());
    const auto is_virtual = [&](const sql::SourceName& source) {
      return tables.contains(sql::to_lower(statement.name(source.name)));
    };
    if (aims_at_virtual(connection.outer(), statement) || std::ranges::any_of(sql::sources_of(statement), is_virtual) ||
        tables.contains(sql::to_lower(statement.head.pragma.value)))
      return true;
  }
  const auto databases = attached_to(connection.outer());
  if (databases.empty()) return false;
  if (names_one_of(statement, databases)) return true;
  if (statement.is(0, "VACUUM") && std::ranges::count(databases, sql::to_lower(statement.name(1))) > 0) return true;
  return std::ranges::any_of(objects_of(statement), [&](const std::string& name) {
    const std::string database = database_of(connection, name);
    return !database.empty() && is_attached(database.c_str());
  });
}

std::string AttachedDatabases::sole_attachment(Connection& connection, const sql::ParsedStatement& s) const {
  if (adopted_.empty()) return "";
  const sql::Head& head = s.head;
  std::set<std::string> databases;
  if (head.kind == sql::StatementKind::create)
    databases.insert(head.object.size() == 2 ? sql::to_lower(head.object.front()) : "main");
  if (head.kind != sql::StatementKind::create || !head.create_as.select.empty()) {
    for (const std::string& name : objects_of(s)) databases.insert(database_of(connection, name));
    for (const sql::SourceName& source : sql::sources_of(s))
      if (source.schema != source.name) databases.insert(sql::to_lower(s.name(source.schema)));
    const bool names_database = s.is(0, "VACUUM") || (head.kind == sql::StatementKind::analyze && s.symbol(2, "."));
    for (const std::string& name : {head.dml.schema, head.pragma.schema, head.object.size() == 2 ? head.object.front() : "",
                                    names_database ? s.name(1) : ""})
      databases.insert(sql::to_lower(name));
  }
  databases.erase("");
  return databases.size() == 1 && adopted_.find(*databases.begin()) != nullptr ? *databases.begin() : "";
}

std::expected<std::optional<Transfer>, Trouble> AttachedDatabases::plan(Connection& connection,
                                                                        const sql::ParsedStatement& statement) {
  const auto schema = connection.schema();
  if (!schema) return std::unexpected(trouble_of(schema.error()));
  keep_up(connection);
  const bool defines = may_write(statement.head.kind) && !changes_rows(statement.head.kind);
  // Definitions in a file can only be about its own tables.
  if (!defines || !statement.head.create_as.select.empty()) {
    if (auto shown = show_tables(connection, shown_, **schema, statement); !shown)
      return std::unexpected(trouble_of(shown.error()));
  }
  std::optional<Transfer> transfer;
  const bool is_virtual = aims_at_virtual(connection.outer(), statement) || aims_at_module_table(connection, statement, **schema);
  const std::string attachment = target_attachment(connection, statement);
  if (!is_virtual && (!attachment.empty() || aims_at_cluster(connection, statement, **schema))) {
    auto planned = transfer_into(attachment, statement);
    if (!planned) return std::unexpected(planned.error());
    transfer = *std::move(planned);
  }
  if (auto wrong = check(connection, transfer ? transfer->query : statement.text, defines && !transfer, is_virtual, warden_))
    return std::unexpected(*std::move(wrong));
  return transfer;
}

sql::SqlResult<void> AttachedDatabases::follow(Connection& connection, std::string_view sql, sql::StatementKind kind) {
  using enum sql::StatementKind;
  if (!used_ || connection.modules.are_at_work()) return {};
  const auto adopted_followed = adopted_.follow(connection, sql, kind);
  auto followed = follow_transaction(connection, sql, kind);
  if (followed) followed = adopted_followed;
  const bool failed_to_end = kind == empty && !connection.in_transaction();
  if (failed_to_end || kind == rollback || kind == rollback_to || (may_write(kind) && !changes_rows(kind)))
    shown_.refresh(connection);
  return followed;
}

sql::SqlResult<void> AttachedDatabases::follow_transaction(Connection& connection, std::string_view sql,
                                                           sql::StatementKind kind) {
  using enum sql::StatementKind;
  sqlite3* const outer = connection.outer();
  const bool open = own.sqlite3_get_autocommit(outer) == 0;
  if (connection.in_transaction()) {
    if (!open) (void)run_outer(outer, "BEGIN");
    if (kind == savepoint || kind == release) (void)run_outer(outer, std::string{sql});
    // SQLite lacks a savepoint that is older than the first ATTACH, and all its changes came after that one.
    if (kind == rollback_to && !run_outer(outer, std::string{sql})) (void)run_outer(outer, "ROLLBACK; BEGIN");
    return {};
  }
  if (!open) return {};
  const bool commits = kind == commit || kind == release;
  const auto ended = run_outer(outer, commits ? "COMMIT" : "ROLLBACK");
  if (ended || !commits) return {};
  (void)run_outer(outer, "ROLLBACK");
  const std::string message = "the adopted database has committed, but the attached ones have not: " + ended.error().message;
  return std::unexpected(sql::SqlError{{Code::io, message, {}, {}}, "08006", std::nullopt});
}

void AttachedDatabases::join(const Connection& connection) const {
  sqlite3* const outer = connection.outer();
  if (!used_ || connection.modules.are_at_work()) return;
  if (connection.in_transaction() && own.sqlite3_get_autocommit(outer) != 0) (void)run_outer(outer, "BEGIN");
}

int AttachedDatabases::step(Connection& connection, sqlite3_stmt* stmt) {
  sqlite3* const outer = connection.outer();
  const Guard guard{outer};
  const bool writes = own.sqlite3_stmt_readonly(stmt) == 0;
  join(connection);
  if (!shown_.empty() && ::sqlite3_stmt_busy(stmt) == 0) keep_up(connection);
  const int64_t before = own.sqlite3_total_changes64(outer);
  own.sqlite3_set_last_insert_rowid(outer, connection.counts.last_insert_rowid());
  const bool refuses = writes && connection.settings.query_only && ::sqlite3_stmt_busy(stmt) == 0;
  const int code = refuses ? step_query_only(outer, stmt) : own.sqlite3_step(stmt);
  connection.counts.set_last_insert_rowid(own.sqlite3_last_insert_rowid(outer));
  const int64_t total = own.sqlite3_total_changes64(outer) - before;
  if (total > 0 || (code == SQLITE_DONE && changes_rows(sql::parse_statement(own.sqlite3_sql(stmt)).head.kind)))
    connection.counts.count_attached(own.sqlite3_changes64(outer), total);
  if (writes && code == SQLITE_INTERRUPT) connection.open_changes.roll_back();
  return code;
}

}  // namespace ddb::sqlite
