// Shows the SQL session's Prefetcher the statements that a client has sent already: the rest of a pipeline, or of a Query.
#pragma once

#include <functional>
#include <memory>
#include <span>
#include <string_view>

#include "pg/execute/shared_statements.hpp"
#include "pg/protocol/output.hpp"
#include "pg/wire/message.hpp"

namespace ddb::pg {

struct StatementAnnouncerUses {
  const SessionState& state_;
  SqlConnection& connection_;
  PreparedStatements& prepared_;
  Planner& planner_;
  SharedStatements& shared_;
  const Output& output_;
};

/// Of one client. It answers nothing, and leaves every error to the statement that has it. Not thread-safe; calls may suspend the caller.
class StatementAnnouncer : private StatementAnnouncerUses {
 public:
  using Parameters = std::span<const sql::Parameter>;

  explicit StatementAnnouncer(const StatementAnnouncerUses& uses) : StatementAnnouncerUses{uses} {}

  /// Before each statement of the client. PF4: closes the window unless that has this statement, and nothing was answered since.
  void advance() {
    if (has_announced_) step();
  }
  /// After advance(), if more of a pipeline or a Query follows the statement.
  void announce(const Statement& statement, Parameters parameters, MessageReader& later);
  void announce(const Statement& statement, Parameters parameters, std::span<const std::string_view> later);
  /// Before the conversation answers, or waits for the client.
  void end() {
    if (has_announced_) close();
  }

 private:
  void step();
  void close();
  void guess(const Statement& statement, Parameters parameters, const std::function<void()>& list);
  bool expect(const Statement* statement, Parameters parameters);
  void list_messages(const Message& first, MessageReader rest);
  std::shared_ptr<Statement> read(const Parse& message);

  bool has_announced_ = false;
  size_t covered_ = 0;  // later statements that had arrived when the window was opened
  size_t listed_ = 0;   // by the guess under way
  size_t listed_max_ = 0;
  uint64_t flushes_ = 0;  // of the output, at that time
};

}  // namespace ddb::pg
