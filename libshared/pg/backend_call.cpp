// Functions and procedures that run: for the statement that calls them, and before it.
#include <algorithm>
#include <charconv>

#include "pg/block_run.hpp"
#include "pg/parse/scan.hpp"
#include "pg/type/array.hpp"
#include "pg/type/definitions.hpp"
#include "pg/type/record.hpp"
#include "pg/type/values.hpp"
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

}  // namespace

std::string record_of(const std::vector<codec::Value>& values) { return record_text(texts_of(values)); }

SqlResult<RoutineRows> Backend::call_routine(const Routine& routine, std::vector<codec::Value> arguments) {
  if (routine.strict && std::ranges::any_of(arguments, [](const codec::Value& value) { return value.index() == 0; }))
    return RoutineRows{.columns = {}, .types = {}, .rows = std::vector<std::vector<codec::Value>>(routine.rows ? 0 : 1)};
  BlockRun run{*this, &routine};
  const auto schema = with_temporaries();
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

SqlResult<RoutineRows> Backend::run_routine(BlockRun& run, const Routine& routine) {
  const StackLevel level{stack_};
  if (auto fits = level.check(); !fits) return std::unexpected(fits.error());
  const auto body = [&] { return returned_by(run, routine); };
  const bool is_owners = environment_.role != sql::everybody && routine.definer;
  return with_settings(routine, [&] { return is_owners ? policies_.needing_all_rows(body) : body(); });
}

SqlResult<RoutineRows> Backend::returned_by(BlockRun& run, const Routine& routine) {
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

SqlResult<Backend::Called> Backend::call_routines(const CallsCommand& command, std::span<const sql::Parameter> parameters) {
  const StackLevel level{stack_};  // the DEFAULT of an argument may call its function
  if (auto fits = level.check(); !fits) return std::unexpected(fits.error());
  const auto schema = with_temporaries();
  const auto calls = routine_calls(command.text, *schema, search_path(*schema));
  if (!calls) return std::unexpected(calls.error());
  Called out{.statement = {}, .parameters = {parameters.begin(), parameters.end()}};
  out.parameters.resize(std::max(out.parameters.size(), parameters_in(command.text)));
  const auto text = without_calls(command.text, *calls, [&](const RoutineCall& call) -> SqlResult<std::string> {
    if (call.each_row) return arguments_text(call);
    std::vector<codec::Value> given;
    if (!call.arguments.empty()) {
      std::vector<codec::Value> values;
      for (const sql::Parameter& parameter : parameters) values.push_back(parameter.value);
      auto rows = BlockRun{*this}.rows_of(
          "SELECT " + arguments_text(call) + (call.from.empty() ? "" : " FROM " + call.from + " LIMIT 2"), &values);
      if (!rows) return std::unexpected(rows.error());
      if (rows->rows.size() != 1)
        return refuse("0A000", "function " + call.routine.name + " runs statements, and takes columns of other than one row here",
                      "call it in a loop of PL/pgSQL");
      given = std::move(rows->rows.at(0));
    }
    const auto result = as_called(call, call_routine(call.routine, std::move(given)), settings_.zone());
    if (!result) return std::unexpected(result.error());
    const auto columns = columns_of(call, *schema);
    const bool rows = call.place == RoutineCall::Place::source || call.place == RoutineCall::Place::rows;
    out.parameters.push_back({.name = {}, .value = rows ? codec::Value{as_json(*result, columns.size())} : sole_value(*result)});
    return stands_for(call, columns, out.parameters.size());
  });
  if (!text) return std::unexpected(text.error());
  auto statement = make_statement(*text);
  if (!statement) return statement.error().position.reset(), std::unexpected(statement.error());
  out.statement = *std::move(statement);
  out.parameters.resize(std::min(out.parameters.size(), sql::parameter_names(sql::parse_statement(out.statement->sql())).size()));
  return out;
}

Backend::Tag Backend::run_calls(Statement& statement, const CallsCommand& command, std::span<const sql::Parameter> parameters,
                                Rows& rows, bool alone) {
  return in_transaction(
      alone,
      [&]() -> Tag {
        auto called = call_routines(command, parameters);
        if (!called) return std::unexpected(called.error());
        const auto schema = with_temporaries();
        const auto calls = routine_calls(command.text, *schema, search_path(*schema));
        if (command.procedure && calls && !calls->empty() && calls->front().routine.columns.empty()) return "CALL";
        if (calls && std::ranges::any_of(*calls, &RoutineCall::each_row)) {
          if (auto described = statement.shown ? SqlResult<void>{} : describe_calls(statement, command); !described)
            return std::unexpected(described.error());
          return call_each_row(statement, *calls, *called, rows);
        }
        rows.are_of(called->statement);
        auto tag = perform(*called->statement, called->parameters, rows, false);
        return tag && command.procedure ? Tag{"CALL"} : std::move(tag);
      },
      &rows);
}

/// The query has given what the functions take, in place of what they return.
Backend::Tag Backend::call_each_row(const Statement& statement, const std::vector<RoutineCall>& calls, const Called& called,
                                    Rows& rows) {
  if (!statement.shown || !statement.shown->columns)
    return refuse("0A000", "functions that run for each row are not supported here");
  ReturnedRows given;
  auto tag = run_sql(*called.statement, called.parameters, given, false);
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
      const auto result = as_called(*call, call_routine(call->routine, std::move(arguments)), settings_.zone());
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
SqlResult<void> Backend::describe_calls(Statement& statement, const CallsCommand& command) {
  const auto schema = with_temporaries();
  const auto calls = routine_calls(command.text, *schema, search_path(*schema));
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
  auto shown = make_statement(*text);
  if (!shown) return std::unexpected(shown.error());
  if (auto described = describe_statement(**shown); !described) return described;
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

}  // namespace ddb::pg
