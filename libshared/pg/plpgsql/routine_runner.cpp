#include "pg/plpgsql/routine_runner.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <ranges>
#include <utility>

#include "pg/parse/scan.hpp"
#include "pg/plpgsql/block_run.hpp"
#include "pg/translate/plpgsql.hpp"
#include "pg/type/array.hpp"
#include "pg/type/defaults.hpp"
#include "pg/type/definitions.hpp"
#include "pg/type/namespaces.hpp"
#include "pg/type/record.hpp"
#include "pg/type/values.hpp"
#include "sql/parse/head.hpp"
#include "sql/parse/sql_error.hpp"

namespace ddb::pg {

namespace {

constexpr size_t parameters_max = 65'535;  // as many as the protocol can count

std::optional<std::string> text_of(const codec::Value& value) {
  if (codec::is_null(codec::to_view(value))) return std::nullopt;
  Bytes out;
  put_text(out, type_of_value(codec::to_view(value)), codec::to_view(value), Zone{});
  return out;
}

Array texts_of(const std::vector<codec::Value>& row) {
  Array out;
  for (const codec::Value& value : row) out.push_back(text_of(value));
  return out;
}

/// What an expression has of it.
codec::Value sole_value(const RoutineRows& result) {
  if (result.rows.empty() || result.rows.front().empty()) return {};
  const auto& row = result.rows.front();
  return row.size() > 1 ? codec::Value{record_text(texts_of(row))} : row.front();
}

/// The rows of a function that returns records without named columns: with the columns that FROM defines, or else each as one value.
SqlResult<RoutineRows> as_called(const RoutineCall& call, SqlResult<RoutineRows> result, const Zone& zone) {
  if (!result || call.routine.returns != "record" || !call.routine.columns.empty()) return result;
  for (std::vector<codec::Value>& row : result->rows) {
    if (row.empty()) continue;  // NULL
    if (call.place == RoutineCall::Place::source) {
      if (row.size() != call.columns.size()) return refuse("42804", "returned record type does not match expected record type");
    } else if (row.size() > 1 || call.routine.language != "sql") {  // there, one column may be the record itself
      RecordFields fields(row.size());
      for (size_t i = 0; i < row.size(); ++i) {
        const uint32_t type = i < result->types.size() ? declared_type(result->types[i]).oid : oid::unknown;
        if (!codec::is_null(row[i])) put_text(fields[i].emplace(), type, codec::to_view(row[i]), zone);
      }
      row = {record_text(fields)};
    }
  }
  return result;
}

/// An array of arrays of texts.
std::string as_json(const RoutineRows& result, size_t columns) {
  std::string out = "[";
  for (const auto& row : result.rows) {
    Array texts = texts_of(row);
    texts.resize(columns);
    out += (out.size() > 1 ? "," : "") + array_json(texts, true);
  }
  return out + "]";
}

/// (a)::int, (b)::text
std::string arguments_text(const RoutineCall& call) {
  std::string out;
  for (size_t i = 0; i < call.arguments.size(); ++i)
    out += (i == 0 ? "(" : ", (") + call.arguments[i] + ")::" + call.routine.arguments[i].type;
  return out;
}

/// The highest of $1, $2 ... in a statement, as far as there may be so many.
size_t parameters_in(std::string_view text) {
  size_t highest = 0;
  for (const Token& token : scan(text)) {
    size_t number = 0;
    if (token.form == Form::numbered) std::from_chars(text.data() + token.offset + 1, text.data() + token.end(), number);
    if (number <= parameters_max) highest = std::max(highest, number);
  }
  return highest;
}

/// The statement with each call given way to what `stands` says of it.
template <class Stands>
SqlResult<std::string> without_calls(std::string_view text, const std::vector<RoutineCall>& calls, const Stands& stands) {
  std::string out;
  size_t behind = 0;
  for (const RoutineCall& call : calls) {
    auto said = stands(call);
    if (!said) return std::unexpected(said.error());
    out.append(text.substr(behind, call.offset - behind)).append(*said);
    behind = call.offset + call.size;
  }
  return out.append(text.substr(behind));
}

using codec::Value;

/// As SQL has it.
std::string value_written(const Value& value) {
  if (const auto* const number = std::get_if<int64_t>(&value)) return std::to_string(*number);
  if (const auto* const real = std::get_if<double>(&value)) return fmt::format("{:.17g}", *real);
  if (const auto* const text = std::get_if<std::string>(&value)) return sql::quote_text(*text);
  const auto* const blob = std::get_if<codec::Blob>(&value);
  return blob == nullptr ? "NULL" : "x'" + to_hex(blob->bytes) + "'";
}

/// ON CONFLICT and RETURNING, which are for what the program makes of a row.
std::string behind_rows(std::string_view sql) {
  const sql::ParsedStatement s = sql::parse_statement(sql);
  size_t first = s.head.dml.returning.empty() ? s.tokens.size() : s.head.dml.returning.first - 1;
  for (size_t i = 1, depth = 0; i < first; ++i) {
    depth += s.symbol(i, "(") ? 1 : s.symbol(i, ")") ? SIZE_MAX : 0;
    if (depth == 0 && s.is(i, "ON") && s.is(i + 1, "CONFLICT")) first = i;
  }
  return first >= s.tokens.size() ? std::string{} : " " + std::string{s.cut({first, s.tokens.size()})};
}

/// What writes a row as the program has returned it, in place of the statement that was to.
std::string change_text(std::string_view operation, const sql::Table& table, const Firing& firing, const std::vector<Value>& row,
                        const std::string& behind) {
  std::string names, values, sets, key;
  for (size_t i = 0; i < table.columns.size(); ++i) {
    const sql::Column& column = table.columns[i];
    const std::string name = sql::quote_name(column.name);
    const bool in_key =
        std::ranges::any_of(table.primary_key, [&](const sql::KeyColumn& part) { return part.column == column.id; });
    if (in_key && i < firing.old_row.size())
      key += (key.empty() ? "" : " AND ") + name + " IS " + value_written(firing.old_row[i]);
    if (column.generated != sql::Generated::no || i >= row.size()) continue;
    if (column.id == table.rowid_alias && operation == "INSERT" && row[i] == Value{int64_t{-1}}) continue;  // it is drawn
    names += (names.empty() ? "" : ", ") + name;
    values += (values.empty() ? "" : ", ") + value_written(row[i]);
    sets += (sets.empty() ? "" : ", ") + name + " = " + value_written(row[i]);
  }
  const std::string called = sql::quote_name(table.name);
  if (operation == "INSERT") return "INSERT INTO " + called + " (" + names + ") VALUES (" + values + ")" + behind;
  if (operation == "DELETE") return "DELETE FROM " + called + " WHERE " + key + behind;
  return "UPDATE " + called + " SET " + sets + " WHERE " + key + behind;
}

/// UPDATE OF a, b is about a statement that sets one of these.
bool sets_any(const sql::ParsedStatement& change, std::string_view event) {
  const sql::ParsedStatement columns = sql::parse_statement(event);
  const sql::TokenSpan set = change.head.dml.set;
  if (columns.tokens.size() < 3 || change.symbol(set.first, "(")) return true;
  for (size_t i = 2; i < columns.tokens.size(); i += 2)
    for (size_t at = set.first; at < set.last; ++at)
      if (change.is_name(at) && change.symbol(at + 1, "=") && sql::same_name(change.name(at), columns.name(i))) return true;
  return false;
}

/// INSERT ... ON CONFLICT DO UPDATE is an UPDATE, too.
bool concerns(const sql::ParsedStatement& change, std::string_view event, std::string_view operation) {
  const sql::DmlHead& head = change.head.dml;
  if (change.head.kind == sql::StatementKind::erase) return operation == "DELETE";
  if (change.head.kind == sql::StatementKind::update) return operation == "UPDATE" && sets_any(change, event);
  return operation == "INSERT" || (operation == "UPDATE" && find_word(change, head.upsert, "UPDATE") < head.upsert.last);
}

/// Rows of several statements as those of one.
class SameColumns final : public Receiver {
 public:
  explicit SameColumns(sql::RowSink& to) : to_{to} {}
  Result<void> columns(std::span<const sql::ColumnInfo> columns) override {
    return std::exchange(told_, true) ? Result<void>{} : to_.columns(columns);
  }
  Result<void> row(std::span<const sql::ValueView> values) override { return to_.row(values); }

