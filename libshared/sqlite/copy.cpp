#include "sqlite/copy.hpp"

#include "shell/dump.hpp"
#include "shell/sqlite_file.hpp"
#include "shell/text_import.hpp"
#include "sql/numbering/database_numbers.hpp"
#include "sql/parse/schema.hpp"
#include "sql/parse/sql_error.hpp"
#include "sql/read/virtual_table.hpp"
#include "sql/row/program_collations.hpp"
#include "sql/row/query.hpp"
#include "sql/schema_text/mark_seals.hpp"
#include "sqlite/calls.hpp"

namespace ddb::sqlite {

namespace {

class Into final : public shell::DumpSink {
 public:
  explicit Into(sqlite3* db) : db_{db} {}
  Result<void> statement(std::string_view sql) override {
    const std::string text{sql};
    for (sql::CollationStandIns stand_ins{db_}; sqlite3_exec(db_, text.c_str(), nullptr, nullptr, nullptr) != SQLITE_OK;)
      if (!stand_ins.add_missed_by(text)) return std::unexpected(sql::sqlite_error(db_));
    return {};
  }
  Result<void> rows_of(std::string_view insert, size_t columns) override {
    std::string sql = std::string{insert} + " VALUES(";
    for (size_t i = 0; i < columns; ++i) sql += i == 0 ? "?" : ",?";
    auto prepared = sql::Query::prepare(db_, sql + ")", true);
    if (!prepared) return std::unexpected(prepared.error());
    insert_ = *std::move(prepared);
    return {};
  }
  Result<void> row(std::span<const sql::ValueView> values) override { return insert_.run(values); }
  void end() { insert_ = {}; }

 private:
  sqlite3* db_;
  sql::Query insert_;
};

/// One run of a copy into a session.
class Import {
 public:
  Import(sqlite3* from, sql::Session& session) : from_{from}, session_{session} {}

  Result<void> run() {
    if (auto begun = execute("BEGIN"); !begun) return begun;
    auto done = replace();
    if (done) done = execute("COMMIT");
    if (!done) session_.rollback();
    return done;
  }

 private:
  Result<void> execute(const std::string& sql, std::span<const sql::Parameter> parameters = {}) {
    Answer answer;
    const auto done = session_.execute(sql, parameters, answer);
    return done ? Result<void>{} : std::unexpected(done.error().error);
  }

  /// An earlier release may have written the file, so its marks count without seals.
  Result<void> define(const std::string& create) { return execute(sql::with_seals(create)); }

  template <class Body>
  Result<void> each(const std::string& query, Body body) {
    auto rows = sql::Query::prepare(from_, query);
    if (!rows) return std::unexpected(rows.error());
    for (;;) {
      const auto more = rows->next();
      if (!more) return std::unexpected(more.error());
      if (!*more) return {};
      if (auto done = body(*rows); !done) return done;
    }
  }

  Result<void> replace() {
    const auto schema = session_.schema();
    if (!schema) return std::unexpected(schema.error());
    for (const auto& [id, view] : (*schema)->objects())
      if (auto gone = execute("DROP VIEW " + sql::quote_name(view.name)); !gone) return gone;
    for (const auto& [id, table] : (*schema)->tables)
      if (auto gone = execute("DROP TABLE " + sql::quote_name(table.name)); !gone) return gone;
    const std::string objects =
        "SELECT name, sql FROM sqlite_schema WHERE sql IS NOT NULL AND name NOT LIKE 'sqlite!_%' ESCAPE '!' AND type ";
    auto done = each(objects + "= 'table' ORDER BY rootpage > 0, rowid",
                     [&](const sql::Query& table) { return copy_table(table.text(0), table.text(1)); });
    if (done)
      done = each(objects + "<> 'table' ORDER BY type = 'trigger'",
                  [&](const sql::Query& object) { return define(object.text(1)); });
    for (const std::string_view name : sql::DatabaseNumbers::names) {
      const std::string pragma = "PRAGMA " + std::string{name};
      if (done) done = each(pragma, [&](const sql::Query& number) { return execute(pragma + " = " + number.text(0)); });
    }
    return done;
  }

