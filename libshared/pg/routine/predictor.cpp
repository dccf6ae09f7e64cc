#include "pg/routine/predictor.hpp"

#include <charconv>
#include <utility>

#include "pg/execute/upcoming.hpp"
#include "pg/translate/query_reader.hpp"
#include "sql/execute/prefetcher.hpp"
#include "sql/execute/restore.hpp"

namespace ddb::pg::routines {

namespace {

constexpr size_t idle_steps_max = 128;

std::optional<int64_t> guessed_integer(const std::optional<Value>& value) {
  const auto* const number = value ? std::get_if<int64_t>(&*value) : nullptr;
  return number != nullptr && std::in_range<int32_t>(*number) ? std::optional{*number} : std::nullopt;
}

/// An exact conversion would run the checks of domains. Keys are mostly integers and texts, which need none.
Value roughly_as(const Kind& kind, Value value) {
  const auto* const text = std::get_if<std::string>(&value);
  if (text != nullptr && kind.type == oid::bpchar) return text->substr(0, text->find_last_not_of(' ') + 1);
  int64_t number = 0;
  if (text == nullptr || !is_integer(kind.type)) return value;
  std::from_chars(text->data(), text->data() + text->size(), number);
  return number;
}

}  // namespace

void Predictor::predict(const Position& innermost) {
  (void)attempt([&] {
    cut_scope_to(innermost.variables);
    Flow flow = walk(innermost.steps);
    for (const Position* at = innermost.outer; at != nullptr && flow != Flow::stop; at = at->outer) {
      if (at->rounds != nullptr) flow = loop(at->steps.front(), *at->rounds, flow);
      cut_scope_to(at->variables);
      if (flow == Flow::on) flow = walk(at->steps.subspan(1));
    }
  });
}

Predictor::Flow Predictor::walk(std::span<const BlockStep> steps) {
  const size_t variables = scope_.size();
  for (const BlockStep& step : steps) {
    const Flow flow = ++idle_steps_ > idle_steps_max ? Flow::stop : walk(step);
    cut_scope_to(variables);
    if (is_refused_) return Flow::stop;
    if (flow != Flow::on) return flow;
  }
  return Flow::on;
}

Predictor::Flow Predictor::walk(const BlockStep& step) {
  using Of = BlockStep::Kind;
  switch (step.kind) {
    case Of::statement:
    case Of::perform:
    case Of::return_query: return statement(step);
    case Of::assign: {
      auto value = evaluate(step.text);
      return assign(scope_.named(step.into.front()), std::move(value)), Flow::on;
    }
    case Of::choose: return choose(step);
    case Of::loop: return loop(step, {});
    case Of::count: return count(step);
    case Of::elements: return each_element(step);
    case Of::leave:
    case Of::repeat:
      if (!holds(step.text).value_or(false)) return Flow::on;
      return !step.label.empty() ? Flow::stop : step.kind == Of::leave ? Flow::leave : Flow::repeat;
    case Of::raise: return step.level.empty() || step.level == "exception" ? Flow::stop : Flow::on;
    case Of::block: return enter(*step.block);
    case Of::diagnose:
    case Of::fetch: return assign(step.into, nullptr, nullptr), Flow::on;
    case Of::return_next:
    case Of::close: return Flow::on;
    case Of::rows:
    case Of::open:
    case Of::return_value: break;
  }
  return Flow::stop;
}

/// The variables get the slots that they will have when the block runs.
Predictor::Flow Predictor::enter(const Block& block) {
  for (const Block::Variable& variable : block.variables) {
    if (!variable.alias.empty() || variable.type.empty()) return Flow::stop;
    auto value = variable.value.empty() ? Value{} : evaluate(variable.value);
    const Kind type = values_.declared(variable.type, space_);
    const size_t slot = scope_.add({.name = variable.name, .label = block.label, .type = type, .datum = values_.none(type)});
    assign({slot}, std::move(value));
  }
  return walk(block.steps);
}

Predictor::Flow Predictor::statement(const BlockStep& step) {
  if (step.dynamic || !is_query(step.text)) return Flow::stop;
  const auto compiled = compile_(step.text, scope_, rows_wanted_by(step), false);
  show(*compiled, true);
  assign(step.into, compiled->columns, nullptr);
  return Flow::on;
}

Predictor::Flow Predictor::choose(const BlockStep& step) {
  bool is_certain = true;
  for (const Branch& branch : step.branches) {
    const auto is_taken = holds(branch.condition);
    if (is_refused_) return Flow::stop;
    if (is_taken == false) continue;
    is_certain = is_certain && is_taken.has_value();
    if (is_certain) return walk(branch.steps);
    const sql::Restore unsure{is_unsure_, true};
    walk(branch.steps);
    is_refused_ = false;
    if (is_taken.has_value()) break;
  }
  return Flow::on;
}

Predictor::Flow Predictor::count(const BlockStep& step) {
  const auto from = guessed_integer(evaluate(step.text));
  const auto to = guessed_integer(evaluate(step.arguments[0]));
  const auto by = guessed_integer(evaluate(step.arguments[1]));
  if (!from || !to || !by || *by <= 0) return Flow::stop;
  scope_.add({.name = step.into.front(), .label = step.label, .type = {.type = oid::int4}, .datum = {{.type = oid::int4}}});
  return loop(step, {*from, *to, step.reverse ? -*by : *by});
}

Predictor::Flow Predictor::each_element(const BlockStep& step) {
  const auto array = evaluate(step.text);
  const auto* const text = array ? std::get_if<std::string>(&*array) : nullptr;
  if (text == nullptr || step.slice > 0) return Flow::stop;
  const Array elements = leaves_of(*text);
  return loop(step, {.last = std::ssize(elements) - 1, .elements = &elements});
}

/// A LOOP whose end is unknown mostly ends in its first round, as one that retries does.
Predictor::Flow Predictor::loop(const BlockStep& step, Rounds rounds, Flow last_round) {
  const Branch& body = step.branches.front();
  for (Flow flow = last_round; flow != Flow::leave; flow = walk(body.steps)) {
    if (flow == Flow::stop || is_refused_ || ++idle_steps_ > idle_steps_max) return Flow::stop;
    if (step.kind == BlockStep::Kind::loop) {
      const auto goes_on = holds(body.condition);
      if (!goes_on || (body.condition.empty() && has_doubted_)) return Flow::stop;
      if (!*goes_on) break;
    } else if (const auto round = rounds.take()) {
      begin_round(step, rounds, *round);
    } else {
      break;
    }
  }
  unknown_.insert(found_);
  return Flow::on;
}

void Predictor::begin_round(const BlockStep& step, const Rounds& rounds, int64_t round) {
  const sql::Restore sure{is_unsure_, false};
  const auto place = static_cast<size_t>(round);
  if (rounds.rows != nullptr) return assign(step.into, rounds.rows->columns, &rounds.rows->rows[place]);
  if (rounds.elements == nullptr) return assign({scope_.size() - 1}, round);
  if (step.into.size() > 1) return assign(step.into, nullptr, nullptr);
  const auto& element = (*rounds.elements)[place];
  assign(scope_.named(step.into.front()), element ? Value{*element} : Value{});
}

/// Adds a statement to the window, or else returns the value of an expression.
std::optional<Value> Predictor::show(const Compiled& compiled, bool is_statement) {
  std::vector<size_t> unknown;
  for (size_t i = 0; i < compiled.slots.size(); ++i)
    if (unknown_.contains(compiled.slots[i].variable)) unknown.push_back(i);
  const std::vector<sql::Parameter> parameters = compiled.parameters(scope_);
  sql::Upcoming next = upcoming(*compiled.statement, parameters);
  next.unknown = unknown;
  if (!is_statement) return prefetcher_.evaluate(next);
  is_refused_ = is_refused_ || !prefetcher_.expect(next);
  if (!is_refused_) idle_steps_ = 0;
  return std::nullopt;
}

std::optional<Value> Predictor::evaluate(const std::string& expression) {
  const auto compiled = compile_(expression, scope_, 0, true);
  if (!compiled->sole) return show(*compiled, compiled->may_use_rows);
  if (unknown_.contains(compiled->sole->variable)) return std::nullopt;
  return scope_.value_at(*compiled->sole);
}

std::optional<bool> Predictor::holds(const std::string& condition) {
  if (condition.empty()) return true;
  const auto value = evaluate(condition);
  if (value) return !codec::is_null(*value) && *value != Value{int64_t{0}};
  has_doubted_ = true;
  return std::nullopt;
}

void Predictor::assign(Slot slot, std::optional<Value> value) {
  Datum& datum = scope_[slot.variable].datum;
  if (!value || is_unsure_ || (datum.is_row() && !slot.field)) return (void)unknown_.insert(slot.variable);
  (slot.field ? datum.fields[*slot.field] : datum.value) = roughly_as(scope_.kind_at(slot), *std::move(value));
  if (!slot.field) unknown_.erase(slot.variable);
}

/// `columns` and `row` are nullptr if they are unknown. A record takes its fields from the columns.
void Predictor::assign(const std::vector<std::string>& into, const Columns& columns, const std::vector<Value>* row) {
  unknown_.insert(found_);
  for (size_t i = 0; i < into.size(); ++i) {
    const Slot slot = scope_.named(into[i]);
    assign(slot, row != nullptr && i < row->size() ? std::optional{(*row)[i]} : std::nullopt);
    Variable& variable = scope_[slot.variable];
    if (into.size() > 1 || slot.field || !variable.datum.is_row() || columns == nullptr) continue;
    Datum& record = variable.datum;
    if (!variable.type.fields) record.kind = {.type = oid::record, .fields = columns};
    if (!record.kind.fields) continue;
    record.value = int64_t{1};
    if (row != nullptr) record.fields = *row, unknown_.erase(slot.variable);
    record.fields.resize(record.kind.fields->size());
  }
}

void Predictor::cut_scope_to(size_t size) {
  scope_.cut_to(size);
  unknown_.erase(unknown_.lower_bound(size), unknown_.end());
}

}  // namespace ddb::pg::routines
