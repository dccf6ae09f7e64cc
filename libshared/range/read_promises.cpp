#include "range/read_promises.hpp"

#include <algorithm>
#include <chrono>
#include <utility>
#include <variant>

#include "base/rule.hpp"
#include "proto/cached_ranges.hpp"
#include "range/refusals.hpp"
#include "range/reply_delay.hpp"
#include "range/split.hpp"

namespace ddb::range {

namespace {

constexpr Duration promise_interval = std::chrono::milliseconds{200};  // far below what is promised, so that there is no gap
constexpr Duration question_interval = std::chrono::milliseconds{50};  // as long as somebody has not answered

/// What it evaluates to may be a change, of rows or of the range.
bool may_change(const proto::RangeRequestBody& body) {
  return !std::holds_alternative<proto::ReadRequest>(body) && !std::holds_alternative<proto::ValidateRequest>(body) &&
         !std::holds_alternative<proto::QueryLocksRequest>(body) && !std::holds_alternative<proto::FindLocksRequest>(body) &&
         !std::holds_alternative<proto::LeadRequest>(body);
}

}  // namespace

Verdict evaluate_ahead(const replica::MachineHost& host, const replica::DataRecord& record, const proto::AheadRequest& request) {
  const proto::RangeDescriptor& range = host.descriptor();
  if (auto outdated = refuse_outdated(range, request.epoch)) return proto::RangeReply{*std::move(outdated)};
  if (request.range != range.id) return proto::RangeReply{Error{Code::refused, "that range is gone", "see ddb-split list", {}}};
  if (auto held_back = hold_back(host, level_of_promises, Code::refused, "the present cannot be read everywhere"))
    return proto::RangeReply{*std::move(held_back)};
  if (request.ahead_ms == record.ahead_ms) return proto::RangeReply{proto::Done{}};
  return CommandBody{AheadCommand{request.ahead_ms}};
}

/// E3: nobody here knows what earlier leaders have promised, only that it was less than this. A change of `ahead` is none of
/// their last acts: for that they had taken back all, or waited as long themselves. So had who froze the range, and nobody has
/// promised anything since: whoever is to undo that (M3) need not wait, in a range where all that is applied sends everybody
/// away.
void ReadPromises::begin_term(Timestamp fresh) {
  if (record_.ahead_ms > 0 && !record_.frozen && DDB_KEEPS("E3"))
    given_.begin(Timestamp{fresh.value + Timestamp::of(record_.ahead_ms, 0).value});
}

void ReadPromises::end_term() {
  given_.forget();
  awaiting_answers_.clear();
  is_open_ = false;
}

/// Whoever does not know of promises does not keep E3 either, should he lead.
bool ReadPromises::is_calm(const TaskTable& tasks, const regional::Clock& clock, Duration calm_time) const {
  if (record_.ahead_ms == 0 || !floors_.are_known() || host_.level() < level_of_promises) return false;
  if (record_.frozen || unsound(host_, record_) || !host_.config_settled() || host_.last() != host_.reached()) return false;
  if (record_.may_have_locks()) return false;  // whoever meets one is sent to the leader
  if (!is_all_past(clock, floors_, host_.now())) return false;
  const bool changes = std::ranges::any_of(tasks.all(), [](const auto& one) { return may_change(one.second.request.body); });
  return !(changes && DDB_KEEPS("E2.calm")) && host_.now() - changed_ >= calm_time;
}

void ReadPromises::renew(Timestamp fresh, bool calm) {
  if (calm && !is_open_) next_promise_ = host_.now();
  is_open_ = calm;
  if (record_.ahead_ms > 0) share_.note(calm, host_.now());
  gateways_until_ = {};
  if (record_.ahead_ms == proto::cached_ahead_ms) {
    // The next write waits for the lease, so a range that was written lately grants short ones.
    const auto quiet_ms = static_cast<uint64_t>((host_.now() - changed_) / std::chrono::milliseconds{1});
    gateways_until_ = Timestamp{fresh.value + Timestamp::of(std::min<uint64_t>(quiet_ms / 2, record_.ahead_ms), 0).value};
    return;
  }
  if (!calm || host_.now() < next_promise_) return;
  next_promise_ = host_.now() + promise_interval;
  const Timestamp until{fresh.value + Timestamp::of(record_.ahead_ms, 0).value};
  for (const auto& member : host_.followers()) {
    const Incarnation incarnation = host_.incarnation_of(member.id);
    if (!member.active || !incarnation) continue;
    if (const auto promise = given_.promise({member.id, incarnation}, host_.term(), until, host_.last()))
      host_.tell(member.id, *promise);
  }
  if (given_.any_silent()) ask_back();
}

/// A transaction that locks a row to write it would wait for its own lease, and one that reads the past needs none.
void ReadPromises::offer_lease(const proto::ReadRequest& request, proto::ReadReply& reply) {
  reply.ahead = is_open_ && !gateways_until_;
  if (!is_open_ || !gateways_until_ || request.anywhere) return;
  const bool refers = request.lock == env::LockMode::key_share && request.absent_lock == env::LockMode::none;
  if (request.update_id && !refers) return;
  if (DDB_KEEPS("E5")) given_.begin(gateways_until_);
  reply.lease = {host_.descriptor().span, floors_.newest(), gateways_until_};
}

void ReadPromises::ask_back() {
  asked_back_ = host_.now();
  for (const auto& [member, question] : given_.take_back(host_.term())) host_.tell(member, question);
}

void ReadPromises::prepare_change(const proto::RangeRequestBody& body) {
  if (!may_change(body)) return;
  changed_ = host_.now();
  if (std::exchange(is_open_, false) || (given_.out() && host_.now() - asked_back_ >= question_interval)) ask_back();
}

bool ReadPromises::awaits_answers(TaskId id, Task& task) {
  if (!may_change(task.request.body) || !DDB_KEEPS("E2")) return false;
  changed_ = host_.now();
  if (given_.out()) {
    task.confirmed = false;
    awaiting_answers_.push_back(id);
    return true;
  }
  floors_.of_keys().raise_all(given_.floor());
  return false;
}

std::vector<TaskId> ReadPromises::take_released() {
  if (awaiting_answers_.empty()) return {};
  if (given_.out()) {
    if (host_.now() - asked_back_ >= question_interval) ask_back();
    return {};
  }
  return std::exchange(awaiting_answers_, {});
}

void ReadPromises::Share::note(bool yes, Instant now) {
  constexpr Duration remembered = std::chrono::minutes{10};
  const Duration since = last == Instant{} ? Duration{} : now - last;
  last = now;
  all += since;
  if (yes) of += since;
  if (all < remembered) return;
  all /= 2;
  of /= 2;
}

}  // namespace ddb::range
