#include "sqlite/module_statements.hpp"

#include "shell/sqlite_file.hpp"
#include "sql/bind/sources.hpp"
#include "sql/condition/volatile_calls.hpp"
#include "sql/parse/sql_error.hpp"
#include "sql/parse/text_definition.hpp"
#include "sql/read/virtual_table.hpp"
#include "sql/rewrite/rewriter.hpp"
#include "sql/schema_text/mark_seals.hpp"
#include "sqlite/query_rows.hpp"

namespace ddb::sqlite {

namespace {

using Ran = sql::SqlResult<sql::StatementResult>;

std::unexpected<sql::SqlError> failed(std::string message) {
  return std::unexpected(to_error({SQLITE_ERROR, std::move(message)}));
}

/// The tables that a statement names, each behind its database; that may be empty.
std::vector<std::pair<std::string, std::string>> tables_of(const sql::ParsedStatement& s) {
  const sql::Head& head = s.head;
  std::vector<std::pair<std::string, std::string>> tables;
  if (head.tag == "CREATE VIEW") return tables;
  if (const sql::TokenSpan on = head.on_table; head.tag == "CREATE TRIGGER")
    return {std::pair{on.last > on.first + 1 ? s.name(on.first) : "", s.own_name(on)}};
  for (const sql::SourceName& source : sql::sources_of(s))
    tables.emplace_back(source.schema == source.name ? "" : s.name(source.schema), s.name(source.name));
  if (changes_rows(head.kind)) tables.emplace_back(head.dml.schema, head.dml.table);
  const bool changes_table = head.tag == "DROP TABLE" || head.tag == "DROP VIEW" || head.tag == "ALTER TABLE";
  if (changes_table && !head.object.empty())
    tables.emplace_back(head.object.size() == 2 ? head.object.front() : "", head.object.back());
  if (head.pragma.name == "table_info" || head.pragma.name == "table_xinfo")
    tables.emplace_back(head.pragma.schema, head.pragma.value);
  return tables;
}

/// The first that the statement names.
std::optional<sql::ModuleTable> module_table_in(Connection& connection, const sql::ParsedStatement& s) {
  const auto tables = tables_of(s);
  const auto schema = tables.empty() ? nullptr : connection.schema_for(s.text);
  if (!schema) return std::nullopt;
  for (const auto& [database, name] : tables) {
    auto table = sql::find_module_table(*schema, name);
    if (table && (database.empty() ? !connection.is_temporary(name) : is_main(database.c_str()))) return table;
  }
  return std::nullopt;
}

/// The first part of a full-text table that a query or a change names; empty: none.
std::string part_in(Connection& connection, const sql::ParsedStatement& s) {
  if (s.head.kind != sql::StatementKind::select && !changes_rows(s.head.kind)) return "";
  std::shared_ptr<const sql::Schema> schema;
  for (const auto& [database, name] : tables_of(s)) {
    if (!name.contains('_') || (!database.empty() && !is_main(database.c_str()))) continue;
    if (!schema) schema = connection.schema_for(s.text);
    if (schema && sql::owner_of_part(*schema, name) != nullptr && !connection.is_temporary(name)) return name;
  }
  return "";
}

Ran run_in_session(Connection& connection, const std::string& sql) {
  Answer none;
  return connection.run(sql, {}, none);
}

std::vector<std::string> columns_at_outer(const Connection& connection, const std::string& table) {
  const ReentrancyGuard inside;
  return shell::columns_of(connection.outer(), table);
}

bool has_name(const sql::Schema& schema, const std::string& name) {
  return schema.find_table(name) != nullptr || schema.find_object(name) != nullptr;
}

Ran create_table(Connection& connection, const sql::Schema& schema, const sql::ParsedStatement& s) {
  const sql::ModuleTable table = *sql::parse_module_table(s);
  if (has_name(schema, table.name)) return s.is(3, "IF") ? Ran{} : failed("table " + table.name + " already exists");
  if (const auto made = connection.beside.shown().show(connection, table, true); !made) return failed(made.error().message);
  return run_in_session(connection, sql::with_seals(sql::stand_in(table, columns_at_outer(connection, table.name))));
}

Ran drop_table(Connection& connection, const sql::ModuleTable& table) {
  const Modules::Intends intends{connection.modules, Modules::Intent::destroy};
  const std::string name = "main." + sql::quote_name(table.name);
  if (!run_outer(connection.outer(), "DROP TABLE " + name)) return std::unexpected(to_error(trouble_at(connection.outer())));
  return run_in_session(connection, "DROP VIEW " + name);
}

Ran rename_table(Connection& connection, const sql::Schema& schema, const sql::ModuleTable& table, const std::string& name) {
  if (has_name(schema, name)) return failed("there is already another table or index with this name: " + name);
  const std::string create =
      "CREATE VIRTUAL TABLE " + sql::quote_name(name) + " USING " + sql::quote_name(table.module) + table.arguments;
  const std::vector<std::string> own_columns = columns_at_outer(connection, table.name);
  const std::string stand_in = sql::with_seals(sql::stand_in({name, table.module, table.arguments, create}, own_columns));
  const std::string before = "main." + sql::quote_name(table.name);
  if (!run_outer(connection.outer(), "ALTER TABLE " + before + " RENAME TO " + sql::quote_name(name)))
    return std::unexpected(to_error(trouble_at(connection.outer())));
  // The session may yet undo the change.
  if (const auto dropped = drop_shown(connection, "main", name); !dropped) return failed(dropped.error().message);
  // A table takes the stand-in's place for a moment, so that SQLite renames it in views and triggers.
  std::string columns = sql::quote_name(table.name) + ", docid";
  for (const std::string& column : own_columns)
    if (!sql::same_name(column, table.name) && !sql::same_name(column, "docid")) columns += ", " + sql::quote_name(column);
  const std::string after = sql::quote_name(name);
  const std::string steps[] = {"DROP VIEW " + before, "CREATE TABLE " + before + "(" + columns + ")",
                               "ALTER TABLE " + before + " RENAME TO " + after, "DROP TABLE main." + after, stand_in};
  Ran ran;
  for (const std::string& step : steps)
    if (ran) ran = run_in_session(connection, step);
  return ran;
}

/// CREATE VIRTUAL TABLE, DROP TABLE or ALTER TABLE ... RENAME TO.
Ran define(Connection& connection, const sql::ParsedStatement& s) {
  const auto schema = connection.schema();
  if (!schema) return std::unexpected(sql::to_sql_error(schema.error()));
  connection.beside.keep_up(connection);
  connection.beside.look_again();
  if (s.head.kind == sql::StatementKind::create) return create_table(connection, **schema, s);
  const auto table = sql::find_module_table(**schema, s.head.object.back());
  if (!table) return run_in_session(connection, std::string{s.text});  // it has gone since the statement was prepared
  if (const auto shown = connection.beside.shown().show(connection, *table, false); !shown) return failed(shown.error().message);
  if (s.head.kind == sql::StatementKind::drop) return drop_table(connection, *table);
  return rename_table(connection, **schema, *table, s.name(s.tokens.size() - 1));
}

/// The statement sets the program's counts, and not those that modules have run for it.
Ran run_counted(Connection& connection, bool writes, const std::function<Ran()>& body) {
  const int64_t changes = connection.counts.changes(), rowid = connection.counts.last_insert_rowid();
  connection.beside.join(connection);
  Ran result = connection.run_as_one(writes, body);
  const bool changed = result && changes_rows(result->kind);
  connection.counts.set_changes(changed ? result->changes : changes);
  const bool inserted = changed && result->kind == sql::StatementKind::insert && result->changes > 0;
  connection.counts.set_last_insert_rowid(inserted ? result->last_insert_rowid : rowid);
  return result;
}

/// A query or a change of rows. It is prepared anew for each run: a program may finalize all statements that it finds on its connection.
class RowStatement {
 public:
  RowStatement(const Connection& connection, const sql::ParsedStatement& parsed)
      : text_{with_shown_schema(connection, parsed)}, kind_{parsed.head.kind}, on_conflict_{parsed.head.dml.on_conflict} {}

