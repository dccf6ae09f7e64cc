#include "range/attempt_outcomes.hpp"

#include <utility>
#include <variant>

#include "range/evaluate_commit.hpp"

namespace ddb::range {

void AttemptOutcomes::note_resolved(const proto::ResolveRequest& request) {
  if (!request.staging_at) verdicts_.note(request.attempt, request.commit_ts);  // K4 leaves no receipts
}

/// Nothing else can have been written there while the lock exists (P3), so the read need not wait for the latch of its key.
std::optional<Bytes> AttemptOutcomes::committed_row(replica::MachineHost& host, const replica::DataRecord& record,
                                                    const Task& task) const {
  const auto* read = std::get_if<proto::ReadRequest>(&task.request.body);
  if (read == nullptr || !task.moved_from || !task.fresh || read->keys.size() != 1 || !task.busy.empty() || record.locks == 0)
    return std::nullopt;
  auto lock = locks_of(host.state(), record).at(read->keys.front());
  if (!lock || !*lock || (*lock)->rows != 0 || !read->select.empty()) return std::nullopt;
  const auto* verdict = committed_.find({(*lock)->attempt.id, (*lock)->attempt.c0});
  return verdict != nullptr && *verdict->commit_ts <= read->read_ts ? std::move((*lock)->row) : std::nullopt;
}

void AttemptOutcomes::clear() {
  verdicts_.clear();
  committed_.clear();
}

}  // namespace ddb::range
