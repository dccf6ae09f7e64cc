// Parse, Bind, Describe, Execute, Close and Sync.
#include <fmt/format.h>

#include <memory>

#include "pg/backend_inside.hpp"
#include "pg/parse/scan.hpp"
#include "pg/type/values.hpp"

namespace ddb::pg {

SqlResult<Statement*> Backend::find_statement(const std::string& name) {
  const auto found = statements_.find(name);
  if (found != statements_.end()) return found->second.get();
  return refuse("26000", name.empty() ? "unnamed prepared statement does not exist" : "prepared statement \"" + name + "\" does not exist");
}

SqlResult<Backend::Portal*> Backend::find_portal(const std::string& name) {
  const auto found = portals_.find(name);
  if (found != portals_.end()) return &found->second;
  return refuse("34000", "portal \"" + name + "\" does not exist");
}

SqlResult<std::shared_ptr<Statement>> Backend::planned(std::string_view text, std::vector<uint32_t> types) {
  const auto present = session_ ? session_->present_schema() : surroundings_.schema();
  auto made = make_statement(text, types);
  if (!made) return made;
  Statement& statement = **made;
  statement.origin = {.schema = present, .path = {}, .types = types};
  if (search_path(*present)) statement.origin.path = settings_.get("search_path");
  statement.parameter_types = std::move(types);
  if (auto runs = ready_to_run(statement); !runs) return std::unexpected(runs.error());
  if (auto described = describe_statement(statement); !described) return std::unexpected(described.error());
  return made;
}

/// Its SQL has the types of columns in it, the bodies of functions, and the conditions of views.
SqlResult<std::shared_ptr<Statement>> Backend::statement_to_run(const std::string& name) {
  const auto found = statements_.find(name);
  if (found == statements_.end()) return std::unexpected(find_statement(name).error());
  const std::shared_ptr<Statement> kept = found->second;
  const Statement::Origin& origin = kept->origin;
  if (failed_ || !session_ || kept->kind < sql::StatementKind::select || kept->kind > sql::StatementKind::erase) return kept;
  if (origin.schema.lock() == session_->present_schema() && (!origin.path || origin.path == settings_.get("search_path"))) return kept;
  auto again = planned(kept->text, origin.types);
  // The client goes on sending and expecting the types that it was told.
  if (again && (*again)->parameter_types != kept->parameter_types) again = planned(kept->text, kept->parameter_types);
  if (!again) return again;
  (*again)->columns = kept->columns, (*again)->types = kept->types;
  return statements_[name] = *std::move(again);
}

SqlResult<void> Backend::keep(const std::string& name, std::vector<uint32_t> types, std::string_view sql) {
  const auto parts = split(sql);
  if (parts.size() > 1) return refuse("42601", "cannot insert multiple commands into a prepared statement");
  auto statement = planned(parts.empty() ? std::string_view{} : parts.front(), std::move(types));
  if (!statement) return std::unexpected(statement.error());
  if (statements_bytes_ + sql.size() > statements_bytes_max) {
    return refuse("53000", "the prepared statements of this connection take more than 64 MB", "close some");
  }
  auto& slot = statements_[name];
  if (slot) statements_bytes_ -= slot->text.size();
  slot = *std::move(statement);
  statements_bytes_ += slot->text.size();
  return {};
}

SqlResult<void> Backend::parse(const Parse& message) {
  if (!message.statement.empty() && statements_.contains(message.statement)) {
    return refuse("42P05", "prepared statement \"" + message.statement + "\" already exists");
  }
  if (auto valid = check_utf8(message.sql); !valid) return valid;
  if (auto kept = keep(message.statement, message.types, message.sql); !kept) return kept;
  put_plain(out_, '1');
  return {};
}

SqlResult<void> Backend::bind(Bind& message) {
  auto found = statement_to_run(message.statement);
  if (!found) return std::unexpected(found.error());
  const Statement& statement = **found;
  if (!message.portal.empty() && portals_.contains(message.portal)) {
    return refuse("42P03", "cursor \"" + message.portal + "\" already exists");
  }
  const auto& types = statement.parameter_types;
  if (message.values.size() != types.size()) {
    return refuse("08P01", fmt::format("bind message supplies {} parameters, but prepared statement \"{}\" requires {}", message.values.size(),
                                       message.statement, types.size()));
  }
  if (auto runs = ready_to_run(statement); !runs) return runs;
  Portal portal{.statement = *std::move(found), .formats = std::move(message.result_formats)};
  portal.parameters.resize(message.values.size());
  for (size_t i = 0; i < message.values.size(); ++i) {
    if (!message.values[i]) continue;
    const auto& formats = message.parameter_formats;
    const Format format = formats.empty() ? Format::text : formats.size() == 1 ? formats[0] : formats[i];
    const bool exact = types[i] == oid::numeric && statement.written.parameters.contains(i + 1);
    auto value = exact ? take_digits(*message.values[i], format) : take_value(*message.values[i], types[i], format, settings_.zone());
    if (!value) {
      value.error().error.hint = fmt::format("it is the value of ${}", i + 1);
      return std::unexpected(value.error());
    }
    portal.parameters[i].value = *std::move(value);
  }
  portals_.insert_or_assign(message.portal, std::move(portal));
  put_plain(out_, '2');
  return {};
}

/// Without rows, types are those that the statement's text tells. A portal's wait for its first row, if Execute comes next.
SqlResult<void> Backend::describe(const Describe& message) {
  if (message.target == Target::portal) {
    auto portal = find_portal(message.name);
    if (!portal) return std::unexpected(portal.error());
    Statement& statement = meant(*(*portal)->statement);
    if (!statement.columns || statement.columns->empty()) {
      if (std::holds_alternative<ShowCommand>(statement.command) || std::holds_alternative<FetchCommand>(statement.command)) {
        (*portal)->describe = true;
        return {};
      }
      put_plain(out_, 'n');
      return {};
    }
    (*portal)->describe = true;
    const Message* next = reader_.peek();
    const auto* execute_next = next == nullptr ? nullptr : std::get_if<Execute>(next);
    if (execute_next != nullptr && execute_next->portal == message.name && !(*portal)->started) return {};
    (*portal)->describe = false;
    auto fields = (*portal)->started ? (*portal)->fields : fields_of(statement, *statement.columns, (*portal)->formats, {});
    statement.types.clear();
    for (const Field& field : fields) statement.types.push_back(field.type);
    tell_columns(fields);
    return {};
  }
  auto statement = find_statement(message.name);
  if (!statement) return std::unexpected(statement.error());
  std::vector<uint32_t> types = (*statement)->parameter_types;
  *statement = &meant(**statement);
  for (uint32_t& type : types) type = type == oid::unknown ? oid::text : type;
  put_parameter_description(out_, types);
  if (!(*statement)->columns || (*statement)->columns->empty()) {
    put_plain(out_, 'n');
    return {};
  }
  const auto fields = fields_of(**statement, *(*statement)->columns, {}, {});
  (*statement)->types.clear();
  for (const Field& field : fields) (*statement)->types.push_back(field.type);
  tell_columns(fields);
  return {};
}

SqlResult<void> Backend::close(const Close& message) {
  if (message.target == Target::portal) {
    portals_.erase(message.name);
  } else if (const auto found = statements_.find(message.name); found != statements_.end()) {
    statements_bytes_ -= found->second->text.size();
    statements_.erase(found);
  }
  put_plain(out_, '3');
  return {};
}

SqlResult<void> Backend::execute(const Execute& message, bool alone) {
  auto found = find_portal(message.portal);
  if (!found) return std::unexpected(found.error());
  Portal& portal = **found;
  const std::shared_ptr<Statement> statement = portal.statement;  // which may close itself
  const uint64_t rows_max = message.rows_max == 0 ? UINT64_MAX : message.rows_max;
  if (portal.started) {
    if (auto runs = ready_to_run(*statement); !runs) return runs;
    return continue_portal(portal, rows_max);
  }
  if (statement->text.empty()) {
    put_plain(out_, 'I');
    return {};
  }
  if (auto runs = ready_to_run(*statement); !runs) return runs;
  if (const auto* copy = std::get_if<CopyCommand>(&statement->command); copy != nullptr && copy->from) return begin_copy_in(*statement, *copy);
  portal.started = true;
  const std::vector<sql::Parameter> parameters = std::move(portal.parameters);
  if (rows_max == UINT64_MAX) {  // it cannot be suspended
    Rows all{*this, portal, rows_max};
    const auto tag = run(*statement, parameters, all, alone);
    if (!tag) return std::unexpected(tag.error());
    return put_command_complete(out_, *tag), SqlResult<void>{};
  }
  const auto rows = std::make_shared<Rows>(*this, portal, rows_max);
  auto tag = run(*statement, parameters, *rows, alone);
  if (!tag) return std::unexpected(tag.error());
  const bool suspended = portals_.contains(message.portal) && (rows->waits() || !portal.held.empty());
  if (suspended) portal.later = rows;
  if (!suspended) return put_command_complete(out_, *tag), SqlResult<void>{};
  if (!tag->starts_with("SELECT")) portals_.at(message.portal).tag = *tag;
  put_plain(out_, 's');
  return {};
}

SqlResult<void> Backend::continue_portal(Portal& portal, uint64_t rows_max) {
  uint64_t sent = 0;
  for (; sent < rows_max && !portal.held.empty(); ++sent) {
    const auto row = portal.held.pop();
    if (!row) return std::unexpected(SqlError{row.error(), "58030", {}});
    out_ += *row;
    if (out_.size() >= output_batch_bytes && !flush()) return {};
  }
  if (portal.later && sent < rows_max) {
    const int64_t time = settings_.parsed().statement_timeout;
    if (time > 0) surroundings_.alarm(time);
    running_ = true;
    const auto more = portal.later->go_on(rows_max - sent);
    running_ = late_ = false;
    if (time > 0) surroundings_.alarm(0);
    if (!more) return std::unexpected(more.error());
    sent += *more;
  }
  if (!portal.held.empty() || (portal.later && portal.later->waits())) put_plain(out_, 's');
  else put_command_complete(out_, portal.tag.empty() ? fmt::format("SELECT {}", sent) : portal.tag);
  return {};
}

void Backend::sync() {
  if (!block_) drop_portals();  // nobody will ask for the rows that they have yet to compute
  if (std::exchange(skipping_, false) == false) {
    if (auto ended = end_implicit(); !ended) fail(ended.error());
  }
  if (!block_) drop_portals();
  ready();
}

}  // namespace ddb::pg
