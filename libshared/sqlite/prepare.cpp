#include "sqlite/prepare.hpp"

#include <algorithm>
#include <cstdlib>

#include "shell/dump.hpp"
#include "sql/numbering/database_numbers.hpp"
#include "sql/parse/access_statement.hpp"
#include "sql/parse/head.hpp"
#include "sql/parse/sql_error.hpp"
#include "sql/parse/statement.hpp"
#include "sql/rewrite/rewriter.hpp"
#include "sql/row/query.hpp"
#include "sql/row/sqlite_values.hpp"
#include "sql/session/pragma.hpp"
#include "sqlite/answer_table.hpp"
#include "sqlite/calls.hpp"
#include "sqlite/copy.hpp"
#include "sqlite/endless_queries.hpp"
#include "sqlite/lone_call.hpp"
#include "sqlite/module_statements.hpp"
#include "sqlite/pragmas.hpp"
#include "sqlite/schema_edits.hpp"

namespace ddb::sqlite {

Cut first_statement(std::string_view script) {
  sql::StatementSplitter splitter;
  size_t begin = 0, fed = 0;
  while (fed < script.size()) {
    // Not all at once: scripts are prepared statement by statement, each time with the whole rest.
    const size_t end = std::min(script.find(';', fed), script.size() - 1) + 1;
    splitter.feed(script.substr(fed, end - fed));
    fed = end;
    std::string_view one;
    while (splitter.next(one)) {
      const size_t size = one.size();
      if (!sql::is_blank(one)) return {begin, begin + size};
      begin += size;
    }
  }
  return {begin, script.size()};
}

namespace {

int prepare_own(Connection& connection, std::string_view sql, unsigned flags, sqlite3_stmt** stmt) {
  const ReentrancyGuard inside;
  const auto size = static_cast<int>(sql.size());
  if ((flags & legacy) != 0) return own.sqlite3_prepare(connection.outer(), sql.data(), size, stmt, nullptr);
  return own.sqlite3_prepare_v3(connection.outer(), sql.data(), size, flags, stmt, nullptr);
}

/// SELECT * may have more columns when it runs.
bool may_widen(std::string_view sql) { return sql.contains('*'); }

int refuse(Connection& connection, const sql::SqlError& error, size_t begin) {
  connection.error_offset = error.position ? static_cast<int>(begin + error.position->offset) : -1;
  return set_error(connection.outer(), trouble_of(error));
}

Verdict authorize(Connection& connection, std::string_view text) {
  const Authorizer& authorizer = connection.hooks.authorizer;
  return authorizer.authorize == nullptr ? Verdict{} : connection.fitted_mirror().authorize(std::string{text}, authorizer);
}

/// A statement that the session would run although the authorizer has not heard all of it. Others fail when they run.
bool escapes(const Verdict& verdict, sql::StatementKind kind) {
  return !verdict.whole && (kind == sql::StatementKind::select || changes_rows(kind));
}
Trouble unjudged() { return {SQLITE_AUTH, "not authorized: an adopted database cannot ask the authorizer about this statement"}; }

/// The session only parses definitions and the like when they run; a program expects to hear of their syntax now.
std::optional<sql::SqlError> syntax_error(Connection& connection, const sql::ParsedStatement& parsed) {
  using enum sql::StatementKind;
  const sql::StatementKind kind = parsed.head.kind;
  const bool of_ddb = sql::access_statement(parsed) || parsed.is(0, "TRUNCATE");
  if (of_ddb || (kind != other && kind != create && kind != drop)) return std::nullopt;
  const ReentrancyGuard inside;
  // The outer connection refuses a table before it reads the columns. IF NOT EXISTS comes too often to open another one.
  std::optional<sql::PrivateDb> empty_db;
  sqlite3* const db =
      kind == create && parsed.is(1, "TABLE") && !parsed.is(2, "IF") ? empty_db.emplace().get() : connection.outer();
  const auto tried = sql::Query::prepare(db, parsed.text);
  if (tried) return std::nullopt;
  sql::SqlError error = sql::to_sql_error(tried.error());
  if (error.sqlstate != "42601") return std::nullopt;
  if (const int offset = own.sqlite3_error_offset(db); offset >= 0)
    error.position = sql::position_at(parsed.text, static_cast<size_t>(offset));
  return error;
}

/// The session changes SQLite's own tables by itself, without a plan, and takes no parameters for them.
sql::SqlResult<sql::StatementResult> change_own_table(const Statement& statement, Answer& answer) {
  const shell::Literals literals;
  const auto literal_of = [&](size_t number) {
    if (number > statement.arguments.size()) return std::string{};
    std::string literal = "(";
    literals.append(literal, codec::to_view(statement.arguments[number - 1].value));
    return literal + ")";
  };
  return statement.connection.run(sql::with_parameters(statement.sql, literal_of), {}, answer);
}

/// SQLite's VACUUM would empty the database then.
bool resets(sqlite3* outer) {
  int on = 0;
  ::sqlite3_db_config(outer, SQLITE_DBCONFIG_RESET_DATABASE, -1, &on);
  return on != 0;
}

/// Says what the statement returns, and who runs it.
sql::SqlResult<void> describe(Statement& statement, const sql::ParsedStatement& parsed) {
  Connection& connection = statement.connection;
  if (auto wrong = syntax_error(connection, parsed)) return std::unexpected(*std::move(wrong));
  if (edits_schema(parsed) && !may_edit_schema(connection))
    return std::unexpected(to_error({SQLITE_ERROR, "table sqlite_master may not be modified"}));
  if (changes_rows(parsed.head.kind) && sql::to_lower(parsed.head.dml.table).starts_with("sqlite_")) {
    statement.about = {parsed.head.kind, {}, sql::parameter_names(parsed)};
    statement.instead = edits_schema(parsed) ? run_schema_edit : change_own_table;
    return {};
  }
  if (parsed.is(0, "VACUUM") && resets(connection.outer()))
    return std::unexpected(sql::to_sql_error({Code::refused, "an adopted database cannot be reset", "drop its tables", {}}));
  auto about = is_for_mirror(connection, parsed.head.pragma) ? sql::Session::Description{parsed.head.kind, {}, {}}
                                                             : connection.describe(parsed.text);
  if (!about) return std::unexpected(about.error());
  statement.about = *std::move(about);
  if (parsed.is(0, "VACUUM")) statement.instead = run_vacuum;
  if (parsed.is(0, "VACUUM") && (parsed.is(1, "INTO") || parsed.is(2, "INTO")))
    statement.instead = [](const Statement& self, Answer&) { return vacuum_into(self.connection, self.sql, self.arguments); };
  statement.is_recursive = parsed.head.kind == sql::StatementKind::select && may_be_endless(parsed);
  statement.calls_program =
      parsed.head.kind == sql::StatementKind::select && connection.open_queries.may_call_program(parsed.text);
  if (is_lone_call(connection, parsed)) statement.instead = run_lone_call;
  if (parsed.head.kind == sql::StatementKind::alter) statement.instead = run_alter_table;
  if (parsed.head.kind != sql::StatementKind::pragma) return {};
  if (sql::DatabaseNumbers::has(parsed.head.pragma)) return {};
  statement.instead = [](const Statement& self, Answer& answer) { return run_pragma(self.connection, self.sql, answer); };
  if (statement.ignored) statement.about.columns.clear();
  // The columns of a PRAGMA that the session does not answer are known once it has run.
  Answer answer;
  if (!statement.ignored && statement.about.columns.empty() && returns_rows(parsed.head.pragma) &&
      statement.instead(statement, answer))
    statement.about.columns = answer.columns();
  return {};
}

void describe(Statement& statement, const sql::ParsedStatement& parsed, Transfer transfer) {
  statement.about = {parsed.head.kind, {}, sql::parameter_names(parsed)};
  statement.instead = [transfer = std::move(transfer)](const Statement& self, Answer&) {
    return run_transfer(self.connection, transfer, self.arguments);
  };
}

/// An ATTACH or DETACH that SQLite cannot be left with. A file may also be adopted after the statement was prepared.
bool may_attach_adopted(const Connection& connection, const sql::ParsedStatement& parsed) {
  return parsed.is(0, "ATTACH") || (parsed.is(0, "DETACH") && !connection.beside.adopted().empty());
}

/// The statement is about an attached database. Returns as prepare_for().
std::optional<int> prepare_beside(Statement& statement, const sql::ParsedStatement& parsed, unsigned flags, sqlite3_stmt** stmt) {
  Connection& connection = statement.connection;
  if (const std::string attachment = connection.beside.sole_attachment(connection, parsed); !attachment.empty()) {
    const auto routed = AdoptedAttachments::route(statement, parsed, attachment);
    return routed ? std::nullopt : std::optional{set_error(connection.outer(), trouble_of(routed.error()))};
  }
  const std::string text = with_shown_schema(connection, parsed);
  const auto fitted = sql::parse_statement(text);
  auto transfer = connection.beside.plan(connection, fitted);
  if (!transfer) return set_error(connection.outer(), transfer.error());
  if (!*transfer) return prepare_own(connection, text, flags, stmt);
  describe(statement, parsed, **std::move(transfer));
  return std::nullopt;
}

/// The main database is SQLite's own (local_main.hpp). Returns as prepare_for().
std::optional<int> prepare_local(Statement& statement, const sql::ParsedStatement& parsed, unsigned flags, sqlite3_stmt** stmt) {
  Connection& connection = statement.connection;
  if (connection.beside.adopted().empty()) return prepare_own(connection, parsed.text, flags, stmt);
  if (parsed.head.pragma.name == "database_list") {
    statement.about = {parsed.head.kind, {{"seq", ""}, {"name", ""}, {"file", ""}}, {}};
    statement.instead = [](const Statement& self, Answer& answer) { return run_pragma(self.connection, self.sql, answer); };
    return std::nullopt;
  }
  const std::string target = target_attachment(connection, parsed);
  const std::string sole = connection.beside.sole_attachment(connection, parsed);
  if (const std::string& changed = sole.empty() ? target : sole;
      statement.writes && !changed.empty() && !connection.local->may_change(changed))
    return set_error(connection.outer(), {SQLITE_AUTH, "not authorized"});
  if (!sole.empty()) {
    const auto routed = AdoptedAttachments::route(statement, parsed, sole);
    if (routed) return std::nullopt;
    // A query may call a function that only SQLite's own connection has.
    if (parsed.head.kind != sql::StatementKind::select) return set_error(connection.outer(), trouble_of(routed.error()));
  }
  const auto text = connection.local->with_shown_tables(parsed);
  if (!text) return set_error(connection.outer(), trouble_of(text.error()));
  if (target.empty()) return prepare_own(connection, *text, flags, stmt);
  auto transfer = transfer_into(target, sql::parse_statement(*text));
  if (!transfer) return set_error(connection.outer(), transfer.error());
  describe(statement, parsed, *std::move(transfer));
  return std::nullopt;
}

/// The statement is about a module's table. Returns as prepare_for().
std::optional<int> prepare_for_module(Statement& statement, const sql::ParsedStatement& parsed, size_t begin) {
  Connection& connection = statement.connection;
  if (const auto wrong = syntax_error(connection, parsed)) return refuse(connection, *wrong, begin);
  const Verdict verdict = authorize(connection, parsed.text);
  statement.ignored = verdict.ignored;
  const auto refused = verdict.denied ? verdict.denied : describe_for_module(statement, parsed);
  return refused ? std::optional{set_error(connection.outer(), *refused)} : std::nullopt;
}

/// The statement may be about a full-text table of a dump. Returns as prepare_for().
std::optional<int> prepare_dumped(Statement& statement, const sql::ParsedStatement& parsed, size_t begin) {
  Connection& connection = statement.connection;
  if (const auto wrong = syntax_error(connection, parsed)) return refuse(connection, *wrong, begin);
  const Verdict verdict = authorize(connection, parsed.text);
  if (verdict.denied) return set_error(connection.outer(), *verdict.denied);
  statement.ignored = verdict.ignored;
  statement.about = {parsed.head.kind, {}, {}};
  statement.instead = [edits = edits_schema(parsed)](const Statement& self,
                                                     Answer& answer) -> sql::SqlResult<sql::StatementResult> {
    const auto taken = self.connection.dumped.take(self.connection, self.sql);
    if (!taken) return std::unexpected(taken.error());
    if (*taken) return sql::StatementResult{.kind = self.about.kind, .tag = ""};
    return edits ? run_schema_edit(self, answer) : self.connection.run(self.sql, {}, answer);
  };
  return std::nullopt;
}

/// Prepares what is not SQLite's alone. A result: the statement is not needed, because of an error, or since SQLite runs the text.
std::optional<int> prepare_for(Statement& statement, size_t begin, unsigned flags, sqlite3_stmt** stmt) {
  Connection& connection = statement.connection;
  const auto parsed = sql::parse_statement(statement.sql);
  if (const auto wrong = sql::pragma_syntax_error(parsed)) return refuse(connection, *wrong, begin);
  statement.writes = may_write(parsed.head) || parsed.is(0, "TRUNCATE");
  if (connection.local) return prepare_local(statement, parsed, flags, stmt);
  if (const auto loaded = connection.dumped.load_before(connection, statement.sql); !loaded)
    return refuse(connection, loaded.error(), begin);
  if (connection.dumped.may_take(connection, parsed)) return prepare_dumped(statement, parsed, begin);
  const bool may_be_virtual = (flags & SQLITE_PREPARE_NO_VTAB) == 0;
  if (may_be_virtual && is_about_module_table(connection, parsed)) return prepare_for_module(statement, parsed, begin);
  if (connection.beside.is_named(connection, parsed)) return prepare_beside(statement, parsed, flags, stmt);
  const Verdict verdict = authorize(connection, parsed.text);
  if (verdict.denied) return set_error(connection.outer(), *verdict.denied);
  statement.ignored = verdict.ignored;
  const bool of_file = parsed.head.kind == sql::StatementKind::pragma && is_of_outer(parsed.head.pragma);
  const bool is_sqlites = connection.beside.takes(parsed) || of_file;
  if (!verdict.ignored && may_attach_adopted(connection, parsed)) {
    if (const auto wrong = syntax_error(connection, parsed)) return refuse(connection, *wrong, begin);
    statement.about = {parsed.head.kind, {}, sql::parameter_names(parsed)};
    statement.instead = AdoptedAttachments::attach_or_detach;
    return std::nullopt;
  }
  if (is_sqlites) return prepare_own(connection, verdict.ignored ? "SELECT 1 WHERE 0" : parsed.text, flags, stmt);
  if (connection.settings.limits.empty() && connection.hooks.authorizer.authorize == nullptr && is_generator(parsed)) {
    if (prepare_own(connection, parsed.text, flags, stmt) == SQLITE_OK) return SQLITE_OK;  // or it calls a function of ddb
  }
  if (!connection.settings.limits.empty()) {
    if (const auto beyond = connection.fitted_mirror().beyond(statement.sql, connection.settings.limits))
      return set_error(connection.outer(), *beyond);
  }
  if (const auto described = describe(statement, parsed); !described) return refuse(connection, described.error(), begin);
  if (escapes(verdict, statement.about.kind)) return set_error(connection.outer(), unjudged());
  return std::nullopt;
}

}  // namespace

std::optional<Trouble> judge_again(Statement& statement) {
  const unsigned present = statement.connection.hooks.authorizers;
  if (statement.authorizer == present) return std::nullopt;
  const Verdict verdict = authorize(statement.connection, statement.sql);
  if (verdict.denied) return verdict.denied;
  if (escapes(verdict, statement.about.kind)) return unjudged();
  statement.ignored = verdict.ignored;
  statement.authorizer = present;
  return std::nullopt;
}

int prepare(Connection& connection, std::string_view script, unsigned flags, sqlite3_stmt** stmt, size_t& taken) {
  *stmt = nullptr;
  connection.error_offset = -1;
  const auto limit = connection.settings.limits.find(SQLITE_LIMIT_SQL_LENGTH);
  if (limit != connection.settings.limits.end() && script.size() > static_cast<size_t>(limit->second))
    return set_error(connection.outer(), {SQLITE_TOOBIG, "statement too long"});
  if (sqlite3_stmt* const spare =
          connection.hooks.authorizer.authorize == nullptr ? connection.spares.take(script, flags) : nullptr) {
    const bool has_error = sqlite3_errcode(connection.outer()) != SQLITE_OK;
    const int code = has_error ? prepare_own(connection, "", flags, stmt) : SQLITE_OK;  // which clears it
    *stmt = spare;
    taken = script.size();
    return code;
  }
  const Cut cut = first_statement(script);
  taken = cut.end;
  const std::string_view text = script.substr(cut.begin, cut.end - cut.begin);
  if (sql::is_blank(text)) return prepare_own(connection, "", flags, stmt);
  auto statement = std::make_unique<Statement>(Statement{.connection = connection,
                                                         .number = connection.statements().next_number(),
                                                         .sql = std::string{text},
                                                         .shown = std::string{script.substr(0, cut.end)},
                                                         .about = {},
                                                         .flags = flags,
                                                         .authorizer = connection.hooks.authorizers});
  if (const auto code = prepare_for(*statement, cut.begin, flags, stmt)) return *code;
  const size_t parameters = statement->about.parameters.size();
  if (parameters > static_cast<size_t>(own.sqlite3_limit(connection.outer(), SQLITE_LIMIT_VARIABLE_NUMBER, -1)))
    return set_error(connection.outer(), {SQLITE_ERROR, "too many SQL variables"});
  statement->arguments.resize(parameters);
  statement->width = statement->about.columns.size();
  if (statement->width > width_max) return set_error(connection.outer(), {SQLITE_ERROR, "too many columns in result set"});
  if (statement->width > 0 && may_widen(text)) statement->width = std::min(statement->width + spare_columns, width_max);
  const unsigned with_answer_table = flags & ~unsigned{SQLITE_PREPARE_NO_VTAB};
  const int code = prepare_own(connection, select_for(*statement), with_answer_table, stmt);
  if (code == SQLITE_OK) connection.statements().add(*stmt, std::move(statement));
  return code;
}

}  // namespace ddb::sqlite
