#include "sqlite/modules.hpp"

#include <algorithm>
#include <list>
#include <ranges>

#include "sql/parse/schema.hpp"
#include "sqlite/connection.hpp"

namespace ddb::sqlite {

namespace {

constexpr std::string_view relay_mark = "ddb$";

/// A function that a module has in the place of another. It runs statements, too: snippet() reads the document.
struct Overload {
  using Function = void (*)(sqlite3_context*, int, sqlite3_value**);
  Modules* modules;
  Function function;
  void* app;
  bool operator==(const Overload&) const = default;
};
thread_local std::pair<const sqlite3_context*, void*> running_overload{};

int tell_table(sqlite3_vtab* table, const char* message) {
  sqlite3_free(table->zErrMsg);
  table->zErrMsg = sqlite3_mprintf("%s", message);
  return SQLITE_ERROR;
}

}  // namespace

/// Its tables and cursors are the module's own objects. SQLite learns nothing of the module's transactions: Modules runs them.
struct Relay : sqlite3_module {
  Modules& modules;
  std::string name;
  const sqlite3_module* real;  // nullptr: the program has taken the module back
  void* app;
  void (*destroy)(void*);
  std::list<Overload> overloads{};

  /// Until the end of a scope a module is called, whose SQL means the adopted database.
  class Call {
   public:
    explicit Call(Modules& called) : modules_{called} {
      if (modules_.calls_++ == 0) modules_.first_call_ = reinterpret_cast<uintptr_t>(__builtin_frame_address(0));
    }
    ~Call() { --modules_.calls_; }
    Call(const Call&) = delete;
    Call& operator=(const Call&) = delete;

   private:
    Modules& modules_;
    const ReentrancyGuard outside_{false};
  };

  static Relay& of(const sqlite3_vtab* table) { return *static_cast<Relay*>(const_cast<sqlite3_module*>(table->pModule)); }
  static Relay& of(const sqlite3_vtab_cursor* cursor) { return of(cursor->pVtab); }

  /// A method that the module lacks succeeds.
  template <auto method, class Subject, class... Arguments>
  static int pass(Subject* subject, Arguments... arguments) {
    const Relay& relay = of(subject);
    if (static_cast<void*>(subject) == &relay.modules.absent_) return SQLITE_ERROR;
    const Call call{relay.modules};
    return relay.real->*method != nullptr ? (relay.real->*method)(subject, arguments...) : SQLITE_OK;
  }

  /// The same, for methods that read or write rows.
  template <auto method, class Subject, class... Arguments>
  static int pass_checked(Subject* subject, Arguments... arguments) {
    const int code = pass<method>(subject, arguments...);
    return code == SQLITE_OK && of(subject).modules.failure ? SQLITE_ERROR : code;
  }

  template <bool creates>
  static int connect(sqlite3* outer, void* data, int count, const char* const* words, sqlite3_vtab** table, char** error) {
    const Relay& relay = *static_cast<Relay*>(data);
    Modules& modules = relay.modules;
    if (modules.intent_ == Modules::Intent::forget) {
      *table = &modules.absent_;
      return sqlite3_declare_vtab(outer, "CREATE TABLE x(gone)");
    }
    const bool is_new = creates && modules.intent_ == Modules::Intent::create;
    std::vector<const char*> own_words{words, words + count};
    own_words.front() = relay.name.c_str();
    const Call call{modules};
    const int code =
        (is_new ? relay.real->xCreate : relay.real->xConnect)(outer, relay.app, count, own_words.data(), table, error);
    if (code == SQLITE_OK) modules.connected_[sql::to_lower(words[2])] = *table;
    if (code == SQLITE_OK && is_new) modules.written_.push_back(*table);
    return code;
  }

  static void forget(Modules& modules, const sqlite3_vtab* table) {
    std::erase_if(modules.connected_, [&](const auto& entry) { return entry.second == table; });
  }

  static int disconnect(sqlite3_vtab* table) {
    Modules& modules = of(table).modules;
    if (table == &modules.absent_) return SQLITE_OK;
    forget(modules, table);
    if (std::erase(modules.written_, table) > 0) {
      pass<&sqlite3_module::xRollback>(table);
      if (modules.in_statement_) modules.failure = to_error({SQLITE_SCHEMA, "database schema has changed"});
    }
    return pass<&sqlite3_module::xDisconnect>(table);
  }

  static int drop(sqlite3_vtab* table) {
    if (of(table).modules.intent_ != Modules::Intent::destroy) return disconnect(table);
    Modules& modules = of(table).modules;
    const int code = pass<&sqlite3_module::xDestroy>(table);
    if (code == SQLITE_OK) forget(modules, table);
    return code;
  }

  /// A function in a statement about attached databases can reach the table.
  static int refuse(sqlite3_vtab* table) { return tell_table(table, "this function cannot use a virtual table of the cluster"); }

  static int open(sqlite3_vtab* table, sqlite3_vtab_cursor** cursor) {
    return of(table).modules.in_statement_ ? pass<&sqlite3_module::xOpen>(table, cursor) : refuse(table);
  }

  static int update(sqlite3_vtab* table, int count, sqlite3_value** values, sqlite3_int64* rowid) {
    Modules& modules = of(table).modules;
    if (!modules.in_statement_) return refuse(table);
    if (std::ranges::count(modules.written_, table) == 0) {
      if (const int code = pass<&sqlite3_module::xBegin>(table); code != SQLITE_OK) return code;
      modules.written_.push_back(table);
    }
    return pass_checked<&sqlite3_module::xUpdate>(table, count, values, rowid);
  }

  static void call_overload(sqlite3_context* context, int count, sqlite3_value** values) {
    Modules::call_overload(own.sqlite3_user_data(context), context, count, values);
  }

