// What a leader sees to in its own time: who has waited long enough, and old versions (H2, L3, L4).
#include <algorithm>
#include <utility>

#include "base/rule.hpp"
#include "range/data_machine.hpp"
#include "range/outgoing.hpp"
#include "range/refusals.hpp"
#include "replica/check_request.hpp"

namespace ddb::range {

void DataMachine::tick() {
  if (!host_.leads()) return;
  watch_freeze();
  if (barred(host_, record())) return;
  // R3: so that the next writer of a key that was read as of now need not ask the oracle.
  if (oracle_.is_stale() && timestamps_.cookie() == 0) ask_timestamp();
  collector_.observe(record(), host_.descriptor().span, host_.allowance(), host_.now());
  if (wants_upkeep()) host_.lease_valid() ? follow_collector() : wake_for_upkeep();
  discard_aborted();
  hurry_collection();
  if (riders_.is_due(host_.now()) && flush_riders()) host_.defer();
  if (DDB_KEEPS("V4")) sweep();
  std::erase_if(renewed_, [&](const auto& last) { return host_.now() - last.second > options_.pending_patience; });
  std::vector<TaskId> waiters;
  lock_waits_.expire(host_.now(), waiters);
  relatch(waiters, true);
  if (!row_locks_.empty()) pass_rows(row_locks_.expire(host_.now()));
  if (options_.row_locks.copies) copy_locks();
  run();
}

/// T4: one step after the other. Nobody sees these rows, so it takes neither latch nor lease.
void DataMachine::discard_aborted() {
  const auto entries = record().tentatives.all();
  const auto aborted = std::ranges::find(entries, mvcc::Tentative::State::aborted, &mvcc::Tentative::state);
  if (aborted == entries.end() || upkeep_ != 0 || !floors_.are_known() || !host_.leads() || barred(host_, record()) || !may_propose_upkeep()) return;
  const TaskId id = tasks_.next_id();
  if (host_.propose(encode_command(host_, ResolveCommand{{aborted->attempt.id, aborted->attempt.c0}, std::nullopt, {}}), id)) upkeep_ = id;
}

bool DataMachine::may_propose_upkeep() const {
  if (host_.has_congested_voter() && DDB_KEEPS("OV12.voters")) return false;
  return options_.upkeep == nullptr || options_.upkeep->may_propose();
}

/// OV12. A leader has asked before its proposal, and clients' entries may follow that.
bool DataMachine::postpones_upkeep(const CommandBody& command) const {
  const auto* resolve = std::get_if<ResolveCommand>(&command);
  const bool discards = resolve != nullptr && !resolve->commit_ts && resolve->keys.empty();
  if (!discards && !std::holds_alternative<CollectCommand>(command) && !std::holds_alternative<EraseSpanCommand>(command)) return false;
  return options_.upkeep != nullptr && !host_.leads() && host_.may_postpone_entry() && !options_.upkeep->may_apply() && DDB_KEEPS("OV12");
}

bool DataMachine::wants_upkeep() const {
  if (upkeep_ != 0 || !floors_.are_known()) return false;
  if (collector_.sweeping()) return !collector_disk_.is_pending() && collector_.has_its_turn(host_.now()) && may_propose_upkeep();
  const replica::Allowance& allowance = host_.allowance();
  const env::KeySpan& span = host_.descriptor().span;
  if (!allowance.by_key && allowance.threshold <= record().lowest_threshold(span)) return false;
  return collector_.is_worth_a_sweep(record(), span, allowance) && Collector::raises(Collector::allowed(span, allowance, host_.level()), record(), span);
}

bool DataMachine::is_collecting() const { return upkeep_ != 0 || collector_.sweeping() || wants_upkeep(); }

/// A11: writes wait for the space, so the next piece does not wait for a tick.
void DataMachine::hurry_collection() {
  constexpr int pieces_max = 16;  // without garbage, in one go
  if (!collector_.sweeping() || !host_.allowance().is_urgent || !host_.leads() || barred(host_, record())) return;
  for (int piece = 0; piece < pieces_max && collector_.sweeping() && wants_upkeep() && host_.lease_valid(); ++piece) follow_collector();
}

/// L4: in a quiesced range there is no lease; asking for one wakes it.
void DataMachine::wake_for_upkeep() {
  upkeep_ = tasks_.next_id();
  host_.confirm(upkeep_);
}

/// A leader that has tried to hand over has no lease until its term ends (L1), and its quorum's word all the same.
void DataMachine::upkeep_confirmed() {
  upkeep_ = 0;
  if (wants_upkeep()) follow_collector();
  run();
}

void DataMachine::follow_collector() {
  if (!collector_.sweeping()) return begin_threshold();
  const TaskId id = tasks_.next_id();
  Collector advanced = collector_;
  auto piece = collector_disk_.compute(host_.state(), env::Priority::background,
                                       [&] { return advanced.next(host_.state(), host_.descriptor().span, record(), host_.now()); });
  if (collector_disk_.has_missed()) return host_.await_fetch();
  collector_ = std::move(advanced);
  for (const auto& span : collector_.take_cleared()) host_.cleared(span);
  const auto* rows = piece ? std::get_if<CollectCommand>(&*piece) : nullptr;
  if (rows != nullptr && rows->span.member != 0 && options_.needs) options_.needs(replica::level_of_groups);
  if (piece && host_.propose(encode_command(host_, std::move(*piece)), id)) upkeep_ = id;
}

/// L3: a threshold changes under a latch on everything. F3: never beyond what the oracle's log allows.
void DataMachine::begin_threshold() {
  upkeep_ = tasks_.next_id();
  if (tasks_.latches().acquire(upkeep_, {.keys = {}, .records = {}, .shared = {}, .all = DDB_KEEPS("L3.threshold")}))
    tasks_.make_ready(upkeep_);
}

void DataMachine::propose_threshold() {
  if (host_.propose(encode_command(host_, Collector::allowed(host_.descriptor().span, host_.allowance(), host_.level())), upkeep_)) return;
  tasks_.release(std::exchange(upkeep_, 0));
}

void DataMachine::upkeep_applied(const DataCommand& command) {
  const TaskId id = std::exchange(upkeep_, 0);
  if (!std::holds_alternative<ThresholdCommand>(command.body)) return;
  tasks_.release(id);
  collector_.begin_sweep(host_.descriptor().span, record(), host_.allowance());
}

}  // namespace ddb::range
