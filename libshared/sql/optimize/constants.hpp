// The values of a statement's parameters and constant expressions, for decisions that depend on them.
//
// Every such decision leaves a guard. A plan serves all later values for which its guards give the same answers.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "sql/parse/syntax_tree.hpp"
#include "sql/row/query.hpp"

namespace ddb::sql::optimize {

/// Of one statement, whose parameters are numbered. Borrows the connection. Not thread-safe.
class Constants {
  struct Probe;

 public:
  /// A figure made of values, and its class: a plan for one figure is good for all of its class.
  struct Measure {
    double figure = 0;
    int rank = 0;
  };
  /// Outlives the call that it is given to, so it must own what it uses. nullopt: these values tell nothing.
  using Measuring = std::function<std::optional<Measure>(std::span<const ValueView>)>;

  struct Guard {
    std::vector<Probe*> probes;
    Measuring measuring;
    std::optional<int> rank;
  };

  explicit Constants(sqlite3* db) : db_{db} {}

  /// Begins a run of the statement. The values are borrowed until the plan is chosen.
  void bind(std::span<const ValueView> parameters);
  /// The expressions must have no effects. nullopt also if one fails, or if the statement has too many.
  std::optional<double> measure(const std::vector<std::string_view>& expressions, Measuring measuring);
  /// The same for nodes of a statement.
  std::optional<double> measure(const ParsedStatement& s, const std::vector<const SyntaxNode*>& expressions, Measuring measuring);
  /// As WHERE takes it: NULL is false.
  std::optional<bool> truth(std::string_view condition);
  /// They have the same type and value.
  bool are_identical(std::string_view one, std::string_view other);

  /// Those of the decisions since the last call.
  std::vector<Guard> take_guards() { return std::exchange(guards_, {}); }
  bool holds(const Guard& guard);

 private:
  struct Probe {
    size_t parameter = 0;  // its number, if the expression is just that
    Query query;           // of anything but a parameter or a literal
    std::optional<Value> value;
    uint64_t run = 0;  // in which the query gave the value
  };

  /// `tokens`: of the expression within `s`. Without `s`, SQLite evaluates it in any case.
  Probe* probe_of(std::string_view expression, const ParsedStatement* s = nullptr, TokenSpan tokens = {});
  std::optional<double> measure_probes(std::vector<Probe*> probes, Measuring measuring);
  std::optional<ValueView> value_of(Probe& probe);
  std::optional<Measure> evaluate(const Guard& guard);

  sqlite3* db_;
  std::span<const ValueView> parameters_;
  uint64_t run_ = 0;
  std::map<std::string, Probe, std::less<>> probes_;
  std::vector<Guard> guards_;
  std::vector<ValueView> values_;  // of evaluate(), kept for their memory
};

}  // namespace ddb::sql::optimize
