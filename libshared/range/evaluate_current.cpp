#include "range/evaluate_current.hpp"

#include <utility>

#include "base/rule.hpp"
#include "env/span.hpp"
#include "proto/spans_read.hpp"
#include "range/riders.hpp"

namespace ddb::range {

namespace {

/// A key of the span with a version above `since`.
Result<std::optional<Bytes>> written_since(const CommitContext& context, const env::KeySpan& span, Timestamp since) {
  if (context.recent.knows_since(since)) return context.recent.newer_in(span, since);
  return context.reader(since).newer_in(span, since);
}

Result<bool> is_current(const CommitContext& context, const env::KeySpan& span, Timestamp read_ts, Timestamp newest) {
  if (read_ts < newest && DDB_KEEPS("P20")) {
    const auto written = written_since(context, span, read_ts);
    if (!written) return std::unexpected(written.error());
    if (*written) return false;
  }
  if (!context.record.may_have_locks() || !DDB_KEEPS("P20.lock")) return true;
  const auto locks = context.locks().in_the_way(span, Timestamp{UINT64_MAX}, {}, 1);
  if (!locks) return std::unexpected(locks.error());
  return locks->empty() || (env::is_point(span) && is_visible(context.riders, locks->front(), read_ts));
}

/// Lowers `bound` below each version of the span that is above `since`.
Result<void> stay_below_versions(const CommitContext& context, env::KeySpan span, Timestamp since, Timestamp& bound) {
  if (context.recent.knows_since(since) && !context.recent.newer_in(span, since)) return {};
  mvcc::Reader reader = context.reader(since);
  while (!env::is_empty(span)) {
    const auto key = reader.newer_in(span, since);
    if (!key) return std::unexpected(key.error());
    if (!*key) break;
    auto version = reader.at(**key, bound);
    for (; version && *version && (*version)->ts > since; version = reader.at(**key, bound)) bound = (*version)->ts.prev();
    if (!version) return std::unexpected(version.error());
    span.start = **key + '\0';
  }
  return {};
}

/// The same for locks. One at or below `since` is that of a single key, whose read has taken the row from it (P18).
Result<void> stay_below_locks(const CommitContext& context, const env::KeySpan& span, Timestamp since, Timestamp& bound) {
  for (;;) {
    const auto locks = context.locks().in_the_way(span, bound, {}, 1);
    if (!locks) return std::unexpected(locks.error());
    if (locks->empty() || locks->front().lock.min_commit_ts <= since) return {};
    bound = locks->front().lock.min_commit_ts.prev();
  }
}

}  // namespace

Verdict confirm_current(const CommitContext& context, const proto::ReadRequest& request, proto::ReadReply reply,
                        Timestamp newest) {
  // A read that has moved to a fresh timestamp is an ordinary one.
  for (env::KeySpan& span : context.fresh ? std::vector<env::KeySpan>{} : proto::spans_read(request, reply)) {
    const auto holds = is_current(context, span, request.read_ts, newest);
    if (!holds) return holds.error();
    if (!*holds && request.newest) return NeedsTimestamp{};
    if (!*holds) return reply;
    if (DDB_KEEPS("P20.open")) context.floor.raise_to_now(std::move(span));
  }
  reply.is_newest = true;
  reply.is_fresh = static_cast<bool>(context.fresh);
  return reply;
}

proto::RangeReply evaluate_bound(const CommitContext& context, const proto::ValidateRequest& request) {
  proto::BoundReply reply{request.at};
  for (const env::KeySpan& span : request.read_spans) {
    if (request.read_ts < context.record.highest_threshold(span))
      return Error{Code::conflict, "the versions that the query read are no longer kept", "repeat the query", {}};
    env::is_point(span) ? context.floor.raise(span.start, request.at) : context.floor.raise(span, request.at);
    auto done = DDB_KEEPS("P22") ? stay_below_versions(context, span, request.read_ts, reply.bound) : Result<void>{};
    if (done && DDB_KEEPS("P22.lock")) done = stay_below_locks(context, span, request.read_ts, reply.bound);
    if (!done) return done.error();
  }
  return reply;
}

}  // namespace ddb::range
