// What a range's leader does for regional clocks (RC2, RC4, RC6, RC10 in ../regional/README.md).
#include <algorithm>
#include <utility>

#include "base/overloaded.hpp"
#include "base/rule.hpp"
#include "codec/archive.hpp"
#include "env/span.hpp"
#include "range/data_machine.hpp"
#include "range/outgoing.hpp"
#include "replica/record.hpp"

namespace ddb::range {

Timestamp DataMachine::highest_used() const {
  return floor_known_ ? std::max({used_, term_floor_, floor_.of_all()}) : Timestamp{};
}

/// RC2, RC10: the floor of a new leader. `used_` counts too, because one that begins anew (M1, H1) may get an answer of its own clock.
Timestamp DataMachine::first_floor(Timestamp fresh) {
  const Timestamp inherited = std::exchange(split_above_, {});
  const bool is_first_leader = host_.term() == replica::initial_base.term.next() || !DDB_KEEPS("RC10");
  const Timestamp before = inherited && is_first_leader ? inherited : clock_->ceiling();
  return DDB_KEEPS("RC2") ? std::max({fresh, before, used_}) : fresh;
}

/// RC6. A merge needs the present ceiling (RC2), which only the oracle knows.
void DataMachine::want_fresh(TaskId id) {
  if (!clock_->is_on() || std::holds_alternative<proto::MergeRequest>(tasks_.at(id).request.body)) return want_timestamp(id);
  questions_[id] = floor_.ask();
  host_.want_timestamp_above(id, DDB_KEEPS("RC6.range") ? highest_used() : Timestamp{});
}

/// R1: a range that has been quiesced takes what its store has heard meanwhile, instead of asking the oracle.
bool DataMachine::hears_from_store(const Task& task) {
  if (!floor_known_) return false;
  heard_ = std::max(heard_, clock_->ceiling());
  return is_known(task);
}

/// RC7: a read as of now, at a replica that leads again, has found a version that it would not accept as a timestamp. Regional clocks may
/// have begun since it last heard from the oracle, so the read waits for this term's first timestamp.
bool DataMachine::is_news(Timestamp version) const {
  return options_.timestamp_slack.count() > 0 && version > highest_possible(heard_);
}

/// RC4: replicas and gateways answer under a promise without waiting.
bool DataMachine::is_all_past() const {
  return !clock_->is_on() || std::max(last_commit_, term_floor_) <= clock_->past(host_.now()) || !DDB_KEEPS("RC4.promise");
}

void DataMachine::reply_when_past(const Task& task, const proto::RangeReply& what) {
  const Timestamp newest = task.from.connection ? newest_told(task, what) : Timestamp{};
  if (!newest || newest <= clock_->past(host_.now())) return send_reply(host_, task.from, what);
  host_.reply_when_past(task.from, codec::encode(what), newest);
}

/// At or above the timestamp of each version that the reply tells of; zero: all of these are past. With STAGING, the replies to its
/// prepares tell the coordinator that it has committed (P7). A conflict waits as well, or the next attempt would meet it again.
Timestamp DataMachine::newest_told(const Task& task, const proto::RangeReply& reply) {
  if (const auto* read = std::get_if<proto::ReadReply>(&reply))
    return DDB_KEEPS("RC4.read") ? newest_read(task, *read) : Timestamp{};
  if (!DDB_KEEPS("RC4")) return {};
  return std::visit(Overloaded{[](const proto::CommitReply& r) { return r.commit_ts; },
                               [](const proto::SettleReply& r) { return r.commit_ts.value_or(Timestamp{}); },
                               [&](const proto::PrepareReply&) {
                                 return DDB_KEEPS("RC4.prepare") ? std::get<proto::PrepareRequest>(task.request.body).attempt.c0
                                                                 : Timestamp{};
                               },
                               [&](const Error& error) {
                                 const bool tells = error.code == Code::exists || error.code == Code::conflict;
                                 return tells ? std::max(last_commit_, term_floor_) : Timestamp{};
                               },
                               [](const auto&) { return Timestamp{}; }},
                    reply);
}

Timestamp DataMachine::newest_read(const Task& task, const proto::ReadReply& reply) {
  const auto& read = std::get<proto::ReadRequest>(task.request.body);
  if (!read.read_ts) return reply.read_ts;
  // Followers answer the rest of the scan without waiting (F15), and K17 reads a row that is not a version yet.
  if (!floor_known_ || reply.index || (task.moved_from && record().locks > 0)) return read.read_ts;
  const Timestamp newest = std::min(read.read_ts, std::max(last_commit_, term_floor_));
  const Timestamp past = clock_->past(host_.now());
  if (newest <= past) return {};
  if (read.follow || !recent_.knows_since(past)) return newest;
  const auto is_new = [&](const env::KeySpan& span) { return recent_.newer_in(span, past).has_value(); };
  const bool any_new = (read.scan && is_new(*read.scan)) || std::ranges::any_of(read.spans, is_new) ||
                       std::ranges::any_of(read.keys, [&](const Bytes& key) { return is_new(env::point_span(key)); });
  return any_new ? newest : Timestamp{};
}

}  // namespace ddb::range
