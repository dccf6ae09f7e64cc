// The sessions and statements of all gateways: for pg_stat_activity, pg_stat_statements, signals, and ddb-route sessions, end and top.
//
//   metadata key                    value
//   activity/asked                  the last question: for sessions, for totals, or a signal for one session
//   activity/of/<gateway>           its sessions, as it last answered; under its lease
//   activity/statements/<gateway>   its totals, likewise
//
// Gateways have no connections to each other. They watch the question, and write nothing unless somebody asks.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "env/meta.hpp"
#include "gateway/sessions.hpp"
#include "gateway/statements.hpp"

namespace ddb::gateway {

/// Of one gateway's answer. The oracle keeps its last 10 000 changes, whatever their size.
constexpr size_t totals_bytes_max = 128 << 10;

/// What gateways have answered.
template <class Row>
struct Answers {
  std::vector<Row> rows;
  /// Addresses of those that did not answer within a second. Their rows are those of their last answer.
  std::vector<std::string> silent{};
  /// Of the oracle. Then the rows of other gateways may be missing.
  Result<void> asked{};
};

/// Used on its loop's thread.
class AllGateways {
 public:
  struct Room {
    env::Meta& meta;
    std::function<void(Duration)> sleep;  // suspends the caller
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
  explicit AllGateways(Room room) : room_{std::move(room)} {}

  /// Begins to answer others. From now on this must stay until stop() has called back, and as long as the watch does.
  void serve(Here here);
  /// Answers no more. `done` is called once no fiber is at work.
  void stop(std::function<void()> done);

  // In a fiber:

  /// This gateway's first. Statements of the others are shortened, and end before a password.
  Answers<Activity> sessions();
  /// Added up, most total time first. Each other gateway tells those with most time, up to totals_bytes_max.
  Answers<StatementTotals> statements();
  /// Every gateway forgets its totals. The answer has no rows.
  Answers<StatementTotals> reset_statements();
  /// Interrupts the session's statement, or ends its connection, soon. Errors: of env::Meta.
  Result<void> signal(const Activity& session, bool ends);

 private:
  struct Question;

  template <class Row>
  Answers<Row> gather(const Question& question, std::string_view prefix);
  Result<Revision> ask(Question question);
  Result<std::vector<std::string>> others();
  void heard(BytesView question);
  void work(std::function<void()> first);
  void answer(std::string_view prefix, Bytes value);

  const Room room_;
  std::optional<Here> here_;
  bool sessions_asked_ = false;  // since the last answer was made
  bool statements_asked_ = false;
  bool working_ = false;  // a fiber is
  bool stopped_ = false;
  std::function<void()> done_;
};

}  // namespace ddb::gateway
