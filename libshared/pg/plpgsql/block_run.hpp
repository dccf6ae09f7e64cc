// PL/pgSQL that runs: variables, and steps one after the other, as statements of the client's session. DO, functions and triggers.
//
// A function's statements are those of the transaction that it is called in. What it raises ends that, or what a handler guards.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "pg/execute/routine_host.hpp"
#include "pg/translate/block.hpp"
#include "pg/translate/routine.hpp"

namespace ddb::pg {

class RoutineRunner;

/// A local variable of a function or block that may run others. `base`: where the outermost of them stands on the stack; nullptr: none runs.
class StackLevel {
 public:
  explicit StackLevel(const char*& base) : base_{base}, outer_{base} {
    if (base == nullptr) base = static_cast<const char*>(__builtin_frame_address(0));
  }
  StackLevel(const StackLevel&) = delete;
  StackLevel& operator=(const StackLevel&) = delete;
  ~StackLevel() { base_ = outer_; }

  /// 54001: the stack is too deep for this level.
  SqlResult<void> check() const {
    constexpr ptrdiff_t bytes_max = 1 << 20;  // a gateway's stacks have twice that
    if (base_ - static_cast<const char*>(__builtin_frame_address(0)) <= bytes_max) return {};
    return refuse("54001", "stack depth limit exceeded", "functions call each other too deeply");
  }

 private:
  const char*& base_;
  const char* const outer_;
};

/// What a function returns. Types are in PostgreSQL's words; empty: that of the value itself.
struct RoutineRows {
  std::vector<std::string> columns;
  std::vector<std::string> types;
  std::vector<std::vector<codec::Value>> rows;
};

/// How many rows "UPDATE 5" has changed.
uint64_t changes_of(std::string_view tag);

/// (1,a)
std::string record_of(const std::vector<codec::Value>& values);

/// Of one block, function or trigger. Not thread-safe; may be suspended where SQL is.
class BlockRun {
 public:
  BlockRun(RoutineRunner& runner, RoutineHost& host, const Routine* routine = nullptr);

  /// How a step ends: the next one follows, or a loop is left or goes on, or all is over.
  enum class Flow : uint8_t { on, leave, repeat, over };

  void define(const Block::Variable& variable, codec::Value value);
  void define_row(const std::string& name, const sql::Table& table, std::vector<codec::Value> values);
  SqlResult<Flow> run(const Block& block);
  /// A function in SQL: the last statement's rows are what it returns.
  SqlResult<void> run_statements(std::string_view body);
  /// What t.a%TYPE is, or v%TYPE; itself if it is neither, or names nothing.
  std::string declared(const std::string& type) const;
  /// What RETURN has said so far.
  RoutineRows& returned() { return returned_; }
  /// Adds a row of what the function's OUT arguments, or columns, are now.
  void take_columns(RoutineRows& to);

  /// `given`: what $1 and those behind it are; nullptr: variables have names.
  SqlResult<RoutineRows> rows_of(std::string_view text, const std::vector<codec::Value>* given = nullptr);

 private:
  struct Variable {
    std::string name;
    std::string type;  // empty: a record
    codec::Value value;
    std::vector<std::string> names;  // of a record's fields
    std::vector<std::string> types;  // the same
    std::vector<codec::Value> fields;
  };
  struct Bound {
    std::shared_ptr<Statement> statement;
    std::vector<sql::Parameter> parameters;
  };

  // Variables and expressions.
  Variable* find(std::string_view name);
  std::optional<std::string> written(const std::string& name, const std::string& field, std::vector<sql::Parameter>& parameters);
  bool is_routine_name(std::string_view name) const;
  SqlResult<std::string> with_parameters(const std::string& text, std::vector<sql::Parameter>& parameters);
  SqlResult<Bound> bind(std::string_view text, const std::vector<codec::Value>* given = nullptr);
  SqlResult<codec::Value> value_of(std::string_view expression, const std::string& type = {});
  SqlResult<std::string> text_of(std::string_view expression);
  SqlResult<bool> holds(std::string_view condition);
  SqlResult<std::vector<codec::Value>> values_of(const std::vector<std::string>& expressions);
  SqlResult<void> assign(const std::string& name, codec::Value value, bool cast = true);
  SqlResult<void> take(const std::vector<std::string>& into, const RoutineRows& rows, size_t row);
  void set_found(bool found) { variables_.front().value = int64_t{found}; }

  // Steps.
  SqlResult<Flow> run(const std::vector<BlockStep>& steps);
  SqlResult<Flow> run(const BlockStep& step);
  SqlResult<void> statement(const BlockStep& step, std::string_view text, const std::vector<codec::Value>* given);
  SqlResult<Flow> choose(const BlockStep& step);
  SqlResult<Flow> repeat(const BlockStep& step, const std::function<SqlResult<bool>()>& next);
  SqlResult<Flow> count(const BlockStep& step);
  SqlResult<RoutineRows> asked(const BlockStep& step);
  SqlResult<Flow> each_row(const BlockStep& step);
  SqlResult<Flow> each_element(const BlockStep& step);
  SqlResult<void> raise(const BlockStep& step);
  SqlResult<std::string> chosen_row(const std::string& expression);
  SqlResult<void> give(const std::string& expression);
  SqlResult<void> diagnose(const BlockStep& step);
  SqlResult<Flow> run_guarded(const Block& block);

  RoutineRunner& runner_;
  RoutineHost& host_;
  const Routine* const routine_;     // nullptr: of DO
  std::vector<Variable> variables_;  // the first is FOUND; of two with one name the later one counts
  RoutineRows returned_;
  std::string label_;  // of the loop that EXIT or CONTINUE is about; empty: the innermost
  std::optional<SqlError> caught_;
  Block::Conflicts conflicts_ = Block::Conflicts::error;
  uint64_t changes_ = 0;
  uint64_t steps_ = 0;
  int guards_ = 0;
};

}  // namespace ddb::pg
