#include "range/reply_delay.hpp"

#include <algorithm>
#include <variant>

#include "base/overloaded.hpp"
#include "base/rule.hpp"
#include "codec/archive.hpp"
#include "env/span.hpp"
#include "range/outgoing.hpp"

namespace ddb::range {

namespace {

Timestamp newest_read(const regional::Clock& clock, Instant now, const replica::DataRecord& record, LeaderFloors& floors,
                      const Task& task, const proto::ReadReply& reply) {
  const auto& read = std::get<proto::ReadRequest>(task.request.body);
  if (!read.read_ts) return reply.read_ts;
  // Followers answer the rest of the scan without waiting (F15), and K17 reads a row that is not a version yet.
  if (!floors.are_known() || reply.index || (task.moved_from && record.locks > 0)) return read.read_ts;
  const Timestamp newest = std::min(read.read_ts, floors.newest());
  const Timestamp past = clock.past(now);
  if (newest <= past) return {};
  if (read.follow || !floors.recent().knows_since(past)) return newest;
  const auto is_new = [&](const env::KeySpan& span) { return floors.recent().newer_in(span, past).has_value(); };
  const bool any_new = (read.scan && is_new(*read.scan)) || std::ranges::any_of(read.spans, is_new) ||
                       std::ranges::any_of(read.keys, [&](const Bytes& key) { return is_new(env::point_span(key)); });
  return any_new ? newest : Timestamp{};
}

/// At or above the timestamp of each version that the reply tells of; zero: all of these are past. With STAGING, the replies to
/// its prepares tell the coordinator that it has committed (P7). A conflict waits as well, or the next attempt would meet it
/// again.
Timestamp newest_told(const regional::Clock& clock, Instant now, const replica::DataRecord& record, LeaderFloors& floors,
                      const Task& task, const proto::RangeReply& reply) {
  if (const auto* read = std::get_if<proto::ReadReply>(&reply))
    return DDB_KEEPS("RC4.read") ? newest_read(clock, now, record, floors, task, *read) : Timestamp{};
  if (!DDB_KEEPS("RC4")) return {};
  return std::visit(Overloaded{[](const proto::CommitReply& r) { return r.commit_ts; },
                               [](const proto::SettleReply& r) { return r.commit_ts.value_or(Timestamp{}); },
                               [&](const proto::PrepareReply&) {
                                 return DDB_KEEPS("RC4.prepare") ? std::get<proto::PrepareRequest>(task.request.body).attempt.c0
                                                                 : Timestamp{};
                               },
                               [&](const Error& error) {
                                 const bool tells = error.code == Code::exists || error.code == Code::conflict;
                                 return tells ? floors.newest() : Timestamp{};
                               },
                               [](const auto&) { return Timestamp{}; }},
                    reply);
}

}  // namespace

void reply_when_past(replica::MachineHost& host, const regional::Clock& clock, const replica::DataRecord& record,
                     LeaderFloors& floors, const Task& task, const proto::RangeReply& what) {
  const Timestamp newest = task.from.connection ? newest_told(clock, host.now(), record, floors, task, what) : Timestamp{};
  if (!newest || newest <= clock.past(host.now())) return send_reply(host, task.from, what);
  host.reply_when_past(task.from, codec::encode(what), newest);
}

bool is_all_past(const regional::Clock& clock, const LeaderFloors& floors, Instant now) {
  return !clock.is_on() || floors.newest() <= clock.past(now) || !DDB_KEEPS("RC4.promise");
}

}  // namespace ddb::range