  static int find_function(sqlite3_vtab* table, int count, const char* function_name, Overload::Function* function, void** data) {
    Relay& relay = of(table);
    Overload found{&relay.modules, nullptr, nullptr};
    const int kind = pass<&sqlite3_module::xFindFunction>(table, count, function_name, &found.function, &found.app);
    if (kind == 0 || found.function == nullptr) return 0;
    const auto known = std::ranges::find(relay.overloads, found);
    *data = known != relay.overloads.end() ? &*known : &relay.overloads.emplace_back(found);
    *function = call_overload;
    return kind;
  }

  static sqlite3_module methods_for(const sqlite3_module& module) {
    sqlite3_module methods{};
    methods.xCreate = connect<true>;
    methods.xConnect = connect<false>;
    methods.xBestIndex = pass<&sqlite3_module::xBestIndex>;
    methods.xDisconnect = disconnect;
    methods.xDestroy = drop;
    methods.xOpen = open;
    methods.xClose = pass<&sqlite3_module::xClose>;
    methods.xFilter = pass_checked<&sqlite3_module::xFilter>;
    methods.xNext = pass_checked<&sqlite3_module::xNext>;
    methods.xEof = pass<&sqlite3_module::xEof>;
    methods.xColumn = pass_checked<&sqlite3_module::xColumn>;
    methods.xRowid = pass<&sqlite3_module::xRowid>;
    methods.xFindFunction = find_function;
    methods.xRename = pass<&sqlite3_module::xRename>;
    if (module.xUpdate != nullptr) methods.xUpdate = update;
    return methods;
  }
};

Modules::Modules() = default;

Modules::~Modules() {
  for (const auto& relay : relays_)
    if (relay->destroy != nullptr && !is_ending()) relay->destroy(relay->app);
}

void Modules::add(sqlite3* outer, const char* name, const sqlite3_module* module, void* app, void (*destroy)(void*)) {
  if (module != nullptr && module->xCreate == nullptr) module = nullptr;
  const sqlite3_module methods = module != nullptr ? Relay::methods_for(*module) : sqlite3_module{};
  Relay* const relay = relays_.emplace_back(std::make_unique<Relay>(Relay{methods, *this, name, module, app, destroy})).get();
  const std::string known_as = std::string{relay_mark} + name;
  own.sqlite3_create_module_v2(outer, known_as.c_str(), module != nullptr ? relay : nullptr, relay, nullptr);
}

std::optional<std::string> Modules::relay_for(std::string_view module) const {
  for (const auto& relay : std::views::reverse(relays_)) {
    if (!sql::same_name(relay->name, module)) continue;
    return relay->real != nullptr ? std::optional{std::string{relay_mark} + relay->name} : std::nullopt;
  }
  return std::nullopt;
}

bool Modules::is_relay(std::string_view name) { return name.starts_with(relay_mark); }

sqlite3_vtab* Modules::connected(const std::string& table) const {
  const auto found = connected_.find(sql::to_lower(table));
  return found != connected_.end() ? found->second : nullptr;
}

void Modules::call_overload(void* data, sqlite3_context* context, int count, sqlite3_value** values) {
  const auto& overload = *static_cast<const Overload*>(data);
  const auto before = std::exchange(running_overload, {context, overload.app});
  const Relay::Call call{*overload.modules};
  overload.function(context, count, values);
  running_overload = before;
}

std::optional<void*> Modules::user_data(const sqlite3_context* context) {
  return running_overload.first == context ? std::optional{running_overload.second} : std::nullopt;
}

/// Perl's die leaves a module by longjmp(). Its statement's transaction stays open, and would take all later changes, never to commit.
std::optional<sql::SqlError> Modules::obstacle() const {
  if (calls_ == 0 || reinterpret_cast<uintptr_t>(__builtin_frame_address(0)) < first_call_) return failure;
  return to_error({SQLITE_MISUSE, "a method of a virtual table has not returned: open the database again"});
}

void Modules::note(const sql::SqlError* error, bool in_transaction) {
  if (!in_statement_ || failure) return;
  if (error != nullptr && (!in_transaction || is_passing(*error) || error->error.code == Code::unavailable)) failure = *error;
  else if (!in_transaction) failure = to_error({SQLITE_MISUSE, "a virtual table has ended the transaction of its statement"});
}

sql::SqlResult<void> Modules::sync(bool succeeded) {
  // By position: a module that syncs may write to another one's table.
  for (size_t i = 0; succeeded && !failure && i < written_.size(); ++i) {
    sqlite3_vtab* const table = written_[i];
    const int code = Relay::pass<&sqlite3_module::xSync>(table);
    if (code != SQLITE_OK && !failure)
      failure = to_error({code, table->zErrMsg != nullptr ? table->zErrMsg : sqlite3_errstr(code)});
    sqlite3_free(std::exchange(table->zErrMsg, nullptr));
  }
  in_statement_ = false;
  if (!failure) return {};
  return std::unexpected(*std::exchange(failure, std::nullopt));
}

void Modules::end(bool committed) {
  for (sqlite3_vtab* table : std::exchange(written_, {})) {
    if (committed) Relay::pass<&sqlite3_module::xCommit>(table);
    else Relay::pass<&sqlite3_module::xRollback>(table);
  }
}

void Registrations::hear(sqlite3* db, const char* name, const sqlite3_module* module, void* app) {
  if (present != nullptr && name != nullptr) present->heard_.push_back({db, name, module, app});
}

void Registrations::give_to(Modules& modules, sqlite3* outer) {
  present = before_;
  for (const Heard& one : heard_)
    if (one.db == outer) modules.add(outer, one.name.c_str(), one.module, one.app, nullptr);
}

}  // namespace ddb::sqlite
