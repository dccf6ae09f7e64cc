// What LD_PRELOAD or the linker brings into a program that uses SQLite: it passes every call on, until the program opens an adopted file.
// Then it loads the library proper, which answers from then on. So most processes, which open none, load nothing but this, and this needs
// nothing but the C library.
#include <dlfcn.h>
#include <fcntl.h>
#include <limits.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "sqlite/calls.hpp"
#include "sqlite/own_copy.hpp"

namespace {

using ddb::sqlite::Calls;

Calls found;
const Calls* calls = nullptr;  // those to be called; once `found` is complete

/// A program may have SQLite for itself, where RTLD_NEXT does not look: an interpreter's module.
void* library() {
  if (dlsym(RTLD_NEXT, "sqlite3_open_v2") != nullptr) return RTLD_NEXT;
  return dlopen("libsqlite3.so.0", RTLD_LAZY);
}

const Calls* find_calls() {
  void* const from = library();
  if (from == nullptr) {
    fprintf(stderr, "ddb-sqlite: there is no SQLite: %s\n", dlerror());
    abort();
  }
#define DDB_SQLITE_FIND(result, name, parameters, arguments) \
  found.name = reinterpret_cast<decltype(found.name)>(dlsym(from, #name));
  DDB_SQLITE_CALLS(DDB_SQLITE_FIND)
#undef DDB_SQLITE_FIND
  // Two threads that come first at once have found the same.
  const Calls* none = nullptr;
  __atomic_compare_exchange_n(&calls, &none, &found, false, __ATOMIC_ACQ_REL, __ATOMIC_ACQUIRE);
  return __atomic_load_n(&calls, __ATOMIC_ACQUIRE);
}

const Calls* present() {
  const Calls* const now = __atomic_load_n(&calls, __ATOMIC_ACQUIRE);
  return now != nullptr ? now : find_calls();
}

/// Beside this file, which a linked program knows by a symbolic link.
void* load_engine() {
  Dl_info about;
  constexpr char engine[] = "ddb-sqlite-engine.so";
  char path[PATH_MAX + sizeof engine];
  if (dladdr(reinterpret_cast<void*>(&load_engine), &about) == 0) return nullptr;
  if (realpath(about.dli_fname, path) == nullptr) return nullptr;
  memcpy(strrchr(path, '/') + 1, engine, sizeof engine);
  return dlopen(path, RTLD_NOW | RTLD_LOCAL);
}

/// Once, whatever becomes of it.
bool attach() {
  static int state = 0;  // 1: under way; 2: done; 3: failed
  int fresh = 0;
  if (__atomic_compare_exchange_n(&state, &fresh, 1, false, __ATOMIC_ACQ_REL, __ATOMIC_ACQUIRE)) {
    present();
    void* const engine = load_engine();
    auto* const attach_to =
        engine != nullptr ? reinterpret_cast<ddb::sqlite::Attach*>(dlsym(engine, ddb::sqlite::attach_name)) : nullptr;
    if (attach_to != nullptr) __atomic_store_n(&calls, attach_to(&found), __ATOMIC_RELEASE);
    else if (const char* const why = dlerror()) fprintf(stderr, "ddb-sqlite: %s\n", why);
    else perror("ddb-sqlite: cannot find ddb-sqlite-engine.so");
    __atomic_store_n(&state, attach_to != nullptr ? 2 : 3, __ATOMIC_RELEASE);
  }
  while ((fresh = __atomic_load_n(&state, __ATOMIC_ACQUIRE)) == 1) usleep(1000);
  return fresh == 2;
}

/// As sqlite/stub.hpp has it; a longer file is not opened, see there. An URI is left to the library proper.
bool may_be_adopted(const char* name) {
  if (const char* const instead = getenv("DDB_SQLITE_MEMORY"); instead != nullptr && *instead != '\0') return true;
  if (name == nullptr || *name == '\0' || *name == ':') return false;
  if (strncmp(name, "file:", 5) == 0) return true;
  struct stat about;
  if (stat(name, &about) != 0 || !S_ISREG(about.st_mode) || about.st_size == 0) return false;
  if (about.st_size > 511) return labs(about.st_size - 17L * 1024) <= 511;
  char head[13];
  const int file = open(name, O_RDONLY | O_CLOEXEC);
  if (file < 0) return false;
  const ssize_t size = read(file, head, sizeof head);
  close(file);
  return size == sizeof head && memcmp(head, "ddb-sqlite 1\n", sizeof head) == 0;
}

/// A module with "sqlite" in its name, such as an interpreter's driver.
[[gnu::noinline]] int flags_for_driver(const char* file, int flags) {
  if (strchr(file, '/') != nullptr && strstr(file, "/libsqlite3.so") == nullptr) ddb::sqlite::warn_of_own_copy(file);
  return flags & ~RTLD_DEEPBIND;
}

/// SQLite alone would say that the file is no database.
int cannot_open(sqlite3** db) {
  *db = nullptr;
  return SQLITE_CANTOPEN;
}

}  // namespace

#define DDB_SQLITE_EXPORT extern "C" __attribute__((visibility("default")))

DDB_SQLITE_EXPORT int sqlite3_open(const char* name, sqlite3** db) {
  return may_be_adopted(name) && !attach() ? cannot_open(db) : present()->sqlite3_open(name, db);
}
DDB_SQLITE_EXPORT int sqlite3_open_v2(const char* name, sqlite3** db, int flags, const char* vfs) {
  return may_be_adopted(name) && !attach() ? cannot_open(db) : present()->sqlite3_open_v2(name, db, flags, vfs);
}
/// Hardly any program has its names in UTF-16: those that do load the library.
DDB_SQLITE_EXPORT int sqlite3_open16(const void* name, sqlite3** db) {
  return attach() ? present()->sqlite3_open16(name, db) : cannot_open(db);
}

/// SQLite takes a stub for a file that is no database, so such an ATTACH is tried again.
DDB_SQLITE_EXPORT int sqlite3_step(sqlite3_stmt* stmt) {
  const Calls* const now = present();
  const int code = now->sqlite3_step(stmt);
  if (code != SQLITE_NOTADB || now != &found || !ddb::sqlite::may_attach(found.sqlite3_sql(stmt)) || !attach()) return code;
  found.sqlite3_reset(stmt);
  return present()->sqlite3_step(stmt);
}

/// A script cannot be tried again.
DDB_SQLITE_EXPORT int sqlite3_exec(sqlite3* db, const char* sql, sqlite3_callback callback, void* app, char** error) {
  if (present() == &found && ddb::sqlite::may_attach(sql)) attach();
  return present()->sqlite3_exec(db, sql, callback, app, error);
}

/// PHP loads its modules with RTLD_DEEPBIND, which binds their calls to SQLite and passes this library by. So a module with "sqlite" in its
/// name is loaded without that flag. The last call must be a jump: the C library finds the search path by the address of its caller.
/// It has another name here, because dlopen() is noexcept, which would need the C++ library.
DDB_SQLITE_EXPORT void* load_module(const char* file, int flags) __asm__("dlopen");
// NOLINTNEXTLINE(clang-diagnostic-unknown-attributes)
__attribute__((optimize("O2"))) void* load_module(const char* file, int flags) {
  static void* next = nullptr;
  if (__atomic_load_n(&next, __ATOMIC_RELAXED) == nullptr) __atomic_store_n(&next, dlsym(RTLD_NEXT, "dlopen"), __ATOMIC_RELAXED);
  const char* const slash = file != nullptr ? strrchr(file, '/') : nullptr;
  if (file != nullptr && strstr(slash != nullptr ? slash : file, "sqlite") != nullptr) flags = flags_for_driver(file, flags);
  return reinterpret_cast<decltype(&dlopen)>(__atomic_load_n(&next, __ATOMIC_RELAXED))(file, flags);
}

/// Each option has arguments of its own.
DDB_SQLITE_EXPORT int sqlite3_db_config(sqlite3* db, int option, ...) {
  static decltype(&sqlite3_db_config) config = nullptr;
  const Calls* const now = present();
  if (config == nullptr) config = reinterpret_cast<decltype(config)>(dlsym(library(), "sqlite3_db_config"));
  va_list arguments;
  va_start(arguments, option);
  int code = SQLITE_OK;
  if (option == SQLITE_DBCONFIG_MAINDBNAME) {
    code = config(db, option, va_arg(arguments, const char*));
  } else if (option == SQLITE_DBCONFIG_LOOKASIDE) {
    void* const buffer = va_arg(arguments, void*);
    const int size = va_arg(arguments, int);
    code = config(db, option, buffer, size, va_arg(arguments, int));
  } else {
    const int on = va_arg(arguments, int);
    int* const result = va_arg(arguments, int*);
    if (now->configure == nullptr || !now->configure(db, option, on, result)) code = config(db, option, on, result);
  }
  va_end(arguments);
  return code;
}

/// What a program calls that is linked with --wrap=sqlite3_open_v2: it was written for a SQLite that has foreign keys on.
DDB_SQLITE_EXPORT int open_with_foreign_keys(const char* name, sqlite3** db, int flags,
                                             const char* vfs) __asm__("__wrap_sqlite3_open_v2");
int open_with_foreign_keys(const char* name, sqlite3** db, int flags, const char* vfs) {
  const int code = sqlite3_open_v2(name, db, flags, vfs);
  return code == SQLITE_OK ? sqlite3_db_config(*db, SQLITE_DBCONFIG_ENABLE_FKEY, 1, static_cast<int*>(nullptr)) : code;
}

#define DDB_SQLITE_PASS(result, name, parameters, arguments) \
  DDB_SQLITE_EXPORT result name parameters { return present()->name arguments; }
DDB_SQLITE_OTHER_CALLS(DDB_SQLITE_PASS)
#undef DDB_SQLITE_PASS
