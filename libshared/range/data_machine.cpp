#include "range/data_machine.hpp"

#include <algorithm>
#include <memory>
#include <string>
#include <utility>
#include <variant>

#include "base/assert.hpp"
#include "base/overloaded.hpp"
#include "base/prefetch.hpp"
#include "base/rule.hpp"
#include "codec/archive.hpp"
#include "env/span.hpp"
#include "mvcc/key.hpp"
#include "mvcc/reader.hpp"
#include "proto/request_kinds.hpp"
#include "range/evaluate_batch.hpp"
#include "range/evaluate_current.hpp"
#include "range/evaluate_read.hpp"
#include "range/evaluate_record.hpp"
#include "range/lock_requests.hpp"
#include "range/merge.hpp"
#include "range/outgoing.hpp"
#include "range/refusals.hpp"
#include "range/reply_delay.hpp"
#include "range/request_footprint.hpp"
#include "range/split.hpp"
#include "range/unapplied_ids.hpp"
#include "replica/check_request.hpp"

namespace ddb::range {

namespace {

constexpr uint32_t level_of_riders = 9;       // proto::program_level
constexpr size_t rider_bytes_max = 16 << 10;  // of its request

Error overloaded() {
  return {Code::try_again, "the range has too many requests under way", "repeat the request a little later", {}};
}

Error unheard() {
  return {Code::refused, "a timestamp of the request is above any that the oracle has given",
          "take timestamps from this cluster's oracle", {}};
}

/// What has been done, in the words of who asked for it. `range`: as it was before.
proto::RangeReply reply_to(const proto::RangeRequestBody& request, const CommandBody& done, const proto::RangeDescriptor& range) {
  return std::visit(Overloaded{[](const CommitCommand& c) -> proto::RangeReply { return proto::CommitReply{c.commit_ts}; },
                               [](const PrepareCommand& c) -> proto::RangeReply { return proto::PrepareReply{c.min_commit_ts, c.tentative}; },
                               [&](const DecideCommand& c) -> proto::RangeReply {
                                 if (std::holds_alternative<proto::RecoverRequest>(request)) return proto::RecoverReply{};
                                 return proto::SettleReply{c.commit_ts, c.commit_ts && !c.keys.empty()};
                               },
                               [](const SplitCommand& c) -> proto::RangeReply { return proto::SplitReply{c.right}; },
                               [](const AbsorbCommand& c) -> proto::RangeReply { return proto::SplitReply{c.merged}; },
                               [&](const RaiseCommand& c) -> proto::RangeReply { return proto::SplitReply{raised(range, c)}; },
                               [](const auto&) -> proto::RangeReply { return proto::Done{}; }},
                    done);
}

/// New halves need a quorum, merges wait for every replica, and checks for every sum.
bool is_urgent(const CommandBody& command) {
  return std::visit(Overloaded{[](const SplitCommand&) { return true; }, [](const FreezeCommand&) { return true; },
                               [](const AbsorbCommand&) { return true; }, [](const RaiseCommand&) { return true; },
                               [](const CheckCommand&) { return true; }, [](const auto&) { return false; }},
                    command);
}

bool is_client_write(const CommandBody& command) {
  return std::holds_alternative<CommitCommand>(command) || std::holds_alternative<PrepareCommand>(command);
}

/// A11.
bool makes_room(const proto::RangeRequestBody& body) {
  if (const auto* commit = std::get_if<proto::CommitRequest>(&body)) return commit->makes_room;
  const auto* prepare = std::get_if<proto::PrepareRequest>(&body);
  return prepare != nullptr && prepare->makes_room;
}

}  // namespace

DataMachine::DataMachine(replica::MachineHost& host, const DataOptions& options)
    : host_{host},
      options_{options},
      applier_{host, options.columns},
      tally_{host},
      tasks_{options.latched_many},
      blocked_{options_},
      row_locks_{options.row_locks},
      orphans_{host, record(), options.sweep, options.pending_patience},
      floors_{options.recent_writes_max},
      oracle_{host, floors_, options.timestamp_slack},
      promises_{host, record(), floors_},
      handover_{host, row_locks_, options.row_locks.copies},
      past_{host, options_, applier_, floors_, promises_, pages_, tally_},
      upkeep_{host, options_, record(), floors_, tasks_} {}

// Every replica

void DataMachine::loaded() {
  oracle_.load();
  applier_.load();
}

std::vector<env::TableSpan> DataMachine::spans(const proto::RangeDescriptor& descriptor) const {
  const env::KeySpan rows = mvcc::stored_span(descriptor.span);
  const env::KeySpan record = env::point_span(replica::data_record_key(descriptor.id));
  return {{env::Table::range, record.start, record.end},
          {env::Table::data, rows.start, rows.end},
          {env::Table::lock, rows.start, rows.end},
          {env::Table::txn, rows.start, rows.end}};
}

void DataMachine::apply(LogIndex index, Term term, BytesView bytes, std::optional<uint64_t> cookie, env::WriteBatch& out) {
  const auto scope = request_crash_scope("apply", host_.descriptor().id.value);
  if (applier_.awaits_disk() && host_.may_postpone_entry()) return host_.postpone_entry();
  const auto command = codec::decode<DataCommand>(bytes);
  DDB_ASSERT(command);  // of a kind that this version does not know: to go on would be to diverge
  if (upkeep_.postpones(command->body)) return host_.postpone_entry();
  if (applier_.awaits_neighbour(*command)) return;
  const auto pending = [&] { return std::ranges::count(record().tentatives.all(), mvcc::Tentative::State::pending, &mvcc::Tentative::state); };
  const auto was_pending = pending();
  const auto taken = applier_.apply({index, term}, *command, out);
  if (!taken) return host_.postpone_entry();
  const bool done = *taken;
  if (done) {
    for (const CommandBody& rider : command->riders) note_applied(rider, cookie.has_value());
    note_applied(command->body, cookie.has_value());
  }
  if (pending() < was_pending && floors_.are_known()) {
    floors_.note_decided(record());
    blocked_.note_all_unlocked();
  }
  if (!cookie) return;
  if (!command->riders.empty()) answer_riders(riders_.take(*cookie), done);
  if (upkeep_.awaits(*cookie)) return upkeep_.applied(*command);
  const auto task = tasks_.find(*cookie);
  if (task == tasks_.end()) return;
  // D2: the range has split since; nothing was done.
  if (!done) return finish(task->first, redirect_for(host_, task->second.request));
  if (const auto* prepare = std::get_if<PrepareCommand>(&command->body)) orphans_.note_prepared(*prepare);
  proto::RangeReply told = reply_to(task->second.request.body, command->body, host_.descriptor());
  if (auto* prepared = std::get_if<proto::PrepareReply>(&told); prepared != nullptr && takes_riders()) {
    prepared->takes_riders = true;
    prepared->is_contended = row_locks_.waiters() > 0 || tasks_.latches().is_awaited(task->first) || blocked_.is_contended(host_.now());
  }
  answer(task->first, task->second, std::move(told));
}

void DataMachine::note_applied(const CommandBody& command, bool is_own) {
  applier_.note_applied(command);
  // M2: what was read in the right half, another leader knew.
  const auto* absorb = std::get_if<AbsorbCommand>(&command);
  if (absorb != nullptr && floors_.are_known() && DDB_KEEPS("M2.floor")) begin_term(absorb->floor);
  pass_rows(handover_.follow_rows(command, is_own));
  if (is_urgent(command)) host_.hurry_followers();
  if (!floors_.are_known()) return;
  floors_.remember_writes(command);
  blocked_.note_unlocked(command);
}

proto::RangeChange DataMachine::change_since(Timestamp since) const {
  return unsound(host_, record()) ? proto::RangeChange::unknown : applier_.change_since(since);
}

replica::UnappliedIds DataMachine::coming(BytesView command) const { return unapplied_ids(command); }

bool DataMachine::is_split_or_merge(BytesView bytes) const {
  const auto command = codec::decode<DataCommand>(bytes);
  return command && (std::holds_alternative<SplitCommand>(command->body) || std::holds_alternative<FreezeCommand>(command->body) ||
                     std::holds_alternative<AbsorbCommand>(command->body));
}

void DataMachine::replicas_changed(uint64_t cookie) {
  const auto task = tasks_.find(cookie);
  if (task != tasks_.end()) answer(cookie, task->second, proto::ChangeReplicasReply{host_.descriptor()});
}

void DataMachine::told(ReplicaId from, const proto::PeerBody& body) {
  if (const auto* promise = std::get_if<proto::Ahead>(&body)) {
    past_.hear(*promise);
  } else if (const auto* asked = std::get_if<proto::TakeBack>(&body)) {
    past_.give_back(from, *asked);
  } else if (const auto* answer = std::get_if<proto::TakenBack>(&body); answer != nullptr && host_.leads()) {
    promises_.answered(from, *answer);
    go_on_alone();
  } else if (const auto* table = std::get_if<proto::LockTable>(&body)) {
    handover_.hear_of_locks(from, *table);
  }
}

/// A leader that has never heard of promises would write below them (E3).
uint32_t DataMachine::level_wanted() const {
  return std::max({record().ahead_ms > 0 ? level_of_promises : 0,
                   record().tentatives.all().empty() ? 0 : replica::level_of_tentatives,
                   replica::level_wanted(host_.descriptor().span)});
}

void DataMachine::tell(proto::RangeFigures& out) const {
  out.ahead_ms = record().ahead_ms;
  out.ahead_per_1000 = promises_.per_1000();
}

// The leader

void DataMachine::prefetch(bool leads) const { leads ? prefetch_memory(this, sizeof *this) : applier_.prefetch(); }

size_t DataMachine::cache_bytes() const { return floors_.bytes() + row_locks_.floor_bytes() + outcomes_.bytes(); }

void DataMachine::age_caches() {
  floors_.age();
  row_locks_.age_floors();
  outcomes_.clear();
  tasks_.shrink();
}

void DataMachine::became_leader() {
  DDB_ASSERT(tasks_.empty());
  handover_.inherit();
  ask_timestamp();  // L2
}

void DataMachine::lost_leadership() {
  for (const auto& [id, task] : tasks_.take_all()) {
    send_reply(host_, task.from, barred(host_, record(), task.proposed).value_or(redirect(host_, task.proposed)));
  }
  blocked_.clear();
  cold_tasks_.clear();
  outcomes_.clear();
  row_locks_.clear();
  orphans_.end_term();
  riders_ = {};
  floors_.end_term(options_.recent_writes_max);
  timestamps_ = {};
  oracle_.forget_questions();
  leases_ = {};
  promises_.end_term();
  upkeep_.end_term();
}

void DataMachine::tick() {
  if (!host_.leads()) return;
  orphans_.watch_freeze();
  if (barred(host_, record())) return;
  // R3: so that the next writer of a key that was read as of now need not ask the oracle.
  if (oracle_.take_staleness() && timestamps_.cookie() == 0) ask_timestamp();
  upkeep_.tick();
  if (riders_.is_due(host_.now()) && flush_riders()) host_.defer();
  orphans_.watch_transactions();
  relatch(blocked_.take_expired(host_.now()), true);
  if (!row_locks_.empty()) pass_rows(row_locks_.expire(host_.now()));
  handover_.copy_locks();
  run();
}

/// F5, F8.
bool DataMachine::close(Timestamp ts) {
  if (DDB_KEEPS("F5")) floors_.of_keys().raise_all(ts);
  return floors_.are_known() && !unsound(host_, record()) && !(record().frozen && DDB_KEEPS("F8"));
}

/// E1, E4. The lease is looked at now that the oracle has given `fresh`, as with what is closed for good (F5).
void DataMachine::look_ahead(Timestamp fresh, bool leased) {
  oracle_.overhear(fresh);
  promises_.pass(fresh);
  go_on_alone();
  promises_.renew(fresh, leased && promises_.is_calm(tasks_, oracle_.clock(), options_.calm_before_promise));
}

/// E2: writes go on once nobody else tells the present any more.
void DataMachine::go_on_alone() {
  const std::vector<TaskId> released = promises_.take_released();
  if (released.empty()) return;
  for (const TaskId id : released) tasks_.make_ready(id);
  run();
}

void DataMachine::request(replica::RequestToken from, BytesView body) { request(from, body, {}); }

/// `disk`: of earlier attempts to answer it as a read of the past.
void DataMachine::request(replica::RequestToken from, BytesView body, env::DiskWait disk) {
  auto request = codec::decode<proto::RangeRequest>(body);
  if (request && past_.asks_the_past(request->body)) {
    const auto told = past_.read_closed(*request, disk);
    if (!told) return past_.await_disk(from, body, std::move(disk)) ? void() : send_reply(host_, from, overloaded());
    const auto* behind = std::get_if<proto::Behind>(&*told);
    if (!host_.leads() || behind == nullptr) return send_reply(host_, from, *told);
    auto& read = std::get<proto::ReadRequest>(request->body);
    if (read.newest) read.read_ts = std::max(read.read_ts, behind->closed);
  }
  if (!host_.leads()) {
    const auto* validate = request ? std::get_if<proto::ValidateRequest>(&request->body) : nullptr;
    return send_reply(host_, from, validate != nullptr && validate->anywhere ? past_.validate_ahead(*request) : redirect(host_));
  }
  if (!request) return send_reply(host_, from, request.error());
  if (is_barred(host_, record(), request->body)) return send_reply(host_, from, *barred(host_, record()));
  if (auto ok = replica::check_request(request->body, options_.commit_bytes_max); !ok) return send_reply(host_, from, ok.error());
  if (const uint32_t wanted = replica::level_wanted(request->body); wanted > 0) {
    const auto held_back = hold_back(host_, wanted, Code::too_long, "keys above " + std::to_string(env::bound_bytes_max) + " bytes are not taken");
    if (held_back) return send_reply(host_, from, *held_back);
  }
  if (!is_routed(host_, *request)) return send_reply(host_, from, redirect_for(host_, *request));
  if (const auto* done = std::get_if<proto::ForgetRequest>(&request->body)) {
    riders_.forget(*done);
    return send_reply(host_, from, proto::Done{});
  }
  if (const auto told = about_rows(request->body)) {
    send_reply(host_, from, *told);
    return run();
  }
  // Those who wait for a row must not keep out its holder's commit.
  if (tasks_.size() >= options_.requests_max + row_locks_.waiters() || tasks_.bytes() + body.size() > options_.request_bytes_max) {
    return send_reply(host_, from, overloaded());
  }
  note_committed(request->body);
  if (auto* read = std::get_if<proto::ReadRequest>(&request->body); read != nullptr && read->wants_current && read->newest && !oracle_.clock().is_on())
    read->read_ts = std::max({read->read_ts, floors_.last_commit(), oracle_.heard()});  // P20
  const TaskId id = tasks_.next_id();
  Task& task = tasks_.add(id, from, std::move(*request), body.size());
  promises_.prepare_change(task.request.body);
  admit(id, task);
  run();
}

/// R1: no timestamp that the oracle may yet give. L2: no write before this term's floor.
void DataMachine::admit(TaskId id, Task& task) {
  if (oracle_.admits(task)) return latch(id, task);
  timestamps_.join(id);
  if (timestamps_.cookie() == 0) ask_timestamp();
}

void DataMachine::ask_timestamp() {
  timestamps_.begin(tasks_.next_id());
  oracle_.want_timestamp(timestamps_.cookie());
}

void DataMachine::timestamp(uint64_t cookie, Timestamp ts) {
  oracle_.answered(cookie, ts);
  if (!floors_.are_known()) {
    begin_term(oracle_.first_floor(ts));
    promises_.begin_term(ts);
  }
  if (cookie == timestamps_.cookie()) admit_known(timestamps_.end(), true);
  admit_known(timestamps_.take_joined(), false);
  if (timestamps_.is_due()) ask_timestamp();
  if (const auto task = tasks_.find(cookie); task != tasks_.end()) {
    oracle_.give(task->second, ts);
    if (std::holds_alternative<proto::ReadRequest>(task->second.request.body)) {
      move_read(cookie, task->second, ts);
    } else {
      tasks_.make_ready(cookie);
    }
  }
  run();
}

/// L2: `fresh` was asked for after an entry of the own term was applied, so it is above all that went before.
void DataMachine::begin_term(Timestamp fresh) {
  floors_.begin_term(fresh, oracle_.highest_possible(fresh), host_.now());
  if (DDB_KEEPS("K22.term")) row_locks_.raise_floors(fresh);
}

/// Those who joined after the question left wait for the next answer: theirs may be newer timestamps.
void DataMachine::admit_known(const std::vector<TaskId>& waiting, bool asked) {
  for (const TaskId id : waiting) {
    Task& task = tasks_.at(id);
    if (oracle_.is_known(task)) {
      latch(id, task);
    } else if (asked) {
      finish(id, unheard());
    } else {
      timestamps_.join(id);
    }
  }
}

void DataMachine::latch(TaskId id, Task& task) {
  oracle_.note_use(task);
  if (awaits_rows(id, task)) return;
  if (passes_holders(floors_, row_locks_, task)) return oracle_.want_fresh(id, task);
  bool granted = false;
  if (const auto reading = reading_of(task.request.body, task.moved_from && DDB_KEEPS("K16.latch"))) {
    // K17; with P18, a write may be passing that lock
    const bool passes_key = !riders_.was_used() && outcomes_.committed_row(host_, record(), task);
    granted = !DDB_KEEPS("R1") || tasks_.latches().wait(id, passes_key ? no_keys : *reading->keys, reading->spans);
    if (!granted || passes_key) floors_.raise_for(task);
    if (passes_key) host_.hurry();  // B5: its commit will need the key
  } else {
    task.latched = true;
    granted = tasks_.latches().acquire(id, want_of(task.request.body));
  }
  granted ? tasks_.make_ready(id) : host_.hurry();
}

void DataMachine::applied() {
  if (barred(host_, record()) && !tasks_.empty()) begin_anew();
  if (riders_.was_used()) answer_riders(riders_.take_outdated(host_.descriptor().epoch.split), false);
  relatch(blocked_.take_unlocked(), false);
  upkeep_.go_on();
  for (const TaskId id : handover_.shrink_rows()) finish(id, redirect_for(host_, tasks_.at(id).request));
  run();
}

void DataMachine::run() {
  tasks_.run([this](TaskId id) { proceed(id); });
}

/// Goes on with a request that has its latches.
void DataMachine::proceed(TaskId id) {
  if (upkeep_.awaits(id)) return upkeep_.propose_threshold();
  const auto found = tasks_.find(id);
  DDB_ASSERT(found != tasks_.end());
  Task& task = found->second;
  if (!task.confirmed && !host_.lease_valid()) return await_lease(id);
  if (task.answer) return finish(id, *task.answer);
  if (!is_routed(host_, task.request)) return finish(id, redirect_for(host_, task.request));  // the range has split meanwhile
  if (promises_.awaits_answers(id, task)) return;
  evaluate(id, task);
}

/// A read holds nothing meanwhile: nobody may commit below it on the strength of a lease that comes back.
void DataMachine::await_lease(TaskId id) {
  floors_.raise_for(tasks_.at(id));
  leases_.join(id);
  if (leases_.cookie() == 0) ask_lease();
}

void DataMachine::ask_lease() {
  leases_.begin(tasks_.next_id());
  host_.confirm(leases_.cookie());
}

void DataMachine::confirmed(uint64_t cookie) {
  if (upkeep_.awaits(cookie)) {
    upkeep_.confirmed();
    return run();
  }
  if (cookie != leases_.cookie()) return;
  for (const TaskId id : leases_.end()) {
    tasks_.at(id).confirmed = true;
    tasks_.make_ready(id);
  }
  if (leases_.is_due()) ask_lease();
  run();
}

/// Mostly the beginning of lost_leadership(), which answers everybody else.
void DataMachine::dropped(uint64_t cookie) {
  answer_riders(riders_.take(cookie), false);
  if (cookie == leases_.cookie()) {
    for (const TaskId id : leases_.end()) finish(id, redirect(host_, tasks_.at(id).proposed));
    if (leases_.is_due()) ask_lease();
  }
  if (const auto task = tasks_.find(cookie); task != tasks_.end()) finish(cookie, redirect(host_, true));
}

void DataMachine::evaluate(TaskId id, Task& task) {
  if (const auto* change = std::get_if<proto::ChangeReplicasRequest>(&task.request.body)) {
    return proposed(id, task, host_.change_replicas(*change, id));
  }
  if (const auto* lead = std::get_if<proto::LeadRequest>(&task.request.body)) return hand_over(id, task, *lead);
  if (!fit_rows(task)) {
    task.has_rows = false;
    return latch(id, task);
  }
  mvcc::KeySampler* passed = tally_.begin();
  auto verdict = task.disk.compute(host_.state(), env::Priority::foreground, [&] { return verdict_of(task, passed); });
  if (task.disk.has_missed() && DDB_KEEPS("OV6")) return await_disk(id, task);
  if (auto* reply = std::get_if<proto::RangeReply>(&verdict); reply != nullptr && std::holds_alternative<proto::Locked>(*reply)) {
    if (auto row = outcomes_.committed_row(host_, record(), task)) reply->emplace<proto::ReadReply>().values.emplace_back(*std::move(row));
  }
  tally_.end(task.request.body, verdict);
  if (auto* reply = std::get_if<proto::RangeReply>(&verdict)) {
    if (auto* read = std::get_if<proto::ReadReply>(reply)) {
      if (!floors_.are_known() && oracle_.is_news(read->read_ts)) return timestamps_.join(id);
      promises_.offer_lease(std::get<proto::ReadRequest>(task.request.body), *read);
      read->busy = task.busy;
      if (task.lock_floor > std::get<proto::ReadRequest>(task.request.body).read_ts) read->lock_floor = task.lock_floor;
      read->is_newest |= std::get<proto::ReadRequest>(task.request.body).wants_newest;
      if (task.moved_from) tell_move(task, *read);
      past_.share_rest(std::get<proto::ReadRequest>(task.request.body), *read);
    }
    const auto* error = std::get_if<Error>(reply);
    auto way = error != nullptr && error->code == Code::exists ? held_up(row_locks_, task.request.body, &error->detail) : std::nullopt;  // it may not for long
    if (way) return answer(id, task, *std::move(way));
    if (auto unproven = std::holds_alternative<proto::Done>(*reply) ? prove_locks(row_locks_, task.request.body, nullptr) : std::nullopt)
      return answer(id, task, *std::move(unproven));
    if (const auto* locked = std::get_if<proto::Locked>(reply); locked && !task.waited && DDB_KEEPS("K1.wait")) return await_lock(id, task, *locked);
    if (std::holds_alternative<proto::PrepareReply>(*reply)) orphans_.note_renewal(std::get<proto::PrepareRequest>(task.request.body));
    return answer(id, task, std::move(*reply));
  }
  if (DDB_KEEPS("P8.lease")) task.confirmed = false;  // what comes next takes its time
  if (std::holds_alternative<NeedsTimestamp>(verdict)) return catches_up(id, task) ? void() : oracle_.want_fresh(id, task);
  auto& command = std::get<CommandBody>(verdict);
  if (is_client_write(command)) {  // A7: what is decided may be finished
    if (auto full = makes_room(task.request.body) ? host_.no_room_to_delete() : host_.no_room()) return refuse_full(id, task, *std::move(full));
    if (auto way = held_up(row_locks_, task.request.body)) return answer(id, task, *std::move(way));
    if (auto unproven = prove_locks(row_locks_, task.request.body, &command)) return answer(id, task, *std::move(unproven));
  }
  propose(id, task, std::move(command));
}

Verdict DataMachine::verdict_of(const Task& task, mvcc::KeySampler* passed) {
  const auto scope = proto::range_crash_scope(task.request.body, host_.descriptor().id);
  const CommitContext context = floors_.context(host_.state(), record(), task.fresh, task.progress.get(), riders_);
  return std::visit(
      Overloaded{[&](const proto::ReadRequest& r) { return verdict_of_read(context, r, passed); },
                 [&](const proto::CommitRequest& r) { return evaluate_commit(context, r); },
                 [&](const proto::SettleRequest& r) { return evaluate_settle(context, r); },
                 [&](const proto::PrepareRequest& r) {
                   return evaluate_prepare(context, r, r.large && host_.level() >= replica::level_of_tentatives ? &options_.tentative : nullptr);
                 },
                 [&](const proto::ValidateRequest& r) -> Verdict { return r.wants_bound ? evaluate_bound(context, r) : evaluate_validate(context, r); },
                 [&](const proto::DecideRequest& r) { return evaluate_decide(context, r, host_.level()); },
                 [&](const proto::RecoverRequest& r) {
                   return evaluate_recover(context, r, orphans_.is_abandoned(r, floors_.term_began()), orphans_.postponement_of(r.attempt));
                 },
                 [&](const proto::QueryLocksRequest& r) -> Verdict { return evaluate_query(context, r); },
                 [&](const proto::FindLocksRequest& r) -> Verdict { return evaluate_find_locks(context, r); },
                 [&](const proto::ResolveRequest& r) {
                   outcomes_.note_resolved(r);
                   return evaluate_resolve(context, r);
                 },
                 [&](const proto::SplitRequest& r) { return evaluate_split(host_, record(), r); },
                 [&](const proto::MergeRequest& r) { return evaluate_merge(host_, record(), r, task.fresh); },
                 [&](const proto::AheadRequest& r) { return evaluate_ahead(host_, record(), r); },
                 [&](const auto&) -> Verdict { return proto::RangeReply{proto::Done{}}; }},
      task.request.body);
}

Verdict DataMachine::verdict_of_read(const CommitContext& context, const proto::ReadRequest& read, mvcc::KeySampler* passed) {
  const ReadLimits limits = pages_.of(read, options_.read, record(), host_.now());
  Verdict verdict =
      read.spans.empty()
          ? evaluate_read(host_.state(), read, record(), limits, context.fresh, floors_.of_keys(),
                          {passed, &floors_.recent(), applier_.columns(), &riders_})
          : evaluate_batch({host_.state(), record(), host_.descriptor().span, limits, passed, floors_.recent().tombstones(),
                            &floors_.of_keys(), &tasks_.latches(), &riders_}, read);
  auto* rows = read.wants_current && !oracle_.clock().is_on() ? std::get_if<proto::ReadReply>(std::get_if<proto::RangeReply>(&verdict)) : nullptr;
  if (rows != nullptr)
    verdict = confirm_current(context, read, std::move(*rows), floors_.are_known() ? floors_.newest() : Timestamp{UINT64_MAX});
  return verdict;
}

/// Whoever hears that takes the attempt for aborted. So it is, also for a copy that comes when there is room again (V5).
void DataMachine::refuse_full(TaskId id, Task& task, Error full) {
  has_refused_writes_ = true;
  const auto* commit = std::get_if<proto::CommitRequest>(&task.request.body);
  if (commit != nullptr && full.code == Code::store_full && DDB_KEEPS("V5.full")) floors_.bar_attempt(*commit);
  answer(id, task, std::move(full));
}

void DataMachine::propose(TaskId id, Task& task, CommandBody command) {
  const auto* prepare = std::get_if<PrepareCommand>(&command);
  if (prepare != nullptr && prepare->tentative && options_.needs) options_.needs(replica::level_of_tentatives);
  if (task.bytes <= rider_bytes_max && riders_.admits(task.request.body, command) && takes_riders()) return hold_rider(id, task, std::move(command));
  if (is_client_write(command) && (riders_.any_waiting() || (riders_.any_to_forget() && takes_riders())))
    return proposed(id, task, propose_with_riders(id, std::move(command)));
  const bool defers = may_defer(id, command);
  const auto index = host_.propose(encode_command(host_, std::move(command)), id);
  if (index && defers) host_.defer();
  proposed(id, task, index);
}

/// B5: it resolves the locks of a small committed transaction, and nobody wants these keys. The pieces of a large one wait for each other.
bool DataMachine::may_defer(TaskId id, const CommandBody& command) const {
  constexpr size_t keys_max = 32;
  const auto* resolve = std::get_if<ResolveCommand>(&command);
  if (resolve == nullptr || !resolve->commit_ts || resolve->keys.size() > keys_max || tasks_.latches().is_awaited(id)) return false;
  const auto is_wanted = [&](const Bytes& key) {
    return blocked_.is_awaited(key) || row_locks_.way(key, resolve->attempt.id, env::LockMode::update);
  };
  return !record().tentatives.any(mvcc::Tentative::State::pending) && std::ranges::none_of(resolve->keys, is_wanted);
}

void DataMachine::proposed(TaskId id, Task& task, const Result<LogIndex>& index) {
  if (index) {
    task.proposed = true;
  } else if (index.error().code == Code::not_leader) {
    finish(id, redirect(host_));
  } else {
    finish(id, index.error());
  }
}

/// What waits here is lost with the leadership, and goes on at its successor.
void DataMachine::hand_over(TaskId id, Task& task, const proto::LeadRequest& request) {
  if (auto outdated = refuse_outdated(host_.descriptor(), request.epoch)) return answer(id, task, *std::move(outdated));
  const bool named = request.range == host_.descriptor().id;
  const Result<void> done = named ? host_.hand_over(request.replica) : fail(Code::refused, "that range is gone", "see ddb-split list");
  answer(id, task, done ? proto::RangeReply{proto::Done{}} : proto::RangeReply{done.error()});
}

void DataMachine::await_disk(TaskId id, Task& task) {
  task.confirmed = false;
  if (task.progress == nullptr) task.progress = std::make_unique<CommitProgress>();
  if (std::exchange(task.progress->has_advanced, false)) task.disk.note_progress();
  pages_.note_miss(task.request.body, host_.now());
  cold_tasks_.push_back(id);
  host_.await_fetch();
}

void DataMachine::fetched() {
  for (const TaskId id : std::exchange(cold_tasks_, {})) {
    Task& task = tasks_.at(id);
    if (task.disk.is_pending()) cold_tasks_.push_back(id);
    else if (task.latched || !DDB_KEEPS("OV6.latch")) tasks_.make_ready(id);
    else latch(id, task);  // R1: a read holds nothing, so a commit below it may be under way by now
  }
  run();
  past_.fetched([this](replica::RequestToken from, BytesView body, env::DiskWait disk) { request(from, body, std::move(disk)); });
  upkeep_.fetched();
  if (!cold_tasks_.empty() || past_.any_waiting() || upkeep_.awaits_disk()) host_.await_fetch();
}

void DataMachine::list_disk_waiters(std::vector<replica::RequestToken>& out, bool is_log_slow) const {
  past_.list_waiting(out);
  if (cold_tasks_.empty() && !applier_.awaits_disk() && !is_log_slow) return;
  for (const auto& [id, task] : tasks_.all()) {
    if (task.from.connection) out.push_back(task.from);
  }
}

/// K1: bounded, and without latches. The older one finds out soon, so of two that wait for each other one yields.
void DataMachine::await_lock(TaskId id, Task& task, const proto::Locked& locked) {
  tasks_.unlatch(id, task);
  task.confirmed = false;
  blocked_.add(id, task, locked, host_.now());
  if (!riders_.has(locked.attempt)) return hasten(locked);
  if (riders_.any_waiting()) flush_riders();
  host_.hurry();
}

/// K4. By a request like any other: whoever sends the same meanwhile finds nothing left to do.
void DataMachine::hasten(const proto::Locked& locked) {
  const auto* verdict = outcomes_.verdict_of(locked.attempt);
  if (verdict == nullptr || tasks_.size() >= options_.requests_max || !DDB_KEEPS("K4")) return;
  const TaskId id = tasks_.next_id();
  proto::RangeRequest resolve{host_.descriptor().epoch, proto::ResolveRequest{verdict->attempt, verdict->commit_ts, locked.keys}};
  latch(id, tasks_.add(id, {}, std::move(resolve), 0));
}

/// `waited`: in vain; whatever is in the way now is the answer.
void DataMachine::relatch(const std::vector<TaskId>& waiters, bool waited) {
  for (const TaskId id : waiters) {
    Task& task = tasks_.at(id);
    task.waited = waited;
    latch(id, task);
  }
}

bool DataMachine::takes_riders() const { return options_.rider_patience > Duration{} && host_.level() >= level_of_riders; }

/// P18. Those who wait for its locks pass them now, or flush it.
void DataMachine::hold_rider(TaskId id, Task& task, CommandBody command) {
  const auto* decide = std::get_if<DecideCommand>(&command);
  const std::vector<TaskId> waiters = blocked_.take_at(decide != nullptr ? decide->keys : std::get<ResolveCommand>(command).keys);
  for (const TaskId waiter : waiters) blocked_.note_wait(tasks_.at(waiter), task.request.body, host_.now());
  const Timestamp commit_ts = riders_.add({id, std::move(command), host_.descriptor().epoch.split}, host_.now() + options_.rider_patience);
  floors_.note_commit(commit_ts);
  tasks_.unlatch(id, task);
  relatch(waiters, false);
}

Result<LogIndex> DataMachine::propose_with_riders(TaskId cookie, CommandBody command) {
  std::vector<CommandBody> carried = riders_.waiting();
  if (riders_.any_to_forget() && is_client_write(command)) carried.emplace_back(riders_.forgetting(host_.descriptor().span));
  auto index = host_.propose(encode_command(host_, std::move(command), std::move(carried)), cookie);
  if (index) riders_.board(cookie, host_.now());
  return index;
}

/// Gives them an entry of their own. False: there is none, and a later tick tries again if it is needed.
bool DataMachine::flush_riders() {
  ForgetCommand command = riders_.forgetting(host_.descriptor().span);
  const TaskId cookie = tasks_.next_id();
  if (!command.records.empty() || riders_.any_waiting()) return propose_with_riders(cookie, std::move(command)).has_value();
  riders_.board(cookie, host_.now());
  return false;
}

void DataMachine::answer_riders(const std::vector<Riders::Rider>& riders, bool are_applied) {
  for (const Riders::Rider& rider : riders) {
    Task& task = tasks_.at(rider.task);
    if (are_applied) answer(rider.task, task, reply_to(task.request.body, rider.command, host_.descriptor()));
    else finish(rider.task, redirect_for(host_, task.request));
  }
}

/// L1, D5: the lease is looked at again; without it, the quorum.
void DataMachine::answer(TaskId id, Task& task, proto::RangeReply&& reply) {
  const auto* error = std::get_if<Error>(&reply);
  met_damage_ |= error != nullptr && error->code == Code::bad_data;
  if (task.confirmed || host_.lease_valid()) return finish(id, reply);
  task.answer = std::move(reply);
  await_lease(id);
}

void DataMachine::finish(TaskId id, const proto::RangeReply& what) {
  const auto task = tasks_.find(id);
  oracle_.clock().is_on() ? reply_when_past(host_, oracle_.clock(), record(), floors_, task->second, what)
                          : send_reply(host_, task->second.from, what);
  const auto over = tasks_.remove(task);
  if (row_locks_.empty()) return;
  pass_rows(unlock_written(row_locks_, over.mapped().request.body, what, host_.now()),
            std::holds_alternative<proto::CommitReply>(what));
}

// Row locks

/// K5. A task that is not told now, or refused, is among the changes later.
bool DataMachine::awaits_rows(TaskId id, Task& task) {
  const auto* read = std::get_if<proto::ReadRequest>(&task.request.body);
  if (task.has_rows || read == nullptr || !read->update_id || !DDB_KEEPS("K5")) return false;
  const auto locking = lock_rows(host_, record(), floors_, row_locks_, id, task);
  if (!locking) return finish(id, locking.error()), true;
  if (*locking == RowLocking::missed) await_disk(id, task);
  return *locking != RowLocking::done;
}

/// K6: a row may have been inserted or deleted while the read waited. False: it needs a stronger lock than it has. It gives the weaker
/// one back then, or two who have both waited for a DELETE would wait for each other.
bool DataMachine::fit_rows(const Task& task) {
  const auto* read = std::get_if<proto::ReadRequest>(&task.request.body);
  if (read == nullptr || !read->absent_lock || !DDB_KEEPS("K6")) return true;
  mvcc::Reader reader = reader_of(host_.state(), record(), Timestamp{UINT64_MAX});
  for (size_t i = 0; i < task.modes.size(); ++i) {
    const env::LockMode wanted = task.modes_at == host_.reached() ? task.modes[i] : mode_wanted(reader, *read, read->keys[i]);
    const bool fits = wanted <= task.modes[i];
    pass_rows(row_locks_.weaken(read->keys[i], read->update_id, fits ? wanted : env::LockMode::none, host_.now()));
    if (!fits) return false;
  }
  return true;
}

/// K6: whoever has waited sees all that the holder has written. `committed`: that was one entry here; otherwise it takes a fresh timestamp.
void DataMachine::pass_rows(RowLocks::Changes changes, bool committed) {
  for (const TaskId id : changes.granted) {
    Task& task = tasks_.at(id);
    task.has_rows = true;
    if (!committed || task.moved_from) oracle_.want_fresh(id, task);
    else if (!catches_up(id, task)) latch(id, task);
  }
  for (const TaskId id : changes.told) {
    const Task& task = tasks_.at(id);
    const auto& read = std::get<proto::ReadRequest>(task.request.body);
    const env::LockMode mode = read.lock == env::LockMode::none ? env::LockMode::update : task.modes.front();
    finish(id, row_locks_.way(read.keys.front(), read.update_id, mode).value_or(proto::GiveWay{}));
  }
  for (const TaskId id : changes.gone) finish(id, redirect(host_));
}

/// K6: the read starts again at the later timestamp, and waits for latches like any other (R1).
void DataMachine::move_read(TaskId id, Task& task, Timestamp to) {
  auto& read = std::get<proto::ReadRequest>(task.request.body);
  if (may_move(read) && !task.moved_from) task.moved_from = read.read_ts;
  read.read_ts = to;
  latch(id, task);
}

/// K6: moves the read to the last commit of this range, which needs no request to the oracle. False: that is not above its read_ts, or it has
/// moved before.
bool DataMachine::catches_up(TaskId id, Task& task) {
  const auto* read = std::get_if<proto::ReadRequest>(&task.request.body);
  if (read == nullptr || !may_move(*read) || task.moved_from || floors_.last_commit() <= read->read_ts) return false;
  move_read(id, task, floors_.last_commit());
  return true;
}

/// Reports the new read_ts, and validates the earlier keys there (K16).
void DataMachine::tell_move(const Task& task, proto::ReadReply& reply) {
  const auto& read = std::get<proto::ReadRequest>(task.request.body);
  reply.read_ts = read.read_ts;
  if (read.earlier.empty() || !floors_.are_known()) return;
  reply.validated = validate_earlier(floors_.context(host_.state(), record(), task.fresh, nullptr, riders_), host_.descriptor().span, task);
}

/// K17: those who wait for the attempt's locks go on, before the request takes the latches of their keys.
void DataMachine::note_committed(const proto::RangeRequestBody& request) {
  std::vector<TaskId> waiters;
  const auto note = [&](const proto::Attempt& attempt, Timestamp commit_ts, const std::vector<Bytes>& keys) {
    if (row_locks_.empty()) return;
    outcomes_.note_committed(attempt, commit_ts);
    pass_rows(row_locks_.committed(attempt.id, host_.now()));
    waiters = blocked_.take_at(keys);
  };
  if (const auto* decide = std::get_if<proto::DecideRequest>(&request); decide != nullptr && decide->certain)
    note(decide->attempt, decide->commit_ts, decide->keys);
  if (const auto* resolve = std::get_if<proto::ResolveRequest>(&request); resolve != nullptr && resolve->commit_ts)
    note(resolve->attempt, *resolve->commit_ts, resolve->keys);
  relatch(waiters, false);
  run();
}

/// What is answered from the locks alone. They are hints, so nobody asks for the lease.
std::optional<proto::RangeReply> DataMachine::about_rows(const proto::RangeRequestBody& request) {
  if (const auto* leave = std::get_if<proto::LeaveRequest>(&request)) {
    const Instant now = host_.now();
    pass_rows(leave->all ? row_locks_.leave(leave->update_id, now)
                         : row_locks_.leave(leave->update_id, leave->key, leave->number, now));
    for (const Bytes& key : leave->more) pass_rows(row_locks_.leave(leave->update_id, key, leave->number, now));
    return proto::Done{};
  }
  if (const auto* keep = std::get_if<proto::KeepRequest>(&request)) {
    row_locks_.keep(keep->id, keep->waits, host_.now());
    return proto::Done{};
  }
  if (const auto* list = std::get_if<proto::ListLocksRequest>(&request))
    return proto::ListLocksReply{row_locks_.list(list->span, list->locks_max, host_.now(), list->awaited)};
  return std::nullopt;
}

void DataMachine::connection_closed(replica::ConnectionId connection) {
  pass_rows(row_locks_.closed(connection, host_.now()));
  run();
}

// Comparison

/// Everybody is sent away, and what they waited for forgotten: what was proposed is applied, or will be, before anything is
/// evaluated here again.
void DataMachine::begin_anew() {
  lost_leadership();
  became_leader();
}

void DataMachine::begin_check(Timestamp now) {
  if (host_.propose(encode_command(host_, CheckCommand{now}), tasks_.next_id())) met_damage_ = false;
}

void DataMachine::conclude_check(LogIndex check, std::vector<ReplicaId> damaged, std::vector<ReplicaId> silent, bool stopped) {
  (void)host_.propose(encode_command(host_, VerdictCommand{check, std::move(damaged), std::move(silent), stopped}), tasks_.next_id());
}

}  // namespace ddb::range
