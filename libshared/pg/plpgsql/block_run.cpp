#include "pg/plpgsql/block_run.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <iterator>
#include <map>
#include <utility>

#include "pg/parse/scan.hpp"
#include "pg/plpgsql/routine_runner.hpp"
#include "pg/session/shown_value.hpp"
#include "pg/translate/column_names.hpp"
#include "pg/type/array.hpp"
#include "pg/type/composite.hpp"
#include "pg/type/record.hpp"
#include "pg/type/types.hpp"

namespace ddb::pg {

namespace {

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

/// In words that a cast understands; empty: it is not known.
std::string words_of(DeclaredType type, const sql::Schema& schema) {
  if (type.oid == oid::unknown || type.oid == oid::record) return {};
  const auto made = made_type(schema, type.oid);
  return made ? made->name + (made->array ? "[]" : "") : type_words(type.oid, type.modifier);
}

}  // namespace

uint64_t changes_of(std::string_view tag) {  // UPDATE 5
  const size_t space = tag.rfind(' ');
  uint64_t out = 0;
  for (const char c : space == tag.npos ? std::string_view{} : tag.substr(space + 1)) {
    if (c < '0' || c > '9') return 0;
    out = out * 10 + static_cast<uint64_t>(c - '0');
  }
  return out;
}

BlockRun::BlockRun(RoutineRunner& runner, RoutineHost& host, const Routine* routine)
    : runner_{runner}, host_{host}, routine_{routine} {
  define({"found", "boolean", {}}, int64_t{0});
}

void BlockRun::define(const Block::Variable& variable, codec::Value value) {
  variables_.push_back({variable.name, variable.type, std::move(value), {}, {}, {}});
}

void BlockRun::define_row(const std::string& name, const sql::Table& table, std::vector<codec::Value> values) {
  Variable row{.name = name, .type = {}, .value = {}, .names = {}, .types = {}, .fields = std::move(values)};
  const auto schema = host_.schema();
  for (const sql::Column& column : table.columns) {
    row.names.push_back(sql::to_lower(column.name));
    row.types.push_back(words_of(declared_type(declaration_of(table, column)), *schema));
  }
  row.fields.resize(row.names.size());
  variables_.push_back(std::move(row));
}

BlockRun::Variable* BlockRun::find(std::string_view name) {
  const auto found = std::find_if(variables_.rbegin(), variables_.rend(), [&](const Variable& one) { return one.name == name; });
  return found == variables_.rend() ? nullptr : &*found;
}

void BlockRun::take_columns(RoutineRows& to) {
  to.columns.clear(), to.types.clear();
  std::vector<codec::Value> row;
  for (const Routine::Column& column : routine_->columns) {
    const Variable* const variable = find(sql::to_lower(column.name));
    to.columns.push_back(column.name);
    to.types.push_back(column.type);
    if (variable == nullptr) row.emplace_back();
    else row.push_back(variable->type.empty() ? codec::Value{record_of(variable->fields)} : variable->value);
  }
  to.rows.push_back(std::move(row));
}

std::string BlockRun::declared(const std::string& type) const {
  const size_t end = type.find('%');
  if (end == type.npos) return type;
  const std::string of = type.substr(0, end);
  const size_t point = of.rfind('.');
  const auto variable = std::ranges::find(variables_, sql::to_lower(of), &Variable::name);
  if (point == of.npos) return variable == variables_.end() ? type : variable->type;
  const auto schema = host_.schema();
  const sql::Table* const table = schema->find_table(sql::unquote(of.substr(0, point)));
  const sql::Column* const column = table == nullptr ? nullptr : table->find_column(sql::unquote(of.substr(point + 1)));
  return column == nullptr ? type : words_of(declared_type(declaration_of(*table, *column)), *schema);
}

/// Without its schema.
bool BlockRun::is_routine_name(std::string_view name) const {
  return routine_ != nullptr && sql::same_name(name, routine_->name.substr(routine_->name.find('.') + 1));
}

/// A variable as the statement has it: a parameter of its type. nullopt: it is none.
std::optional<std::string> BlockRun::written(const std::string& name, const std::string& field,
                                             std::vector<sql::Parameter>& parameters) {
  const Variable* const variable = find(name);
  const bool qualified = variable == nullptr && !field.empty() && is_routine_name(name);
  if (qualified) return find(field) == nullptr ? std::nullopt : written(field, {}, parameters);
  const auto put = [&](const codec::Value& value, const std::string& type) {
    parameters.push_back({.name = {}, .value = value});
    return "($" + std::to_string(parameters.size()) + (type.empty() ? ")" : "::" + type + ")");
  };
  if (variable == nullptr) return std::nullopt;
  if (!variable->type.empty() && field == "{}") return std::nullopt;
  if (!variable->type.empty()) return field.empty() ? std::optional{put(variable->value, variable->type)} : std::nullopt;
  if (field == "?" || field == "!") {
    const auto fits = [&](const codec::Value& value) { return (value.index() == 0) == (field == "?"); };
    return put(int64_t{std::ranges::all_of(variable->fields, fits) && (field == "?" || !variable->fields.empty())}, "boolean");
  }
  const bool all = field.empty() || field == "*" || field == "{}";
  std::string list;
  for (size_t i = 0; i < variable->names.size(); ++i) {
    if (!all && variable->names[i] != field) continue;
    list += (list.empty() ? "" : ", ") + put(variable->fields[i], variable->types[i]) +
            (field == "{}" ? " AS " + sql::quote_name(variable->names[i]) : "");
    if (!all) return list;
  }
  if (!all || list.empty()) return std::nullopt;
  return field.empty() ? "(" + list + ")" : list;
}

/// 42702: a name is both a variable and a column.
SqlResult<std::string> BlockRun::with_parameters(const std::string& text, std::vector<sql::Parameter>& parameters) {
  std::optional<std::map<size_t, ColumnUse>> columns;  // found when the first variable is
  std::string ambiguous;
  const auto is_column = [&](const std::string& name, size_t offset) {
    if (!columns) {
      const auto schema = host_.schema();
      columns = column_names(text, *schema, host_.search_path(*schema).value_or(std::vector<std::string>{}));
    }
    const auto found = columns->find(offset);
    if (found == columns->end()) return false;
    if (found->second == ColumnUse::input && conflicts_ == Block::Conflicts::error) ambiguous = name;
    return found->second == ColumnUse::output || conflicts_ != Block::Conflicts::use_variable;
  };
  std::string out = with_variables(text, [&](const std::string& name, const std::string& field, size_t offset) {
    return field.empty() && find(name) != nullptr && is_column(name, offset) ? std::nullopt : written(name, field, parameters);
  });
  if (ambiguous.empty()) return out;
  auto error = refuse("42702", "column reference \"" + ambiguous + "\" is ambiguous");
  error.error().error.detail = "It could refer to either a PL/pgSQL variable or a table column.";
  return error;
}

SqlResult<BlockRun::Bound> BlockRun::bind(std::string_view text, const std::vector<codec::Value>* given) {
  Bound out;
  std::string said{text};
  const bool fired = routine_ != nullptr && routine_->returns == "trigger";
  for (size_t at = fired ? sql::to_lower(said).find("tg_argv[") : said.npos; at != said.npos;
       at = sql::to_lower(said).find("tg_argv[", at + 1))
    said.insert(at + 8, "1 + ");  // it counts from 0
  if (given == nullptr) {
    auto numbered = with_parameters(said, out.parameters);
    if (!numbered) return std::unexpected(numbered.error());
    said = *std::move(numbered);
  } else {
    for (const codec::Value& value : *given) out.parameters.push_back({.name = {}, .value = value});
  }
  auto statement = host_.read(said);
  if (!statement) return statement.error().position.reset(), std::unexpected(statement.error());
  out.statement = *std::move(statement);
  if (std::holds_alternative<CallsCommand>(out.statement->command)) return out;
  out.parameters.resize(std::min(out.parameters.size(), sql::parameter_names(sql::parse_statement(out.statement->sql())).size()));
  return out;
}

SqlResult<RoutineRows> BlockRun::rows_of(std::string_view text, const std::vector<codec::Value>* given) {
  auto bound = bind(text, given);
  if (!bound) return std::unexpected(bound.error());
  if (const auto* const calls = std::get_if<CallsCommand>(&bound->statement->command)) {
    auto called = runner_.call_routines(*calls, bound->parameters);
    if (!called) return std::unexpected(called.error());
    bound->statement = std::move(called->statement);
    bound->parameters = std::move(called->parameters);
  }
  if (!bound->statement->is_sql()) return refuse("42601", "this returns no rows: " + std::string{text});
  ReturnedRows sink;
  auto tag = host_.run(*bound->statement, bound->parameters, sink);
  if (!tag) return tag.error().position.reset(), std::unexpected(tag.error());
  changes_ = changes_of(*tag);
  RoutineRows out{std::move(sink.kept.columns), {}, std::move(sink.kept.rows)};
  out.types.resize(out.columns.size());
  const auto& known = bound->statement->written.columns;
  for (size_t i = 0; known.size() == out.types.size() && i < known.size(); ++i) {
    const Kind& kind = known[i].kind;
    out.types[i] = words_of({kind.type, kind.modifier}, *host_.schema());
    if (kind.type != oid::numeric || kind.modifier < 0) continue;
    for (auto& row : out.rows) {  // a number of SQLite's has lost the zeros at its end
      if (row[i].index() == 0) continue;
      Bytes shown;
      put_field(shown, {.name = {}, .type = kind.type, .modifier = kind.modifier}, codec::to_view(row[i]), host_.settings());
      row[i] = std::move(shown);
    }
  }
  return out;
}

/// NULL if there is no row. `type`: to which it is cast; empty: as it is.
SqlResult<codec::Value> BlockRun::value_of(std::string_view expression, const std::string& type) {
  const std::string text{expression};
  auto rows = rows_of(type.empty() ? "SELECT " + text : "SELECT (" + text + ")::" + type);
  if (!rows) return std::unexpected(rows.error());
  return rows->rows.empty() || rows->rows[0].empty() ? codec::Value{} : std::move(rows->rows[0][0]);
}

/// As it is shown.
SqlResult<std::string> BlockRun::text_of(std::string_view expression) {
  auto rows =
      rows_of(fmt::format("SELECT pg_value, format('%s', pg_value) FROM (SELECT ({}) AS pg_value) AS pg_one", expression));
  if (!rows) return std::unexpected(rows.error());
  const std::vector<codec::Value>& row = rows->rows.at(0);
  const auto* const text = codec::is_null(codec::to_view(row.at(0))) ? nullptr : std::get_if<std::string>(&row.at(1));
  return text == nullptr ? std::string{"<NULL>"} : *text;
}

SqlResult<bool> BlockRun::holds(std::string_view condition) {
  if (condition.empty()) return true;
  auto value = value_of(condition, "boolean");
  if (!value) return std::unexpected(value.error());
  const auto* const truth = std::get_if<int64_t>(&*value);
  return truth != nullptr && *truth != 0;
}

SqlResult<std::vector<codec::Value>> BlockRun::values_of(const std::vector<std::string>& expressions) {
  std::vector<codec::Value> out;
  for (const std::string& one : expressions) {
    auto value = value_of(one);
    if (!value) return std::unexpected(value.error());
    out.push_back(*std::move(value));
  }
  return out;
}

SqlResult<void> BlockRun::assign(const std::string& name, codec::Value value, bool cast) {
  const size_t dot = name.find('.');
  Variable* variable = find(name.substr(0, dot));
  const bool qualified = variable == nullptr && dot != name.npos && is_routine_name(name.substr(0, dot));
  if (qualified) return assign(name.substr(dot + 1), std::move(value), cast);
  if (variable == nullptr) return refuse("42601", "\"" + name + "\" is not a known variable");
  if (dot != name.npos) {
    const std::string field = name.substr(dot + 1);
    const auto at = std::ranges::find(variable->names, field);
    if (at == variable->names.end()) return refuse("42703", "record \"" + variable->name + "\" has no field \"" + field + "\"");
    variable->fields[static_cast<size_t>(at - variable->names.begin())] = std::move(value);
    return {};
  }
  if (cast && !variable->type.empty() && !codec::is_null(codec::to_view(value))) {
    const std::vector<codec::Value> one{std::move(value)};
    auto fits = rows_of("SELECT $1::" + variable->type, &one);
    if (!fits) return std::unexpected(fits.error());
    value = std::move(fits->rows.at(0).at(0));
  }
  variable->value = std::move(value);
  return {};
}

/// A row, into a record or one variable each; none: they are NULL.
SqlResult<void> BlockRun::take(const std::vector<std::string>& into, const RoutineRows& rows, size_t row) {
  const bool there = row < rows.rows.size();
  Variable* const first = into.size() == 1 ? find(into.front()) : nullptr;
  if (first != nullptr && first->type.empty()) {
    first->names = rows.columns;
    first->types = rows.types;
    for (std::string& name : first->names) name = sql::to_lower(name);
    first->fields = there ? rows.rows[row] : std::vector<codec::Value>(rows.columns.size());
    return {};
  }
  if (first != nullptr && there && rows.columns.size() > 1 && Composite::find(*host_.schema(), sql::unquote(first->type)))
    return assign(into.front(), record_of(rows.rows[row]));
  for (size_t i = 0; i < into.size(); ++i) {
    const bool has = there && i < rows.rows[row].size();
    if (auto done = assign(into[i], has ? rows.rows[row][i] : codec::Value{}); !done) return done;
  }
  return {};
}

SqlResult<BlockRun::Flow> BlockRun::run(const Block& block) {
  const StackLevel level{runner_.stack()};  // DO may execute another DO
  if (auto fits = level.check(); !fits) return std::unexpected(fits.error());
  const size_t outer = variables_.size();
  if (block.conflicts != Block::Conflicts::error) conflicts_ = block.conflicts;
  for (const Block::Variable& variable : block.variables) {
    const std::string type = declared(variable.type);
    if (const sql::Table* const table = table_named(*host_.schema(), type); table != nullptr) {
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

SqlResult<BlockRun::Flow> BlockRun::run(const std::vector<BlockStep>& steps) {
  for (const BlockStep& step : steps) {
    if (++steps_ % steps_between_yields == 0)
      if (auto goes_on = host_.yield(); !goes_on) return std::unexpected(goes_on.error());
    auto flow = run(step);
    if (!flow || *flow != Flow::on) return flow;
  }
  return Flow::on;
}

SqlResult<BlockRun::Flow> BlockRun::run(const BlockStep& step) {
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

SqlResult<void> BlockRun::statement(const BlockStep& step, std::string_view text, const std::vector<codec::Value>* given) {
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
  NoRows rows;
  auto tag = host_.run(*bound->statement, bound->parameters, rows);
  if (!tag) return tag.error().position.reset(), std::unexpected(tag.error());
  changes_ = changes_of(*tag);
  if (bound->statement->is_sql()) set_found(changes_ > 0);
  return {};
}

SqlResult<BlockRun::Flow> BlockRun::choose(const BlockStep& step) {
  for (const Branch& branch : step.branches) {
    const auto wanted = holds(branch.condition);
    if (!wanted) return std::unexpected(wanted.error());
    if (*wanted) return run(branch.steps);
  }
  return Flow::on;
}

/// `next` says whether there is another round.
SqlResult<BlockRun::Flow> BlockRun::repeat(const BlockStep& step, const std::function<SqlResult<bool>()>& next) {
  for (;;) {
    if (++steps_ % steps_between_yields == 0)
      if (auto goes_on = host_.yield(); !goes_on) return std::unexpected(goes_on.error());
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

SqlResult<BlockRun::Flow> BlockRun::count(const BlockStep& step) {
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
SqlResult<RoutineRows> BlockRun::asked(const BlockStep& step) {
  if (!step.dynamic) return rows_of(step.text);
  const auto text = text_of(step.text);
  if (!text) return std::unexpected(text.error());
  const auto values = values_of(step.arguments);
  return values ? rows_of(*text, &*values) : std::unexpected(values.error());
}

SqlResult<BlockRun::Flow> BlockRun::each_row(const BlockStep& step) {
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

SqlResult<BlockRun::Flow> BlockRun::each_element(const BlockStep& step) {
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

SqlResult<void> BlockRun::raise(const BlockStep& step) {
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
  const bool heard = step.level == "info" || ((warns || step.level == "notice") &&
                                              host_.notices().is_heard(warns ? Severity::warning : Severity::notice));
  if (heard)
    host_.notices().tell({.severity = warns ? Severity::warning : Severity::notice,
                          .sqlstate = !step.sqlstate.empty() ? step.sqlstate
                                      : warns                ? "01000"
                                                             : "00000",
                          .message = message,
                          .hint = hint,
                          .detail = detail});
  return {};
}

/// The variable that a trigger's RETURN comes to, as in coalesce(NEW, OLD); empty: NULL. Rows are evaluated as their names.
SqlResult<std::string> BlockRun::chosen_row(const std::string& expression) {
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
SqlResult<void> BlockRun::give(const std::string& expression) {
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
  const bool typed =
      !type.empty() && type != "record" && type != "void" && type != "trigger" && host_.schema()->find_table(type) == nullptr;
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
SqlResult<void> BlockRun::diagnose(const BlockStep& step) {
  for (size_t i = 0; i < step.into.size(); ++i) {
    const std::string& item = step.arguments[i];
    codec::Value value = static_cast<int64_t>(changes_);
    if (item != "row_count") {
      if (!caught_) return refuse("0Z002", "GET STACKED DIAGNOSTICS cannot be used outside an exception handler");
      const Report report = host_.report_of(*caught_);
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
SqlResult<BlockRun::Flow> BlockRun::run_guarded(const Block& block) {
  const std::string point = fmt::format("pg_block_{}", ++guards_);
  if (auto marked = host_.savepoint(point); !marked) return std::unexpected(marked.error());
  auto flow = run(block.steps);
  if (flow) {
    if (auto released = host_.release(point); !released) return std::unexpected(released.error());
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
  if (handler == block.handlers.end() || !host_.session().in_transaction()) return flow;
  if (auto undone = host_.roll_back_to(point); !undone) return std::unexpected(undone.error());
  const size_t outer = variables_.size();
  define({"sqlstate", "text", {}}, error.sqlstate);
  define({"sqlerrm", "text", {}}, host_.report_of(error).message);
  const auto before = std::exchange(caught_, std::move(error));
  flow = run(handler->steps);
  caught_ = before;
  variables_.resize(outer);
  return flow;
}

/// The last statement's rows are what it returns.
SqlResult<void> BlockRun::run_statements(std::string_view body) {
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
