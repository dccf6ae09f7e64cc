#include "sqlite/replayer.hpp"

#include <bit>
#include <utility>

#include "base/assert.hpp"
#include "sql/execute/prefetcher.hpp"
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

Bytes packed(uint64_t digest) { return {reinterpret_cast<const char*>(&digest), sizeof digest}; }

bool may_commit(std::string_view sql) {
  const sql::StatementKind kind = sql::parse_statement(sql).head.kind;
  return kind == sql::StatementKind::commit || kind == sql::StatementKind::release;
}

auto execute(sql::Session& session, const sql::StatementOptions& options, std::string_view sql,
             std::span<const sql::Parameter> parameters, Answer& answer) {
  if (session.in_transaction()) session.note_effect();  // so it keeps no second log
  return answer.query ? answer.query->start(session, sql, parameters, options)
                      : session.execute(sql, parameters, answer, options);
}

}  // namespace

sql::SqlResult<sql::StatementResult> Replayer::run(sql::Session& session, std::string_view sql,
                                                   std::span<const sql::Parameter> parameters, Answer& answer,
                                                   env::LockMode locks) {
  const bool open = session.in_transaction();
  const int64_t rowid = session.last_insert_rowid();
  auto result = execute(session, {.locks = locks}, sql, parameters, answer);
  has_last_ = false;
  if (!session.in_transaction() || (!result && is_passing(result.error()))) return result;
  // A commit that a deferred constraint has refused might succeed when it is repeated, unknown to the program.
  if (!result && may_commit(sql)) return result;
  if (!open) immediate_ = sql.size() > std::string_view{"BEGIN "}.size() && begins_with_lock(sql::parse_statement(sql));
  log_.add(sql, {}, parameters, {.locks = locks}, packed(digest_of(result, answer)));
  has_last_ = log_.is_complete();
  if (has_last_) log_.last().rowid_before = rowid;
  if (result && answer.query) follow(answer);
  return result;
}

void Replayer::follow(const Answer& answer) {
  if (!has_last_) return;
  log_.last().rows = packed(answer.digest());
  log_.last().rows_max = answer.query->is_complete() ? std::nullopt : std::optional{answer.rows()};
}

sql::SqlResult<bool> Replayer::repeat(sql::Session& session) {
  if (!is_whole()) return false;
  const auto& entries = log_.entries();
  const auto upcoming = [&](size_t i) { return sql::Upcoming{entries[i].sql, entries[i].parameters, entries[i].options.locks}; };
  sql::Prefetcher& prefetcher = *session.prefetcher();
  for (size_t place = 0; const sql::ReplayLog::Entry& step : entries) {
    prefetcher.announce_among(this, place++, entries.size(), upcoming);
    Answer answer;
    session.set_last_insert_rowid(step.rowid_before);
    if (step.rows_max) answer.query = std::make_shared<OpenQuery>(answer, OpenQuery::Batch::exactly(*step.rows_max));
    const auto result = execute(session, step.options, step.sql, step.parameters, answer);
    if (step.rows_max) answer.query->stop();
    if (session.in_transaction() && packed(digest_of(result, answer)) == step.rows) continue;
    const bool failed = !result && (!session.in_transaction() || is_passing(result.error()));
    session.rollback();
    prefetcher.end(this);
    return failed ? std::unexpected(result.error()) : sql::SqlResult<bool>{false};
  }
  prefetcher.end(this);
  return true;
}

void Replayer::forget_last() {
  if (!std::exchange(has_last_, false)) return;
  DDB_ASSERT(steps() > 0);
  log_.truncate(steps() - 1);
}

void Replayer::forget_since(size_t steps) {
  log_.truncate(steps);
  has_last_ = false;
}

void Replayer::clear() {
  log_.start();
  immediate_ = has_last_ = false;
}

}  // namespace ddb::sqlite
