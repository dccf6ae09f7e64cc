#include "backup/checkpoints.hpp"

#include "backup/moment.hpp"
#include "codec/archive.hpp"
#include "sql/catalog/databases.hpp"

namespace ddb::backup {

namespace {

constexpr uint64_t checkpoint_lease_ms = 24 * 3600 * 1000;

Bytes key_in_cluster(env::Meta& meta, uint64_t database, const Bytes& key) {
  return database == 0 ? key : sql::DatabaseMeta{meta, database}.outside(key);
}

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
    if (is_of_job || replaces_all)
      removals.push_back({key_in_cluster(connection_.meta(), database.number, entry.key), std::nullopt, {}, {}});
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
  const auto taken = found.size() == databases_.size()
                         ? write({last_.job, last_.at, found.front().position, found.front().bytes}, true)
                         : Revision{};
  for (const Database& database : databases_) {
    if (taken && *taken) database.ticket->seen = *taken;
    else *database.ticket = {};
  }
  if (!taken) return std::unexpected(taken.error());
  if (*taken || removals.empty()) return static_cast<bool>(*taken);
  const auto removed = connection_.meta().txn({}, std::move(removals));
  return removed ? Result<bool>{false} : std::unexpected(removed.error());
}

Result<void> Checkpoints::save(const Position& position, uint64_t bytes) {
  const auto written = connection_.persist([&] { return write({last_.job, last_.at, position, bytes}, false); });
  if (!written) return std::unexpected(written.error());
  if (*written) return {};
  return fail(Code::try_again, "the restore was out of touch for too long, and was given up", "run it again");
}

/// Zero: a draft is no longer as its ticket says.
Result<Revision> Checkpoints::write(const Checkpoint& checkpoint, bool with_drafts) {
  env::Meta& meta = connection_.meta();
  if (!lease_ || !meta.keep_alive(lease_)) {
    const auto lease = meta.grant(checkpoint_lease_ms);
    if (!lease) return std::unexpected(lease.error());
    lease_ = *lease;
  }
  std::vector<env::MetaCompare> compares;
  std::vector<env::MetaOp> ops;
  for (const auto& [number, gateway, ticket] : databases_) {
    const Bytes draft = key_in_cluster(meta, number, ticket->key());
    compares.push_back({draft, ticket->seen});
    ops.push_back(
        {key_in_cluster(meta, number, Bytes{sql::kept_draft_prefix} + ticket->key()), codec::encode(checkpoint), {}, lease_});
    if (with_drafts) ops.push_back({draft, codec::encode(ticket->record), {}, {}});
  }
  const auto written = meta.txn(std::move(compares), std::move(ops));
  if (!written) return std::unexpected(written.error());
  if (!written->succeeded) return Revision{};
  last_ = checkpoint;
  return written->revision;
}

void Checkpoints::forget() {
  if (lease_) (void)connection_.meta().revoke(std::exchange(lease_, {}));
}

}  // namespace ddb::backup
