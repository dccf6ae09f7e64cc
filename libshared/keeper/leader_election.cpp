#include "keeper/leader_election.hpp"

#include <utility>

#include "base/rule.hpp"

namespace ddb::keeper {

Result<bool> LeaderElection::take() {
  if (held()) {
    const auto kept = confirm();
    if (kept) return true;
    if (kept.error().code != Code::not_found) return std::unexpected(kept.error());
  }
  env::Meta& meta = cluster_.meta();
  const auto there = meta.range(office_key, {});
  if (!there) return std::unexpected(there.error());
  if (!there->entries.empty()) {
    holder_ = there->entries.front().value;
    return false;
  }
  const auto lease = meta.grant(static_cast<uint64_t>(std::chrono::duration_cast<std::chrono::milliseconds>(term).count()));
  if (!lease) return std::unexpected(lease.error());
  const auto taken = meta.txn({{office_key, Revision{}}}, {{office_key, cluster_.name(), {}, *lease}});
  if (taken && taken->succeeded) {
    lease_ = *lease;
    taken_ = taken->revision;
    return true;
  }
  (void)meta.revoke(*lease);
  if (!taken) return std::unexpected(taken.error());
  return false;
}

Result<void> LeaderElection::confirm() {
  auto kept = cluster_.meta().keep_alive(lease_);
  if (!kept && kept.error().code == Code::not_found) lease_ = {};
  return kept;
}

Result<void> LeaderElection::write(std::vector<env::MetaOp> ops) {
  std::vector<env::MetaCompare> still_ours{{office_key, taken_}};
  if (!DDB_KEEPS("U15.memory")) still_ours.clear();
  const auto written = cluster_.meta().txn(std::move(still_ours), std::move(ops));
  if (!written) return std::unexpected(written.error());
  if (written->succeeded) return {};
  lease_ = {};
  return fail(Code::not_found, "another process manages the ranges now");
}

void LeaderElection::leave() {
  if (const LeaseId lease = std::exchange(lease_, {})) (void)cluster_.meta().revoke(lease);
}

}  // namespace ddb::keeper
