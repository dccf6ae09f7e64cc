// The SQL session that runs a client's statements, and what it is told of the client's settings and role.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "pg/define/command.hpp"
#include "pg/function/fragment_context.hpp"
#include "pg/query/tree/table_functions.hpp"
#include "pg/session/policies.hpp"
#include "pg/session/state.hpp"
#include "pg/session/wanted_rows.hpp"
#include "sql/session.hpp"

namespace ddb::pg {

/// Keeps the first value of each row, for the queries that a session makes itself.
struct FirstColumn final : sql::RowSink {
  Result<void> columns(std::span<const sql::ColumnInfo>) override { return {}; }
  Result<void> row(std::span<const sql::ValueView> row) override {
    return values.push_back(codec::to_owned(row[0])), Result<void>{};
  }
  std::vector<codec::Value> values;
};

/// Not thread-safe. Calls may suspend the caller.
class SqlConnection {
 public:
  /// What the layers above add to the session.
  struct Extension {
    std::function<Result<void>(sqlite3*)> add_to;
    std::function<void(sql::TriggerPass)> begin_pass;
  };

  explicit SqlConnection(SessionState& state);

  /// Before open().
  void extend(Extension extension) { extensions_.push_back(std::move(extension)); }
  /// The same.
  void use(sql::Routines& routines) { routines_ = &routines; }
  void use(sql::AttemptWatcher& watcher) { attempt_watcher_ = &watcher; }
  /// Does nothing if it is open.
  SqlResult<void> open();
  bool is_open() const { return session_ != nullptr; }
  /// Rolls an open transaction back.
  void close() { session_.reset(); }
  /// It has to be open.
  sql::Session& session() const { return *session_; }
  sql::Session* operator->() const { return session_.get(); }
  Policies& policies() { return policies_; }
  /// Before SQL is planned: see table_functions.hpp. False: there are too many.
  bool add_table_functions(std::span<const std::string> names) { return table_functions_->add(names); }

  /// Gives the session the rights of the role that `role` or `session_authorization` names. 22023, 42501: both are as before.
  SqlResult<void> follow_role(bool in_transaction);
  /// Runs `body`, which must not throw, as the owner of a function or relation. It cannot change the role. `was_replica`: the caller
  /// has set session_replication_role, which so does not get the owner's rights. refused: the owner is gone.
  SqlResult<void> as_owner(uint64_t object, bool was_replica, const std::function<void()>& body);
  /// Passes on the settings that the session keeps itself. Only between transactions. 22023: it refuses a value.
  SqlResult<void> follow_settings();
  /// Passes on transaction_isolation. 25001: the open transaction has begun with another level.
  SqlResult<void> isolate();
  /// SET. What the session refuses stays as it was.
  SqlResult<void> change_setting(const SetCommand& command, bool in_transaction);
  /// Updates ddb.seen, which rises with what the session does.
  SqlResult<void> learn_seen();

  /// What queries have passed to pg_wants().
  WantedRows& wanted_rows() { return wanted_rows_; }

 private:
  /// `role`: as its setting has it.
  SqlResult<void> become(const std::string& session_user, const std::string& role);
  SqlResult<void> tell_session(std::string_view name);

  SessionState& state_;
  WantedRows wanted_rows_;
  std::vector<Extension> extensions_;
  sql::Routines* routines_ = nullptr;
  sql::AttemptWatcher* attempt_watcher_ = nullptr;
  Policies policies_;
  const FragmentContext fragment_context_{state_.environment};
  std::unique_ptr<sql::Session> session_;
  std::optional<TableFunctions> table_functions_;  // of its connection

  // What the session was told, and the settings' versions as of then.
  env::Isolation isolation_ = env::Isolation::serializable;
  std::map<std::string_view, std::string> told_;
  std::optional<uint64_t> told_version_;
  std::string role_setting_ = "none";
  std::string authenticated_;  // the name that has logged in; known from the first change of role on
  uint64_t role_version_ = 0;
  int owners_ = 0;  // calls of as_owner() that are running
};

}  // namespace ddb::pg
