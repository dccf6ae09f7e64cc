#include "range/range_upkeep.hpp"

#include <algorithm>
#include <optional>
#include <utility>
#include <variant>

#include "base/rule.hpp"
#include "mvcc/tentative.hpp"
#include "range/outgoing.hpp"
#include "range/refusals.hpp"
#include "replica/check_request.hpp"

namespace ddb::range {

void RangeUpkeep::tick() {
  collector_.observe(record_, host_.descriptor().span, host_.allowance(), host_.now());
  if (wants_step()) host_.lease_valid() ? follow_collector() : wake();
  go_on();
}

void RangeUpkeep::go_on() {
  discard_aborted();
  hurry_collection();
}

void RangeUpkeep::fetched() {
  const bool may_collect = disk_.has_missed() && collector_.sweeping() && !barred(host_, record_) && host_.lease_valid();
  if (may_collect && wants_step()) follow_collector();
}

void RangeUpkeep::end_term() {
  cookie_ = 0;
  collector_.reset();
}

/// T4: one step after the other. Nobody sees these rows, so it takes neither latch nor lease.
void RangeUpkeep::discard_aborted() {
  const auto entries = record_.tentatives.all();
  const auto aborted = std::ranges::find(entries, mvcc::Tentative::State::aborted, &mvcc::Tentative::state);
  if (aborted == entries.end() || cookie_ != 0 || !floors_.are_known() || !host_.leads() || barred(host_, record_) ||
      !may_propose())
    return;
  const TaskId id = tasks_.next_id();
  if (host_.propose(encode_command(host_, ResolveCommand{{aborted->attempt.id, aborted->attempt.c0}, std::nullopt, {}}), id))
    cookie_ = id;
}

bool RangeUpkeep::may_propose() const {
  if (host_.has_congested_voter() && DDB_KEEPS("OV12.voters")) return false;
  return options_.upkeep == nullptr || options_.upkeep->may_propose();
}

/// OV12. A leader has asked before its proposal, and clients' entries may follow that.
bool RangeUpkeep::postpones(const CommandBody& command) const {
  const auto* resolve = std::get_if<ResolveCommand>(&command);
  const bool discards = resolve != nullptr && !resolve->commit_ts && resolve->keys.empty();
  if (!discards && !std::holds_alternative<CollectCommand>(command) && !std::holds_alternative<EraseSpanCommand>(command))
    return false;
  return options_.upkeep != nullptr && !host_.leads() && host_.may_postpone_entry() && !options_.upkeep->may_apply() &&
         DDB_KEEPS("OV12");
}

bool RangeUpkeep::wants_step() const {
  if (cookie_ != 0 || !floors_.are_known()) return false;
  if (collector_.sweeping()) return !disk_.is_pending() && collector_.has_its_turn(host_.now()) && may_propose();
  const replica::Allowance& allowance = host_.allowance();
  const env::KeySpan& span = host_.descriptor().span;
  if (!allowance.by_key && allowance.threshold <= record_.lowest_threshold(span)) return false;
  return collector_.is_worth_a_sweep(record_, span, allowance) &&
         Collector::raises(Collector::allowed(span, allowance, host_.level()), record_, span);
}

bool RangeUpkeep::is_collecting() const { return cookie_ != 0 || collector_.sweeping() || wants_step(); }

/// A11: writes wait for the space, so the next piece does not wait for a tick.
void RangeUpkeep::hurry_collection() {
  constexpr int pieces_max = 16;  // without garbage, in one go
  if (!collector_.sweeping() || !host_.allowance().is_urgent || !host_.leads() || barred(host_, record_)) return;
  for (int piece = 0; piece < pieces_max && collector_.sweeping() && wants_step() && host_.lease_valid(); ++piece)
    follow_collector();
}

/// L4: in a quiesced range there is no lease; asking for one wakes it.
void RangeUpkeep::wake() {
  cookie_ = tasks_.next_id();
  host_.confirm(cookie_);
}

/// A leader that has tried to hand over has no lease until its term ends (L1), and its quorum's word all the same.
void RangeUpkeep::confirmed() {
  cookie_ = 0;
  if (wants_step()) follow_collector();
}

void RangeUpkeep::follow_collector() {
  if (!collector_.sweeping()) return begin_threshold();
  const TaskId id = tasks_.next_id();
  Collector advanced = collector_;
  auto piece = disk_.compute(host_.state(), env::Priority::background,
                             [&] { return advanced.next(host_.state(), host_.descriptor().span, record_, host_.now()); });
  if (disk_.has_missed()) return host_.await_fetch();
  collector_ = std::move(advanced);
  for (const auto& span : collector_.take_cleared()) host_.cleared(span);
  const auto* rows = piece ? std::get_if<CollectCommand>(&*piece) : nullptr;
  if (rows != nullptr && rows->span.member != 0 && options_.needs) options_.needs(replica::level_of_groups);
  if (piece && host_.propose(encode_command(host_, std::move(*piece)), id)) cookie_ = id;
}

/// L3: a threshold changes under a latch on everything. F3: never beyond what the oracle's log allows.
void RangeUpkeep::begin_threshold() {
  cookie_ = tasks_.next_id();
  if (tasks_.latches().acquire(cookie_, {.keys = {}, .records = {}, .shared = {}, .all = DDB_KEEPS("L3.threshold")}))
    tasks_.make_ready(cookie_);
}

void RangeUpkeep::propose_threshold() {
  if (host_.propose(encode_command(host_, Collector::allowed(host_.descriptor().span, host_.allowance(), host_.level())),
                    cookie_))
    return;
  tasks_.release(std::exchange(cookie_, 0));
}

void RangeUpkeep::applied(const DataCommand& command) {
  const TaskId id = std::exchange(cookie_, 0);
  if (!std::holds_alternative<ThresholdCommand>(command.body)) return;
  tasks_.release(id);
  collector_.begin_sweep(host_.descriptor().span, record_, host_.allowance());
}

}  // namespace ddb::range
