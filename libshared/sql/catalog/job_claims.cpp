#include "sql/catalog/job_claims.hpp"

#include <algorithm>
#include <utility>

#include "codec/archive.hpp"
#include "sql/schema/group_layout.hpp"

namespace ddb::sql {

bool has_unfinished_change(const Table& table) {
  return !table.second.empty() ||
         std::ranges::any_of(table.indexes, [](const Index& index) { return index.state != IndexState::public_; });
}

void JobClaims::add_writes(const Schema& before, const Schema& after, std::vector<env::MetaOp>& ops) {
  const auto erase = [&](Bytes key) { ops.push_back({std::move(key), std::nullopt, {}, {}}); };
  const auto put = [&](Bytes key, const JobRecord& record) {
    note_claim(key, record.owner);
    ops.push_back({std::move(key), codec::encode(record), {}, {}});
  };
  for (const auto& [id, was] : before.tables) {
    const auto found = after.tables.find(id);
    if (found == after.tables.end()) {
      if (has_unfinished_change(was)) erase(change_job_key(id));
      if (const auto group = group_to_rejoin(was, after))
        put(rejoin_job_key(after.find_table(was.name)->id), {lease_.id(), group});
      continue;
    }
    const Table& is = found->second;
    if (is.version == was.version) continue;
    if (has_unfinished_change(is)) put(change_job_key(id), {lease_.id()});
    else if (has_unfinished_change(was)) erase(change_job_key(id));
    if (grouped_copies(was).empty() && !grouped_copies(is).empty()) erase(rejoin_job_key(id));
  }
}

/// Returns false if that was noted already.
bool JobClaims::note_claim(const Bytes& key, LeaseId lease) {
  const std::lock_guard lock{mutex_};
  return std::exchange(claimed_[key], lease) != lease;
}

Result<void> JobClaims::claim(const Bytes& key) {
  if (is_stopping_ && is_stopping_()) return fail(Code::try_again, "the job was stopped");
  const LeaseId lease = lease_.id();
  if (!note_claim(key, lease)) return {};
  return update(key, [&](JobRecord& record) { return std::exchange(record.owner, lease) != lease; });
}

Result<BackfillCheckpoint> JobClaims::checkpoint(const Bytes& key, uint64_t target, uint64_t version) {
  const auto found = meta_.range(key, {});
  if (!found) return std::unexpected(found.error());
  for (const env::MetaEntry& entry : found->entries) {
    const auto record = codec::decode<JobRecord>(entry.value);
    if (record && record->checkpoint.target == target && record->checkpoint.version == version) return record->checkpoint;
  }
  return BackfillCheckpoint{.target = target, .version = version};
}

Result<void> JobClaims::save(const Bytes& key, const BackfillCheckpoint& checkpoint) {
  return update(key, [&](JobRecord& record) {
    record.checkpoint = checkpoint;
    return record.owner && record.owner == lease_.id();
  });
}

Result<void> JobClaims::end(const Bytes& key, const JobOutcome& outcome) {
  const LeaseId lease = lease_.id();
  return update(key, [&](JobRecord& record) {
    const std::lock_guard lock{mutex_};
    const auto claim = claimed_.find(key);
    if (record.owner && claim != claimed_.end() && claim->second != record.owner) return false;  // JB8: taken over
    if (record.owner == lease) record.owner = {};
    record.last = outcome;
    return true;
  });
}

Result<void> JobClaims::forget(const Bytes& key) {
  const auto done = meta_.txn({}, {{key, std::nullopt, {}, {}}});
  return done ? Result<void>{} : std::unexpected(done.error());
}

Result<void> JobClaims::release_unused() {
  for (;;) {
    std::unique_lock lock{mutex_};
    if (scopes_ > 0 || claimed_.empty()) return {};
    const auto claim = claimed_.extract(claimed_.begin());
    lock.unlock();
    auto released = update(claim.key(), [&](JobRecord& record) {
      const std::lock_guard again{mutex_};  // a statement may have claimed it during the read
      return !claimed_.contains(claim.key()) && std::exchange(record.owner, {}) == claim.mapped();
    });
    if (released) continue;
    note_claim(claim.key(), claim.mapped());
    return released;
  }
}

/// Writes nothing if `edit` returns false.
Result<void> JobClaims::update(const Bytes& key, const std::function<bool(JobRecord&)>& edit) {
  for (;;) {
    const auto found = meta_.range(key, {});
    if (!found) return std::unexpected(found.error());
    const env::MetaEntry entry = found->entries.empty() ? env::MetaEntry{} : found->entries.front();
    JobRecord record = codec::decode<JobRecord>(entry.value).value_or(JobRecord{});
    if (!edit(record)) return {};
    const auto done = meta_.txn({{key, entry.mod_revision}}, {{key, codec::encode(record), {}, {}}});
    if (!done) return std::unexpected(done.error());
    if (done->succeeded) return {};
  }
}

}  // namespace ddb::sql
