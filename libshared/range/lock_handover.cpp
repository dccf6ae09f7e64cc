#include "range/lock_handover.hpp"

#include <cstddef>
#include <utility>
#include <variant>

#include "base/rule.hpp"
#include "proto/level.hpp"
#include "replica/record.hpp"

namespace ddb::range {

namespace {

constexpr size_t bequeathed_max = 20'000;  // locks that a successor hears of

}  // namespace

/// The table names the term after which its heir begins. A follower has the locks that its leader sent when the range was frozen.
std::optional<proto::PeerBody> LockHandover::bequest(Heir heir) {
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

/// A copy that reaches a leader is from a deposed one.
void LockHandover::hear_of_locks(ReplicaId from, const proto::LockTable& table) {
  if (from && host_.leads() && (table.locks.empty() || table.locks.front().is_copy)) return;
  const Term heir = table.term ? table.term.next() : host_.leads() ? host_.term() : Term{};
  succession_.receive(table.locks, heir, host_.now());
  if (host_.leads()) inherit();
}

void LockHandover::inherit() { row_locks_.adopt(succession_.take(host_.term(), host_.now()), host_.now()); }

void LockHandover::copy_locks() {
  if (!copies_) return;
  std::vector<proto::RowLock> locks = row_locks_.copy(host_.now());
  if (succession_.renews_copy(locks, host_.now())) tell_followers({host_.term(), std::move(locks)});
}

void LockHandover::tell_followers(const proto::LockTable& table) {
  for (const auto& replica : host_.descriptor().replicas) {
    if (replica.id != host_.id() && host_.level_of(replica.id).value_or(0) >= proto::level_said_since)
      host_.tell(replica.id, table);
  }
}

/// K12. A commit that was in the log when the locks were handed over ends them at the heir, too.
/// A frozen range does not know on which store the merged one will be led, so all of its replicas get the locks.
RowLocks::Changes LockHandover::follow_rows(const CommandBody& applied, bool own) {
  if (std::holds_alternative<SplitCommand>(applied)) split_lately_ = true;
  const auto* commit = std::get_if<CommitCommand>(&applied);
  const auto* prepare = std::get_if<PrepareCommand>(&applied);
  if (!own && (commit != nullptr || prepare != nullptr)) {
    const Timestamp id = commit != nullptr ? commit->attempt.id : prepare->attempt.id;
    succession_.forget(id);
    return row_locks_.leave(id, host_.now());
  }
  const auto table = std::holds_alternative<FreezeCommand>(applied) && host_.leads() ? bequest(Heir::successor) : std::nullopt;
  if (!table) return {};
  const auto& frozen = std::get<proto::LockTable>(*table);
  tell_followers(frozen);
  if (copies_) succession_.receive(frozen.locks, host_.term(), host_.now());  // the leader may begin anew (M1)
  return {};
}

std::vector<TaskId> LockHandover::shrink_rows() {
  if (!std::exchange(split_lately_, false)) return {};
  const env::KeySpan& left = host_.descriptor().span;
  if (!left.end.empty()) split_off_ = row_locks_.hand_over({left.end, {}}, bequeathed_max, host_.now(), {});
  return row_locks_.shrink(left);
}

}  // namespace ddb::range
