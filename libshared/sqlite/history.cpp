#include "sqlite/history.hpp"

#include <bit>
#include <utility>

#include "sql/parse/head.hpp"
#include "sqlite/effect.hpp"
#include "sqlite/errors.hpp"
#include "sqlite/open_query.hpp"

namespace ddb::sqlite {

namespace {

uint64_t digest_of(const sql::SqlResult<sql::StatementResult>& result, const Answer& answer) {
  if (!result) return mix(1, result.error().error.message);
  if (result->kind == sql::StatementKind::select) return answer.digest();
  // Other statements report the rowid of an earlier INSERT, or of an earlier attempt.
  const bool inserted = result->kind == sql::StatementKind::insert && result->changes > 0;
  const uint64_t rowid = inserted ? std::bit_cast<uint64_t>(result->last_insert_rowid) : 0;
  return mix(mix(mix(answer.digest(), std::bit_cast<uint64_t>(result->changes)), rowid), result->rows);
}

size_t size_of(const sql::Value& value) {
  if (const auto* text = std::get_if<std::string>(&value)) return sizeof value + text->size();
  if (const auto* blob = std::get_if<codec::Blob>(&value)) return sizeof value + blob->bytes.size();
  return sizeof value;
}

bool may_commit(std::string_view sql) {
  const sql::StatementKind kind = sql::parse_statement(sql).head.kind;
  return kind == sql::StatementKind::commit || kind == sql::StatementKind::release;
}

/// After BEGIN IMMEDIATE nobody else is to change the rows that the program reads.
auto execute(sql::Session& session, bool locks, std::string_view sql, std::span<const sql::Parameter> parameters,
             Answer& answer) {
  const sql::StatementOptions options{.locks = locks ? env::LockMode::update : env::LockMode::none};
  return answer.query ? answer.query->start(session, sql, parameters, options)
                      : session.execute(sql, parameters, answer, options);
}

}  // namespace

sql::SqlResult<sql::StatementResult> History::run(sql::Session& session, std::string_view sql,
                                                  std::span<const sql::Parameter> parameters, Answer& answer) {
  const bool open = session.in_transaction();
  const int64_t rowid = session.last_insert_rowid();
  auto result = execute(session, immediate_, sql, parameters, answer);
  has_last_ = false;
  if (!session.in_transaction() || (!result && is_passing(result.error()))) return result;
  // A commit that a deferred constraint has refused might succeed when it is repeated, unknown to the program.
  if (!result && may_commit(sql)) return result;
  if (!open) immediate_ = sql.size() > std::string_view{"BEGIN "}.size() && begins_with_lock(sql::parse_statement(sql));
  size_t bytes = sql.size();
  for (const auto& one : parameters) bytes += size_of(one.value);
  log_.add(bytes,
           [&] { return Step{std::string{sql}, {parameters.begin(), parameters.end()}, rowid, digest_of(result, answer)}; });
  has_last_ = log_.is_complete();
  if (result && answer.query) follow(answer);
  return result;
}

void History::follow(const Answer& answer) {
  if (!has_last_) return;
  log_.last().digest = answer.digest();
  log_.last().rows = answer.query->is_complete() ? std::nullopt : std::optional{answer.rows()};
}

sql::SqlResult<bool> History::repeat(sql::Session& session) {
  if (!is_whole()) return false;
  for (const Step& step : log_.entries()) {
    Answer answer;
    session.set_last_insert_rowid(step.last_insert_rowid);
    if (step.rows) answer.query = std::make_shared<OpenQuery>(answer, OpenQuery::Batch::exactly(*step.rows));
    const auto result = execute(session, immediate_, step.sql, step.parameters, answer);
    if (step.rows) answer.query->stop();
    if (session.in_transaction() && digest_of(result, answer) == step.digest) continue;
    const bool failed = !result && (!session.in_transaction() || is_passing(result.error()));
    session.rollback();
    return failed ? std::unexpected(result.error()) : sql::SqlResult<bool>{false};
  }
  return true;
}

void History::forget_last() {
  if (std::exchange(has_last_, false)) log_.truncate(steps() - 1);
}

void History::forget_since(size_t steps) {
  log_.truncate(steps);
  has_last_ = false;
}

void History::clear() {
  log_.start();
  immediate_ = has_last_ = false;
}

}  // namespace ddb::sqlite
