// PL/pgSQL, step after step, in one transaction.
#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <iterator>

#include "pg/block_run.hpp"
#include "pg/error_messages.hpp"
#include "pg/parse/scan.hpp"
#include "pg/type/array.hpp"
#include "pg/type/record.hpp"
#include "pg/wire/reply.hpp"

namespace ddb::pg {

namespace {

constexpr int attempts_max = 10;
constexpr int steps_between_yields = 1000;

/// `name`: as it is written, perhaps with its schema. nullptr: there is none.
const sql::Table* table_named(const sql::Schema& schema, const std::string& name) {
  const sql::ParsedStatement s = sql::parse_statement(name);
  if (s.tokens.size() != 3 || !s.symbol(1, ".")) return schema.find_table(sql::unquote(name));
  return schema.find_table(sql::same_name(s.name(0), "public") ? s.name(2) : s.name(0) + "." + s.name(2));
}

/// The next step follows, or all is over.
template <class Flow>
SqlResult<Flow> done(const SqlResult<void>& result, Flow then) {
  if (!result) return std::unexpected(result.error());
  return then;
}

}  // namespace

SqlResult<Backend::BlockRun::Flow> Backend::BlockRun::run(const Block& block) {
  const StackLevel level{backend_.stack_};  // DO may execute another DO
  if (auto fits = level.check(); !fits) return std::unexpected(fits.error());
  const size_t outer = variables_.size();
  if (block.conflicts != Block::Conflicts::error) conflicts_ = block.conflicts;
  for (const Block::Variable& variable : block.variables) {
    const std::string type = declared(variable.type);
    if (const sql::Table* const table = table_named(*backend_.with_temporaries(), type); table != nullptr) {
      define_row(variable.name, *table, {});
      continue;
    }
    codec::Value value;
    if (!variable.value.empty()) {
      auto given = value_of(variable.value, type);
      if (!given) return std::unexpected(given.error());
      value = *std::move(given);
    }
    define({variable.name, type, {}}, std::move(value));
  }
  auto flow = block.handlers.empty() ? run(block.steps) : run_guarded(block);
  variables_.resize(outer);
  if (flow && *flow == Flow::leave && !label_.empty() && label_ == block.label) return label_.clear(), Flow::on;
  return flow;
}

SqlResult<Backend::BlockRun::Flow> Backend::BlockRun::run(const std::vector<BlockStep>& steps) {
  for (const BlockStep& step : steps) {
    if (++steps_ % steps_between_yields == 0)
      if (auto goes_on = backend_.locks_.yield(); !goes_on) return interrupted();
    auto flow = run(step);
    if (!flow || *flow != Flow::on) return flow;
  }
  return Flow::on;
}

std::unexpected<SqlError> Backend::BlockRun::interrupted() const {
  return refuse("57014",
                backend_.late_ ? "canceling statement due to statement timeout" : "canceling statement due to user request");
}

SqlResult<Backend::BlockRun::Flow> Backend::BlockRun::run(const BlockStep& step) {
  switch (step.kind) {
    case BlockStep::Kind::statement: return done(statement(step, step.text, nullptr), Flow::on);
    case BlockStep::Kind::execute: {
      auto text = text_of(step.text);
      auto given = text ? values_of(step.arguments) : std::unexpected(text.error());
      return given ? done(statement(step, *text, &*given), Flow::on) : std::unexpected(given.error());
    }
    case BlockStep::Kind::assign: {
      const Variable* const variable = find(step.into.front());
      const bool simple = variable != nullptr && !variable->type.empty();
      auto value = value_of(step.text, simple ? variable->type : std::string{});
      return value ? done(assign(step.into.front(), *std::move(value), false), Flow::on) : std::unexpected(value.error());
    }
    case BlockStep::Kind::choose: return choose(step);
    case BlockStep::Kind::loop: return repeat(step, [&]() { return holds(step.branches.front().condition); });
    case BlockStep::Kind::count: return count(step);
    case BlockStep::Kind::rows: return each_row(step);
    case BlockStep::Kind::elements: return each_element(step);
    case BlockStep::Kind::leave:
    case BlockStep::Kind::repeat: {
      const auto wanted = holds(step.text);
      if (!wanted) return std::unexpected(wanted.error());
      if (!*wanted) return Flow::on;
      label_ = step.label;
      return step.kind == BlockStep::Kind::leave ? Flow::leave : Flow::repeat;
    }
    case BlockStep::Kind::raise: return done(raise(step), Flow::on);
    case BlockStep::Kind::block: return run(*step.block);
    case BlockStep::Kind::finish:
      return done(step.text.empty() || routine_ == nullptr ? SqlResult<void>{} : give(step.text), Flow::over);
    case BlockStep::Kind::give: return done(give(step.text), Flow::on);
    case BlockStep::Kind::give_all: {
      auto rows = asked(step);
      if (!rows) return std::unexpected(rows.error());
      if (returned_.columns.empty()) returned_.columns = rows->columns, returned_.types = rows->types;
      set_found(!rows->rows.empty());
      std::ranges::move(rows->rows, std::back_inserter(returned_.rows));
      return Flow::on;
    }
    case BlockStep::Kind::diagnose: return done(diagnose(step), Flow::on);
  }
  return Flow::on;
}

SqlResult<void> Backend::BlockRun::statement(const BlockStep& step, std::string_view text,
                                             const std::vector<codec::Value>* given) {
  if (!step.into.empty()) {
    auto rows = rows_of(text, given);
    if (!rows) return std::unexpected(rows.error());
    if (step.strict && rows->rows.size() != 1)
      return rows->rows.empty() ? refuse("P0002", "query returned no rows") : refuse("P0003", "query returned more than one row");
    set_found(!rows->rows.empty());
    return take(step.into, *rows, 0);
  }
  auto bound = bind(text, given);
  if (!bound) return std::unexpected(bound.error());
  const Command& command = bound->statement->command;
  if (std::holds_alternative<BeginCommand>(command) || std::holds_alternative<EndCommand>(command) ||
      (bound->statement->kind >= sql::StatementKind::savepoint && bound->statement->kind <= sql::StatementKind::rollback_to))
    return refuse("2D000", "invalid transaction termination",
                  "DO is one transaction: BEGIN ... EXCEPTION takes back a part of it");
  if (std::holds_alternative<CopyCommand>(command)) return refuse("0A000", "COPY in DO is not supported");
  if (auto runs = backend_.ready_to_run(*bound->statement); !runs) return runs;
  Portal portal{.statement = bound->statement};
  Rows rows{backend_, portal, 0};
  auto tag = backend_.perform(*bound->statement, bound->parameters, rows, false);
  if (auto refusal = rows.take_refusal(); refusal && !tag) return std::unexpected(*std::move(refusal));
  if (!tag) return tag.error().position.reset(), std::unexpected(tag.error());
  changes_ = changes_of(*tag);
  if (bound->statement->is_sql()) set_found(changes_ > 0);
  return {};
}

SqlResult<Backend::BlockRun::Flow> Backend::BlockRun::choose(const BlockStep& step) {
  for (const Branch& branch : step.branches) {
    const auto wanted = holds(branch.condition);
    if (!wanted) return std::unexpected(wanted.error());
    if (*wanted) return run(branch.steps);
  }
  return Flow::on;
}

/// `next` says whether there is another round.
SqlResult<Backend::BlockRun::Flow> Backend::BlockRun::repeat(const BlockStep& step,
                                                             const std::function<SqlResult<bool>()>& next) {
  for (;;) {
    if (++steps_ % steps_between_yields == 0)
      if (auto goes_on = backend_.locks_.yield(); !goes_on) return interrupted();
    const auto more = next();
    if (!more) return std::unexpected(more.error());
    if (!*more) return Flow::on;
    const auto flow = run(step.branches.front().steps);
    if (!flow || *flow == Flow::over) return flow;
    if (*flow == Flow::on) continue;
    const bool own = label_.empty() || label_ == step.label;
    if (!own) return flow;
    label_.clear();
    if (*flow == Flow::leave) return Flow::on;
  }
}

SqlResult<Backend::BlockRun::Flow> Backend::BlockRun::count(const BlockStep& step) {
  const auto bounds =
      values_of({"(" + step.text + ")::bigint", "(" + step.arguments[0] + ")::bigint", "(" + step.arguments[1] + ")::bigint"});
  if (!bounds) return std::unexpected(bounds.error());
  std::array<int64_t, 3> numbers{};
  for (size_t i = 0; i < numbers.size(); ++i) {
    const auto* const number = std::get_if<int64_t>(&(*bounds)[i]);
    if (number == nullptr) return refuse("22004", "a bound of a FOR loop is null");
    numbers[i] = *number;
  }
  const auto [from, to, by] = numbers;
  if (by <= 0) return refuse("22023", "BY value of FOR loop must be greater than zero");
  define({step.into.front(), "bigint", {}}, from);
  const size_t own = variables_.size() - 1;
  std::optional<int64_t> at = from;
  auto flow = repeat(step, [&]() -> SqlResult<bool> {
    if (!at || (step.reverse ? *at < to : *at > to)) return false;
    variables_[own].value = *at;
    int64_t next = 0;
    const bool ends = step.reverse ? __builtin_sub_overflow(*at, by, &next) : __builtin_add_overflow(*at, by, &next);
    at = ends ? std::nullopt : std::optional{next};
    return true;
  });
  variables_.resize(own);
  return flow;
}

/// The rows of a query that a loop goes through, or RETURN QUERY returns.
SqlResult<RoutineRows> Backend::BlockRun::asked(const BlockStep& step) {
  if (!step.dynamic) return rows_of(step.text);
  const auto text = text_of(step.text);
  if (!text) return std::unexpected(text.error());
  const auto values = values_of(step.arguments);
  return values ? rows_of(*text, &*values) : std::unexpected(values.error());
}

SqlResult<Backend::BlockRun::Flow> Backend::BlockRun::each_row(const BlockStep& step) {
  const auto rows = asked(step);
  if (!rows) return std::unexpected(rows.error());
  size_t next = 0;
  auto flow = repeat(step, [&]() -> SqlResult<bool> {
    if (next == rows->rows.size()) return false;
    auto taken = take(step.into, *rows, next++);
    return taken ? SqlResult<bool>{true} : std::unexpected(taken.error());
  });
  if (flow) set_found(!rows->rows.empty());
  return flow;
}

SqlResult<Backend::BlockRun::Flow> Backend::BlockRun::each_element(const BlockStep& step) {
  const auto array = text_of(step.text);
  if (!array) return std::unexpected(array.error());
  const Array elements = array_of(*array);
  size_t next = 0;
  return repeat(step, [&]() -> SqlResult<bool> {
    if (next == elements.size()) return false;
    auto taken = assign(step.into.front(), element_value(elements[next++]));
    return taken ? SqlResult<bool>{true} : std::unexpected(taken.error());
  });
}

SqlResult<void> Backend::BlockRun::raise(const BlockStep& step) {
  if (step.level.empty())
    return caught_ ? std::unexpected(*caught_)
                   : refuse("0Z002", "RAISE without parameters cannot be used outside an exception handler");
  std::string message;
  size_t next = 0;
  for (size_t i = 0; i < step.text.size(); ++i) {
    if (step.text[i] != '%') {
      message += step.text[i];
    } else if (i + 1 < step.text.size() && step.text[i + 1] == '%') {
      message += step.text[i++];
    } else if (next < step.arguments.size()) {
      const auto value = text_of(step.arguments[next++]);
      if (!value) return std::unexpected(value.error());
      message += *value;
    } else {
      return refuse("42601", "too few parameters specified for RAISE");
    }
  }
  if (next < step.arguments.size()) return refuse("42601", "too many parameters specified for RAISE");
  std::array<std::string, 2> more;
  for (size_t i = 0; i < more.size(); ++i) {
    const std::string& wanted = i == 0 ? step.hint : step.detail;
    auto said = wanted.empty() ? SqlResult<std::string>{} : text_of(wanted);
    if (!said) return std::unexpected(said.error());
    more.at(i) = *std::move(said);
  }
  const auto& [hint, detail] = more;
  if (step.level == "exception") {
    auto error = refuse(step.sqlstate.empty() ? "P0001" : step.sqlstate, message, hint);
    error.error().error.detail = detail;
    return error;
  }
  const bool warns = step.level == "warning";
  const bool heard = step.level == "info" ||
                     ((warns || step.level == "notice") && backend_.is_heard(warns ? Severity::warning : Severity::notice));
  if (heard)
    backend_.tell({.severity = warns ? Severity::warning : Severity::notice,
                   .sqlstate = !step.sqlstate.empty() ? step.sqlstate
                               : warns                ? "01000"
                                                      : "00000",
                   .message = message,
                   .hint = hint,
                   .detail = detail});
  return {};
}

/// The variable that a trigger's RETURN comes to, as in coalesce(NEW, OLD); empty: NULL. Rows are evaluated as their names.
SqlResult<std::string> Backend::BlockRun::chosen_row(const std::string& expression) {
  if (std::string name = sql::to_lower(sql::unquote(expression)); find(name) != nullptr) return name;
  const auto named = [&](const std::string& name, const std::string& field, size_t) -> std::optional<std::string> {
    const Variable* const row = field.empty() ? find(name) : nullptr;
    if (row == nullptr || !row->type.empty()) return std::nullopt;
    const bool missing = std::ranges::all_of(row->fields, [](const codec::Value& value) { return value.index() == 0; });
    return missing ? "NULL" : sql::quote_text(name);
  };
  const auto value = value_of(with_variables(expression, named), "text");
  if (!value) return std::unexpected(value.error());
  const auto* const name = std::get_if<std::string>(&*value);
  if (name != nullptr && find(*name) == nullptr)
    return refuse("0A000", "a trigger that returns anything but a row variable or NULL is not supported");
  return name == nullptr ? std::string{} : *name;
}

/// What RETURN, or RETURN NEXT, says: a row, if it names one, or a value of the function's type.
SqlResult<void> Backend::BlockRun::give(const std::string& expression) {
  const auto add = [&](std::vector<std::string> names, std::vector<std::string> types, std::vector<codec::Value> values) {
    returned_.columns = std::move(names);
    returned_.types = std::move(types);
    returned_.rows.push_back(std::move(values));
    return SqlResult<void>{};
  };
  if (expression.empty()) {  // RETURN NEXT: what its columns are now
    RoutineRows row;
    take_columns(row);
    return add(std::move(row.columns), std::move(row.types), std::move(row.rows.front()));
  }
  const auto chosen = routine_->returns == "trigger" ? chosen_row(expression) : sql::to_lower(sql::unquote(expression));
  if (!chosen) return std::unexpected(chosen.error());
  if (const Variable* const row = find(*chosen); row != nullptr && row->type.empty())
    return add(row->names, row->types, row->fields);
  if (chosen->empty()) return add({routine_->name}, {""}, {codec::Value{}});
  const std::string& type = routine_->returns;
  const bool typed = !type.empty() && type != "record" && type != "void" && type != "trigger" &&
                     backend_.with_temporaries()->find_table(type) == nullptr;
  auto value = value_of(expression, typed ? type : std::string{});
  if (!value) return std::unexpected(value.error());
  if (type == "record") {
    const auto* const text = std::get_if<std::string>(&*value);
    const auto fields = text != nullptr          ? fields_of(*text)
                        : codec::is_null(*value) ? std::optional{RecordFields{}}
                                                 : std::nullopt;
    if (!fields) return refuse("42804", "cannot return non-composite value from function returning composite type");
    std::vector<codec::Value> values;
    for (const auto& field : *fields) values.push_back(field ? codec::Value{*field} : codec::Value{});
    const std::vector<std::string> unknown(values.size());
    return add(unknown, unknown, std::move(values));
  }
  return add({routine_->name}, {typed ? type : ""}, {*std::move(value)});
}

/// GET [STACKED] DIAGNOSTICS
SqlResult<void> Backend::BlockRun::diagnose(const BlockStep& step) {
  for (size_t i = 0; i < step.into.size(); ++i) {
    const std::string& item = step.arguments[i];
    codec::Value value = static_cast<int64_t>(changes_);
    if (item != "row_count") {
      if (!caught_) return refuse("0Z002", "GET STACKED DIAGNOSTICS cannot be used outside an exception handler");
      const Report report = backend_.report_of(*caught_);
      value = item == "returned_sqlstate"     ? report.sqlstate
              : item == "message_text"        ? report.message
              : item == "pg_exception_detail" ? report.detail
              : item == "pg_exception_hint"   ? report.hint
              : item == "schema_name"         ? report.schema
              : item == "table_name"          ? report.table
              : item == "column_name"         ? report.column
              : item == "constraint_name"     ? report.constraint
                                              : std::string{};
    }
    if (auto assigned = assign(step.into[i], std::move(value)); !assigned) return assigned;
  }
  return {};
}

/// What its steps have changed when one fails is taken back, and its handler runs.
SqlResult<Backend::BlockRun::Flow> Backend::BlockRun::run_guarded(const Block& block) {
  const std::string point = fmt::format("pg_block_{}", ++guards_);
  const auto tell = [&](const std::string& command) { return backend_.session_->execute(command + point); };
  if (auto marked = tell("SAVEPOINT "); !marked) return std::unexpected(marked.error());
  auto flow = run(block.steps);
  if (flow) {
    if (auto released = tell("RELEASE "); !released) return std::unexpected(released.error());
    return flow;
  }
  SqlError error = flow.error();
  const auto handler = std::ranges::find_if(block.handlers, [&](const Block::Handler& one) {
    if (one.states.empty()) return error.sqlstate != "57014";
    return std::ranges::any_of(one.states, [&](const std::string& state) {
      return state == error.sqlstate || (state.ends_with("000") && error.sqlstate.starts_with(state.substr(0, 2)));
    });
  });
  // After a conflict there is no transaction to go on with: all of it runs again.
  if (handler == block.handlers.end() || !backend_.session_->in_transaction()) return flow;
  for (const char* const command : {"ROLLBACK TO ", "RELEASE "})
    if (auto undone = tell(command); !undone) return std::unexpected(undone.error());
  backend_.temporaries_sure_ = false;
  const size_t outer = variables_.size();
  define({"sqlstate", "text", {}}, error.sqlstate);
  define({"sqlerrm", "text", {}}, backend_.report_of(error).message);
  const auto before = std::exchange(caught_, std::move(error));
  flow = run(handler->steps);
  caught_ = before;
  variables_.resize(outer);
  return flow;
}

Backend::Tag Backend::run_block(const Block& block, bool alone) {
  return in_transaction(alone, [&]() -> Tag {
    const auto flow = BlockRun{*this}.run(block);
    return flow ? Tag{"DO"} : std::unexpected(flow.error());
  });
}

Backend::Tag Backend::in_transaction(bool alone, const std::function<Tag()>& run, const sql::RowSink* rows) {
  const bool own = alone && !block_ && !implicit_;
  const size_t said = out_.size();
  for (int attempt = 1;; ++attempt) {
    if (auto begun = begin_implicit(); !begun) return std::unexpected(begun.error());
    if (auto isolated = isolate(); !isolated) return std::unexpected(isolated.error());
    auto tag = run();
    const auto ended = tag && own ? end_implicit() : SqlResult<void>{};
    if (tag && ended) return tag;
    const SqlError error = tag ? ended.error() : tag.error();
    const bool told = rows != nullptr && has_sent(*rows);
    if (!own || error.sqlstate != "40001" || attempt == attempts_max || told) return std::unexpected(error);
    failed();
    out_.resize(std::min(said, out_.size()));  // its notices come again
  }
}

/// The last statement's rows are what it returns.
SqlResult<void> Backend::BlockRun::run_statements(std::string_view body) {
  conflicts_ = Block::Conflicts::use_column;
  const std::vector<std::string_view> parts = split(body);
  for (size_t i = 0; i < parts.size(); ++i) {
    const bool last = i + 1 == parts.size() && routine_->returns != "void";
    if (!last) {
      if (auto done = statement(BlockStep{}, parts[i], nullptr); !done) return done;
      continue;
    }
    auto rows = rows_of(parts[i]);
    if (!rows) return std::unexpected(rows.error());
    if (!routine_->rows && rows->rows.size() > 1) rows->rows.resize(1);
    returned_ = *std::move(rows);
  }
  if (returned_.rows.empty() && !routine_->rows)
    returned_.rows.push_back({routine_->returns == "void" ? codec::Value{std::string{}} : codec::Value{}});
  return {};
}

}  // namespace ddb::pg
