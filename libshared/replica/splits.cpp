#include "replica/splits.hpp"

#include <algorithm>

#include "base/rule.hpp"

namespace ddb::replica {

void Splits::expect(RecoveredReplica right) { expected_.emplace(right.key.range, std::move(right)); }

std::optional<RangeId> Splits::any_expected() const {
  return expected_.empty() ? std::nullopt : std::optional{expected_.begin()->first};
}

void Splits::look_at(Replica& left) {
  for (const auto& right : left.take_split_off()) create_right_half(left, right);
}

/// The split has just been applied by `left`, and its writes are in the generation that the next flush takes whole (A2):
/// from here on both halves live, or after a crash neither.
void Splits::create_right_half(Replica& left, const proto::RangeDescriptor& right) {
  const auto self = std::ranges::find(right.replicas, self_, &proto::ReplicaInfo::store);
  if (self == right.replicas.end() || lifecycle_.was_here({right.id, self->id})) {
    lifecycle_.clear(left, right);
    expected_.erase(right.id);
    return;
  }
  // Into the batch that the right's first record goes into, or one before.
  if (DDB_KEEPS("A5.commit")) log_commit_(left);

  ReplicaRecord record = initial_record(right, self->id);
  if (left.awaits_rows()) record.install = Install::awaiting();  // H4
  if (auto logged = expected_.extract(right.id)) {
    lifecycle_.start(right.id, record,
                     {.hard = logged.mapped().hard,
                      .base = record.base,
                      .config = record.base_config,
                      .entries = std::move(logged.mapped().entries),
                      .applied = record.base.index,
                      .restarted = true});
  } else {
    if (replicas_.find(right.id) == nullptr) {
      ReplicaRecord nothing;
      nothing.replica = self->id;
      lifecycle_.start(right.id, nothing, {});
    }
    replicas_.find(right.id)->begin(right, record.base, record.base_config);
    if (left.awaits_rows()) replicas_.find(right.id)->lose_rows();
    replicas_.place(*replicas_.find(right.id));
  }
  replicas_.find(right.id)->know_closed(left.closed_at_split());  // F9
  if (auto bequest = left.leads() ? left.bequest(Machine::Heir::right_half) : std::nullopt)
    replicas_.find(right.id)->told({}, *bequest);
  if (left.leads()) replicas_.find(right.id)->split_from(left);
  // S3. Its floor is a fresh timestamp, as every leader's is (L2): that is at or above the left's.
  if (left.leads() && DDB_KEEPS("S3")) replicas_.find(right.id)->raft().campaign(turn_.now);
}

}  // namespace ddb::replica
