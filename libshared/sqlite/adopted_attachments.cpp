#include "sqlite/adopted_attachments.hpp"

#include <algorithm>
#include <set>
#include <utility>

#include "sql/bind/database_names.hpp"
#include "sql/bind/sources.hpp"
#include "sql/parse/edits.hpp"
#include "sql/parse/sql_error.hpp"
#include "sql/rewrite/rewriter.hpp"
#include "sql/row/query.hpp"
#include "sql/row/sqlite_values.hpp"
#include "sqlite/call.hpp"
#include "sqlite/connection.hpp"
#include "sqlite/file_name.hpp"
#include "sqlite/stub.hpp"

namespace ddb::sqlite {

namespace {

std::unexpected<sql::SqlError> last_error_of(sqlite3* db) { return std::unexpected(to_error(trouble_at(db))); }

/// A statement of an attachment, prepared as the program would.
class AttachedStatement {
 public:
  AttachedStatement(Connection& attachment, const std::string& sql) : db_{attachment.outer()} {
    const ReentrancyGuard outside{false};
    call::sqlite3_prepare_v2(db_, sql.c_str(), -1, &stmt_, nullptr);
  }
  // NOLINTNEXTLINE(bugprone-exception-escape): an exception in a call of the C interface ends the program wherever it is made
  ~AttachedStatement() {
    const ReentrancyGuard outside{false};
    call::sqlite3_finalize(stmt_);
  }
  AttachedStatement(const AttachedStatement&) = delete;
  AttachedStatement& operator=(const AttachedStatement&) = delete;

  sql::SqlResult<std::vector<sql::ColumnInfo>> columns() const {
    const ReentrancyGuard outside{false};
    if (stmt_ == nullptr) return last_error_of(db_);
    std::vector<sql::ColumnInfo> all;
    for (int i = 0; i < call::sqlite3_column_count(stmt_); ++i) {
      const char* const type = call::sqlite3_column_decltype(stmt_, i);
      all.push_back({call::sqlite3_column_name(stmt_, i), type != nullptr ? type : ""});
    }
    return all;
  }

  sql::SqlResult<void> run(std::span<const sql::Parameter> arguments, Answer& answer) const {
    const ReentrancyGuard outside{false};
    if (stmt_ == nullptr) return last_error_of(db_);
    for (int i = 0; const sql::Parameter& argument : arguments) bind(++i, argument.value);
    int code = call::sqlite3_step(stmt_);
    (void)answer.columns(*columns());
    std::vector<sql::ValueView> row(answer.columns().size());
    for (; code == SQLITE_ROW; code = call::sqlite3_step(stmt_)) {
      for (size_t i = 0; i < row.size(); ++i) row[i] = sql::view_of(sqlite3_column_value(stmt_, static_cast<int>(i)));
      if (const auto kept = answer.row(row); !kept) return std::unexpected(sql::to_sql_error(kept.error()));
    }
    return code == SQLITE_DONE ? sql::SqlResult<void>{} : last_error_of(db_);
  }

 private:
  void bind(int position, const sql::Value& value) const {
    if (const auto* integer = std::get_if<int64_t>(&value)) sqlite3_bind_int64(stmt_, position, *integer);
    if (const auto* real = std::get_if<double>(&value)) sqlite3_bind_double(stmt_, position, *real);
    if (const auto* text = std::get_if<std::string>(&value))
      sqlite3_bind_text64(stmt_, position, text->data(), text->size(), SQLITE_STATIC, SQLITE_UTF8);
    if (const auto* blob = std::get_if<codec::Blob>(&value))
      sqlite3_bind_blob64(stmt_, position, blob->bytes.data(), blob->bytes.size(), SQLITE_STATIC);
  }

