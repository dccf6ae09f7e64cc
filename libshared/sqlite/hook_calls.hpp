// What the program's hooks are told about a statement: its changed rows, its commit, its rollback.
#pragma once

#include <sqlite3.h>

#include <span>
#include <string_view>

#include "sqlite/calls.hpp"
#include "sqlite/mirror.hpp"
#include "sqlite/patient_runner.hpp"

namespace ddb::sqlite {

class Connection;

/// What a program wants to be told.
struct Hooks {
  Authorizer authorizer;
  unsigned authorizers = 0;  // rises when a statement has to be judged again: for a new authorizer, schema or setting
  struct {
    void (*hook)(void*, int, const char*, const char*, sqlite3_int64) = nullptr;
    void* app = nullptr;
  } update;
  struct {
    PreupdateHook hook = nullptr;
    void* app = nullptr;
  } preupdate;
  /// While the preupdate hook runs: its row, and the values that it has asked for.
  struct Reported {
    const RowChange* change = nullptr;
    std::vector<sqlite3_value*> values;
  } reported;
  struct {
    unsigned mask = 0;
    int (*trace)(unsigned, void*, void*, void*) = nullptr;
    void* app = nullptr;
  } trace;
  struct {
    void (*trace)(void*, const char*) = nullptr;
    void* app = nullptr;
  } old_trace;
  struct {
    void (*profile)(void*, const char*, sqlite3_uint64) = nullptr;
    void* app = nullptr;
  } profile;
  struct {
    int (*hook)(void*) = nullptr;
    void* app = nullptr;
  } commit, progress;
  struct {
    void (*hook)(void*) = nullptr;
    void* app = nullptr;
  } rollback;
  struct {
    void (*needed)(void*, sqlite3*, int, const char*) = nullptr;
    void* app = nullptr;
  } collation;
};

struct HookCallsUses {
  Connection& connection_;
  const ConnectionSeat& seat_;
  const ProgramTransaction& transaction_;
  PatientRunner& runner_;
  RowLog& rows_;
};

/// Under SQLite's mutex of the connection, and without the loop lock.
class HookCalls : private HookCallsUses {
 public:
  explicit HookCalls(const HookCallsUses& uses) : HookCallsUses{uses} {}

  using Ran = sql::SqlResult<sql::StatementResult>;

  /// Runs a statement in the session, and calls the hooks that SQLite would call.
  Ran run(std::string_view sql, std::span<const sql::Parameter> parameters, Answer& answer);
  /// As Connection::step_attached().
  int step_attached(sqlite3_stmt* stmt);
  /// Call it once: sets the hooks of the outer connection, which pass the ends of step_attached() on.
  void relay();

 private:
  Ran run_plain(std::string_view sql, std::span<const sql::Parameter> parameters, Answer& answer);
  Ran run_reported(std::string_view sql, std::span<const sql::Parameter> parameters, Answer& answer);
  void report(const RowChange& change, bool replaced);
  sql::SqlResult<void> ask_commit_hook();
  bool has_written_attached() const;

  bool steps_attached_ = false;
};

}  // namespace ddb::sqlite
