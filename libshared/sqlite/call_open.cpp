// Opening a database: an adopted file, or any other.
#include <fcntl.h>
#include <unistd.h>

#include <cstdlib>
#include <filesystem>

#include "sqlite/call.hpp"
#include "sqlite/connection.hpp"
#include "sqlite/file_name.hpp"
#include "sqlite/memory_databases.hpp"
#include "sqlite/utf16.hpp"

namespace ddb::sqlite::call {

namespace {

/// A handle that has the error, as SQLite gives one.
int fail_open(sqlite3** db, const Error& error) {
  const int code = own.sqlite3_open_v2(":memory:", db, SQLITE_OPEN_READWRITE | SQLITE_OPEN_CREATE, nullptr);
  if (code != SQLITE_OK) return code;
  return Connection::refuse(*db, {SQLITE_CANTOPEN, "unable to open database file: " + to_string(error)});
}

bool are_plain(int flags) {
  const int access = flags & (SQLITE_OPEN_READONLY | SQLITE_OPEN_READWRITE | SQLITE_OPEN_CREATE | SQLITE_OPEN_NOFOLLOW);
  return access == SQLITE_OPEN_READONLY || (access & ~SQLITE_OPEN_CREATE) == SQLITE_OPEN_READWRITE;
}

}  // namespace

int sqlite3_open_v2(const char* name, sqlite3** db, int flags, const char* vfs) {
  if (ReentrancyGuard::now) return own.sqlite3_open_v2(name, db, flags, vfs);
  const std::string_view given = name == nullptr ? "" : name;
  const auto file = (flags & SQLITE_OPEN_MEMORY) != 0 ? std::nullopt : file_of(given);
  if (!file) {
    const auto instead = memory_database(shared_name_of(given));
    if (!instead) return fail_open(db, instead.error());
    return *instead ? Connection::open("", **instead, flags, false, db) : own.sqlite3_open_v2(name, db, flags, vfs);
  }
  const auto stub = read_stub(file->path);
  if (!stub) return fail_open(db, stub.error());
  if (!*stub) return own.sqlite3_open_v2(name, db, flags, vfs);
  if (given != file->path || vfs != nullptr || !are_plain(flags)) {
    // SQLite judges the URI, the flags and the VFS, which may keep its databases in memory. It does not look into the stub yet.
    const int code = own.sqlite3_open_v2(name, db, flags | SQLITE_OPEN_URI, vfs);
    if (code == SQLITE_OK ? *own.sqlite3_db_filename(*db, "main") == '\0' : code != SQLITE_NOTADB) return code;
    own.sqlite3_close(*db);
  }
  std::error_code none;
  const std::string path = std::filesystem::canonical(file->path, none).string();
  // As SQLite opens a file that the user may not write to.
  const bool read_only = file->read_only || ::faccessat(AT_FDCWD, path.c_str(), W_OK, AT_EACCESS) != 0;
  return Connection::open(path, **stub, flags, read_only, db);
}

int sqlite3_open(const char* name, sqlite3** db) {
  return call::sqlite3_open_v2(name, db, SQLITE_OPEN_READWRITE | SQLITE_OPEN_CREATE, nullptr);
}

/// As SQLite, which keeps a new database's texts in UTF-16 then.
int sqlite3_open16(const void* name, sqlite3** db) {
  const std::string utf8 = from_utf16(name, -1);
  const auto file = file_of(utf8);
  const auto stub = file ? read_stub(file->path) : Result<std::optional<Stub>>{};
  return stub && !*stub ? own.sqlite3_open16(name, db) : call::sqlite3_open(utf8.c_str(), db);
}

}  // namespace ddb::sqlite::call
