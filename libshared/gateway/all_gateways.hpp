// The sessions and statements of all gateways: for pg_stat_activity, pg_stat_statements, signals, and ddb-route sessions, end and top.
//
//   metadata key                    value
//   activity/at/<gateway>           the address of its ActivityPort; under its lease
//   activity/asked                  the last question: for sessions, for totals, or a signal for one session
//   activity/of/<gateway>           its sessions, as it last answered; under its lease
//   activity/statements/<gateway>   its totals, likewise
//
// Each gateway is asked at its port, which writes nothing. One that has none, being of an earlier release, or that cannot be reached
// there, is asked through the oracle: gateways watch the question, and write their answers. Signals and resets always go that way.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "client/scheduler.hpp"
#include "env/meta.hpp"
#include "gateway/activity_port.hpp"
#include "gateway/activity_question.hpp"
#include "gateway/sessions.hpp"
#include "gateway/statements.hpp"
#include "gateway/traffic.hpp"

namespace ddb::gateway {

/// Of one gateway's answer. The oracle keeps its last 10 000 changes, whatever their size.
constexpr size_t totals_bytes_max = 128 << 10;

/// What gateways have answered.
template <class Row>
struct Answers {
  std::vector<Row> rows;
  /// Addresses of those that did not answer within a second or two. Their rows are missing.
  std::vector<std::string> silent{};
  /// Of the oracle. Then the rows of other gateways may be missing.
  Result<void> asked{};
};

/// Used on its loop's thread.
class AllGateways {
 public:
  struct Room {
    env::Meta& meta;
    net::Loop& loop;
    client::Scheduler& scheduler;
    /// Suspends the caller. Empty: nobody is asked through the oracle, and so nothing is ever written.
    std::function<void(Duration)> sleep{};
  };
  /// A program that serves clients itself.
  struct Here {
    std::string name;  // sql::Catalog::gateway_name()
    Sessions& sessions;
    Statements& statements;
    std::function<void(std::function<void()>)> spawn;  // a fiber
    /// As OpenDatabase::watch() of the main database.
    std::function<void(std::string key, Revision from, std::function<void(BytesView)> heard)> watch;
  };
  explicit AllGateways(Room room);
  ~AllGateways();

  /// Begins to answer others. From now on this must stay until stop() has called back, and as long as the watch does.
  void serve(Here here);
  /// Right after serve(): opens the gateway's port. `listen` must be an address that others can connect to. Errors: as
  /// ActivityPort::open; it goes on answering through the oracle.
  Result<void> open_port(const net::Address& listen, bool insecure, ActivityPort::Handler fragments = {},
                         ActivityPort::Handler probes = {});
  /// Answers no more. `done` is called once no fiber is at work.
  void stop(std::function<void()> done);

  // In a fiber:

  /// This gateway's first, and those of programs last (program_sessions.hpp). Statements of the others are shortened, and end before
  /// a password.
  Answers<Activity> sessions();
  /// Added up, most total time first. Each other gateway tells those with most time, up to totals_bytes_max.
  Answers<StatementTotals> statements();
  /// The steps of the last hour, of one gateway after the other, without this one. Only ports tell them.
  Answers<TrafficStep> traffic();
  /// Likewise, the recent load of each database.
  Answers<DatabaseLoad> loads();
  /// Every gateway forgets its totals. The answer has no rows.
  Answers<StatementTotals> reset_statements();
  /// Interrupts the session's statement, or ends its connection, soon. Errors: of env::Meta.
  Result<void> signal(const Activity& session, bool ends);

 private:
  using Question = ActivityQuestion;

  Answers<Bytes> gather(Topic topic);
  void ask_through_oracle(const Question& question, std::string_view prefix, std::vector<std::string> names,
                          Answers<Bytes>& answers);
  Result<Revision> ask(Question question);
  Result<std::vector<std::string>> others();
  void heard(BytesView question);
  void work(std::function<void()> first);
  Bytes answer_to(Topic topic) const;
  void publish(std::string_view prefix, Bytes value);

  const Room room_;
  std::optional<Here> here_;
  std::optional<Traffic> traffic_;
  std::unique_ptr<ActivityPort> port_;
  bool port_unpublished_ = false;
  bool sessions_asked_ = false;  // since the last answer was made
  bool statements_asked_ = false;
  bool working_ = false;  // a fiber is
  bool stopped_ = false;
  std::function<void()> done_;
};

}  // namespace ddb::gateway
