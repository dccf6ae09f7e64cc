#include "range/oracle_timestamps.hpp"

#include <algorithm>
#include <utility>
#include <variant>

#include "base/rule.hpp"
#include "replica/check_request.hpp"
#include "replica/record.hpp"

namespace ddb::range {

Timestamp OracleTimestamps::highest_possible(Timestamp heard) const {
  return Timestamp{heard.value + Timestamp::of(static_cast<uint64_t>(slack_.count()), 0).value};
}

bool OracleTimestamps::is_known(const Task& task) const {
  const bool writes = !std::holds_alternative<proto::ReadRequest>(task.request.body);
  if (writes && !floors_.are_known()) return false;
  return heard_ && replica::highest_timestamp(task.request.body) <= highest_possible(heard_);
}

bool OracleTimestamps::admits(const Task& task) {
  heard_lately_ = true;
  return is_known(task) || hears_from_store(task);
}

/// R1: a range that has been quiesced takes what its store has heard meanwhile, instead of asking the oracle.
bool OracleTimestamps::hears_from_store(const Task& task) {
  if (!floors_.are_known()) return false;
  heard_ = std::max(heard_, clock_->ceiling());
  return is_known(task);
}

/// A version can be news at a replica that leads again. Regional clocks may have begun since it last heard from the oracle, so
/// the read waits for this term's first timestamp.
bool OracleTimestamps::is_news(Timestamp version) const { return slack_.count() > 0 && version > highest_possible(heard_); }

bool OracleTimestamps::take_staleness() {
  return std::exchange(heard_lately_, false) && floors_.of_keys().any_open() && slack_.count() > 0;
}

void OracleTimestamps::overhear(Timestamp fresh) {
  if (floors_.are_known() && slack_.count() > 0) heard_ = std::max(heard_, fresh);  // R1
}

void OracleTimestamps::want_timestamp(TaskId cookie) {
  questions_[cookie] = floors_.of_keys().ask();
  host_.want_timestamp(cookie);
}

/// A merge needs the present ceiling (RC2), which only the oracle knows.
void OracleTimestamps::want_fresh(TaskId id, const Task& task) {
  if (!clock_->is_on() || std::holds_alternative<proto::MergeRequest>(task.request.body)) return want_timestamp(id);
  questions_[id] = floors_.of_keys().ask();
  host_.want_timestamp_above(id, DDB_KEEPS("RC6.range") ? highest_used() : Timestamp{});
}

void OracleTimestamps::answered(TaskId cookie, Timestamp ts) {
  heard_ = std::max({heard_, ts, clock_->ceiling()});
  if (const auto question = questions_.extract(cookie)) floors_.of_keys().settle(question.mapped(), ts);
}

void OracleTimestamps::give(Task& task, Timestamp ts) {
  const bool merges = std::holds_alternative<proto::MergeRequest>(task.request.body);
  task.fresh = merges && DDB_KEEPS("RC2.merge") ? std::max(ts, clock_->ceiling()) : ts;
  used_ = std::max(used_, ts);
}

void OracleTimestamps::note_use(const Task& task) {
  if (clock_->is_on()) used_ = std::max(used_, replica::highest_timestamp(task.request.body));
}

Timestamp OracleTimestamps::highest_used() const {
  return floors_.are_known() ? std::max({used_, floors_.term_floor(), floors_.of_keys().of_all()}) : Timestamp{};
}

/// `used_` counts too, because a leader that begins anew (M1, H1) may get an answer of its own clock.
Timestamp OracleTimestamps::first_floor(Timestamp fresh) {
  const Timestamp inherited = std::exchange(split_above_, {});
  const bool is_first_leader = host_.term() == replica::initial_base.term.next() || !DDB_KEEPS("RC10");
  const Timestamp before = inherited && is_first_leader ? inherited : clock_->ceiling();
  return DDB_KEEPS("RC2") ? std::max({fresh, before, used_}) : fresh;
}

}  // namespace ddb::range
