#include "pg/protocol/extended_query.hpp"

#include <fmt/format.h>

#include "pg/protocol/binary_records.hpp"
#include "pg/query/tree/type_rules.hpp"
#include "pg/type/datetime.hpp"
#include "pg/type/values.hpp"
#include "pg/type/written_time.hpp"
#include "sql/parse/head.hpp"

namespace ddb::pg {

namespace {

/// The cursor whose rows the statement returns; nullptr: it is no FETCH, or there is no such cursor.
const Portal* fetched_cursor(Portals& portals, const Statement& statement) {
  const auto* const fetch = std::get_if<FetchCommand>(&statement.command);
  return fetch == nullptr || fetch->move ? nullptr : portals.find(fetch->cursor).value_or(nullptr);
}

std::vector<Field> fields_of_cursor(const Portal& cursor, const Formats& formats) {
  if (!cursor.started && cursor.statement->columns) return fields_of(*cursor.statement, *cursor.statement->columns, formats, {});
  std::vector<Field> fields = cursor.fields();
  set_formats(fields, formats);
  return fields;
}

bool is_known(uint32_t type) { return type == oid::unknown || queries::is_made(type) || type_of(type).oid == type; }

bool is_ragged_array(std::string_view text, uint32_t type) { return text.starts_with("{{") && !check_braces(text, type); }

bool names_moment(std::string_view text, uint32_t type) {
  return is_time(type) && type != oid::interval && !text.empty() && !sql::is_digit(text.front()) && is_named_moment(text);
}

/// 'now' is the time of the Bind.
SqlResult<codec::Value> take_named_moment(std::string_view text, uint32_t type, const SessionState& state) {
  const int64_t now = state.surroundings.unix_microseconds() - unix_microseconds_at_2000;
  const auto moment = stored_time(text, type, state.settings.zone(), now);
  return moment ? take_value(*moment, type, Format::text, state.settings.zone()) : std::unexpected(moment.error());
}

}  // namespace

SqlResult<std::vector<sql::Parameter>> parameters_of(const Bind& message, const Statement& statement, const SessionState& state) {
  const auto& types = statement.parameter_types;
  std::vector<sql::Parameter> parameters(message.values.size());
  for (size_t i = 0; i < message.values.size(); ++i) {
    if (!message.values[i]) continue;
    const auto& formats = message.parameter_formats;
    const Format format = formats.empty() ? Format::text : formats.size() == 1 ? formats[0] : formats[i];
    const bool exact = types[i] == oid::numeric && (!statement.is_sql() || statement.written.parameters.contains(i + 1));
    const bool is_oid = format == Format::binary && (queries::is_object_number(types[i]) || types[i] == regproc);
    auto value = format == Format::text && names_moment(*message.values[i], types[i])
                     ? take_named_moment(*message.values[i], types[i], state)
                 : exact ? take_digits(*message.values[i], format)
                 : format == Format::binary && has_records(types[i])
                     ? take_records(*message.values[i], types[i], *state.environment.whole_schema())
                     : take_value(*message.values[i], is_oid ? oid::oid : types[i], format, state.settings.zone());
    if (value && format == Format::text && is_ragged_array(*message.values[i], types[i]) &&
        !state.settings.strictness().allows(sql::Leniency::ragged_array))
      value = std::unexpected(check_braces(*message.values[i], types[i]).error());
    if (!value && format == Format::binary && value.error().sqlstate == "22021" && !is_known(types[i]))
      value = refuse("0A000", fmt::format("the binary format of the type with the OID {} is not supported", types[i]));
    if (!value) {
      value.error().error.hint = fmt::format("it is the value of ${}", i + 1);
      return std::unexpected(value.error());
    }
    parameters[i].value = *std::move(value);
  }
  return parameters;
}

SqlResult<void> ExtendedQuery::parse(const Parse& message) {
  if (auto valid = check_utf8(message.sql); !valid) return valid;
  auto kept = message.statement.empty() ? shared_.prepare_unnamed(message.types, message.sql)
                                        : planner_.prepare(message.statement, message.types, message.sql);
  if (!kept) return kept;
  put_plain(output_.bytes(), '1');
  return {};
}

SqlResult<void> ExtendedQuery::bind(Bind& message) {
  auto found = planner_.statement_to_run(message.statement);
  if (!found) return std::unexpected(found.error());
  const Statement& statement = **found;
  if (!message.portal.empty() && portals_.contains(message.portal)) {
    return refuse("42P03", "cursor \"" + message.portal + "\" already exists");
  }
  const auto& types = statement.parameter_types;
  if (!statement.takes(message.values.size())) {
    return refuse("08P01", fmt::format("bind message supplies {} parameters, but prepared statement \"{}\" requires {}",
                                       message.values.size(), message.statement, types.size()));
  }
  if (auto runs = planner_.may_run(statement); !runs) return runs;
  const size_t formats = message.result_formats.size(), columns = statement.columns ? statement.columns->size() : 0;
  if (formats > 1 && columns > 0 && formats != columns)
    return refuse("08P01", fmt::format("bind message has {} result formats but query has {} columns", formats, columns));
  auto parameters = parameters_of(message, statement, state_);
  if (!parameters) return std::unexpected(std::move(parameters.error()));
  portals_.put(message.portal, *std::move(found), *std::move(parameters), std::move(message.result_formats));
  put_plain(output_.bytes(), '2');
  return {};
}

/// Without rows, types are those that the statement's text tells. A portal's wait for its first row, if Execute comes next.
SqlResult<void> ExtendedQuery::describe(const Describe& message, const Message* next) {
  if (message.target == Target::portal) {
    auto portal = portals_.find(message.name);
    if (!portal) return std::unexpected(portal.error());
    Statement& statement = prepared_.meant(*(*portal)->statement);
    const Portal* const cursor = fetched_cursor(portals_, statement);
    if (cursor == nullptr && (!statement.columns || statement.columns->empty()))
      return put_plain(output_.bytes(), 'n'), SqlResult<void>{};
    (*portal)->describe = true;
    const auto* execute_next = next == nullptr ? nullptr : std::get_if<Execute>(next);
    if (execute_next != nullptr && execute_next->portal == message.name && !(*portal)->started) return {};
    (*portal)->describe = false;
    if (cursor != nullptr) tell_fields(*cursor->statement, fields_of_cursor(*cursor, (*portal)->formats));
    else if ((*portal)->started) tell_fields(statement, (*portal)->fields());
    else tell_fields(statement, fields_of(statement, *statement.columns, (*portal)->formats, {}));
    return {};
  }
  const auto prepared = prepared_.find(message.name);
  if (!prepared) return std::unexpected(prepared.error());
  std::vector<uint32_t> types = (**prepared)->parameter_types;
  for (uint32_t& type : types) type = type == oid::unknown ? oid::text : type;
  put_parameter_description(output_.bytes(), types);
  Statement& statement = prepared_.meant(***prepared);
  if (const Portal* const cursor = fetched_cursor(portals_, statement))
    tell_fields(*cursor->statement, fields_of_cursor(*cursor, {}));
  else if (!statement.columns || statement.columns->empty()) put_plain(output_.bytes(), 'n');
  else tell_fields(statement, fields_of(statement, *statement.columns, {}, {}));
  return {};
}

/// The statement keeps these types from now on.
void ExtendedQuery::tell_fields(Statement& statement, const std::vector<Field>& fields) {
  statement.types.clear();
  for (const Field& field : fields) statement.types.push_back(field.type);
  output_.tell_columns(fields);
}

SqlResult<void> ExtendedQuery::close(const Close& message) {
  if (message.target == Target::portal) portals_.erase(message.name);
  else prepared_.erase(message.name);
  put_plain(output_.bytes(), '3');
  return {};
}

SqlResult<void> ExtendedQuery::execute(const Execute& message, bool alone) {
  auto found = portals_.find(message.portal);
  if (!found) return std::unexpected(found.error());
  Portal& portal = **found;
  const std::shared_ptr<Statement> statement = portal.statement;  // which may close itself
  const uint64_t rows_max = message.rows_max == 0 ? UINT64_MAX : message.rows_max;
  if (!portal.started && statement->text.empty()) return put_plain(output_.bytes(), 'I'), SqlResult<void>{};
  if (auto may = planner_.may_run(*statement); !may) return may;
  const auto* const copy = std::get_if<CopyCommand>(&statement->command);
  if (portal.started || portal.cursor || copy != nullptr) {  // for the others, Runner::run() does this
    if (auto held = portals_.hold_before(*statement); !held) return held;
  }
  if (portal.started) return continue_portal(portal, rows_max);
  if (copy != nullptr && copy->from) return copy_.begin(*statement, *copy, false);
  portal.started = true;
  const std::vector<sql::Parameter> parameters = std::move(portal.parameters);
  if (rows_max == UINT64_MAX) {  // it cannot be suspended
    PortalRows all{state_, connection_, output_, portal, rows_max};
    const auto tag = portals_.while_running(portal, [&] { return runner_.run(*statement, parameters, all, alone); });
    if (!tag) return std::unexpected(tag.error());
    return put_command_complete(output_.bytes(), *tag), SqlResult<void>{};
  }
  const auto rows = std::make_shared<PortalRows>(state_, connection_, output_, portal, rows_max);
  auto tag = portals_.while_running(portal, [&] { return runner_.run(*statement, parameters, *rows, alone); });
  if (!tag) return std::unexpected(tag.error());
  const bool suspended = portals_.contains(message.portal) && (rows->waits() || !portal.held.empty());
  if (suspended) portal.later = rows;
  if (!suspended) return put_command_complete(output_.bytes(), *tag), SqlResult<void>{};
  if (!sql::begins_with_word(*tag, "SELECT")) portal.tag = *tag;
  put_plain(output_.bytes(), 's');
  return {};
}

SqlResult<void> ExtendedQuery::continue_portal(Portal& portal, uint64_t rows_max) {
  const auto held = portals_.send_held(portal, rows_max);
  if (!held) return std::unexpected(held.error());
  uint64_t sent = *held;
  if (portal.later && sent < rows_max) {
    const auto more = runner_.timed([&] { return portal.later->go_on(rows_max - sent); });
    if (!more) return std::unexpected(more.error());
    sent += *more;
  }
  if (!portal.held.empty() || (portal.later && portal.later->waits())) put_plain(output_.bytes(), 's');
  else put_command_complete(output_.bytes(), portal.tag.empty() ? fmt::format("SELECT {}", sent) : portal.tag);
  return {};
}

}  // namespace ddb::pg