 private:
  sql::RowSink& to_;
  bool told_ = false;
};

}  // namespace

Tag RoutineRunner::run_block(const Block& block, bool alone) {
  return host_.atomically(alone, [&]() -> Tag {
    const auto flow = BlockRun{*this, host_}.run(block);
    return flow ? Tag{"DO"} : std::unexpected(flow.error());
  });
}

SqlResult<RoutineRows> RoutineRunner::with_settings(const Routine& routine, const std::function<SqlResult<RoutineRows>()>& run) {
  std::vector<std::pair<std::string, std::string>> before;
  SqlResult<void> set;
  for (const auto& [name, value] : routine.settings) {
    const auto now = host_.settings().get(name);
    if (!now) continue;  // one that there is not
    before.emplace_back(name, *now);
    if (set = host_.settings().set(name, value, true); !set) break;
  }
  auto out = set ? run() : std::unexpected(set.error());
  for (const auto& [name, value] : std::views::reverse(before)) (void)host_.settings().set(name, value, true);
  return out;
}

std::string record_of(const std::vector<codec::Value>& values) { return record_text(texts_of(values)); }

SqlResult<RoutineRows> RoutineRunner::call_routine(const Routine& routine, std::vector<codec::Value> arguments) {
  if (routine.strict && std::ranges::any_of(arguments, [](const codec::Value& value) { return value.index() == 0; }))
    return RoutineRows{.columns = {}, .types = {}, .rows = std::vector<std::vector<codec::Value>>(routine.rows ? 0 : 1)};
  BlockRun run{*this, host_, &routine};
  const auto schema = host_.schema();
  for (const Routine::Column& column : routine.language == "sql" ? std::vector<Routine::Column>{} : routine.columns) {
    const sql::Table* const row = schema->find_table(sql::unquote(column.type));
    if (row == nullptr) run.define({sql::to_lower(column.name), column.type, {}}, {});
    else run.define_row(sql::to_lower(column.name), *row, {});
  }
  for (size_t i = 0; i < routine.arguments.size(); ++i) {
    const Routine::Column& argument = routine.arguments[i];
    if (!argument.name.empty() && !routine.numbered) run.define({sql::to_lower(argument.name), argument.type, {}}, arguments[i]);
    run.define({"$" + std::to_string(i + 1), argument.type, {}}, arguments[i]);
  }
  return run_routine(run, routine);
}

SqlResult<RoutineRows> RoutineRunner::run_routine(BlockRun& run, const Routine& routine) {
  const StackLevel level{stack_};
  if (auto fits = level.check(); !fits) return std::unexpected(fits.error());
  const auto body = [&] { return returned_by(run, routine); };
  const bool is_owners = host_.environment().role != sql::everybody && routine.definer;
  return with_settings(routine, [&] {
    if (!is_owners) return body();
    SqlResult<RoutineRows> rows;
    host_.needing_all_rows([&] { rows = body(); });
    return rows;
  });
}

SqlResult<RoutineRows> RoutineRunner::returned_by(BlockRun& run, const Routine& routine) {
  if (routine.language == "sql") {
    if (auto done = run.run_statements(routine.body); !done) return std::unexpected(done.error());
    return std::move(run.returned());
  }
  const auto block = decoded(routine.body, [&] { return block_of(routine.body); });
  if (!block) return std::unexpected(block.error());
  if (const auto flow = run.run(**block); !flow) return std::unexpected(flow.error());
  RoutineRows out = std::move(run.returned());
  if (routine.rows || !out.rows.empty()) return out;
  if (!routine.columns.empty()) return run.take_columns(out), out;
  if (routine.returns != "void") return refuse("2F005", "control reached end of function without RETURN");
  out.rows.push_back({std::string{}});
  return out;
}

SqlResult<RoutineRunner::Called> RoutineRunner::call_routines(const CallsCommand& command,
                                                              std::span<const sql::Parameter> parameters) {
  const StackLevel level{stack_};  // the DEFAULT of an argument may call its function
  if (auto fits = level.check(); !fits) return std::unexpected(fits.error());
  const auto schema = host_.schema();
  const auto calls = routine_calls(command.text, *schema, host_.search_path(*schema));
  if (!calls) return std::unexpected(calls.error());
  Called out{.statement = {}, .parameters = {parameters.begin(), parameters.end()}};
  out.parameters.resize(std::max(out.parameters.size(), parameters_in(command.text)));
  const auto text = without_calls(command.text, *calls, [&](const RoutineCall& call) -> SqlResult<std::string> {
    if (call.each_row) return arguments_text(call);
    std::vector<codec::Value> given;
    if (!call.arguments.empty()) {
      std::vector<codec::Value> values;
      for (const sql::Parameter& parameter : parameters) values.push_back(parameter.value);
      auto rows = BlockRun{*this, host_}.rows_of(
          "SELECT " + arguments_text(call) + (call.from.empty() ? "" : " FROM " + call.from + " LIMIT 2"), &values);
      if (!rows) return std::unexpected(rows.error());
      if (rows->rows.size() != 1)
        return refuse("0A000", "function " + call.routine.name + " runs statements, and takes columns of other than one row here",
                      "call it in a loop of PL/pgSQL");
      given = std::move(rows->rows.at(0));
    }
    const auto result = as_called(call, call_routine(call.routine, std::move(given)), host_.settings().zone());
    if (!result) return std::unexpected(result.error());
    const auto columns = columns_of(call, *schema);
    const bool rows = call.place == RoutineCall::Place::source || call.place == RoutineCall::Place::rows;
    out.parameters.push_back({.name = {}, .value = rows ? codec::Value{as_json(*result, columns.size())} : sole_value(*result)});
    return stands_for(call, columns, out.parameters.size());
  });
  if (!text) return std::unexpected(text.error());
  auto statement = host_.read(*text);
  if (!statement) return statement.error().position.reset(), std::unexpected(statement.error());
  out.statement = *std::move(statement);
  out.parameters.resize(std::min(out.parameters.size(), sql::parameter_names(sql::parse_statement(out.statement->sql())).size()));
  return out;
}

Tag RoutineRunner::run_calls(Statement& statement, const CallsCommand& command, std::span<const sql::Parameter> parameters,
                             Receiver& rows, bool alone) {
  return host_.atomically(
      alone,
      [&]() -> Tag {
        auto called = call_routines(command, parameters);
        if (!called) return std::unexpected(called.error());
        const auto schema = host_.schema();
        const auto calls = routine_calls(command.text, *schema, host_.search_path(*schema));
        if (command.procedure && calls && !calls->empty() && calls->front().routine.columns.empty()) return "CALL";
        if (calls && std::ranges::any_of(*calls, &RoutineCall::each_row)) {
          if (auto described = statement.shown ? SqlResult<void>{} : describe_calls(statement, command); !described)
            return std::unexpected(described.error());
          return call_each_row(statement, *calls, *called, rows);
        }
        rows.are_of(called->statement);
        auto tag = host_.run(*called->statement, called->parameters, rows);
        return tag && command.procedure ? Tag{"CALL"} : std::move(tag);
      },
      &rows);
}

/// The query has given what the functions take, in place of what they return.
Tag RoutineRunner::call_each_row(const Statement& statement, const std::vector<RoutineCall>& calls, const Called& called,
                                 Receiver& rows) {
  if (!statement.shown || !statement.shown->columns)
    return refuse("0A000", "functions that run for each row are not supported here");
  ReturnedRows given;
  auto tag = executor_.run_sql(*called.statement, called.parameters, given, false);
  if (!tag) return tag;
  const std::vector<sql::ColumnInfo>& columns = *statement.shown->columns;
  std::vector<const RoutineCall*> by_column(columns.size());
  for (size_t column = 0, next = 0; next < calls.size() && column < columns.size(); ++column) {
    while (next < calls.size() && !calls[next].each_row) ++next;
    if (next < calls.size() && columns[column].name == calls[next].name) by_column[column] = &calls[next++];
  }
  rows.are_of(statement.shown);
  if (auto told = rows.columns(columns); !told) return std::unexpected(sql::to_sql_error(told.error()));
  for (std::vector<codec::Value>& row : given.kept.rows) {
    std::vector<codec::Value> out;
    size_t at = 0;
    for (const RoutineCall* const call : by_column) {
      if (call == nullptr) {
        out.push_back(std::move(row.at(at++)));
        continue;
      }
      std::vector<codec::Value> arguments;
      for (size_t i = 0; i < call->arguments.size(); ++i) arguments.push_back(std::move(row.at(at++)));
      const auto result = as_called(*call, call_routine(call->routine, std::move(arguments)), host_.settings().zone());
      if (!result) return std::unexpected(result.error());
      out.push_back(sole_value(*result));
    }
    std::vector<codec::ValueView> views;
    for (const codec::Value& value : out) views.push_back(codec::to_view(value));
    if (auto told = rows.row(views); !told) return std::unexpected(sql::to_sql_error(told.error()));
  }
  return "SELECT " + std::to_string(given.kept.rows.size());
}

/// As it is once its functions have run, which nobody wants them to do only to tell what they return.
SqlResult<void> RoutineRunner::describe_calls(Statement& statement, const CallsCommand& command) {
  const auto schema = host_.schema();
  const auto calls = routine_calls(command.text, *schema, host_.search_path(*schema));
  if (!calls) return std::unexpected(calls.error());
  std::map<size_t, uint32_t> types;
  const auto text = without_calls(command.text, *calls, [&](const RoutineCall& call) -> SqlResult<std::string> {
    for (size_t i = 0; i < call.arguments.size(); ++i) {
      const Tokens tokens = scan(call.arguments[i]);
      const size_t number = tokens.size() == 2 && tokens[0].form == Form::numbered ? parameters_in(call.arguments[i]) : 0;
      if (number > 0) types[number] = declared_type(call.routine.arguments[i].type).oid;
    }
    return stands_for(call, columns_of(call, *schema), 0);
  });
  if (!text) return std::unexpected(text.error());
  auto shown = host_.read(*text);
  if (!shown) return std::unexpected(shown.error());
  if (auto described = host_.describe(**shown); !described) return described;
  std::vector<uint32_t> all = (*shown)->parameter_types;
  all.resize(parameters_in(command.text));
  for (const auto& [number, type] : types)
    if (all[number - 1] == oid::unknown) all[number - 1] = type;
  for (size_t i = 0; i < statement.parameter_types.size() && i < all.size(); ++i)
    if (statement.parameter_types[i] != oid::unknown) all[i] = statement.parameter_types[i];
  statement.parameter_types = std::move(all);
  if (command.procedure && !calls->empty() && calls->front().routine.columns.empty()) return {};
  statement.columns = (*shown)->columns;
  statement.shown = *std::move(shown);
  return {};
}

/// A new row has its number before a trigger sees it.
SqlResult<std::vector<Value>> RoutineRunner::numbered(const sql::Table& table, std::vector<Value> row) {
  const size_t key = table.rowid_alias == 0 ? row.size() : table.position(table.rowid_alias);
  if (key >= row.size() || row[key].index() != 0 || table.id >= temporary_ids) return row;
  ReturnedRows drawn;
  const auto done =
      host_.session().execute("SELECT " + nextval_text(sequence_name(table.name, table.columns[key].name)), {}, drawn);
  if (!done) return std::unexpected(done.error());
  row[key] = drawn.kept.rows.at(0).at(0);
  return row;
}

/// Runs its program. nullopt: that has returned no row.
SqlResult<std::optional<std::vector<Value>>> RoutineRunner::fire(const Firing& firing) {
  const auto schema = host_.schema();
  const auto found =
      std::ranges::find_if(schema->triggers, [&](const auto& one) { return sql::same_name(one.second.name, firing.trigger); });
  const auto command = found == schema->triggers.end() ? std::nullopt : trigger_command(found->second);
  const auto routine = command ? Routine::find(*schema, command->function, 0) : std::nullopt;
  const sql::Table* const table = found == schema->triggers.end() ? nullptr : schema->find_table(found->second.table);
  if (!routine || table == nullptr) return refuse("42883", "trigger " + firing.trigger + " has no function any more");
  for (const auto* const row : {&firing.old_row, &firing.new_row})
    if (!row->empty() && row->size() != table->columns.size())
      return refuse("55000", "trigger " + command->name + " was made when table " + table->name + " had other columns",
                    "make it anew");
  const std::string arguments = array_text({command->arguments.begin(), command->arguments.end()});
  const Place place = place_of(*schema, table->name);
  BlockRun run{*this, host_, &*routine};
  for (const auto& [name, value] : {std::pair<const char*, std::string>{"tg_op", operation_of(firing.trigger)},
                                    {"tg_name", command->name},
                                    {"tg_when", command->timing},
                                    {"tg_level", firing.each_row ? "ROW" : "STATEMENT"},
                                    {"tg_table_name", std::string{place.name}},
                                    {"tg_relname", std::string{place.name}},
                                    {"tg_table_schema", std::string{place.schema}}})
    run.define({name, "text", {}}, value);
  run.define({"tg_nargs", "int", {}}, static_cast<int64_t>(command->arguments.size()));
  run.define({"tg_argv", "text[]", {}}, arguments);
  run.define_row("old", *table, firing.old_row);  // of an INSERT all its columns are NULL
  const bool numbers = command->timing == "BEFORE" && operation_of(firing.trigger) == "INSERT";
  auto row = numbers ? numbered(*table, firing.new_row) : SqlResult<std::vector<Value>>{firing.new_row};
  if (!row) return std::unexpected(row.error());
  run.define_row("new", *table, *std::move(row));
  auto returned = run_routine(run, *routine);
  if (!returned) return std::unexpected(returned.error());
  if (returned->rows.empty() || returned->columns.size() != table->columns.size()) return std::nullopt;
  const auto is_null = [](const codec::Value& value) { return value.index() == 0; };
  if (std::ranges::all_of(returned->rows.front(), is_null)) return std::nullopt;  // NEW of a DELETE
  return std::move(returned->rows.front());
}

StatementTriggers RoutineRunner::triggers_around(std::string_view change) {
  StatementTriggers out;
  const sql::ParsedStatement s = sql::parse_statement(change);
  const auto schema = host_.schema();
  for (const auto& [id, trigger] : schema->triggers) {
    if (!sql::same_name(trigger.table, s.head.dml.table) || executor_.firings().passed.contains(trigger.name)) continue;
    const auto command = trigger_command(trigger);
    if (!command || command->each_row) continue;
    const std::string operation = operation_of(trigger.name);
    const auto event = std::ranges::find_if(
        command->events, [&](const std::string& one) { return sql::equal_nocase(one.substr(0, operation.size()), operation); });
    if (event != command->events.end() && concerns(s, *event, operation))
      (command->timing == "BEFORE" ? out.before : out.after).push_back(trigger.name);
  }
  // By name, and where a row may be inserted or updated, the INSERT is outside.
  const auto inserts_first = [](const std::string& name) { return std::pair{operation_of(name), name}; };
  const auto inserts_last = [](const std::string& name) { return std::pair{operation_of(name) == "INSERT", name}; };
  std::ranges::sort(out.before, {}, inserts_first);
  std::ranges::sort(out.after, {}, inserts_last);
  return out;
}

SqlResult<void> RoutineRunner::fire_all(const std::vector<std::string>& triggers) {
  for (const std::string& trigger : triggers) {
    host_.session().note_effect();
    auto fired = fire({.trigger = trigger, .each_row = false});
    if (!fired) return fired.error().position.reset(), std::unexpected(fired.error());
  }
  return {};
}

SqlResult<void> RoutineRunner::run_fired(const Statement& statement, std::span<const sql::Parameter> parameters, Receiver& rows,
                                         sql::StatementResult& result, const StatementTriggers& around) {
  SameColumns sink{rows};
  const std::string behind = behind_rows(statement.sql());
  for (const Firing& firing : executor_.firings().take()) {
    auto returned = fire(firing);
    if (!returned) return returned.error().position.reset(), std::unexpected(returned.error());
    const auto schema = host_.schema();
    const auto found =
        std::ranges::find_if(schema->triggers, [&](const auto& one) { return sql::same_name(one.second.name, firing.trigger); });
    const auto command = found == schema->triggers.end() ? std::nullopt : trigger_command(found->second);
    const sql::Table* const table = found == schema->triggers.end() ? nullptr : schema->find_table(found->second.table);
    if (!firing.each_row || !command || command->timing != "BEFORE" || table == nullptr || !*returned) continue;
    const std::string operation = operation_of(firing.trigger);
    const bool own = sql::same_name(sql::parse_statement(statement.sql()).head.dml.table, table->name);
    const auto change = Statement::of_sql(change_text(operation, *table, firing, **returned, own ? behind : ""));
    const size_t taken = sql::parameter_names(sql::parse_statement(change->sql())).size();
    const Firings::Pass pass{executor_.firings(), around};
    const bool first = executor_.firings().passed.insert(firing.trigger).second;
    auto done = executor_.execute_sql(*change, parameters.first(std::min(taken, parameters.size())), sink);
    if (first) executor_.firings().passed.erase(firing.trigger);
    if (!done) return std::unexpected(done.error());
    if (own) result.changes += done->changes, result.rows += done->rows;
  }
  return {};
}

}  // namespace ddb::pg