  Result<void> copy_table(const std::string& name, const std::string& create) {
    if (const auto there = session_.schema(); there && sql::owner_of_part(**there, name) != nullptr) return {};
    if (const auto table = sql::parse_module_table(sql::parse_statement(create)))
      return define(sql::stand_in(*table, shell::columns_of(from_, name)));  // its shadow tables are copied like any other
    if (auto made = define(create); !made) return made;
    if (const auto text = sql::parse_text_definition(create))
      return shell::import_text(from_, *text, session_, [](uint64_t, uint64_t) { return Result<void>{}; });
    std::string columns;
    bool has_rowid = true, named_rowid = false;
    const std::string text = sql::quote_text(name);
    if (auto found = each("SELECT name FROM pragma_table_xinfo(" + text + ") WHERE hidden = 0",
                          [&](const sql::Query& column) -> Result<void> {
                            columns += (columns.empty() ? "" : ",") + sql::quote_name(column.text(0));
                            named_rowid = named_rowid || sql::same_name(column.text(0), "rowid");
                            return {};
                          });
        !found)
      return found;
    if (auto found = each("SELECT wr FROM pragma_table_list WHERE schema = 'main' AND name = " + text,
                          [&](const sql::Query& table) -> Result<void> {
                            has_rowid = table.integer(0) == 0;
                            return {};
                          });
        !found)
      return found;
    if (has_rowid && !named_rowid) columns = "rowid," + columns;
    std::string insert;
    return each("SELECT " + columns + " FROM " + sql::quote_name(name), [&](const sql::Query& row) {
      if (insert.empty()) {
        insert = "INSERT INTO " + sql::quote_name(name) + "(" + columns + ") VALUES (?";
        for (int i = 1; i < row.columns(); ++i) insert += ",?";
        insert += ")";
      }
      std::vector<sql::Parameter> values;
      for (int i = 0; i < row.columns(); ++i) values.push_back({"", codec::to_owned(row.column(i))});
      return execute(insert, values);
    });
  }

  sqlite3* from_;
  sql::Session& session_;
};

}  // namespace

OwnDatabase memory(bool read_only) {
  sqlite3* db = nullptr;
  own.sqlite3_open_v2(":memory:", &db, read_only ? SQLITE_OPEN_READONLY : SQLITE_OPEN_READWRITE | SQLITE_OPEN_CREATE, nullptr);
  return OwnDatabase{db};
}

Result<void> copy_out(Connection& from, sqlite3* to) {
  return from.with_session([&](sql::Session& session) -> Result<void> {
    const auto now = from.home().now();
    if (!now) return std::unexpected(now.error());
    Into into{to};
    auto done = into.statement("BEGIN");
    shell::DumpOptions options;
    options.now = *now;
    if (done) done = shell::dump(session, options, into);
    into.end();
    return done ? into.statement("COMMIT") : done;
  });
}

sql::SqlResult<sql::StatementResult> vacuum_into(Connection& from, std::string_view sql,
                                                 std::span<const sql::Parameter> arguments) {
  const auto no = [](const Error& error) { return std::unexpected(sql::to_sql_error(error)); };
  if (from.in_transaction()) return no({Code::failed, "cannot VACUUM from within a transaction", {}, {}});
  const OwnDatabase copy = memory();
  if (const auto copied = copy_out(from, copy.get()); !copied) return no(copied.error());
  const auto vacuum = sql::Query::prepare(copy.get(), sql);
  if (!vacuum) return no(vacuum.error());
  std::vector<sql::ValueView> values;
  for (const sql::Parameter& argument : arguments) values.push_back(codec::to_view(argument.value));
  // SQLite asks the authorizer when it attaches the new file.
  const Authorizer& authorizer = from.hooks.authorizer;
  const auto ask = [](void* data, int action, const char* file, const char* b, const char* c, const char* d) {
    const auto& program = *static_cast<const Authorizer*>(data);
    return action == SQLITE_ATTACH ? program.authorize(program.app, action, file, b, c, d) : SQLITE_OK;
  };
  if (authorizer.authorize != nullptr) own.sqlite3_set_authorizer(copy.get(), ask, const_cast<Authorizer*>(&authorizer));
  for (sql::CollationStandIns stand_ins{copy.get()}; !vacuum->run(values);)
    if (!stand_ins.add_missed()) return std::unexpected(to_error(trouble_at(copy.get())));
  return sql::StatementResult{.kind = sql::StatementKind::other, .tag = "VACUUM"};
}

Result<void> copy_in(sqlite3* from, Connection& to) {
  if (to.settings.read_only) return std::unexpected(sql::read_only_session().error);
  to.open_changes.settle();
  if (to.in_transaction()) return fail(Code::refused, "destination database is in use");
  const auto copied = to.run_locked([&](sql::Session& session) { return Import{from, session}.run(); });
  return copied ? Result<void>{} : std::unexpected(copied.error().error);
}

}  // namespace ddb::sqlite
