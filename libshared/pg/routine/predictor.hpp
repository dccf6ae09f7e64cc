// Guesses the next statements of a running call for the session's Prefetcher, by walking its steps with a copy of its variables.
//
// It runs no statement, so a variable that gets a statement's result is *unknown*, as is all that is computed from it. Where a condition
// is unknown it lists the statements of all branches, and assumes that none of them leaves the loop or the function:
//
//   FOR k IN 1..10 LOOP
//     SELECT price INTO p FROM item WHERE id = items[k];      ten keys
//     IF NOT FOUND THEN RAISE 'no such item'; END IF;         unknown, so the walk goes on
//     INSERT INTO line VALUES (o, k, p);                      ten keys if `o` is known; else the first INSERT guesses again
//   END LOOP;
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <set>

#include "pg/routine/position.hpp"
#include "pg/routine/scope.hpp"

namespace ddb::pg::routines {

/// The most rows that a step's statement is compiled for; zero: all.
inline size_t rows_wanted_by(const BlockStep& step) { return step.into.empty() ? 0 : step.strict ? 2 : 1; }

/// It is used once.
class Predictor {
 public:
  /// Returns a step's text as compiled for the scope. It may throw Refusals.
  using Compile =
      std::function<std::shared_ptr<const Compiled>(const std::string& text, const Scope&, size_t rows_max, bool is_expression)>;

  /// `found`: the slot of FOUND. `space`: the function's schema.
  Predictor(sql::Prefetcher& prefetcher, Scope scope, size_t found, Values& values, std::string_view space, Compile compile)
      : prefetcher_{prefetcher},
        scope_{std::move(scope)},
        found_{found},
        values_{values},
        space_{space},
        compile_{std::move(compile)} {}

  /// Begins with the running step. Any error just ends the walk.
  void predict(const Position& innermost);

 private:
  enum class Flow : uint8_t { on, leave, repeat, stop };

  Flow walk(std::span<const BlockStep> steps);
  Flow walk(const BlockStep& step);
  Flow enter(const Block& block);
  Flow statement(const BlockStep& step);
  Flow choose(const BlockStep& step);
  Flow count(const BlockStep& step);
  Flow each_element(const BlockStep& step);
  Flow loop(const BlockStep& step, Rounds rounds, Flow last_round = Flow::on);
  void begin_round(const BlockStep& step, const Rounds& rounds, int64_t round);

  std::optional<Value> show(const Compiled& compiled, bool is_statement);
  std::optional<Value> evaluate(const std::string& expression);
  std::optional<bool> holds(const std::string& condition);
  void assign(Slot slot, std::optional<Value> value);
  void assign(const std::vector<std::string>& into, const Columns& columns, const std::vector<Value>* row);
  void cut_scope_to(size_t size);

  sql::Prefetcher& prefetcher_;
  Scope scope_;
  const size_t found_;
  Values& values_;
  const std::string_view space_;
  const Compile compile_;
  std::set<size_t> unknown_;  // slots
  size_t idle_steps_ = 0;     // since the last statement
  bool has_doubted_ = false;  // a condition was unknown
  bool is_unsure_ = false;    // the steps may not run
  bool is_refused_ = false;   // the window ends before the last statement
};

}  // namespace ddb::pg::routines
