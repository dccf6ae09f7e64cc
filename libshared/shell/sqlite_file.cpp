#include "shell/sqlite_file.hpp"

#include <fcntl.h>
#include <fmt/format.h>
#include <sqlite3.h>
#include <sys/stat.h>
#include <unistd.h>

#include <array>

#include "shell/temporary_file.hpp"
#include "sql/parse/edits.hpp"
#include "sql/parse/schema.hpp"
#include "sql/rewrite/rewriter.hpp"
#include "sql/row/program_collations.hpp"
#include "sql/row/sqlite_values.hpp"
#include "sql/schema_text/mark_seals.hpp"

namespace ddb::shell {

namespace {

constexpr std::string_view beginning{"SQLite format 3\0", 16};

/// Names of virtual tables and of what they keep their data in. SQLite goes by names: t_content may be the user's table, and the content of
/// t.
constexpr std::string_view not_plain =
    "SELECT name FROM pragma_table_list WHERE schema = 'main' AND type IN ('virtual', 'shadow') EXCEPT SELECT name FROM "
    "sqlite_schema "
    "WHERE name GLOB '*_content' AND rootpage > 0 AND sql NOT GLOB '*(id INTEGER PRIMARY KEY, c0*' AND sql NOT GLOB '*(docid "
    "INTEGER PRIMARY KEY, ?c0*'";

/// SQLite opens no index without its collation. Tables are only read from end to end, which compares nothing.
void add_unused_collation(void*, sqlite3* db, int, const char* name) {
  sqlite3_create_collation(db, name, SQLITE_UTF8, nullptr, [](void*, int a_size, const void* a, int b_size, const void* b) {
    return std::string_view(static_cast<const char*>(a), a_size).compare(std::string_view(static_cast<const char*>(b), b_size));
  });
}

/// SQLite 3.40 does not mark its JSON functions as harmless, and calls an untrusted schema malformed that has one in an index, a CHECK or
/// a generated column. This connection only reads and has no function but SQLite's own, and with its views off nothing else of the file runs.
bool trust_expressions(sqlite3* db) {
  return sqlite3_db_config(db, SQLITE_DBCONFIG_ENABLE_VIEW, 0, nullptr) == SQLITE_OK &&
         sqlite3_db_config(db, SQLITE_DBCONFIG_TRUSTED_SCHEMA, 1, nullptr) == SQLITE_OK;
}

/// Finds the collations that ddb lacks, and puts `substitute` in their place unless that is empty.
void find_own_collations(SqliteObject& object, const std::string& substitute) {
  const sql::ParsedStatement s = sql::parse_statement(object.sql);
  sql::Edits edits{object.sql};
  for (size_t i = 1; i + 1 < s.tokens.size(); ++i) {
    if (!s.is(i - 1, "COLLATE") || sql::collation_named(s.name(i)) || sql::is_declared_collation(s.name(i))) continue;
    if (object.own_collation.empty()) object.own_collation = s.name(i);
    const bool bare = s.tokens[i].kind == sql::TokenKind::word;  // otherwise its neighbours may touch it
    if (!substitute.empty())
      edits.replace(s.tokens[i].offset, s.tokens[i].end(), bare ? substitute : sql::quote_name(substitute));
  }
  if (!edits.empty()) object.sql = edits.apply();
}

}  // namespace

bool SqliteFile::is_one(const std::string& path) {
  struct stat status{};
  if (::stat(path.c_str(), &status) != 0 || !S_ISREG(status.st_mode))
    return false;  // whoever writes to a pipe must not lose its reader
  const int fd = ::open(path.c_str(), O_RDONLY | O_CLOEXEC);
  if (fd < 0) return false;
  constexpr std::string_view of_stub = "ddb-sqlite ";  // behind the header, in an adopted file
  std::array<char, 100 + of_stub.size()> bytes{};
  const ssize_t size = ::pread(fd, bytes.data(), bytes.size(), 0);
  ::close(fd);
  const std::string_view head{bytes.data(), size > 0 ? static_cast<size_t>(size) : 0};
  return head.starts_with(beginning) && !head.ends_with(of_stub);
}

Result<std::unique_ptr<SqliteFile>> SqliteFile::connect(const std::string& name, const std::string& path) {
  const sql::PrivateDb first;  // sets SQLite up, which must come before any other connection
  sqlite3* db = nullptr;
  const int rc = sqlite3_open_v2(path.c_str(), &db, SQLITE_OPEN_READONLY | SQLITE_OPEN_NOMUTEX, nullptr);
  std::unique_ptr<SqliteFile> file{new SqliteFile{name, db}};
  if (rc != SQLITE_OK) return std::unexpected(file->trouble());
  sqlite3_busy_timeout(db, 10'000);
  sqlite3_collation_needed(db, nullptr, add_unused_collation);
  return file;
}

Result<std::unique_ptr<SqliteFile>> SqliteFile::open(const std::string& path) {
  auto file = connect(path, path);
  if (!file) return file;
  if (auto taken = (*file)->take_snapshot(); !taken) return std::unexpected(taken.error());
  return file;
}

Result<std::unique_ptr<SqliteFile>> SqliteFile::open_copy(const std::string& name, const ReadBytes& read) {
  constexpr size_t header_bytes = 100, write_version = 18, read_version = 19;
  const auto named = [&](const Error& error) { return fail(error.code, name + ": " + error.message, error.hint); };
  std::string first;
  for (bool more = true; more && first.size() < header_bytes;) {
    const auto bytes = read();
    if (!bytes) return named(bytes.error());
    more = !bytes->empty();
    first += *bytes;
    if (!beginning.starts_with(std::string_view{first}.substr(0, beginning.size()))) return nullptr;
  }
  if (first.size() < header_bytes) return nullptr;
  first[write_version] = first[read_version] = 1;  // without a write-ahead log, which SQLite would look for beside the file
  const auto copy = TemporaryFile::create();
  if (!copy) return named(copy.error());
  auto file = connect(name, (*copy)->path());
  if (!file) return file;
  (*copy)->unlink();
  for (Result<std::string_view> bytes = first; !bytes || !bytes->empty(); bytes = read()) {
    if (!bytes) return named(bytes.error());
    if (auto written = (*copy)->append(*bytes); !written) return named(written.error());
  }
  if (auto taken = (*file)->take_snapshot(); !taken) return std::unexpected(taken.error());
  return file;
}

Result<void> SqliteFile::take_snapshot() {
  const auto runs = [&](const char* sql) { return sqlite3_exec(db_, sql, nullptr, nullptr, nullptr) == SQLITE_OK; };
  // The first look takes the snapshot that BEGIN promises.
  constexpr const char* look = "SELECT count(*) FROM sqlite_schema";
  if (!runs("PRAGMA trusted_schema = OFF; BEGIN")) return std::unexpected(trouble());
  if (!runs(look) && (sqlite3_errcode(db_) != SQLITE_CORRUPT || !trust_expressions(db_) || !runs(look)))
    return std::unexpected(trouble());
  // SQLite minds pages that are missing, and takes a part of one for zeros: rows that nobody wrote.
  const auto page = setting("page_size");
  if (!page) return std::unexpected(page.error());
  sqlite3_file* disk = nullptr;
  sqlite3_int64 bytes = 0;
  sqlite3_file_control(db_, "main", SQLITE_FCNTL_FILE_POINTER, static_cast<void*>(&disk));
  if (disk->pMethods->xFileSize(disk, &bytes) == SQLITE_OK && bytes % *page != 0)
    return fail(Code::bad_data, path_ + " ends within a page: it is cut short", "copy it again");
  return {};
}

SqliteFile::~SqliteFile() { sqlite3_close_v2(db_); }

Error SqliteFile::trouble() const {
  const int code = sqlite3_extended_errcode(db_);
  std::string hint;
  if (code == SQLITE_READONLY_ROLLBACK || code == SQLITE_READONLY_RECOVERY)
    hint = fmt::format("a program left it unfinished: sqlite3 {} .schema mends that", path_);
  else if ((code & 0xff) == SQLITE_BUSY) hint = "another program is writing to it: try again later";
  else if ((code & 0xff) == SQLITE_CORRUPT)
    hint = fmt::format("sqlite3 {} .dump | sed 's/^ROLLBACK;/COMMIT;/' | ddb-route takes what can be read", path_);
  return {Code::failed, fmt::format("cannot read {}: {}", path_, sqlite3_errmsg(db_)), std::move(hint), {}};
}

Result<sql::Query> SqliteFile::query(const std::string& sql) const {
  auto query = sql::Query::prepare(db_, sql);
  if (!query) return std::unexpected(trouble());
  return query;
}

Result<std::vector<SqliteObject>> SqliteFile::objects(const std::string& condition) const {
  auto rows =
      query("SELECT name, tbl_name, sql FROM sqlite_schema WHERE sql NOT NULL AND name NOT LIKE 'sqlite\\_%' ESCAPE '\\' AND " +
            condition + " ORDER BY rowid");
  if (!rows) return std::unexpected(rows.error());
  std::vector<SqliteObject> found;
  for (auto row = rows->next();; row = rows->next()) {
    if (!row) return std::unexpected(trouble());
    if (!*row) return found;
    found.push_back({rows->text(0), rows->text(1), sql::without_seals(rows->text(2))});
    find_own_collations(found.back(), substitute_);
  }
}

Result<std::vector<SqliteTable>> SqliteFile::tables(const std::vector<std::string>& owners) const {
  std::string shadows;
  for (const std::string& owner : owners)
    shadows +=
        fmt::format(" OR rootpage > 0 AND rtrim(name, replace(name, '_', '')) = {} COLLATE NOCASE", sql::quote_text(owner + "_"));
  const auto plain = objects(fmt::format("type = 'table' AND (name NOT IN ({}){})", not_plain, shadows));
  if (!plain) return std::unexpected(plain.error());
  const auto indexes = objects("type = 'index'");
  if (!indexes) return std::unexpected(indexes.error());
  std::vector<SqliteTable> tables;
  for (const auto& object : *plain) {
    SqliteTable& table = tables.emplace_back(
        SqliteTable{.name = object.name, .sql = object.sql, .indexes = {}, .own_collation = object.own_collation});
    auto count = query("SELECT count(*) FROM main." + sql::quote_name(object.name));
    if (!count) return std::unexpected(count.error());
    if (!count->next()) return std::unexpected(trouble());
    table.rows = static_cast<uint64_t>(count->integer(0));
    for (const auto& index : *indexes) {
      if (!sql::same_name(index.table, object.name)) continue;
      table.indexes.push_back(index);
      if (table.own_collation.empty()) table.own_collation = index.own_collation;
    }
  }
  if (auto found = find_last_ids(tables); !found) return std::unexpected(found.error());
  return tables;
}

Result<std::vector<SqliteObject>> SqliteFile::views() const { return objects("type = 'view'"); }
Result<std::vector<SqliteObject>> SqliteFile::triggers() const { return objects("type = 'trigger'"); }
Result<std::vector<SqliteObject>> SqliteFile::virtual_tables() const {
  return objects("type = 'table' AND sql LIKE 'CREATE VIRTUAL%'");
}

std::vector<std::string> columns_of(sqlite3* db, const std::string& table) {
  std::vector<std::string> names;
  const auto all = sql::Query::prepare(db, "PRAGMA main.table_info(" + sql::quote_name(table) + ")");
  while (all && all->step() == SQLITE_ROW) names.push_back(all->text(1));
  return names;
}

Result<void> SqliteFile::find_last_ids(std::vector<SqliteTable>& tables) const {
  auto there = query("SELECT count(*) FROM sqlite_schema WHERE name = 'sqlite_sequence'");
  if (!there) return std::unexpected(there.error());
  if (const auto row = there->next(); !row) return std::unexpected(trouble());
  if (there->integer(0) == 0) return {};
  auto rows = query("SELECT name, seq FROM sqlite_sequence");
  if (!rows) return std::unexpected(rows.error());
  for (auto row = rows->next();; row = rows->next()) {
    if (!row) return std::unexpected(trouble());
    if (!*row) return {};
    for (SqliteTable& table : tables)
      if (sql::same_name(table.name, rows->text(0))) table.last_id = rows->integer(1);
  }
}

Result<int64_t> SqliteFile::setting(const std::string& pragma) const {
  auto row = query("PRAGMA " + pragma);
  if (!row) return std::unexpected(row.error());
  const auto got = row->next();
  return got && *got ? Result<int64_t>{row->integer(0)} : std::unexpected(trouble());
}

}  // namespace ddb::shell
