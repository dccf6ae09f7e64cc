#include "hrana/stream.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cstdlib>
#include <set>
#include <utility>

#include "base/assert.hpp"
#include "base/crash_context.hpp"
#include "sql/execute/prefetcher.hpp"
#include "sql/parse/head.hpp"
#include "sql/parse/sql_error.hpp"
#include "sql/parse/statement.hpp"
#include "sql/rewrite/rewriter.hpp"

namespace ddb::hrana {

namespace {

std::unexpected<sql::SqlError> misuse(std::string message, std::string hint = {}) {
  return std::unexpected(sql::to_sql_error({Code::usage, std::move(message), std::move(hint), {}}));
}

std::unexpected<sql::SqlError> too_long() { return std::unexpected(sql::to_sql_error(response_too_long())); }

/// Gives each name without a prefix the one that it has in the text.
void complete_names(std::string_view text, std::vector<sql::Parameter>& arguments) {
  if (arguments.empty() || arguments.back().name.empty()) return;
  std::set<std::string_view> used;
  for (const sql::ParameterUse& use : sql::parameter_uses(sql::parse_statement(text))) used.insert(use.text);
  std::vector<sql::Parameter> completed;
  for (sql::Parameter& argument : arguments) {
    const size_t before = completed.size();
    for (const char prefix : std::string_view{argument.name.empty() ? "" : ":@$"})
      if (used.contains(prefix + argument.name)) completed.push_back({prefix + argument.name, argument.value});
    if (completed.size() == before) completed.push_back(std::move(argument));
  }
  arguments = std::move(completed);
}

/// As in sqlite3_bind_parameter_name(), the name of ?2 is "?2".
void name_numbered_parameters(std::string_view text, std::vector<std::string>& names) {
  for (const auto& [offset, name, number] : sql::parameter_uses(sql::parse_statement(text)))
    if (name != "?" && number > 0 && number <= names.size() && names[number - 1].empty()) names[number - 1] = name;
}

/// As sqlite3_stmt_readonly(), but a PRAGMA that sets something counts as a change.
bool is_readonly(std::string_view text) {
  using enum sql::StatementKind;
  const sql::ParsedStatement statement = sql::parse_statement(text);
  switch (statement.head.kind) {
    case insert:
    case update:
    case erase:
    case create:
    case drop:
    case alter:
    case analyze:
    case other: return false;
    case pragma: return !statement.symbol(2, "=") && !statement.symbol(4, "=");
    case begin: return !statement.is(1, "IMMEDIATE") && !statement.is(1, "EXCLUSIVE");
    default: return true;
  }
}

struct NoRows final : sql::RowSink {
  Result<void> columns(std::span<const sql::ColumnInfo> /*columns*/) override { return {}; }
  Result<void> row(std::span<const sql::ValueView> /*values*/) override { return {}; }
};

}  // namespace

void Stream::run_pipeline(std::vector<Request> requests, Instant arrived, std::string& body) {
  arrived_ = arrived;
  body += '[';
  for (Request& request : requests) {
    if (body.back() != '[') body += ',';
    const size_t start = body.size();
    body.append(R"({"type":"ok","response":{"type":")").append(name_of(request.kind)) += '"';
    const auto done = run(request, body);
    if (done) body += "}}";
    else body.erase(start).append(R"({"type":"error","error":)").append(error_json(done.error())) += '}';
  }
  body += ']';
}

sql::SqlResult<void> Stream::run(Request& request, std::string& body) {
  if (closed_) return misuse("the stream is closed");
  if (body.size() > response_bytes_max && request.kind != Request::Kind::close) return too_long();
  SqlSource& source = request.statement.sql;
  switch (request.kind) {
    case Request::Kind::execute: return append_result(request.statement, body += R"(,"result":)");
    case Request::Kind::batch: return run_batch(request.batch, body);
    case Request::Kind::sequence: return run_sequence(source);
    case Request::Kind::describe: return describe(source, body);
    case Request::Kind::store_sql: DDB_ASSERT(source.id && source.text); return store(*source.id, *std::move(source.text));
    case Request::Kind::close_sql:
      DDB_ASSERT(source.id);
      forget(*source.id);
      break;
    case Request::Kind::get_autocommit: body += fmt::format(R"(,"is_autocommit":{})", !connection_.in_transaction()); break;
    case Request::Kind::close: closed_ = true; break;
  }
  return {};
}

sql::SqlResult<void> Stream::run_batch(Batch& batch, std::string& body) {
  std::vector<Outcome> outcomes;
  std::string errors;
  const auto upcoming = [&](size_t place) {
    Statement& statement = batch[place].statement;
    const std::string_view text = text_of(statement.sql).value_or("");
    complete_names(text, statement.arguments);
    return sql::Upcoming{text, statement.arguments};
  };
  body += R"(,"result":{"step_results":[)";
  for (Step& step : batch) {
    if (!outcomes.empty()) body += ',', errors += ',';
    const bool runs = holds(step.condition, outcomes);
    sql::SqlResult<void> done;
    if (sql::Prefetcher* const prefetcher = runs && batch.size() > 1 ? connection_.prefetcher() : nullptr)
      prefetcher->announce_among(this, outcomes.size(), batch.size(), upcoming);
    if (runs) done = body.size() + errors.size() > response_bytes_max ? too_long() : append_result(step.statement, body);
    if (!runs || !done) body += "null";
    errors += done ? "null" : error_json(done.error());
    outcomes.push_back(!runs ? Outcome::skipped : done ? Outcome::ok : Outcome::error);
  }
  if (sql::Prefetcher* const prefetcher = connection_.prefetcher()) prefetcher->end(this);
  body.append(R"(],"step_errors":[)").append(errors) += "]}";
  return {};
}

void Stream::run_cursor(Batch batch, Instant arrived, CursorWriter& entries) {
  arrived_ = arrived;
  std::vector<Outcome> outcomes;
  for (Step& step : batch) {
    if (!holds(step.condition, outcomes)) {
      outcomes.push_back(Outcome::skipped);
      continue;
    }
    entries.begin_step(outcomes.size(), step.statement.wants_rows);
    const auto completion = execute(step.statement, entries);
    if (!entries.end_step(completion)) return;
    outcomes.push_back(completion ? Outcome::ok : Outcome::error);
  }
}

bool Stream::holds(const Condition& condition, const std::vector<Outcome>& outcomes) const {
  const auto is_true = [&](const Condition& operand) { return holds(operand, outcomes); };
  switch (condition.kind) {
    case Condition::Kind::ok: return outcomes.at(condition.step) == Outcome::ok;
    case Condition::Kind::error: return outcomes.at(condition.step) == Outcome::error;
    case Condition::Kind::negation: return std::ranges::none_of(condition.operands, is_true);
    case Condition::Kind::conjunction: return std::ranges::all_of(condition.operands, is_true);
    case Condition::Kind::disjunction: return std::ranges::any_of(condition.operands, is_true);
    case Condition::Kind::is_autocommit: break;
  }
  return !connection_.in_transaction();
}

sql::SqlResult<void> Stream::append_result(Statement& statement, std::string& body) {
  ResultWriter result{body, text_of(statement.sql).value_or(""), statement.wants_rows};
  const auto completion = execute(statement, result);
  if (!completion) return result.discard(), std::unexpected(completion.error());
  result.finish(*completion);
  return {};
}

sql::SqlResult<Completion> Stream::execute(Statement& statement, sql::RowSink& rows) {
  const auto text = text_of(statement.sql);
  if (!text) return std::unexpected(text.error());
  complete_names(*text, statement.arguments);
  const uint64_t examined = connection_.rows_examined();
  const Instant began = arrived_;
  auto result = connection_.execute(*text, statement.arguments, rows, began);
  arrived_ = net::Loop::now();
  if (!result) return std::unexpected(result.error());
  return Completion{*std::move(result), connection_.rows_examined() - examined, arrived_ - began};
}

sql::SqlResult<void> Stream::run_sequence(const SqlSource& source) {
  const auto script = text_of(source);
  if (!script) return std::unexpected(script.error());
  sql::StatementSplitter splitter;
  splitter.feed(*script);
  NoRows no_rows;
  for (bool more = true; more;) {
    std::string_view text;
    more = splitter.next(text);
    if (!more) text = splitter.rest();
    if (sql::is_blank(text)) continue;
    Statement statement{.sql = {.text = std::string{text}, .id = {}}, .arguments = {}};
    if (auto done = execute(statement, no_rows); !done) return std::unexpected(done.error());
  }
  return {};
}

sql::SqlResult<void> Stream::describe(const SqlSource& source, std::string& body) {
  const auto text = text_of(source);
  const auto scope = request_crash_scope("describe");
  auto description = text ? connection_.describe(*text) : std::unexpected(text.error());
  if (!description) return std::unexpected(description.error());
  name_numbered_parameters(*text, description->parameters);
  body.append(R"(,"result":)").append(description_json(*description, is_readonly(*text)));
  return {};
}

sql::SqlResult<std::string_view> Stream::text_of(const SqlSource& source) const {
  if (source.text && !source.id) return *source.text;
  if (source.text || !source.id) return misuse(R"(give either "sql" or "sql_id")");
  const auto found = stored_.find(*source.id);
  if (found == stored_.end()) return misuse(fmt::format("no text is stored with id {}", *source.id), "each stream has its own");
  return found->second;
}

sql::SqlResult<void> Stream::store(int32_t id, std::string text) {
  if (stored_.contains(id)) return misuse(fmt::format("a text is stored with id {} already", id), "close_sql removes it");
  if (stored_.size() == stored_texts_max || stored_bytes_ + text.size() > stored_bytes_max)
    return misuse(fmt::format("a stream stores at most {} texts, and {} MB", stored_texts_max, stored_bytes_max >> 20),
                  "close_sql removes one");
  stored_bytes_ += text.size();
  stored_.emplace(id, std::move(text));
  return {};
}

void Stream::forget(int32_t id) {
  if (const auto stored = stored_.extract(id)) stored_bytes_ -= stored.mapped().size();
}

}  // namespace ddb::hrana
