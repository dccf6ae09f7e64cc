#include "range/lock_requests.hpp"

#include <algorithm>
#include <chrono>
#include <iterator>
#include <variant>
#include <vector>

#include "base/rule.hpp"
#include "codec/database_keys.hpp"
#include "codec/group_key.hpp"
#include "env/disk_wait.hpp"
#include "env/span.hpp"
#include "range/refusals.hpp"

namespace ddb::range {

namespace {

constexpr Duration reclaim_time = std::chrono::seconds{1};  // K19

Error long_queue(BytesView key) {
  return {Code::try_again, "too many transactions wait to lock key " + to_hex(key), "repeat the request a little later",
          Bytes{key}};
}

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

}  // namespace

env::LockMode mode_wanted(mvcc::Reader& reader, const proto::ReadRequest& read, const Bytes& key) {
  if (read.absent_lock.value_or(read.lock) == read.lock) return read.lock;
  const auto newest = reader.at(key, Timestamp{UINT64_MAX});
  return !newest || (*newest && !(*newest)->tombstone) ? read.lock : *read.absent_lock;
}

std::expected<RowLocking, proto::RangeReply> lock_rows(replica::MachineHost& host, const replica::DataRecord& record,
                                                       const LeaderFloors& floors, RowLocks& row_locks, TaskId id, Task& task) {
  const auto& read = std::get<proto::ReadRequest>(task.request.body);
  // K19. The client repeats its request after a pause, so nothing is kept for it here.
  if (read.keys.size() == 1 && !read.holds_turns && (!floors.are_known() || host.now() - floors.term_began() < reclaim_time) &&
      codec::is_database_lock(read.keys.front()))
    return std::unexpected(redirect(host));
  const bool waits = read.waits && read.keys.size() == 1;
  task.busy.clear();
  task.modes.clear();
  task.modes_at = host.reached();
  const auto choose_modes = [&] {
    mvcc::Reader reader = reader_of(host.state(), record, Timestamp{UINT64_MAX});
    for (const Bytes& key : read.keys) task.modes.push_back(mode_wanted(reader, read, key));
  };
  if (!task.disk.attempt(host.state(), env::Priority::foreground, choose_modes)) return RowLocking::missed;
  RowLocks::Wish wish{.id = read.update_id,
                      .mode = read.lock,
                      .in_doubt = read.holds_turns,
                      .number = read.number,
                      .session = read.session,
                      .from = task.from.connection,
                      .is_leased = read.is_leased};
  for (size_t i = 0; i < read.keys.size(); ++i) {
    const Bytes& key = read.keys[i];
    // In their order, or two who want the same ones would wait in a circle.
    if (!task.busy.empty()) {
      task.busy.push_back(key);
      continue;
    }
    wish.mode = task.modes[i];
    if (wish.mode == env::LockMode::none && read.lock != env::LockMode::none) continue;
    switch (row_locks.lock(key, wish, waits ? id : 0, host.now())) {
      case RowLocks::Answer::locked: break;
      case RowLocks::Answer::busy: task.busy.push_back(key), task.modes.resize(i); break;
      case RowLocks::Answer::waits: return RowLocking::waits;
      case RowLocks::Answer::full: return std::unexpected(long_queue(key));
    }
  }
  task.has_rows = true;
  return RowLocking::done;
}

bool passes_holders(const LeaderFloors& floors, RowLocks& row_locks, Task& task) {
  const auto* read = std::get_if<proto::ReadRequest>(&task.request.body);
  if (read == nullptr || !read->update_id) return false;
  for (size_t i = 0; floors.are_known() && i < task.modes.size(); ++i) {
    if (task.modes[i] != env::LockMode::none)
      task.lock_floor = std::max(task.lock_floor, row_locks.fix_floor(read->keys[i], read->update_id, task.modes[i]));
  }
  return read->sees_holders && !task.fresh && (!floors.are_known() || read->read_ts < task.lock_floor);
}

bool validate_earlier(const CommitContext& context, const env::KeySpan& range, const Task& task) {
  const auto& read = std::get<proto::ReadRequest>(task.request.body);
  const auto is_here = [&](const Bytes& key) { return codec::contains(range, key); };
  if (!std::ranges::all_of(read.earlier, is_here) && DDB_KEEPS("K16.here")) return false;
  proto::ValidateRequest validate{
      .attempt = {read.update_id, read.read_ts}, .read_ts = task.moved_from, .at = read.read_ts, .read_spans = {}};
  std::ranges::transform(read.earlier, std::back_inserter(validate.read_spans), env::point_span);
  for (size_t i = 0; i < std::min(read.earlier.size(), read.earlier_cells.size()); ++i)
    validate.read_spans[i].cells = read.earlier_cells[i];
  // It is never valid after a miss.
  const auto is_valid = [&] { return std::holds_alternative<proto::Done>(evaluate_validate(context, validate)); };
  return !DDB_KEEPS("K16") || env::DiskWait{}.compute(context.state, env::Priority::foreground, is_valid);
}

std::optional<proto::GiveWay> held_up(const RowLocks& row_locks, const proto::RangeRequestBody& request, const Bytes* existing) {
  proto::Attempt attempt;
  bool minds_locks = false;
  const auto* writes = row_locks.empty() ? nullptr : writes_of(request, attempt, minds_locks);
  if (writes == nullptr || !minds_locks || !DDB_KEEPS("K8")) return std::nullopt;
  if (existing != nullptr) return row_locks.way(*existing, attempt.id, env::LockMode::key_share);
  for (const env::Write& write : *writes) {
    if (auto way = row_locks.way(write.key, attempt.id, env::lock_mode_of(write))) return way;
  }
  return std::nullopt;
}

std::optional<proto::UnprovenLock> prove_locks(RowLocks& row_locks, const proto::RangeRequestBody& request,
                                               const CommandBody* command) {
  if (const auto* validate = std::get_if<proto::ValidateRequest>(&request))
    return row_locks.prove(validate->proofs, validate->attempt.id, validate->at);
  if (const auto* commit = std::get_if<CommitCommand>(command))
    return row_locks.prove(std::get<proto::CommitRequest>(request).proofs, commit->attempt.id, commit->commit_ts);
  if (const auto* prepare = std::get_if<PrepareCommand>(command))
    return row_locks.prove(std::get<proto::PrepareRequest>(request).proofs, prepare->attempt.id, prepare->min_commit_ts);
  return std::nullopt;
}

RowLocks::Changes unlock_written(RowLocks& row_locks, const proto::RangeRequestBody& request, const proto::RangeReply& reply,
                                 Instant now) {
  proto::Attempt attempt;
  bool minds_locks = false;
  const auto* verdict = std::get_if<proto::SettleReply>(&reply);
  if (const auto* decide = std::get_if<proto::DecideRequest>(&request);
      decide != nullptr && verdict != nullptr && verdict->commit_ts)
    return row_locks.committed(decide->attempt.id, now);
  const auto* prepare = std::get_if<proto::PrepareRequest>(&request);
  if (prepare != nullptr && prepare->keeps_locks && std::holds_alternative<proto::PrepareReply>(reply))
    return row_locks.prepared(*prepare, now);
  if (writes_of(request, attempt, minds_locks) == nullptr) return {};
  const bool written = std::holds_alternative<proto::CommitReply>(reply) || std::holds_alternative<proto::PrepareReply>(reply) ||
                       (verdict != nullptr && verdict->commit_ts);
  return written ? row_locks.leave(attempt.id, now) : row_locks.leave_courtesy(attempt.id, now);
}

}  // namespace ddb::range
