// One call of a function or a trigger: its variables, and its steps one after the other.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "pg/routine/interpreter.hpp"
#include "pg/routine/position.hpp"
#include "pg/type/array.hpp"

namespace ddb::pg::routines {

/// It is used once, and throws Refusals.
class Activation {
 public:
  Activation(Interpreter& interpreter, std::shared_ptr<const Function> function);
  ~Activation();

  /// Returns the result as SQL has it: rows as an array.
  Value call(std::span<const codec::ValueView> arguments);
  /// As sql::Routines::applies().
  bool applies(const std::shared_ptr<const Cache::Trigger>& trigger, const sql::Firing& firing);
  /// As sql::Routines::fire().
  bool fire(const Cache::Trigger& trigger, const sql::Firing& firing);

 private:
  /// How a step ends: the next one follows, a loop or block is left, a loop goes on, or the function returns.
  enum class Flow : uint8_t { on, leave, repeat, over };

  Values& values();
  std::shared_ptr<const Compiled> compiled(const void* site, std::string_view text, const Scope& scope, size_t rows_max,
                                           bool is_expression, std::optional<size_t> target = {});
  void announce(const Statement& statement, std::span<const sql::Parameter> parameters);
  Rows execute(const Compiled& statement, const Scope& scope, size_t kept, std::optional<size_t>* changed = nullptr);
  /// The rows of a step's query, which may be dynamic. `rows_max`: zero for all.
  OpenCursor query(const BlockStep& step, size_t rows_max = 0, size_t kept = SIZE_MAX);
  Datum evaluate(const Compiled& expression, std::optional<size_t>* changed = nullptr);
  Datum evaluate(const std::string& expression);
  Value evaluate(const std::string& expression, uint32_t type);
  std::optional<std::string> text_of(const std::string& expression);
  bool holds(const std::string& condition);

  size_t declare(std::string name, std::string_view label, Kind type);
  void declare(const Block::Variable& variable, std::string_view label);
  void declare_rows(const Cache::Trigger& trigger, const sql::Firing& firing);
  void assign(const BlockStep& step);
  void assign(Slot slot, Datum datum);
  void assign(const std::vector<std::string>& into, const Columns& columns, const std::vector<Value>* row);
  void set_found(bool found) { scope_[found_].datum.value = int64_t{found}; }

  Flow run(const Block& block);
  Flow run_guarded(const Block& block);
  Flow run(const std::vector<BlockStep>& steps);
  Flow run(const BlockStep& step);
  void statement(const BlockStep& step);
  Flow repeat(const BlockStep& step, const Rounds& rounds, const std::function<bool()>& next);
  Flow count(const BlockStep& step);
  Flow each_row(const BlockStep& step);
  Flow each_element(const BlockStep& step);
  void raise(const BlockStep& step);
  void diagnose(const BlockStep& step);
  void open(const BlockStep& step);
  std::string cursor_name(const BlockStep& step);
  void fetch(const BlockStep& step);
  void finish(const BlockStep& step);
  Datum outputs();
  void give(Datum datum);
  void give_all(const BlockStep& step);

  Interpreter& interpreter_;
  Host& host_ = interpreter_.host_;
  const std::shared_ptr<const Function> function_;
  const Routine& routine_ = function_->routine;
  std::shared_ptr<const void> owner_ = function_;  // of the texts that are being run
  std::vector<std::shared_ptr<Cache>> caches_;     // the last one is current; steps further out may still use the one before
  Scope scope_;
  size_t found_ = 0;             // the slot of FOUND
  std::vector<size_t> outputs_;  // those of OUT arguments and result columns
  std::optional<Datum> result_;
  Array rows_;  // of a function that returns rows
  size_t rows_bytes_ = 0;
  std::string_view label_;  // that EXIT or CONTINUE has named
  std::optional<Report> caught_;
  uint64_t row_count_ = 0;
  Position* position_ = nullptr;  // the innermost; nullptr: no step runs
  bool has_announced_ = false;
};

}  // namespace ddb::pg::routines