  /// Shows its tables, unless they still are.
  sql::SqlResult<void> plan(Connection& connection) {
    const auto schema = connection.schema();
    if (!schema) return std::unexpected(sql::to_sql_error(schema.error()));
    connection.beside.keep_up(connection);
    if (*schema == schema_ && connection.beside.shown().losses() == losses_) return {};
    const auto parsed = sql::parse_statement(text_);
    auto transfer = connection.beside.plan(connection, parsed);
    if (!transfer) return std::unexpected(to_error(transfer.error()));
    transfer_ = *std::move(transfer);
    writes_ = (transfer_ && transfer_->attachment.empty()) || aims_at_module_table(connection, parsed, **schema);
    calls_volatile_ = sql::VolatileCalls{connection.outer(), **schema, parsed}.in({0, parsed.tokens.size()});
    schema_ = *schema;
    losses_ = connection.beside.shown().losses();
    return {};
  }

  std::vector<sql::ColumnInfo> columns(const Connection& connection) const {
    const ReentrancyGuard inside;
    const auto query = transfer_ ? Result<sql::Query>{} : sql::Query::prepare(connection.outer(), text_);
    return query ? columns_of(*query) : std::vector<sql::ColumnInfo>{};
  }

  Ran operator()(const Statement& statement, Answer& answer) {
    Connection& connection = statement.connection;
    std::optional<sql::SqlError> broken;  // a constraint, by a statement that keeps its earlier rows
    Ran result = run_counted(connection, writes_, [&]() -> Ran {
      broken.reset();
      answer.clear();
      if (const auto planned = plan(connection); !planned) return std::unexpected(planned.error());
      Ran ran = transfer_ ? transfer(statement) : step(statement, answer);
      if (on_conflict_ != sql::OnConflict::fail || !breaks_constraint(ran)) return ran;
      broken = ran.error();
      return {};
    });
    if (on_conflict_ == sql::OnConflict::rollback && breaks_constraint(result) && connection.in_transaction())
      (void)run_in_session(connection, "ROLLBACK");
    return result && broken ? std::unexpected(*broken) : result;
  }

