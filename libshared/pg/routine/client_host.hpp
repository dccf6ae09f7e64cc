// The interpreter's host in the session of a PostgreSQL client, where functions can run any statement.
#pragma once

#include <optional>
#include <string>

#include "pg/execute/executor.hpp"
#include "pg/execute/performer.hpp"
#include "pg/routine/host.hpp"

namespace ddb::pg::routines {

struct ClientHostUses {
  SessionState& state_;
  SqlConnection& connection_;
  SchemaView& schemas_;
  Transaction& transaction_;
  ErrorReports& errors_;
  Notices& notices_;
  Planner& planner_;
  Executor& executor_;
  Performer& performer_;
};

/// A calling statement that is alone keeps its own transaction (TB2) while functions only read and change rows. Anything else turns that
/// into the implicit one.
class ClientHost final : public Host, private ClientHostUses {
 public:
  explicit ClientHost(const ClientHostUses& uses) : ClientHostUses{uses} {}

  std::shared_ptr<const sql::Schema> schema() override;
  const std::string& settings() override;
  Reading reading(const sql::Schema& schema) override { return planner_.reading_of(schema); }
  SqlResult<std::shared_ptr<Statement>> read(const Reading& reading) override { return planner_.read(reading); }
  SqlResult<uint64_t> run(Statement& statement, std::span<const sql::Parameter> parameters, Receiver& rows) override;
  sql::Prefetcher* prefetcher() override { return connection_->prefetcher(); }
  SqlResult<void> savepoint(Savepoint what, const std::string& name) override;
  SqlResult<void> within(const Routine& routine, uint64_t id, const std::function<void()>& body) override;
  bool keeps_cursors() override { return transaction_.is_open(); }
  SqlResult<void> yield() override;
  void tell(Report report, bool always) override;
  SqlError error_of(Report report) override { return errors_.keep(std::move(report)); }
  Report report_of(const SqlError& error) override { return errors_.report_of(error); }

  /// Runs DO or a procedure in a transaction. If that is its own, `body` may end it. The arguments are those of Executor::atomically().
  Tag run_procedure(bool alone, const std::function<Tag()>& body, const Receiver& rows);

 private:
  Tag end_transaction(const EndCommand& command);
  Tag perform(Statement& statement, std::span<const sql::Parameter> parameters, Receiver& rows);

  int atomic_depth_ = 1;  // the reasons why the transaction cannot end: its owner, exception blocks, and routines with settings
  std::string path_and_zone_, settings_;
  std::optional<uint64_t> version_;  // of the client's settings, as of path_and_zone_
};

}  // namespace ddb::pg::routines