  sqlite3* const db_;
  sqlite3_stmt* stmt_ = nullptr;
};

sql::SqlResult<void> run_attached(Connection& attachment, const std::string& sql) {
  Answer none;
  return AttachedStatement{attachment, sql}.run({}, none);
}

/// The value of an argument of ATTACH or DETACH, in which a bare name means itself.
sql::SqlResult<std::string> argument_of(const Statement& statement, const sql::ParsedStatement& s, sql::TokenSpan span) {
  if (span.last == span.first + 1 && s.is_name(span.first) && !s.is(span.first, "NULL")) return s.name(span.first);
  const std::string numbered = sql::with_parameters(s.text, [](size_t) { return ""; });
  sqlite3* const outer = statement.connection.outer();
  const auto query = sql::Query::prepare(outer, "SELECT " + std::string{sql::parse_statement(numbered).cut(span)});
  if (!query) return last_error_of(outer);
  for (int i = 0; i < query->parameters(); ++i)
    query->bind(i + 1, codec::to_view(statement.arguments[static_cast<size_t>(i)].value));
  return query->step() == SQLITE_ROW ? sql::SqlResult<std::string>{query->text(0)} : last_error_of(outer);
}

sql::SqlResult<void> run_on_outer(const Connection& connection, const std::string& sql) {
  return run_outer(connection.outer(), sql) ? sql::SqlResult<void>{} : last_error_of(connection.outer());
}

}  // namespace

void AdoptedAttachments::Close::operator()(sqlite3* db) const {
  const ReentrancyGuard outside{false};
  call::sqlite3_close_v2(db);
}

Connection* AdoptedAttachments::find(std::string_view database) const {
  const auto found = all_.empty() ? all_.end() : all_.find(sql::to_lower(database));
  return found == all_.end() ? nullptr : found->second.connection;
}

void AdoptedAttachments::share(const std::string& key, std::function<void(sqlite3*)> add) {
  for (const auto& [name, one] : all_) add(one.handle.get());
  shared_[key] = std::move(add);
}

sql::SqlResult<void> AdoptedAttachments::attach(Connection& connection, const std::string& file, const std::string& name) {
  const auto place = file_of(file);
  const auto stub = place ? read_stub(place->path) : Result<std::optional<Stub>>{};
  if (stub && !*stub) return run_on_outer(connection, "ATTACH " + sql::quote_text(file) + " AS " + sql::quote_name(name));
  Attachment made;
  {
    const ReentrancyGuard outside{false};
    sqlite3* db = nullptr;
    const int access = connection.settings.attaches_read_only ? SQLITE_OPEN_READONLY : SQLITE_OPEN_READWRITE | SQLITE_OPEN_CREATE;
    const int code = call::sqlite3_open_v2(file.c_str(), &db, access | SQLITE_OPEN_URI, nullptr);
    made = {decltype(made.handle){db}, Connection::find(db)};
    if (code != SQLITE_OK) return last_error_of(db);
    if (made.connection == nullptr) return std::unexpected(to_error({SQLITE_CANTOPEN, "unable to open database: " + file}));
    for (const auto& [key, add] : shared_) add(db);
  }
  const std::string empty = connection.local ? "':memory:'" : "'file:shown?mode=memory&cache=private'";
  if (auto attached = run_on_outer(connection, "ATTACH " + empty + " AS " + sql::quote_name(name)); !attached) return attached;
  return join(connection, *(all_[sql::to_lower(name)] = std::move(made)).connection);
}

sql::SqlResult<void> AdoptedAttachments::detach(Connection& connection, const std::string& name) {
  if (const Connection* const one = find(name); one != nullptr && one->transaction_state() != SQLITE_TXN_NONE)
    return std::unexpected(to_error({SQLITE_ERROR, "database " + name + " is locked"}));
  if (auto detached = run_on_outer(connection, "DETACH " + sql::quote_name(name)); !detached) return detached;
  connection.beside.shown().forget(name);
  all_.erase(sql::to_lower(name));
  return {};
}

sql::SqlResult<sql::StatementResult> AdoptedAttachments::attach_or_detach(const Statement& statement, Answer&) {
  Connection& connection = statement.connection;
  const sql::ParsedStatement s = sql::parse_statement(statement.sql);
  const sql::AttachHead head = sql::AttachHead::of(s);
  const auto subject = argument_of(statement, s, head.subject);
  const auto name = head.attaches && subject ? argument_of(statement, s, head.name) : subject;
  if (!name) return std::unexpected(name.error());
  AdoptedAttachments& self = connection.beside.adopted();
  if (const auto done = head.attaches ? self.attach(connection, *subject, *name) : self.detach(connection, *name); !done)
    return std::unexpected(done.error());
  return sql::StatementResult{.kind = s.head.kind, .tag = s.head.tag};
}

sql::SqlResult<void> AdoptedAttachments::join(Connection& connection, Connection& attachment) {
  if (connection.local) connection.local->take_settings();
  attachment.settings.patience = connection.settings.patience;
  if (connection.settings.query_only != attachment.settings.query_only)
    if (auto set =
            run_attached(attachment, connection.settings.query_only ? "PRAGMA query_only = ON" : "PRAGMA query_only = OFF");
        !set)
      return set;
  if (attachment.in_transaction()) return {};
  Answer keys;
  if (connection.local) keys.set("", int64_t{connection.local->has_foreign_keys()});
  else if (const auto read = connection.run("PRAGMA foreign_keys", {}, keys); !read) return std::unexpected(read.error());
  auto ready = run_attached(attachment, "PRAGMA foreign_keys = " + std::to_string(std::get<int64_t>(keys.at(0, 0))));
  // A module's statement may be in a transaction that is not the program's.
  return ready && connection.in_transaction() && !connection.modules.are_at_work() ? run_attached(attachment, "BEGIN") : ready;
}

sql::SqlResult<void> AdoptedAttachments::prepare_commit() const {
  const auto commit = std::make_shared<bool>();
  for (const auto& [name, one] : all_)
    if (auto prepared = one.connection->prepare_commit(commit); !prepared) return prepared;
  commit_ = commit;
  return {};
}

sql::SqlResult<void> AdoptedAttachments::follow(Connection& connection, std::string_view sql, sql::StatementKind kind) const {
  using enum sql::StatementKind;
  const auto prepared = std::exchange(commit_, nullptr);
  sql::SqlResult<void> all;
  for (const auto& [name, one] : all_) {
    Connection& attachment = *one.connection;
    const auto run = [&](std::string_view text) { return run_attached(attachment, std::string{text}); };
    if (!connection.in_transaction()) {
      if (!attachment.in_transaction()) continue;
      const bool commits = kind == commit || kind == release;
      const auto ended = run(commits ? "COMMIT" : "ROLLBACK");
      if (ended || !commits) continue;
      (void)run("ROLLBACK");
      all = std::unexpected(
          to_error({SQLITE_IOERR, "the main database has committed, but " + name + " has not: " + ended.error().error.message}));
      continue;
    }
    if (kind != begin && kind != savepoint && kind != release && kind != rollback_to) continue;
    auto followed = join(connection, attachment);
    if (followed && kind == begin) followed = run("ROLLBACK");  // to begin in the program's own words
    if (followed) followed = run(sql);
    if (!followed && kind == begin) return connection.open_changes.roll_back(), followed;
    // It lacks a savepoint that is older than its ATTACH, and all its changes came after that one.
    if (!followed && kind == rollback_to && !attachment.has_ended_transaction() && run("ROLLBACK")) (void)run("BEGIN");
  }
  return all;
}

sql::SqlResult<void> AdoptedAttachments::route(Statement& statement, const sql::ParsedStatement& parsed,
                                               const std::string& database) {
  std::string text = as_main(parsed, database);
  const auto columns = AttachedStatement{*statement.connection.beside.adopted().find(database), text}.columns();
  if (!columns) return std::unexpected(columns.error());
  statement.about = {parsed.head.kind, *columns, sql::parameter_names(parsed)};
  statement.instead = [database, text = std::move(text)](const Statement& self,
                                                         Answer& answer) -> sql::SqlResult<sql::StatementResult> {
    Connection& connection = self.connection;
    Connection* const attachment = connection.beside.adopted().find(database);
    if (attachment == nullptr) return std::unexpected(to_error({SQLITE_ERROR, "unknown database " + database}));
    if (const auto joined = join(connection, *attachment); !joined) return std::unexpected(joined.error());
    const int64_t before = attachment->counts.total_changes();
    attachment->counts.set_last_insert_rowid(connection.counts.last_insert_rowid());
    const auto ran = AttachedStatement{*attachment, text}.run(self.arguments, answer);
    if (changes_rows(self.about.kind))
      connection.counts.count_attached(attachment->counts.changes(), attachment->counts.total_changes() - before);
    connection.counts.set_last_insert_rowid(attachment->counts.last_insert_rowid());
    if (connection.in_transaction() && !attachment->in_transaction())
      connection.open_changes.roll_back();  // ON CONFLICT ROLLBACK
    if (may_write(self.about.kind) && !changes_rows(self.about.kind)) connection.beside.look_again();
    if (!ran) return std::unexpected(ran.error());
    return sql::StatementResult{.kind = self.about.kind, .tag = ""};
  };
  return {};
}

std::string as_main(const sql::ParsedStatement& s, const std::string& database) {
  std::set<size_t> places = sql::database_qualifiers(s);
  if (s.is(0, "VACUUM") || (s.is(0, "ANALYZE") && s.tokens.size() == 2)) places.insert(1);
  sql::Edits edits{s.text};
  for (const size_t i : places)
    if (s.is_name(i) && sql::same_name(s.name(i), database)) edits.replace(s.tokens[i].offset, s.tokens[i].end(), "main");
  return edits.apply();
}

void resolve_attachment(sqlite3*& db, const char*& database) {
  Connection* const connection = database != nullptr ? Connection::find_any(db) : nullptr;
  Connection* const attachment = connection != nullptr ? connection->beside.adopted().find(database) : nullptr;
  if (attachment == nullptr) return;
  attachment->settings.patience = connection->settings.patience;
  db = attachment->outer();
  database = "main";
}

}  // namespace ddb::sqlite
