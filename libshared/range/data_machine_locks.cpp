// Row locks (K5 to K12, K16, K17, K19, K21, K22, K24), as far as requests have to do with them.
#include <algorithm>
#include <iterator>
#include <utility>

#include "base/rule.hpp"
#include "codec/database_keys.hpp"
#include "codec/group_key.hpp"
#include "env/span.hpp"
#include "mvcc/reader.hpp"
#include "proto/level.hpp"
#include "range/data_machine.hpp"
#include "range/refusals.hpp"
#include "replica/record.hpp"

namespace ddb::range {

namespace {

constexpr size_t bequeathed_max = 20'000;                   // locks that a successor hears of
constexpr Duration reclaim_time = std::chrono::seconds{1};  // K19

Error long_queue(BytesView key) {
  return {Code::try_again, "too many transactions wait to lock key " + to_hex(key), "repeat the request a little later",
          Bytes{key}};
}

/// K6, P16, P20.
bool may_move(const proto::ReadRequest& read) { return read.update_id || read.wants_newest || read.wants_current; }

/// Of a commit or a prepare.
const std::vector<env::Write>* writes_of(const proto::RangeRequestBody& body, proto::Attempt& attempt, bool& minds_locks) {
  if (const auto* commit = std::get_if<proto::CommitRequest>(&body)) {
    attempt = commit->attempt;
    minds_locks = commit->minds_locks;
    return &commit->writes;
  }
  if (const auto* prepare = std::get_if<proto::PrepareRequest>(&body)) {
    attempt = prepare->attempt;
    minds_locks = prepare->minds_locks;
    return &prepare->writes;
  }
  return nullptr;
}

/// K5. None: it needs no lock. A key that cannot be read counts as a row; the read will report it.
env::LockMode mode_wanted(mvcc::Reader& reader, const proto::ReadRequest& read, const Bytes& key) {
  if (read.absent_lock.value_or(read.lock) == read.lock) return read.lock;
  const auto newest = reader.at(key, Timestamp{UINT64_MAX});
  return !newest || (*newest && !(*newest)->tombstone) ? read.lock : *read.absent_lock;
}

}  // namespace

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

/// K5. A task that is not told now, or refused, is among the changes later.
bool DataMachine::awaits_rows(TaskId id, Task& task) {
  const auto* read = std::get_if<proto::ReadRequest>(&task.request.body);
  if (task.has_rows || read == nullptr || !read->update_id || !DDB_KEEPS("K5")) return false;
  // K19. The client repeats its request after a pause, so nothing is kept for it here.
  if (read->keys.size() == 1 && !read->holds_turns && (!floors_.are_known() || host_.now() - floors_.term_began() < reclaim_time) &&
      codec::is_database_lock(read->keys.front()))
    return finish(id, redirect(host_)), true;
  const bool waits = read->waits && read->keys.size() == 1;
  task.busy.clear();
  task.modes.clear();
  task.modes_at = host_.reached();
  const auto choose_modes = [&] {
    mvcc::Reader reader = reader_of(host_.state(), record(), Timestamp{UINT64_MAX});
    for (const Bytes& key : read->keys) task.modes.push_back(mode_wanted(reader, *read, key));
  };
  if (!task.disk.attempt(host_.state(), env::Priority::foreground, choose_modes)) return await_disk(id, task), true;
  RowLocks::Wish wish{.id = read->update_id,
                      .mode = read->lock,
                      .in_doubt = read->holds_turns,
                      .number = read->number,
                      .session = read->session,
                      .from = task.from.connection,
                      .is_leased = read->is_leased};
  for (size_t i = 0; i < read->keys.size(); ++i) {
    const Bytes& key = read->keys[i];
    // In their order, or two who want the same ones would wait in a circle.
    if (!task.busy.empty()) {
      task.busy.push_back(key);
      continue;
    }
    wish.mode = task.modes[i];
    if (wish.mode == env::LockMode::none && read->lock != env::LockMode::none) continue;
    switch (row_locks_.lock(key, wish, waits ? id : 0, host_.now())) {
      case RowLocks::Answer::locked: break;
      case RowLocks::Answer::busy: task.busy.push_back(key), task.modes.resize(i); break;
      case RowLocks::Answer::waits: return true;
      case RowLocks::Answer::full: return finish(id, long_queue(key)), true;
    }
  }
  task.has_rows = true;
  return false;
}

/// K22, once the read has its locks. True: it moves to a fresh timestamp first, where it sees the commits of their earlier holders.
bool DataMachine::passes_holders(TaskId id, Task& task) {
  const auto* read = std::get_if<proto::ReadRequest>(&task.request.body);
  if (read == nullptr || !read->update_id) return false;
  for (size_t i = 0; floors_.are_known() && i < task.modes.size(); ++i) {
    if (task.modes[i] != env::LockMode::none)
      task.lock_floor = std::max(task.lock_floor, row_locks_.fix_floor(read->keys[i], read->update_id, task.modes[i]));
  }
  const bool moves = read->sees_holders && !task.fresh && (!floors_.are_known() || read->read_ts < task.lock_floor);
  if (moves) oracle_.want_fresh(id, task);
  return moves;
}

/// K21, after all other checks of the request. `command`: what a commit or prepare is about to propose; null for a validation.
std::optional<proto::UnprovenLock> DataMachine::prove_locks(const proto::RangeRequestBody& request, const CommandBody* command) {
  if (const auto* validate = std::get_if<proto::ValidateRequest>(&request))
    return row_locks_.prove(validate->proofs, validate->attempt.id, validate->at);
  if (const auto* commit = std::get_if<CommitCommand>(command))
    return row_locks_.prove(std::get<proto::CommitRequest>(request).proofs, commit->attempt.id, commit->commit_ts);
  if (const auto* prepare = std::get_if<PrepareCommand>(command))
    return row_locks_.prove(std::get<proto::PrepareRequest>(request).proofs, prepare->attempt.id, prepare->min_commit_ts);
  return std::nullopt;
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

/// Reports the new read_ts, and validates the earlier keys there (K16). If that fails, the coordinator repeats it and gets the reason.
void DataMachine::tell_move(const Task& task, proto::ReadReply& reply) {
  const auto& read = std::get<proto::ReadRequest>(task.request.body);
  reply.read_ts = read.read_ts;
  const auto is_here = [&](const Bytes& key) { return codec::contains(host_.descriptor().span, key); };
  if (read.earlier.empty() || !floors_.are_known() || (!std::ranges::all_of(read.earlier, is_here) && DDB_KEEPS("K16.here"))) return;
  proto::ValidateRequest validate{
      .attempt = {read.update_id, read.read_ts}, .read_ts = task.moved_from, .at = read.read_ts, .read_spans = {}};
  std::ranges::transform(read.earlier, std::back_inserter(validate.read_spans), env::point_span);
  for (size_t i = 0; i < std::min(read.earlier.size(), read.earlier_cells.size()); ++i)
    validate.read_spans[i].cells = read.earlier_cells[i];
  const CommitContext context = floors_.context(host_.state(), record(), task.fresh, nullptr, riders_);
  const auto is_valid = [&] {
    return std::holds_alternative<proto::Done>(evaluate_validate(context, validate));
  };  // never after a miss
  reply.validated = !DDB_KEEPS("K16") || env::DiskWait{}.compute(host_.state(), env::Priority::foreground, is_valid);
}

/// K17: those who wait for the attempt's locks go on, before the request takes the latches of their keys.
void DataMachine::note_committed(const proto::RangeRequestBody& request) {
  std::vector<TaskId> waiters;
  const auto note = [&](const proto::Attempt& attempt, Timestamp commit_ts, const std::vector<Bytes>& keys) {
    if (row_locks_.empty()) return;
    committed_.note(attempt, commit_ts);
    pass_rows(row_locks_.committed(attempt.id, host_.now()));
    for (const Bytes& key : keys) lock_waits_.opened(key, waiters);
  };
  if (const auto* decide = std::get_if<proto::DecideRequest>(&request); decide != nullptr && decide->certain)
    note(decide->attempt, decide->commit_ts, decide->keys);
  if (const auto* resolve = std::get_if<proto::ResolveRequest>(&request); resolve != nullptr && resolve->commit_ts)
    note(resolve->attempt, *resolve->commit_ts, resolve->keys);
  relatch(waiters, false);
  run();
}

/// K17: the row in the lock of a committed update, for a read that has waited for that row and has moved above the commit. Nothing else
/// can have been written there while the lock exists (P3), so the read need not wait for the latch of its key.
std::optional<Bytes> DataMachine::committed_row(const Task& task) {
  const auto* read = std::get_if<proto::ReadRequest>(&task.request.body);
  if (read == nullptr || !task.moved_from || !task.fresh || read->keys.size() != 1 || !task.busy.empty() || record().locks == 0)
    return std::nullopt;
  auto lock = locks_of(host_.state(), record()).at(read->keys.front());
  if (!lock || !*lock || (*lock)->rows != 0 || !read->select.empty()) return std::nullopt;
  const auto* verdict = committed_.find({(*lock)->attempt.id, (*lock)->attempt.c0});
  return verdict != nullptr && *verdict->commit_ts <= read->read_ts ? std::move((*lock)->row) : std::nullopt;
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

/// K7: what it has written others may lock from now on. Where it has failed, an older program takes that for the end.
void DataMachine::unlock_written(const proto::RangeRequestBody& request, const proto::RangeReply& reply) {
  proto::Attempt attempt;
  bool minds_locks = false;
  if (row_locks_.empty()) return;
  const auto* verdict = std::get_if<proto::SettleReply>(&reply);
  if (const auto* decide = std::get_if<proto::DecideRequest>(&request);
      decide != nullptr && verdict != nullptr && verdict->commit_ts)
    return pass_rows(row_locks_.committed(decide->attempt.id, host_.now()));
  const auto* prepare = std::get_if<proto::PrepareRequest>(&request);
  if (prepare != nullptr && prepare->keeps_locks && std::holds_alternative<proto::PrepareReply>(reply))
    return pass_rows(row_locks_.prepared(*prepare, host_.now()));
  if (writes_of(request, attempt, minds_locks) == nullptr) return;
  const bool written = std::holds_alternative<proto::CommitReply>(reply) || std::holds_alternative<proto::PrepareReply>(reply) ||
                       (verdict != nullptr && verdict->commit_ts);
  pass_rows(written ? row_locks_.leave(attempt.id, host_.now()) : row_locks_.leave_courtesy(attempt.id, host_.now()),
            std::holds_alternative<proto::CommitReply>(reply));
}

/// K8. `existing`: it inserts this key, which has a row; that only waits for a transaction that may delete the row.
std::optional<proto::GiveWay> DataMachine::held_up(const proto::RangeRequestBody& request, const Bytes* existing) const {
  proto::Attempt attempt;
  bool minds_locks = false;
  const auto* writes = row_locks_.empty() ? nullptr : writes_of(request, attempt, minds_locks);
  if (writes == nullptr || !minds_locks || !DDB_KEEPS("K8")) return std::nullopt;
  if (existing != nullptr) return row_locks_.way(*existing, attempt.id, env::LockMode::key_share);
  for (const env::Write& write : *writes) {
    if (auto way = row_locks_.way(write.key, attempt.id, env::lock_mode_of(write))) return way;
  }
  return std::nullopt;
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

/// The table names the term after which its heir begins. A follower has the locks that its leader sent when the range was frozen.
std::optional<proto::PeerBody> DataMachine::bequest(Heir heir) {
  const Instant now = host_.now();
  proto::LockTable table{host_.term(), {}};
  if (heir == Heir::right_half) {
    table = {replica::initial_base.term, std::exchange(split_off_, {})};
  } else if (host_.leads()) {
    table.locks = row_locks_.hand_over(host_.descriptor().span, bequeathed_max, now, now + LockSuccession::lasts);
    succession_.handed_over(now);
  } else {
    table.locks = succession_.take(host_.term().next(), now);
  }
  if (heir == Heir::left_neighbour) table.term = {};
  if (table.locks.empty() || !DDB_KEEPS("K12")) return std::nullopt;
  return table;
}

/// K12, K24. `from` is zero after a split or merge on this store. A copy that reaches a leader is from a deposed one.
void DataMachine::hear_of_locks(ReplicaId from, const proto::LockTable& table) {
  if (from && host_.leads() && (table.locks.empty() || table.locks.front().is_copy)) return;
  const Term heir = table.term ? table.term.next() : host_.leads() ? host_.term() : Term{};
  succession_.receive(table.locks, heir, host_.now());
  if (host_.leads()) inherit();
}

/// K12.
void DataMachine::inherit() { row_locks_.adopt(succession_.take(host_.term(), host_.now()), host_.now()); }

/// K24.
void DataMachine::copy_locks() {
  std::vector<proto::RowLock> locks = row_locks_.copy(host_.now());
  if (succession_.renews_copy(locks, host_.now())) tell_followers({host_.term(), std::move(locks)});
}

void DataMachine::tell_followers(const proto::LockTable& table) {
  for (const auto& replica : host_.descriptor().replicas) {
    if (replica.id != host_.id() && host_.level_of(replica.id).value_or(0) >= proto::level_said_since)
      host_.tell(replica.id, table);
  }
}

/// K12. `own`: this leader has proposed the entry. A commit that was in the log when the locks were handed over ends them at the heir, too.
/// A frozen range does not know on which store the merged one will be led, so all of its replicas get the locks.
void DataMachine::follow_rows(const CommandBody& applied, bool own) {
  const auto* commit = std::get_if<CommitCommand>(&applied);
  const auto* prepare = std::get_if<PrepareCommand>(&applied);
  if (!own && (commit != nullptr || prepare != nullptr)) {
    const Timestamp id = commit != nullptr ? commit->attempt.id : prepare->attempt.id;
    succession_.forget(id);
    pass_rows(row_locks_.leave(id, host_.now()));
  }
  const auto table = std::holds_alternative<FreezeCommand>(applied) && host_.leads() ? bequest(Heir::successor) : std::nullopt;
  if (!table) return;
  const auto& frozen = std::get<proto::LockTable>(*table);
  tell_followers(frozen);
  if (options_.row_locks.copies) succession_.receive(frozen.locks, host_.term(), host_.now());  // begin_anew() may follow
}

/// Who waits beyond the split.
std::vector<TaskId> DataMachine::shrink_rows() {
  const env::KeySpan& left = host_.descriptor().span;
  if (!left.end.empty()) split_off_ = row_locks_.hand_over({left.end, {}}, bequeathed_max, host_.now(), {});
  return row_locks_.shrink(left);
}

void DataMachine::connection_closed(replica::ConnectionId connection) {
  pass_rows(row_locks_.closed(connection, host_.now()));
  run();
}

}  // namespace ddb::range
