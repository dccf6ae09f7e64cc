#include "range/unblocked_span.hpp"

#include <algorithm>
#include <utility>
#include <vector>

#include "base/rule.hpp"
#include "env/span.hpp"
#include "mvcc/key.hpp"
#include "mvcc/lock_mark.hpp"
#include "proto/postponed.hpp"

namespace ddb::range {

std::vector<mvcc::Writer> later_attempts(const proto::ReadRequest& request) {
  std::vector<mvcc::Writer> later;
  for (const auto& [attempt, min_commit_ts] : request.postponed) {
    const bool is_later = min_commit_ts > request.read_ts || !DDB_KEEPS("J3.pass");
    if (is_later && later.size() < proto::Postponements::kept_max) later.push_back({attempt.id, attempt.c0});
  }
  return later;
}

Result<std::optional<env::KeySpan>> unblocked_span(env::State& state, const proto::ReadRequest& request) {
  if (!request.scan || request.reverse || !request.keys.empty() || env::is_empty(*request.scan)) return std::nullopt;
  std::vector<mvcc::LockMark> marks;
  for (const mvcc::Writer& attempt : later_attempts(request)) marks.emplace_back(attempt);
  if (marks.empty()) return std::nullopt;
  const env::KeySpan stored = mvcc::stored_span(*request.scan);
  const auto cursor = state.cursor(env::Table::lock, stored.end);
  size_t passed = 0;
  bool on = cursor->seek(stored.start);
  for (; on && passed < locks_passed_max; on = cursor->next(), ++passed) {
    if (std::ranges::any_of(marks, [&](const mvcc::LockMark& mark) { return mark.is_on(cursor->value()); })) continue;
    const auto lock = mvcc::decode_lock(cursor->key(), cursor->value());
    if (!lock) return std::unexpected(lock.error());
    if (lock->min_commit_ts <= request.read_ts) break;
  }
  if (!on) return request.scan;
  auto end = mvcc::decode_key(cursor->key());
  if (!end) return std::unexpected(end.error());
  if (*end == request.scan->start) return std::nullopt;
  return env::KeySpan{request.scan->start, *std::move(end), request.scan->member};
}

}  // namespace ddb::range
