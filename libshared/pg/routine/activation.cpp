#include "pg/routine/activation.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <utility>

#include "base/assert.hpp"
#include "pg/execute/statement_traits.hpp"
#include "pg/execute/upcoming.hpp"
#include "pg/parse/scan.hpp"
#include "pg/query/bind/cursor_rows.hpp"
#include "pg/query/tree/table_functions.hpp"
#include "pg/query/tree/type_rules.hpp"
#include "pg/routine/predictor.hpp"
#include "pg/type/composite.hpp"
#include "pg/type/numbers.hpp"
#include "pg/type/range.hpp"
#include "sql/execute/prefetcher.hpp"
#include "sql/execute/restore.hpp"

namespace ddb::pg::routines {

namespace {

using Step = BlockStep::Kind;

/// A conflict has spoiled the whole transaction, which only its client or the session can repeat. Or the session cannot run the statement.
bool is_final(const SqlError& error) {
  return error.error.code == Code::conflict || error.error.code == Code::too_old || error.error.code == Code::deadlock ||
         (error.error.code == Code::usage && error.sqlstate == "0A000");
}

/// `state`: empty for OTHERS.
bool is_caught_by(std::string_view state, std::string_view error) {
  if (state.empty()) return error != "57014" && error != "P0004";
  return state == error || (state.ends_with("000") && error.starts_with(state.substr(0, 2)));
}

Datum text_datum(std::string text) { return {{.type = oid::text}, std::move(text)}; }

/// The parts of an array that have so many dimensions.
void add_slices(std::string_view array, size_t dimensions, Array& out) {
  if (sizes_of(array).size() <= dimensions) return (void)out.emplace_back(array);
  for (const auto& part : array_of(array)) add_slices(part.value_or(""), dimensions, out);
}

/// False if the running step is the last one, but for a RETURN.
bool has_more_steps(const Position* at) {
  for (; at != nullptr; at = at->outer) {
    if (at->rounds != nullptr) return true;
    if (at->steps.size() > 1) return at->steps[1].kind != Step::return_value;
  }
  return false;
}

}  // namespace

Activation::Activation(Interpreter& interpreter, std::shared_ptr<const Function> function)
    : interpreter_{interpreter}, function_{std::move(function)} {
  found_ = declare(routine_.language == "sql" ? "" : "found", function_->label, {.type = oid::boolean});
  set_found(false);
}

Activation::~Activation() {
  if (has_announced_) host_.prefetcher()->end(this);
}

Value Activation::call(std::span<const codec::ValueView> arguments) {
  const std::vector<Kind>& types = function_->types;
  const bool is_sql = routine_.language == "sql";
  for (size_t i = 0, given = 0, column = 0; i < routine_.modes.size(); ++i) {
    const char mode = routine_.modes[i];
    const bool is_given = mode != 't' && (mode != 'o' || routine_.procedure), is_output = mode != 'i' && mode != 'v';
    if (!is_given && is_sql) continue;
    Kind type = types[is_given ? given : arguments.size() + column];
    const size_t slot = declare(routine_.declared[i].name, function_->label, type);
    if (is_given && mode != 'o') scope_[slot].datum = values().unpacked(codec::to_owned(arguments[given]), type);
    given += is_given ? 1 : 0, column += is_output ? 1 : 0;
    scope_.add({.name = fmt::format("${}", is_sql ? given : i + 1), .alias = slot});
    if (is_output) outputs_.push_back(slot);
  }
  const Flow flow = run(*function_->block);
  if (routine_.rows) return array_text(rows_);
  if (routine_.returns == "void") return is_sql ? Value{} : std::string{};
  if (!is_sql && !outputs_.empty()) give(outputs());
  else if (!is_sql && flow != Flow::over) stop("2F005", "control reached end of function without RETURN");
  return result_ ? values().packed(*result_) : Value{};
}

void Activation::declare_rows(const Cache::Trigger& trigger, const sql::Firing& firing) {
  for (const auto& [name, row] : {std::pair{"old", firing.old_row}, {"new", firing.new_row}}) {
    Datum& datum = scope_[declare(name, function_->label, trigger.row)].datum;
    if (row.empty()) continue;
    if (row.size() != datum.fields.size())
      stop("55006", "table " + firing.trigger.table + " was altered before its triggers had run");
    datum.value = int64_t{1}, datum.fields.assign(row.begin(), row.end());
  }
}

bool Activation::applies(const std::shared_ptr<const Cache::Trigger>& trigger, const sql::Firing& firing) {
  declare_rows(*trigger, firing);
  owner_ = trigger;
  return holds(trigger->command.condition);
}

bool Activation::fire(const Cache::Trigger& trigger, const sql::Firing& firing) {
  static constexpr std::array operations{"INSERT", "UPDATE", "DELETE", "TRUNCATE"};
  declare_rows(trigger, firing);
  std::optional<LentRows> old_rows, new_rows;
  if (const std::string& name = trigger.command.old_table; !name.empty())
    scope_.add_table({name, trigger.row}, old_rows.emplace(firing.transitions->old_rows).handle());
  if (const std::string& name = trigger.command.new_table; !name.empty())
    scope_.add_table({name, trigger.row}, new_rows.emplace(firing.transitions->new_rows).handle());
  for (const Variable& variable : trigger.variables) scope_.add(variable);
  scope_[declare("tg_op", {}, {.type = oid::text})].datum.value = operations.at(static_cast<size_t>(firing.event));
  if (run(*function_->block) != Flow::over) stop("2F005", "control reached end of trigger procedure without RETURN");
  if (!result_ || result_->is_null()) return false;
  if (!result_->is_row()) stop("42804", "cannot return non-composite value from function returning composite type");
  if (trigger.command.timing == "AFTER" || firing.new_row.empty()) return true;
  if (result_->fields.size() != firing.new_row.size())
    stop("42804", "returned row structure does not match the structure of the triggering table");
  if (result_->kind.fields != trigger.row.fields) result_ = values().converted(*std::move(result_), trigger.row);
  std::ranges::move(result_->fields, firing.new_row.begin());
  for (const size_t i : trigger.dropping_zeros) {  // as Conversions::stored() does
    auto* const text = std::get_if<std::string>(&firing.new_row[i]);
    const uint32_t type = (*trigger.row.fields)[i].kind.type;
    if (const auto composite = text != nullptr && is_composite(type) ? Composite::find(values().schema(), type) : std::nullopt)
      *text = composite->value(values().schema(), *text, Zeros::dropped).value_or(*text);
    else if (text != nullptr) *text = without_zeros(*text, type);
  }
  for (size_t i = 0; i < firing.new_row.size() && trigger.command.timing == "BEFORE"; ++i) {
    if (!is_real((*trigger.row.fields)[i].kind.type)) continue;
    if (const auto stored = stored_real(firing.new_row[i]);
        !stored && !values().reading({}).strictness.allows(sql::Leniency::negative_zero))
      stop(stored.error());
  }
  return true;
}

Values& Activation::values() {
  auto now = interpreter_.cache();
  if (caches_.empty() || caches_.back() != now) caches_.push_back(std::move(now));
  return caches_.back()->values;
}

/// `site`: the address of the text, or of what stands for it. `scope`: the call's own, or that of a Predictor.
std::shared_ptr<const Compiled> Activation::compiled(const void* site, std::string_view text, const Scope& scope, size_t rows_max,
                                                     bool is_expression, std::optional<size_t> target) {
  constexpr size_t variants_max = 64;  // a trigger's function may serve many tables
  Values& known = values();
  Cache& cache = *caches_.back();
  for (const auto& variant : cache.sites[site].variants)
    if (variant->fits(scope)) return variant;
  const bool is_guess = &scope != &scope_;
  for (const auto& variant : cache.sites[site].guessed)
    if (is_guess && variant->fits(scope)) return variant;
  const Routine* const routine = owner_ == function_ ? &routine_ : nullptr;  // a trigger's WHEN is no part of it
  const Compiled::Options options{function_->space, function_->block->conflicts, rows_max, is_expression, routine, target};
  auto made = Compiled::of(text, scope, options, known, host_);
  Cache::Site& kept = cache.sites[site];
  auto& variants = is_guess ? kept.guessed : kept.variants;
  if (variants.size() == variants_max) variants.clear();
  kept.owner = owner_;
  return variants.emplace_back(std::move(made));
}

void Activation::announce(const Statement& statement, std::span<const sql::Parameter> parameters) {
  sql::Prefetcher* const prefetcher = host_.prefetcher();
  if (prefetcher == nullptr) return;
  if (!is_one_step(statement)) return prefetcher->close();
  if (!has_more_steps(position_) || position_->steps.front().dynamic) return;
  has_announced_ = true;
  if (!prefetcher->announce(this, upcoming(statement, parameters))) return;
  const auto compile = [this](const std::string& text, const Scope& scope, size_t rows_max, bool is_expression) {
    return compiled(&text, text, scope, rows_max, is_expression);
  };
  Predictor{*prefetcher, scope_, found_, values(), function_->space, compile}.predict(*position_);
}

Rows Activation::execute(const Compiled& statement, const Scope& scope, size_t kept, std::optional<size_t>* changed) {
  const sql::StatementKind kind = statement.statement->kind;
  const char* const verb = kind == sql::StatementKind::insert   ? "INSERT"
                           : kind == sql::StatementKind::update ? "UPDATE"
                                                                : "DELETE";
  if (routine_.volatility != 'v' && changes_rows(*statement.statement))
    stop("0A000", fmt::format("{} is not allowed in a non-volatile function", verb));
  if (std::holds_alternative<EndCommand>(statement.statement->command)) {
    if (routine_.language == "sql" || &scope != &scope_)
      stop("0A000", "COMMIT and ROLLBACK are not allowed in SQL routines or EXECUTE");
    if (!routine_.procedure && !routine_.name.empty()) stop("2D000", "invalid transaction termination");
  }
  const std::vector<sql::Parameter> parameters = statement.parameters(scope, changed);
  if (statement.may_use_rows) announce(*statement.statement, parameters);
  return rows_of(host_, *statement.statement, parameters, statement.columns, kept);
}

OpenCursor Activation::query(const BlockStep& step, size_t rows_max, size_t kept) {
  if (!step.dynamic) {
    const auto statement = compiled(&step.text, step.text, scope_, rows_max, false);
    return {statement->statement, execute(*statement, scope_, kept)};
  }
  const auto text = text_of(step.text);
  if (!text) stop("22004", "query string argument of EXECUTE is null");
  Scope given;
  for (const std::string& argument : step.arguments)
    given.add({.name = fmt::format("${}", given.size() + 1), .datum = evaluate(argument)});
  given.add_tables(scope_);
  OpenCursor last{nullptr, {std::make_shared<const std::vector<NamedKind>>()}};
  for (const std::string_view part : split(*text)) {
    const auto statement = Compiled::of(part, given, {.space = function_->space, .routine = &routine_}, values(), host_);
    last = {statement->statement, execute(*statement, given, kept)};
  }
  return last;
}

Datum Activation::evaluate(const std::string& expression) {
  return evaluate(*compiled(&expression, expression, scope_, 0, true));
}

/// `changed`: as for Compiled::parameters().
Datum Activation::evaluate(const Compiled& expression, std::optional<size_t>* changed) {
  if (const auto& slot = expression.sole)
    return slot->field ? values().unpacked(scope_.value_at(*slot), scope_.kind_at(*slot))
                       : std::as_const(scope_)[slot->variable].datum;
  Rows result = execute(expression, scope_, 2, changed);
  if (result.columns->size() != 1) stop("42601", fmt::format("query returned {} columns", result.columns->size()));
  if (result.rows.size() > 1) stop("21000", "query returned more than one row");
  return values().unpacked(result.rows.empty() ? Value{} : std::move(result.rows[0][0]), result.columns->front().kind);
}

Value Activation::evaluate(const std::string& expression, uint32_t type) {
  Datum datum = evaluate(expression);
  return values().converted(std::move(datum), {.type = type}).value;
}

std::optional<std::string> Activation::text_of(const std::string& expression) {
  const Datum datum = evaluate(expression);
  return values().text_of(values().packed(datum), datum.kind, true);
}

bool Activation::holds(const std::string& condition) {
  if (condition.empty()) return true;
  const Value value = evaluate(condition, oid::boolean);
  return !codec::is_null(value) && value != Value{int64_t{0}};
}

size_t Activation::declare(std::string name, std::string_view label, Kind type) {
  Datum none = queries::is_record(type.type) ? values().none(type) : Datum{type};
  return scope_.add({.name = std::move(name), .label = label, .type = std::move(type), .datum = std::move(none)});
}

void Activation::declare(const Block::Variable& variable, std::string_view label) {
  if (!variable.alias.empty())
    return (void)scope_.add({.name = variable.name, .label = label, .alias = scope_.named(variable.alias).variable});
  const size_t percent = variable.type.find('%');
  const std::array like{variable.type.substr(0, percent)};
  const auto other = percent == std::string::npos || like[0] == "$0" ? std::nullopt : scope_.find(like);
  Datum value = variable.value.empty() ? Datum{} : evaluate(variable.value);
  Kind type = variable.type.empty() ? value.kind
              : other               ? scope_[other->variable].type
              : like[0] == "$0" || queries::is_polymorphic(sql::to_lower(variable.type))
                  ? function_->types.back()
                  : values().declared(variable.type, function_->space);
  const size_t slot = declare(variable.name, label, std::move(type));
  if (value.is_null() && variable.not_null)
    stop("22004", "null value cannot be assigned to variable \"" + variable.name + "\" declared NOT NULL");
  if (!variable.value.empty() || !scope_[slot].type.domain.empty())
    assign({slot}, variable.value.empty() ? Datum{{.type = oid::text}} : std::move(value));
  scope_[slot].declaration = &variable;
}

void Activation::assign(const BlockStep& step) {
  const std::string& name = step.into.front();
  const auto variable = name.contains('.') ? std::nullopt : scope_.find({&name, 1});
  const auto target = variable && !scope_.is_constant(variable->variable) ? std::optional{variable->variable} : std::nullopt;
  std::optional<size_t> changed;
  Datum value = evaluate(*compiled(&step.text, step.text, scope_, 0, true, target), &changed);
  if (!changed || value.is_null()) return assign(variable ? *variable : scope_.named(name), std::move(value));
  const Datum one = values().converted(std::move(value), scope_.type_at(*target));
  scope_.set_element(*target, *changed, array_of(std::get<std::string>(one.value)).at(0));
}

void Activation::assign(Slot slot, Datum datum) {
  Variable& variable = scope_[slot.variable];
  if (const Block::Variable* const declared = variable.declaration) {
    if (declared->constant) stop("22005", "variable \"" + variable.name + "\" is declared CONSTANT");
    if (declared->not_null && !slot.field && datum.is_null())
      stop("22004", "null value cannot be assigned to variable \"" + variable.name + "\" declared NOT NULL");
  }
  Values& known = values();
  if (!slot.field) return (void)(variable.datum = known.converted(std::move(datum), variable.type));
  variable.datum.fields[*slot.field] = known.converted(known.packed(datum), datum.kind, scope_.kind_at(slot));
  variable.datum.value = int64_t{1};
}

/// A row goes into one record, or into one variable for each column. nullptr: all its values are NULL.
void Activation::assign(const std::vector<std::string>& into, const Columns& columns, const std::vector<Value>* row) {
  std::vector<Value> all = row != nullptr ? *row : std::vector<Value>(columns->size());
  for (size_t i = 0; i < into.size(); ++i) {
    const Slot slot = scope_.named(into[i]);
    if (into.size() == 1 && !slot.field && scope_[slot.variable].datum.is_row())
      return assign(slot, Datum::row(columns, std::move(all)));
    assign(slot, i < all.size() ? values().unpacked(std::move(all[i]), (*columns)[i].kind) : Datum{{.type = oid::text}});
  }
}

Activation::Flow Activation::run(const Block& block) {
  const size_t outer = scope_.size();
  for (const Block::Variable& variable : block.variables) declare(variable, block.label);
  const Flow flow = block.handlers.empty() ? run(block.steps) : run_guarded(block);
  DDB_ASSERT(scope_.size() >= outer);  // inner blocks drop only their own variables
  scope_.cut_to(outer);
  return flow == Flow::leave && !label_.empty() && label_ == block.label ? Flow::on : flow;
}

/// If a step fails, what the steps have changed is undone and a handler runs. Variables keep their values.
Activation::Flow Activation::run_guarded(const Block& block) {
  const std::string savepoint = fmt::format("pg_block_{}", ++interpreter_.savepoints_);
  const size_t outer = scope_.size();
  const std::optional<Report> before = caught_;
  must(host_.savepoint(Host::Savepoint::set, savepoint));
  auto flow = attempt([&] { return run(block.steps); });
  if (!flow && is_final(flow.error())) stop(std::move(flow.error()));
  if (!flow) caught_ = host_.report_of(flow.error());
  if (!flow && !host_.savepoint(Host::Savepoint::roll_back, savepoint)) stop(std::move(flow.error()));
  must(host_.savepoint(Host::Savepoint::release, savepoint));
  if (flow) return *flow;
  DDB_ASSERT(caught_.has_value());
  const auto handler = std::ranges::find_if(block.handlers, [&](const Block::Handler& one) {
    return std::ranges::any_of(one.states, [&](const std::string& state) { return is_caught_by(state, caught_->sqlstate); });
  });
  if (handler == block.handlers.end()) stop(std::move(flow.error()));
  scope_.cut_to(outer);
  scope_[declare("sqlstate", {}, {.type = oid::text})].datum.value = caught_->sqlstate;
  scope_[declare("sqlerrm", {}, {.type = oid::text})].datum.value = caught_->message;
  const Flow handled = run(handler->steps);
  caught_ = before;
  return handled;
}

Activation::Flow Activation::run(const std::vector<BlockStep>& steps) {
  Position position{steps, scope_.size(), position_};
  const sql::Restore innermost{position_, &position};
  for (; !position.steps.empty(); position.steps = position.steps.subspan(1)) {
    interpreter_.take_turns();
    if (caches_.size() > 1) caches_.erase(caches_.begin(), caches_.end() - 1);
    if (const Flow flow = run(position.steps.front()); flow != Flow::on) return flow;
  }
  return Flow::on;
}

Activation::Flow Activation::run(const BlockStep& step) {
  switch (step.kind) {
    case Step::statement:
    case Step::perform: statement(step); break;
    case Step::assign: assign(step); break;
    case Step::choose:
      for (const Branch& branch : step.branches)
        if (holds(branch.condition)) return run(branch.steps);
      break;
    case Step::loop: return repeat(step, {}, [&] { return holds(step.branches.front().condition); });
    case Step::count: return count(step);
    case Step::rows: return each_row(step);
    case Step::elements: return each_element(step);
    case Step::leave:
    case Step::repeat:
      return !holds(step.text) ? Flow::on : (label_ = step.label, step.kind == Step::leave ? Flow::leave : Flow::repeat);
    case Step::raise: raise(step); break;
    case Step::block: return run(*step.block);
    case Step::return_value: return finish(step), Flow::over;
    case Step::return_next:
      if (!routine_.rows) stop("42804", "cannot use RETURN NEXT in a non-SETOF function");
      give(step.text.empty() ? outputs() : evaluate(step.text));
      break;
    case Step::return_query: give_all(step); break;
    case Step::diagnose: diagnose(step); break;
    case Step::open: open(step); break;
    case Step::fetch: fetch(step); break;
    case Step::close: interpreter_.cursors_.find(cursor_name(step)), interpreter_.cursors_.take(cursor_name(step)); break;
  }
  return Flow::on;
}

void Activation::statement(const BlockStep& step) {
  const auto [ran, result, place, table, keys] = query(step, rows_wanted_by(step), 2);
  if (ran == nullptr) return;
  row_count_ = result.count;
  if (ran->written.is_call && !step.dynamic && !result.rows.empty()) {
    const auto statement = compiled(&step.text, step.text, scope_, 0, false);
    for (size_t i = 0; i < statement->outputs.size(); ++i) {
      if (statement->outputs[i].empty())
        stop("42601", "a procedure's output parameter is given an argument that is not writable");
      assign(scope_.named(statement->outputs[i]), values().unpacked(result.rows[0][i], (*result.columns)[i].kind));
    }
  }
  const bool reads = ran->kind == sql::StatementKind::select;
  if (!step.dynamic && !ran->written.is_call && (reads || changes_rows(*ran))) set_found(result.count > 0);
  if (step.into.empty()) return;
  if (result.columns->empty()) stop("42601", "INTO used with a command that cannot return data");
  if (step.strict && result.rows.empty()) stop("P0002", "query returned no rows");
  if (result.rows.size() > 1 && (step.strict || (!reads && !step.dynamic))) stop("P0003", "query returned more than one row");
  assign(step.into, result.columns, result.rows.empty() ? nullptr : result.rows.data());
}

/// `next` says whether there is another round. All loops but LOOP and WHILE set FOUND.
Activation::Flow Activation::repeat(const BlockStep& step, const Rounds& rounds, const std::function<bool()>& next) {
  const sql::Restore looping{position_->rounds, &rounds};
  bool ran = false;
  Flow flow = Flow::on;
  while (flow == Flow::on && (interpreter_.take_turns(), next())) {
    ran = true;
    flow = run(step.branches.front().steps);
    if (flow == Flow::on || flow == Flow::over || (!label_.empty() && label_ != step.label)) continue;
    if (std::exchange(flow, Flow::on) == Flow::leave) break;
  }
  if (step.kind != Step::loop) set_found(ran);
  return flow;
}

Activation::Flow Activation::count(const BlockStep& step) {
  const auto bound = [&](const std::string& expression, const char* what) {
    const Value value = evaluate(expression, oid::int4);
    if (codec::is_null(value)) stop("22004", fmt::format("{} of FOR loop cannot be null", what));
    return std::get<int64_t>(value);
  };
  const int64_t from = bound(step.text, "lower bound"), to = bound(step.arguments[0], "upper bound"),
                by = bound(step.arguments[1], "BY value");
  if (by <= 0) stop("22023", "BY value of FOR loop must be greater than zero");
  const size_t slot = declare(step.into.front(), step.label, {.type = oid::int4});
  Rounds rounds{from, to, step.reverse ? -by : by};
  const Flow flow = repeat(step, rounds, [&] {
    const auto at = rounds.take();
    if (at) scope_[slot].datum.value = *at;
    return at.has_value();
  });
  scope_.cut_to(slot);
  return flow;
}

Activation::Flow Activation::each_row(const BlockStep& step) {
  if (!step.cursor.empty()) run(step.branches.back().steps);
  OpenCursor cursor = step.cursor.empty() ? query(step) : interpreter_.cursors_.take(cursor_name(step)).value();
  if (cursor.rows.rows.empty()) assign(step.into, cursor.rows.columns, nullptr);
  Rounds rounds{.last = std::ssize(cursor.rows.rows) - 1, .rows = &cursor.rows};
  // Only its keys stay open, for WHERE CURRENT OF. A COMMIT within the loop closes them.
  const std::string name = step.cursor.empty() ? "" : cursor_name(step);
  const auto close = [&](Cursors* all) { all->take(name); };
  const std::unique_ptr<Cursors, decltype(close)> opened{name.empty() ? nullptr : &interpreter_.cursors_, close};
  return repeat(step, rounds, [&] {
    const auto at = rounds.take();
    if (at && !cursor.keys.empty()) {
      opened->take(name);
      opened->open(name, {cursor.statement, {cursor.rows.columns}, 1, cursor.table, {cursor.keys[static_cast<size_t>(*at)]}});
    }
    if (at) assign(step.into, cursor.rows.columns, &cursor.rows.rows[static_cast<size_t>(*at)]);
    return at.has_value();
  });
}

Activation::Flow Activation::each_element(const BlockStep& step) {
  const Datum array = evaluate(step.text);
  if (array.is_null()) stop("22004", "FOREACH expression must not be null");
  if (!queries::is_array(array.kind.type))
    stop("42804", "FOREACH expression must yield an array, not type " + queries::words_of(array.kind.type));
  const std::string text = values().text_of(array.value, array.kind).value_or("");
  if (step.slice > sizes_of(text).size())
    stop("2202E", fmt::format("slice dimension ({}) is out of the valid range 0..{}", step.slice, sizes_of(text).size()));
  if ((step.slice > 0) != queries::is_array(scope_.kind_at(scope_.named(step.into.front())).type))
    stop("42804", step.slice > 0 ? "FOREACH ... SLICE loop variable must be of an array type"
                                 : "FOREACH loop variable must not be of an array type");
  Array elements = step.slice == 0 ? leaves_of(text) : Array{};
  if (step.slice > 0) add_slices(without_bounds(text), step.slice, elements);
  const Kind kind = step.slice > 0 ? array.kind : queries::element_kind(array.kind);
  Rounds rounds{.last = std::ssize(elements) - 1, .elements = &elements};
  return repeat(step, rounds, [&] {
    const auto at = rounds.take();
    if (!at) return false;
    Datum element = values().unpacked(values().of_text(elements[static_cast<size_t>(*at)], kind), kind);
    if (step.into.size() > 1 && element.is_row() && element.kind.fields) assign(step.into, element.kind.fields, &element.fields);
    else assign(scope_.named(step.into.front()), std::move(element));
    return true;
  });
}

void Activation::raise(const BlockStep& step) {
  if (step.level.empty() && !caught_) stop("0Z002", "RAISE without parameters cannot be used outside an exception handler");
  if (step.level.empty()) stop(host_.error_of(*caught_));
  std::map<std::string, std::string> said;
  for (const auto& [option, expression] : step.options) {
    const auto text = expression.empty() ? "" : text_of(expression);
    if (!text) stop("22004", "RAISE statement option cannot be null");
    if (!said.emplace(option, *text).second) stop("42601", "RAISE option already specified: " + option);
  }
  for (size_t i = 0, next = 0; i < step.text.size(); ++i) {
    if (step.text[i] == '%' && step.text[i + 1] != '%') said["message"] += text_of(step.arguments[next++]).value_or("<NULL>");
    else said["message"] += step.text[step.text[i] == '%' ? ++i : i];
  }
  const bool fails = step.level == "exception", warns = step.level == "warning";
  const std::string code = said.try_emplace("errcode", fails ? "P0001" : warns ? "01000" : "00000").first->second;
  if (state_of(code).empty() && code.size() != 5) stop("42704", "unrecognized exception condition \"" + code + "\"");
  Report report{.severity = fails                                          ? Severity::error
                            : warns                                        ? Severity::warning
                            : step.level == "debug" || step.level == "log" ? Severity::debug
                                                                           : Severity::notice,
                .sqlstate = state_of(code).empty() ? code : std::string{state_of(code)},
                .message = said.try_emplace("message", code).first->second,
                .hint = said["hint"],
                .detail = said["detail"],
                .schema = said["schema"],
                .table = said["table"],
                .column = said["column"],
                .constraint = said["constraint"]};
  if (fails) stop(host_.error_of(std::move(report)));
  host_.tell(std::move(report), step.level == "info");
}

void Activation::diagnose(const BlockStep& step) {
  static constexpr std::pair<std::string_view, std::string Report::*> items[]{
      {"returned_sqlstate", &Report::sqlstate}, {"message_text", &Report::message},      {"pg_exception_detail", &Report::detail},
      {"pg_exception_hint", &Report::hint},     {"schema_name", &Report::schema},        {"table_name", &Report::table},
      {"column_name", &Report::column},         {"constraint_name", &Report::constraint}};
  if (step.stacked && !caught_) stop("0Z002", "GET STACKED DIAGNOSTICS cannot be used outside an exception handler");
  for (size_t i = 0; i < step.into.size(); ++i) {
    const std::string& name = step.arguments[i];
    const auto item = look_up(items, name);
    assign(scope_.named(step.into[i]), name == "row_count"         ? Datum{{.type = oid::int8}, static_cast<int64_t>(row_count_)}
                                       : name.ends_with("context") ? text_datum("PL/pgSQL function " + routine_.stored_name())
                                       : item && step.stacked      ? text_datum((*caught_).*item.value())
                                                                   : text_datum(""));
  }
}

void Activation::open(const BlockStep& step) {
  const Slot slot = scope_.named(step.cursor);
  const Block::Variable* const bound = scope_[slot.variable].declaration;
  OpenCursor cursor;
  const auto run_with_keys = [&](const std::string* site, const std::string& text) {
    const auto schema = host_.schema();
    const auto keyed = queries::KeyedQuery::of(text, *schema, host_.reading(*schema).path);
    const auto statement = compiled(site, keyed.text, scope_, 0, false);
    cursor = {statement->statement, execute(*statement, scope_, SIZE_MAX), 0, keyed.table};
    cursor.take_keys(keyed.key_size);
  };
  if (step.dynamic) {
    cursor = query(step);
  } else if (!step.text.empty()) {
    run_with_keys(&step.text, step.text);
  } else {
    if (bound == nullptr || bound->query.empty()) stop("42601", "cursor \"" + step.cursor + "\" has no query");
    if (bound->arguments.size() != step.arguments.size())
      stop("42601", fmt::format("{} arguments for cursor \"{}\"",
                                step.arguments.size() > bound->arguments.size() ? "too many" : "not enough", step.cursor));
    std::vector<Datum> given;
    for (const std::string& argument : step.arguments) given.push_back(evaluate(argument));
    const size_t first = scope_.size();
    for (const Block::Variable& argument : bound->arguments) declare(argument, bound->name);
    for (size_t i = 0; i < given.size(); ++i)
      assign(step.into[i].empty() ? Slot{first + i} : scope_.named(step.into[i]), std::move(given[i]));
    run_with_keys(&step.cursor, bound->query);
    scope_.cut_to(first);
  }
  if (cursor.rows.columns->empty()) stop("42P11", "cannot open this statement as a cursor");
  if (!host_.keeps_cursors() && !codec::is_null(scope_.value_at(slot))) interpreter_.cursors_.take(cursor_name(step));
  scope_[slot.variable].datum.value =
      interpreter_.cursors_.open(values().text_of(scope_.value_at(slot), {.type = oid::text}), std::move(cursor));
}

std::string Activation::cursor_name(const BlockStep& step) {
  const auto* const name = std::get_if<std::string>(&scope_.value_at(scope_.named(step.cursor)));
  if (name == nullptr) stop("22004", "cursor variable \"" + step.cursor + "\" is null");
  return *name;
}

void Activation::fetch(const BlockStep& step) {
  const Value count = step.text == "1" ? Value{int64_t{1}} : evaluate(step.text, oid::int4);
  if (codec::is_null(count)) stop("22004", "relative or absolute cursor position is null");
  OpenCursor& cursor = interpreter_.cursors_.find(cursor_name(step));
  row_count_ = cursor.move(step.direction, std::get<int64_t>(count));
  set_found(row_count_ > 0);
  if (!step.into.empty()) assign(step.into, Columns{cursor.rows.columns}, cursor.row());
}

void Activation::finish(const BlockStep& step) {
  const bool takes_value = !routine_.rows && outputs_.empty() && routine_.returns != "void";
  if (takes_value && step.text.empty()) stop("42601", "missing expression at or near \";\"");
  if (!takes_value && !step.text.empty()) stop("42804", "RETURN cannot have a parameter in this function");
  if (routine_.returns == "trigger") result_ = evaluate(step.text);
  else if (takes_value) give(evaluate(step.text));
}

/// The present values of the OUT arguments or result columns.
Datum Activation::outputs() {
  if (outputs_.empty()) stop("42601", "RETURN NEXT must have a parameter");
  if (outputs_.size() == 1 && !routine_.procedure) return scope_[outputs_.front()].datum;
  std::vector<Value> all;
  for (const size_t slot : outputs_) all.push_back(values().packed(scope_[slot].datum));
  return Datum::row(function_->types.back().fields, std::move(all));
}

void Activation::give(Datum datum) {
  constexpr size_t bytes_max = size_t{256} << 20;
  const Kind& type = function_->types.back();
  if (queries::is_record(type.type) && !datum.is_null()) {
    if (!datum.is_row()) stop("42804", "cannot return non-composite value from function returning composite type");
    if (type.fields && type.fields->size() != datum.fields.size())
      stop(routine_.language == "sql" ? "42P13" : "42804", "returned record type does not match expected record type");
  }
  Values& known = values();
  datum = known.converted(std::move(datum), type);
  if (!routine_.rows) return (void)(result_ = std::move(datum));
  const auto& text = rows_.emplace_back(known.text_of(known.packed(datum), datum.kind));
  rows_bytes_ += sizeof text + (text ? text->size() : 0);
  if (rows_bytes_ > bytes_max) stop("54000", "function " + routine_.name + " returns more than 256 MB");
}

void Activation::give_all(const BlockStep& step) {
  const bool is_sql = routine_.language == "sql";
  if (!routine_.rows && !is_sql) stop("42804", "cannot use RETURN QUERY in a non-SETOF function");
  Rows result = query(step, routine_.rows ? 0 : 1, routine_.rows ? SIZE_MAX : 1).rows;
  const Kind& wanted = function_->types.back();
  const bool is_value = !queries::is_record(wanted.type);
  if (result.columns->empty() || (is_value && result.columns->size() != 1))
    stop(is_sql ? "42P13" : "42804",
         is_sql ? "return type mismatch in function " + routine_.name : "structure of query does not match function result type");
  if (is_sql && is_value && type_of_cast(routine_.returns) == wanted.type &&
      !is_assignable(result.columns->front().kind.type, wanted.type))
    stop("42P13", "return type mismatch in function declared to return " + queries::words_of(wanted.type));
  const bool is_whole = result.columns->size() == 1 && queries::is_record(result.columns->front().kind.type) &&
                        !(wanted.fields && wanted.fields->size() == 1 && queries::is_record(wanted.fields->front().kind.type));
  for (std::vector<Value>& row : result.rows)
    give(is_value || is_whole ? values().unpacked(std::move(row.front()), result.columns->front().kind)
                              : Datum::row(result.columns, std::move(row)));
  set_found((row_count_ = result.count) > 0);
}

}  // namespace ddb::pg::routines
