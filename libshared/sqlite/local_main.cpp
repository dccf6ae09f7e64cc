#include "sqlite/local_main.hpp"

#include <algorithm>

#include "sql/bind/database_names.hpp"
#include "sql/bind/sources.hpp"
#include "sql/parse/edits.hpp"
#include "sql/parse/syntax_tree.hpp"
#include "sql/rewrite/rewriter.hpp"
#include "sqlite/connection.hpp"
#include "sqlite/query_rows.hpp"
#include "sqlite/reentrancy_guard.hpp"

namespace ddb::sqlite {

namespace {

bool can_take_alias(const sql::ParsedStatement& s, const sql::SourceName& source) {
  constexpr std::string_view followers[] = {"CROSS",     "EXCEPT",    "FULL",  "GROUP", "HAVING",  "INDEXED", "INNER",
                                            "INTERSECT", "JOIN",      "LEFT",  "LIMIT", "NATURAL", "NOT",     "ON",
                                            "ORDER",     "RETURNING", "RIGHT", "UNION", "USING",   "WHERE",   "WINDOW"};
  const size_t next = source.name + 1;
  return !s.is(source.schema - 1, "IN") &&
         (!s.is_name(next) || std::ranges::any_of(followers, [&](std::string_view word) { return s.is(next, word); }));
}

/// Puts `label` in the place of database.table before each column. False: no column is named so.
bool relabel_columns(const sql::ParsedStatement& s, const std::string& database, const std::string& table,
                     const std::string& label, sql::Edits& edits) {
  bool found = false;
  for (const size_t i : sql::database_qualifiers(s)) {
    if (!s.symbol(i + 3, ".") || !sql::same_name(s.name(i), database) || !sql::same_name(s.name(i + 2), table)) continue;
    edits.overwrite(s.tokens[i].offset, s.tokens[i + 2].end(), label);
    found = true;
  }
  return found;
}

sql::ParsedStatement parsed_text_of(sqlite3_stmt* stmt) {
  const char* const text = own.sqlite3_sql(stmt);
  return sql::parse_statement(text != nullptr ? text : "");
}

}  // namespace

int LocalMain::step(sqlite3_stmt* stmt) {
  sqlite3* const db = sqlite3_db_handle(stmt);
  if (Connection* const connection = Connection::find_local(db)) {
    const Guard guard{db};
    return Connection::find(stmt) != nullptr ? connection->local->step_attachment(stmt) : connection->local->step_own(stmt);
  }
  const int code = own.sqlite3_step(stmt);
  if (code != SQLITE_NOTADB || ReentrancyGuard::now || !parsed_text_of(stmt).is(0, "ATTACH")) return code;
  const Guard guard{db};
  own.sqlite3_reset(stmt);
  Connection* const connection = Connection::make_local(db);
  return connection != nullptr ? connection->local->step_own(stmt) : SQLITE_NOMEM;
}

int LocalMain::end(sqlite3_stmt* stmt, int (*end)(sqlite3_stmt*)) {
  sqlite3* const db = sqlite3_db_handle(stmt);
  Connection* const connection = Connection::find_local(db);
  if (connection == nullptr) return end(stmt);
  const auto failure = (Guard{db}, connection->local->failures_.extract(stmt));
  const int code = end(stmt);  // which may close the connection
  return failure && Connection::find_local(db) != nullptr ? set_error(db, failure.mapped()) : code;
}

int LocalMain::fail(sqlite3_stmt* stmt, const Trouble& trouble) {
  return set_error(connection_.outer(), failures_[stmt] = trouble);
}

int LocalMain::step_own(sqlite3_stmt* stmt) {
  const ReentrancyGuard inside;
  if (own.sqlite3_column_count(stmt) > 0 && own.sqlite3_stmt_readonly(stmt) != 0) return own.sqlite3_step(stmt);
  failures_.erase(stmt);
  const sql::ParsedStatement s = parsed_text_of(stmt);
  if (s.is(0, "ATTACH") || s.is(0, "DETACH")) return attach_or_detach(stmt);
  const AdoptedAttachments& adopted = connection_.beside.adopted();
  if (s.head.object.size() == 2 && adopted.find(s.head.object.front()) != nullptr)  // it was prepared for an earlier attachment
    return fail(stmt, {SQLITE_ERROR, "database schema has changed: prepare the statement again"});
  if (s.head.kind == sql::StatementKind::commit)
    if (const auto ready = adopted.prepare_commit(); !ready) return fail(stmt, trouble_of(ready.error()));
  if (changes_rows(s.head.kind)) changed_attachment_last_ = false;
  const std::string text{s.text};  // SQLite may prepare the statement anew
  const int code = own.sqlite3_step(stmt);
  const auto followed = adopted.follow(connection_, text, code == SQLITE_DONE ? s.head.kind : sql::StatementKind::empty);
  if (followed) return code;
  (void)adopted.follow(connection_, "", sql::StatementKind::empty);
  return fail(stmt, trouble_of(followed.error()));
}

int LocalMain::step_attachment(sqlite3_stmt* stmt) {
  Statement& statement = *Connection::find(stmt);
  const ReentrancyGuard inside;
  if (!statement.writes) return own.sqlite3_step(stmt);
  connection_.counts.set_last_insert_rowid(own.sqlite3_last_insert_rowid(connection_.outer()));
  const int code = connection_.open_changes.step(statement, stmt);
  own.sqlite3_set_last_insert_rowid(connection_.outer(), connection_.counts.last_insert_rowid());
  if (changes_rows(statement.about.kind)) changed_attachment_last_ = true;
  (void)connection_.beside.adopted().follow(connection_, "", sql::StatementKind::empty);  // an error may have rolled back
  return code;
}

int LocalMain::attach_or_detach(sqlite3_stmt* stmt) {
  const std::unique_ptr<char, void (*)(void*)> text{own.sqlite3_expanded_sql(stmt), sqlite3_free};
  if (!text) return SQLITE_NOMEM;
  Answer none;
  const auto done =
      AdoptedAttachments::attach_or_detach({.connection = connection_, .sql = text.get(), .shown = {}, .about = {}}, none);
  return done ? SQLITE_DONE : fail(stmt, trouble_of(done.error()));
}

sql::SqlResult<sql::StatementResult> LocalMain::run(std::string_view sql, Answer& answer) const {
  const ReentrancyGuard inside;
  const auto query = sql::Query::prepare(connection_.outer(), sql);
  if (!query) return std::unexpected(to_error(trouble_at(connection_.outer())));
  if (const auto taken = take_rows(*query, {}, answer); !taken) return std::unexpected(taken.error());
  return sql::StatementResult{};
}

Result<std::string> LocalMain::with_shown_tables(const sql::ParsedStatement& s) const {
  sql::Edits edits{s.text};
  // A stored view or trigger can only name the tables of its own database.
  if (s.head.kind == sql::StatementKind::create && !s.head.temporary && s.head.create_as.select.empty()) return edits.apply();
  const sql::SyntaxTree& tree = s.tree();
  for (const sql::SourceName& source : sql::sources_of(s)) {
    const std::string table = s.name(source.name);
    const bool is_qualified = source.schema != source.name;
    if (tree.common_table_at(source.name) != nullptr) continue;
    const std::string database = is_qualified ? s.name(source.schema) : database_of(connection_, table);
    if (connection_.beside.adopted().find(database) == nullptr) continue;
    const auto shown = connection_.beside.shown().show_eponymous(connection_, database, table);
    if (!shown) return shown;
    std::string name = sql::quote_name(*shown);
    if (can_take_alias(s, source) && !relabel_columns(s, database, table, name, edits)) name += " AS " + sql::quote_name(table);
    edits.replace(s.tokens[source.schema].offset, s.tokens[source.name].end(), std::move(name));
  }
  return edits.apply();
}

bool LocalMain::may_change(const std::string& attachment) const {
  const ReentrancyGuard inside;
  return sql::Query::prepare(connection_.outer(), "CREATE TABLE " + sql::quote_name(attachment) + ".t (a)") ||
         sqlite3_errcode(connection_.outer()) != SQLITE_AUTH;
}

void LocalMain::take_settings() const {
  const auto number = [&](std::string_view pragma) {
    Answer answer;
    return run(pragma, answer) && answer.rows() == 1 ? static_cast<int>(std::get<int64_t>(answer.at(0, 0))) : 0;
  };
  connection_.settings.patience = {.timeout_ms = number("PRAGMA busy_timeout")};
  connection_.settings.query_only = number("PRAGMA query_only") != 0;
}

bool LocalMain::has_foreign_keys() const {
  int on = 0;
  ::sqlite3_db_config(connection_.outer(), SQLITE_DBCONFIG_ENABLE_FKEY, -1, &on);
  return on != 0;
}

int64_t LocalMain::changes() const {
  return changed_attachment_last_ ? connection_.counts.changes() : own.sqlite3_changes64(connection_.outer());
}

}  // namespace ddb::sqlite
