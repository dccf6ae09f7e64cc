// The present on any replica, and what may be written meanwhile: nothing (E1 to E5).
#include <algorithm>

#include "base/rule.hpp"
#include "proto/cached_ranges.hpp"
#include "range/data_machine.hpp"
#include "range/refusals.hpp"
#include "range/reply_delay.hpp"
#include "range/split.hpp"
#include "replica/check_request.hpp"

namespace ddb::range {

namespace {

constexpr uint32_t level_of_promises = 2;                              // proto::program_level
constexpr Duration promise_interval = std::chrono::milliseconds{200};  // far below what is promised, so that there is no gap
constexpr Duration question_interval = std::chrono::milliseconds{50};  // as long as somebody has not answered

/// What it evaluates to may be a change, of rows or of the range.
bool may_change(const proto::RangeRequestBody& body) {
  return !std::holds_alternative<proto::ReadRequest>(body) && !std::holds_alternative<proto::ValidateRequest>(body) &&
         !std::holds_alternative<proto::QueryLocksRequest>(body) && !std::holds_alternative<proto::FindLocksRequest>(body) &&
         !std::holds_alternative<proto::LeadRequest>(body);
}

}  // namespace

// A replica.

void DataMachine::told(ReplicaId from, const proto::PeerBody& body) {
  if (const auto* promise = std::get_if<proto::Ahead>(&body)) {
    held_.hear(*promise, host_.incarnation(), host_.reached());
  } else if (const auto* asked = std::get_if<proto::TakeBack>(&body)) {
    host_.tell(from, held_.take_back(*asked, host_.incarnation()));
  } else if (const auto* answer = std::get_if<proto::TakenBack>(&body); answer != nullptr && host_.leads()) {
    given_.answered(from, *answer);
    go_on_alone();
  } else if (const auto* table = std::get_if<proto::LockTable>(&body)) {
    hear_of_locks(from, *table);
  }
}

/// Up to where this replica tells the present; zero: only the leader does. A leader has floors for that, and needs no promise.
Timestamp DataMachine::promised() const {
  const Timestamp ts = host_.leads() ? Timestamp{} : held_.at(host_.reached());
  return ts && !DDB_KEEPS("E1") ? Timestamp{UINT64_MAX} : ts;
}

// The leader.

/// E3: nobody here knows what earlier leaders have promised, only that it was less than this. A change of `ahead` is none of their
/// last acts: for that they had taken back all, or waited as long themselves. So had who froze the range, and nobody has promised anything
/// since: whoever is to undo that (M3) need not wait, in a range where all that is applied sends everybody away.
void DataMachine::begin_ahead(Timestamp fresh) {
  if (record().ahead_ms > 0 && !record().frozen && DDB_KEEPS("E3"))
    given_.begin(Timestamp{fresh.value + Timestamp::of(record().ahead_ms, 0).value});
}

/// E1, E4. The lease is looked at now that the oracle has given `fresh`, as with what is closed for good (F5).
void DataMachine::look_ahead(Timestamp fresh, bool leased) {
  oracle_.overhear(fresh);
  given_.pass(fresh);
  go_on_alone();
  const bool calm = leased && is_calm();
  if (calm && !ahead_open_) next_promise_ = host_.now();
  ahead_open_ = calm;
  if (record().ahead_ms > 0) ahead_share_.note(calm, host_.now());
  gateways_until_ = {};
  if (record().ahead_ms == proto::cached_ahead_ms) {
    // The next write waits for the lease, so a range that was written lately grants short ones.
    const auto quiet_ms = static_cast<uint64_t>((host_.now() - changed_) / std::chrono::milliseconds{1});
    gateways_until_ = Timestamp{fresh.value + Timestamp::of(std::min<uint64_t>(quiet_ms / 2, record().ahead_ms), 0).value};
    return;
  }
  if (!calm || host_.now() < next_promise_) return;
  next_promise_ = host_.now() + promise_interval;
  const Timestamp until{fresh.value + Timestamp::of(record().ahead_ms, 0).value};
  for (const auto& member : host_.followers()) {
    const Incarnation incarnation = host_.incarnation_of(member.id);
    if (!member.active || !incarnation) continue;
    if (const auto promise = given_.promise({member.id, incarnation}, host_.term(), until, host_.last()))
      host_.tell(member.id, *promise);
  }
  if (given_.any_silent()) ask_back();
}

/// E1, E5. A transaction that locks a row to write it would wait for its own lease, and one that reads the past needs none.
void DataMachine::offer_lease(const proto::ReadRequest& request, proto::ReadReply& reply) {
  reply.ahead = ahead_open_ && !gateways_until_;
  if (!ahead_open_ || !gateways_until_ || request.anywhere) return;
  const bool refers = request.lock == env::LockMode::key_share && request.absent_lock == env::LockMode::none;
  if (request.update_id && !refers) return;
  if (DDB_KEEPS("E5")) given_.begin(gateways_until_);
  reply.lease = {host_.descriptor().span, floors_.newest(), gateways_until_};
}

/// Nothing is under way, nor was a moment ago. Whoever does not know of promises does not keep E3 either, should he lead.
bool DataMachine::is_calm() const {
  if (record().ahead_ms == 0 || !floors_.are_known() || host_.level() < level_of_promises) return false;
  if (record().frozen || unsound(host_, record()) || !host_.config_settled() || host_.last() != host_.reached()) return false;
  if (record().may_have_locks()) return false;  // whoever meets one is sent to the leader
  if (!is_all_past(oracle_.clock(), floors_, host_.now())) return false;
  const bool changes = std::ranges::any_of(tasks_.all(), [](const auto& one) { return may_change(one.second.request.body); });
  return !(changes && DDB_KEEPS("E2.calm")) && host_.now() - changed_ >= options_.calm_before_promise;
}

void DataMachine::ask_back() {
  asked_back_ = host_.now();
  for (const auto& [member, question] : given_.take_back(host_.term())) host_.tell(member, question);
}

/// As soon as it is known that something may be written: it takes a trip to the farthest replica.
void DataMachine::prepare_change(const proto::RangeRequestBody& body) {
  if (!may_change(body)) return;
  changed_ = host_.now();
  if (std::exchange(ahead_open_, false) || (given_.out() && host_.now() - asked_back_ >= question_interval)) ask_back();
}

/// E2: to be asked right before a request is evaluated. True: it waits.
bool DataMachine::awaits_answers(TaskId id, Task& task) {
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

/// Nobody else tells the present any more.
void DataMachine::go_on_alone() {
  if (awaiting_answers_.empty()) return;
  if (given_.out()) {
    if (host_.now() - asked_back_ >= question_interval) ask_back();
    return;
  }
  for (const TaskId id : std::exchange(awaiting_answers_, {})) tasks_.make_ready(id);
  run();
}

Verdict DataMachine::evaluate_ahead(const proto::AheadRequest& request) const {
  const proto::RangeDescriptor& range = host_.descriptor();
  if (auto outdated = refuse_outdated(range, request.epoch)) return proto::RangeReply{*std::move(outdated)};
  if (request.range != range.id) return proto::RangeReply{Error{Code::refused, "that range is gone", "see ddb-split list", {}}};
  if (auto held_back = hold_back(host_, level_of_promises, Code::refused, "the present cannot be read everywhere"))
    return proto::RangeReply{*std::move(held_back)};
  if (request.ahead_ms == record().ahead_ms) return proto::RangeReply{proto::Done{}};
  return CommandBody{AheadCommand{request.ahead_ms}};
}

/// A leader that has never heard of promises would write below them (E3).
uint32_t DataMachine::level_wanted() const {
  return std::max({record().ahead_ms > 0 ? level_of_promises : 0,
                   record().tentatives.all().empty() ? 0 : replica::level_of_tentatives,
                   replica::level_wanted(host_.descriptor().span)});
}

void DataMachine::tell(proto::RangeFigures& out) const {
  out.ahead_ms = record().ahead_ms;
  out.ahead_per_1000 = ahead_share_.per_1000();
}

void DataMachine::Share::note(bool yes, Instant now) {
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
