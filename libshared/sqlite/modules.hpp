// Modules of virtual tables in the adopted database: SQLite's own, such as rtree and fts4, those of extensions, and the program's.
//
// SQLite's own connection runs them, each through a *relay*: a module that passes the calls on. Under a relay, SQL means the adopted
// database, so shadow tables are ordinary tables of the cluster. Each statement is a transaction for a module, so it holds back nothing
// that a rollback, a repetition or another machine would have to know.
#pragma once

#include <sqlite3.h>

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "sql/parse/answer.hpp"
#include "sqlite/module_proxy.hpp"

namespace ddb::sqlite {

struct Relay;

/// Of one connection, under its mutex.
class Modules {
 public:
  Modules();
  ~Modules();
  Modules(const Modules&) = delete;
  Modules& operator=(const Modules&) = delete;

  /// As sqlite3_create_module_v2(). `destroy` is called when the connection has ended.
  void add(sqlite3* outer, const char* name, const sqlite3_module* module, void* app, void (*destroy)(void*));
  /// The name by which SQLite knows the module's relay. nullopt: there is no such module, or it has only the table of its own name.
  std::optional<std::string> relay_for(std::string_view module) const;
  static bool is_relay(std::string_view name);
  /// What sqlite3_user_data() is for the function that a module has overloaded; nullopt: no such one runs in this context.
  static std::optional<void*> user_data(const sqlite3_context* context);

  /// Calls such a function, by the data that a relay's xFindFunction has given.
  static void call_overload(void* data, sqlite3_context* context, int count, sqlite3_value** values);
  /// The module's own object for a table of the outer connection; its methods are the relay's. nullptr: it is not connected.
  sqlite3_vtab* connected(const std::string& table) const;

  /// Until the end of a scope a proxy calls a module. That is a statement of its own for the modules, also within another.
  class Nested {
   public:
    explicit Nested(Modules& modules)
        : modules_{modules},
          written_{std::exchange(modules.written_, {})},
          in_statement_{std::exchange(modules.in_statement_, true)} {}
    ~Nested() {
      modules_.written_ = std::move(written_);
      modules_.in_statement_ = in_statement_;
      if (!in_statement_) modules_.failure.reset();
    }
    Nested(const Nested&) = delete;
    Nested& operator=(const Nested&) = delete;

   private:
    Modules& modules_;
    std::vector<sqlite3_vtab*> written_;
    const bool in_statement_;
  };

  /// Why SQLite's own connection creates or drops a table.
  enum class Intent : uint8_t {
    use,      // the database has it already
    create,   // the database is to get it
    destroy,  // the database is to lose it
    forget,   // only the connection is; the module is not connected for that, since its tables may be gone
  };
  class Intends {
   public:
    Intends(Modules& modules, Intent intent) : modules_{modules}, before_{std::exchange(modules.intent_, intent)} {}
    ~Intends() { modules_.intent_ = before_; }
    Intends(const Intends&) = delete;
    Intends& operator=(const Intends&) = delete;

   private:
    Modules& modules_;
    const Intent before_;
  };

  /// Rows are read and written only from begin() to sync(). Then end() follows, once the session has committed the statement or undone it.
  void begin() { in_statement_ = true; }
  /// `succeeded`: modules write what they have held back. Returns their error, or `failure`.
  sql::SqlResult<void> sync(bool succeeded);
  void end(bool committed);
  /// Hears how each statement of the session has ended; `error`: nullptr if well.
  void note(const sql::SqlError* error, bool in_transaction);

  /// Why no statement may run now: `failure`, or that a module's call will never return.
  std::optional<sql::SqlError> obstacle() const;

  bool in_statement() const { return in_statement_; }
  /// How many methods of modules are running, one within the other.
  int calls() const { return calls_; }
  /// The statements that come now are not the program's own.
  bool are_at_work() const { return in_statement_ || calls_ > 0; }

  /// A statement of a module has failed for a reason that is not its own. The module might go on without it, so all further ones fail, too.
  std::optional<sql::SqlError> failure;
  /// The statement that is being prepared may call a volatile function.
  bool calls_volatile = false;
  ModuleProxies proxies;

 private:
  friend struct Relay;

  std::vector<std::unique_ptr<Relay>> relays_;      // replaced ones too: their tables may still be connected
  std::vector<sqlite3_vtab*> written_;              // by the running statement
  std::map<std::string, sqlite3_vtab*> connected_;  // by name, in lower case
  sqlite3_vtab absent_{};                           // stands for a table that is connected to be forgotten
  Intent intent_ = Intent::use;
  bool in_statement_ = false;
  int calls_ = 0;
  uintptr_t first_call_ = 0;  // the place of the outermost one on the stack
};

/// Gathers the modules that this thread registers until give_to(). That is the only way to those which SQLite and extensions register.
class Registrations {
 public:
  Registrations() : before_{std::exchange(present, this)} {}
  ~Registrations() { present = before_; }
  Registrations(const Registrations&) = delete;
  Registrations& operator=(const Registrations&) = delete;

  static void hear(sqlite3* db, const char* name, const sqlite3_module* module, void* app);
  /// Those of this connection.
  void give_to(Modules& modules, sqlite3* outer);

 private:
  struct Heard {
    sqlite3* db;
    std::string name;
    const sqlite3_module* module;
    void* app;
  };
  static inline thread_local Registrations* present = nullptr;

  Registrations* const before_;
  std::vector<Heard> heard_;
};

}  // namespace ddb::sqlite
