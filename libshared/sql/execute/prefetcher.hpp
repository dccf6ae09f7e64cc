// Reads the rows of several statements in one round trip, for callers that know what they will run next: pipelines, scripts, functions
// and replays. The rules are PF1 to PF4 in ../../txn/README.md. Before each statement, a caller does this:
//
//   if (prefetcher.announce(this, statement))
//     for (each later statement, in order)
//       if (!prefetcher.expect(later)) break;
//
// The announced statement then fetches the keys of the whole *window* when it runs. All statements run as they would otherwise, and the
// transaction answers their reads without requests. The window is guessed again when a statement has keys that are not in it.
#pragma once

#include <functional>
#include <memory>
#include <optional>

#include "sql/execute/upcoming.hpp"

namespace ddb::sql {

class KeyForecast;
struct ExecutionContext;
struct Plan;

/// Of one session. Not thread-safe. No call fails.
class Prefetcher {
 public:
  /// `context` must outlive it.
  explicit Prefetcher(const ExecutionContext& context);
  ~Prefetcher();

  /// The statement is about to run, in a transaction that goes on after it. True: the caller should list the later ones.
  /// One `caller` at a time has a window, so a trigger does not replace that of its statement.
  bool announce(const void* caller, const Upcoming& statement);
  /// Adds a statement to the window. False: the window ends before it, because it is not brief (key_forecast.hpp) or the window is full.
  bool expect(const Upcoming& statement);
  /// Both calls for the statement at `place` in a list of `size`.
  void announce_among(const void* caller, size_t place, size_t size, const std::function<Upcoming(size_t)>& statement_at);
  /// As KeyForecast::result().
  std::optional<codec::Value> evaluate(const Upcoming& expression);
  /// PF4: the caller has run its last statement, or the next one may have been sent after the window was opened.
  void end(const void* caller);
  /// PF4: closes any caller's window, before something that may wait.
  void close();

  bool is_open() const { return is_open_; }
  /// For the executor, before each statement while a window is open. May suspend the caller. True: it shares the timestamp of the window.
  bool begin_statement(std::string_view sql, const Plan& plan);

 private:
  struct State;

  State& state();
  const KeyForecast* forecast_of(std::string_view sql);
  void fetch();

  const ExecutionContext& context_;
  std::unique_ptr<State> state_;  // null before the first use
  bool is_open_ = false;
};

}  // namespace ddb::sql