 private:
  static bool breaks_constraint(const Ran& ran) { return !ran && (trouble_of(ran.error()).code & 0xff) == SQLITE_CONSTRAINT; }

  Ran transfer(const Statement& statement) const {
    Ran result = run_transfer(statement.connection, *transfer_, statement.arguments);
    if (result) result->last_insert_rowid = statement.connection.counts.last_insert_rowid();
    return result;
  }

  Ran step(const Statement& statement, Answer& answer) const {
    const ReentrancyGuard inside;
    sqlite3* const outer = statement.connection.outer();
    statement.connection.modules.calls_volatile = calls_volatile_;
    const auto query = sql::Query::prepare(outer, text_);
    if (!query) return std::unexpected(to_error(trouble_at(outer)));
    if (const auto taken = take_rows(*query, statement.arguments, answer); !taken) return std::unexpected(taken.error());
    const int64_t changes = changes_rows(kind_) ? own.sqlite3_changes64(outer) : 0;
    statement.connection.counts.count_attached(changes, changes);
    return sql::StatementResult{
        .kind = kind_, .tag = "", .changes = changes, .last_insert_rowid = own.sqlite3_last_insert_rowid(outer)};
  }

  std::string text_;
  sql::StatementKind kind_;
  sql::OnConflict on_conflict_;
  std::shared_ptr<const sql::Schema> schema_;  // of what follows
  uint64_t losses_ = 0;
  std::optional<Transfer> transfer_;
  bool writes_ = false;
  bool calls_volatile_ = false;
};

/// Why a definition cannot name the table; empty: it can.
std::string objection(const sql::ParsedStatement& s, const std::string& table) {
  const size_t last = s.tokens.size();
  if (s.head.tag == "DROP TABLE") return "";
  if (s.head.tag == "DROP VIEW") return "use DROP TABLE to delete table " + table;
  if (s.head.tag == "ALTER TABLE")
    return s.is(last - 3, "RENAME") && s.is(last - 2, "TO") ? "" : "virtual tables may not be altered";
  return "cannot create triggers on virtual tables";
}

}  // namespace

bool is_about_module_table(Connection& connection, const sql::ParsedStatement& statement) {
  const auto& object = statement.head.object;
  if (sql::parse_module_table(statement)) return object.size() == 1 || (object.size() == 2 && is_main(object.front().c_str()));
  if (!part_in(connection, statement).empty()) return true;
  if (!module_table_in(connection, statement)) return false;
  if (!changes_rows(statement.head.kind) || connection.beside.is_named(connection, statement)) return true;
  // The session changes its own tables, and reads the module's through a proxy.
  const auto schema = connection.schema();
  return schema && aims_at_module_table(connection, statement, **schema);
}

std::optional<Trouble> describe_for_module(Statement& statement, const sql::ParsedStatement& parsed) {
  Connection& connection = statement.connection;
  statement.about = {parsed.head.kind, {}, sql::parameter_names(parsed)};
  if (const std::string part = part_in(connection, parsed); !part.empty() && sql::same_name(part, parsed.head.dml.table))
    return Trouble{SQLITE_ERROR, "table " + part + " may not be modified"};
  if (!may_write(parsed.head.kind) || changes_rows(parsed.head.kind) || !parsed.head.create_as.select.empty()) {
    RowStatement rows{connection, parsed};
    if (const auto planned = rows.plan(connection); !planned) return trouble_of(planned.error());
    statement.about.columns = rows.columns(connection);
    statement.instead = std::move(rows);
    return std::nullopt;
  }
  if (const auto table = parsed.is(1, "VIRTUAL") ? std::nullopt : module_table_in(connection, parsed)) {
    if (std::string why = objection(parsed, table->name); !why.empty()) return Trouble{SQLITE_ERROR, std::move(why)};
  }
  statement.instead = [](const Statement& self, Answer&) {
    const auto definition = sql::parse_statement(self.sql);
    return run_counted(self.connection, true, [&] { return define(self.connection, definition); });
  };
  return std::nullopt;
}

}  // namespace ddb::sqlite
