// Takes a client's messages in turn, and keeps the protocol's state.
//
//   starting -Startup-> ready -Terminate, garbage-> over
//   starting -CancelRequest-> over
//   ready -COPY FROM STDIN-> copying -CopyDone, CopyFail, an error-> ready
//   ready -an error in the extended protocol-> skipping -Sync-> ready
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "pg/execute/shared_statements.hpp"
#include "pg/protocol/extended_query.hpp"
#include "pg/protocol/login.hpp"
#include "pg/protocol/statement_announcer.hpp"

namespace ddb::pg {

constexpr const char* stopping_words = "terminating connection: the gateway is stopping";

struct ConversationUses {
  SessionState& state_;
  SqlConnection& connection_;
  Transaction& transaction_;
  Notifications& notifications_;
  ErrorReports& errors_;
  PreparedStatements& prepared_;
  Planner& planner_;
  SharedStatements& shared_;
  Runner& runner_;
  Login& login_;
  Portals& portals_;
  ExtendedQuery& extended_;
  CopyIn& copy_;
  Output& output_;
};

/// Not thread-safe. work() may be suspended where SQL is; the other calls may be made meanwhile.
class Conversation : private ConversationUses {
 public:
  explicit Conversation(const ConversationUses& uses) : ConversationUses{uses} {}

  MessageReader& reader() { return reader_; }
  /// Answers the messages that have come. False: the conversation is over.
  bool work();
  /// The first message outside of a transaction is not run, and ends the conversation (57P01).
  void drain() { draining_ = true; }
  /// The last answer was ReadyForQuery outside of a transaction.
  bool rests() const { return resting_; }
  /// Whether the alarm that has rung was that of a client which is idle in a transaction.
  bool take_idle_alarm() { return std::exchange(idle_, false); }

 private:
  /// A Query message's statements, of which some are done.
  struct Query {
    std::string text;
    std::vector<std::string_view> statements;  // in it
    size_t next = 0;
    // TB4, as of its start:
    std::optional<sql::RetryBudget> retries = {};  // nullopt: it cannot be retried
    size_t output = 0;
    uint64_t flushes = 0, lasting_locks = 0;
  };

  bool handle(Message& message);
  void announce(const Execute& message);
  void answer(const SqlResult<void>& done, std::string_view text = {});
  void start(const Startup& message);
  void follow_login();
  void begin_query(SimpleQuery message);
  void run_query();
  bool starts_again(const SqlError& error);
  void end_copy(const Tag& tag);
  void sync();
  void ready();
  void fail(SqlError error, std::string_view text = {}, size_t offset = 0);
  void tell_heard();

  MessageReader reader_;
  StatementAnnouncer announcer_{{state_, connection_, prepared_, planner_, shared_, output_}};
  std::optional<Execute> execute_;  // waits for the message behind it (TB2)
  std::optional<Query> query_;
  bool skipping_ = false;  // until Sync
  bool resting_ = false;
  bool draining_ = false;
  bool idle_ = false;  // an alarm waits for the client, which has a transaction open
};

}  // namespace ddb::pg
