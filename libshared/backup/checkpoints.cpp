#include "backup/checkpoints.hpp"

#include "backup/moment.hpp"
#include "base/assert.hpp"
#include "codec/archive.hpp"

namespace ddb::backup {

namespace {

constexpr uint64_t checkpoint_lease_ms = 24 * 3600 * 1000;
constexpr size_t checkpoint_databases_max = 1000;  // of one transaction

}  // namespace

/// The job's checkpoint in this database, if it can be continued; its draft goes into the ticket.
Result<std::optional<Checkpoint>> Checkpoints::find(const Database& database, bool replaces_all,
                                                    std::vector<env::MetaOp>& removals) {
  const MetaOfDatabase own{connection_.meta(), database.number};
  const auto all = own.get().range(sql::kept_draft_prefix, prefix_end(sql::kept_draft_prefix));
  if (!all) return std::unexpected(all.error());
  std::optional<Checkpoint> found;
  for (const env::MetaEntry& entry : all->entries) {
    const auto checkpoint = codec::decode<Checkpoint>(entry.value);
    const bool is_of_job = checkpoint && checkpoint->job == last_.job;
    if (is_of_job || replaces_all) removals.push_back({key_in_cluster(database.number, entry.key), std::nullopt, {}, {}});
    if (!is_of_job || checkpoint->at > last_.at) continue;
    const auto draft = own.get().range(entry.key.substr(sql::kept_draft_prefix.size()), {});
    if (!draft) return std::unexpected(draft.error());
    auto record = codec::decode<sql::DraftRecord>(draft->entries.empty() ? Bytes{} : draft->entries.front().value);
    if (!record || record->ids.empty()) continue;
    record->gateway = database.gateway;
    *database.ticket = {*std::move(record), draft->entries.front().mod_revision};
    found = *checkpoint;
  }
  return found;
}

Result<bool> Checkpoints::resume(bool replaces_all) {
  std::vector<env::MetaOp> removals;
  std::vector<Checkpoint> found;
  for (const Database& database : databases_) {
    const auto checkpoint = find(database, replaces_all, removals);
    if (!checkpoint) return std::unexpected(checkpoint.error());
    if (*checkpoint) found.push_back(**checkpoint);
  }
  auto taken =
      found.size() == databases_.size() ? write({last_.job, last_.at, found.front().position, found.front().bytes}, true) : false;
  if (taken.value_or(false)) return true;
  for (const Database& database : databases_) *database.ticket = {};
  if (!taken || removals.empty()) return taken;
  const auto removed = connection_.meta().large_txn({}, std::move(removals));
  return removed ? Result<bool>{false} : std::unexpected(removed.error());
}

Result<void> Checkpoints::save(const Position& position, uint64_t bytes) {
  const auto written = connection_.persist([&] { return write({last_.job, last_.at, position, bytes}, false); });
  if (!written) return std::unexpected(written.error());
  if (*written) return {};
  return fail(Code::try_again, "the restore was out of touch for too long, and was given up", "run it again");
}

/// False: a draft is no longer as its ticket says. A kill may leave some databases at the previous checkpoint; both hold for all.
Result<bool> Checkpoints::write(const Checkpoint& checkpoint, bool with_drafts) {
  DDB_ASSERT(checkpoint.job == last_.job);
  DDB_ASSERT(checkpoint.at == last_.at);
  env::Meta& meta = connection_.meta();
  if (!lease_ || !meta.keep_alive(lease_)) {
    const auto lease = meta.grant(checkpoint_lease_ms);
    if (!lease) return std::unexpected(lease.error());
    lease_ = *lease;
  }
  for (std::span<const Database> rest = databases_; !rest.empty();) {
    const auto some = rest.first(std::min(rest.size(), checkpoint_databases_max));
    if (auto written = write_in(some, checkpoint, with_drafts); !written.value_or(false)) return written;
    rest = rest.subspan(some.size());
  }
  last_ = checkpoint;
  return true;
}

Result<bool> Checkpoints::write_in(std::span<const Database> databases, const Checkpoint& checkpoint, bool with_drafts) {
  std::vector<env::MetaCompare> compares;
  std::vector<env::MetaOp> ops;
  for (const auto& [number, gateway, ticket] : databases) {
    const Bytes draft = key_in_cluster(number, ticket->key());
    compares.push_back({draft, ticket->seen});
    ops.push_back({key_in_cluster(number, Bytes{sql::kept_draft_prefix} + ticket->key()), codec::encode(checkpoint), {}, lease_});
    if (with_drafts) ops.push_back({draft, codec::encode(ticket->record), {}, {}});
  }
  const auto written = connection_.meta().txn(std::move(compares), std::move(ops));
  if (!written) return std::unexpected(written.error());
  if (written->succeeded && with_drafts)
    for (const Database& database : databases) database.ticket->seen = written->revision;
  return written->succeeded;
}

void Checkpoints::forget() {
  if (lease_) (void)connection_.meta().revoke(std::exchange(lease_, {}));
}

}  // namespace ddb::backup
