#include "cli/version_text.hpp"

#include <dlfcn.h>
#include <fmt/format.h>

#include "proto/version.hpp"

// The Makefile links this into programs, but not into tests, which would all be linked again after each commit.
extern "C" [[gnu::weak]] const char* ddb_commit();

namespace ddb::cli {

namespace {

/// By dlopen(), so that nodes and oracles need not load SQLite at each start.
const char* loaded_sqlite_version() {
  void* const library = dlopen("libsqlite3.so.0", RTLD_LAZY | RTLD_LOCAL);
  void* const function = library != nullptr ? dlsym(library, "sqlite3_libversion") : nullptr;
  return function != nullptr ? reinterpret_cast<const char* (*)()>(function)() : "missing";
}

}  // namespace

std::string version_text(std::string_view program) {
  return fmt::format("{} {}\ncommit {}\nSQLite {}", program, proto::program_version,
                     ddb_commit != nullptr ? ddb_commit() : "unknown", loaded_sqlite_version());
}

}  // namespace ddb::cli
