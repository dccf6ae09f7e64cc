// How PostgreSQL's aggregates are written as window functions of SQLite.
#pragma once

#include <utility>
#include <vector>

#include "pg/function/call.hpp"

namespace ddb::pg {

/// An aggregate under the name by which SQL calls it. Its calls have no environment.
struct Aggregate {
  const char* name;
  int arguments;  // -1: any number
  Function::Entry step, inverse;
  void (*value)(sqlite3_context*);
  void (*final)(sqlite3_context*);
  Kernel kernel = nullptr;

  constexpr Aggregate in_batches(Kernel how) const {
    Aggregate out = *this;
    out.kernel = how;
    return out;
  }
};

/// The aggregates of one State, which each group makes when it first needs it.
template <class State>
class AggregateOf {
  static void keeps_all_rows(State&, const Call& call) {
    call.fail(SqlState::feature_not_supported,
              "this aggregate is not supported in a frame whose start moves: begin it with UNBOUNDED PRECEDING");
  }

 public:
  using Part = void (*)(State&, const Call&);

  /// `step` adds a row, `value` gives the result so far, and `inverse` removes the oldest row of a window's frame.
  template <Part step, Part value, Part inverse = keeps_all_rows>
  static constexpr Aggregate make(const char* name, int arguments = 1) {
    const auto so_far = [](sqlite3_context* context) { entry<with_state<value>>(context, 0, nullptr); };
    const auto final = [](sqlite3_context* context) {
      entry<with_state<value>>(context, 0, nullptr);
      if (State** const held = place(context)) delete std::exchange(*held, nullptr);
    };
    return {name, arguments, entry<with_state<step>>, entry<with_state<inverse>>, so_far, final};
  }

 private:
  static State** place(sqlite3_context* context) {
    return static_cast<State**>(sqlite3_aggregate_context(context, sizeof(State*)));
  }
  template <Part part>
  static void with_state(const Call& call) {
    State** const held = place(call.context());
    if (held == nullptr) return sqlite3_result_error_nomem(call.context());
    if (*held == nullptr) *held = new State{};
    try {
      part(**held, call);
    } catch (const sql::Interrupted&) {
      delete std::exchange(*held, nullptr);  // it may be half sorted, and SQLite still calls `final`
      throw;
    }
  }
};

/// By the file that has them.
using AggregateList = std::initializer_list<Aggregate>;
extern const AggregateList sorted_aggregates, json_aggregates, numeric_aggregates, real_aggregates, statistics_aggregates,
    query_aggregates;
std::vector<AggregateList> aggregate_lists();

}  // namespace ddb::pg
