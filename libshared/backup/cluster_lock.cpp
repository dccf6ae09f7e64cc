#include "backup/cluster_lock.hpp"

#include <algorithm>

#include "client/admin_client.hpp"

namespace ddb::backup {

namespace {

constexpr Duration lock_renewal_interval = std::chrono::seconds{2};
constexpr Duration lock_poll_interval = std::chrono::milliseconds{250};

}  // namespace

struct ClusterLock::Grant final : env::Lease {
  Grant(LeaseId the_id, Instant asked) : id{the_id}, until{asked + term} {}
  Duration left() const override { return std::max(until - net::Loop::now(), Duration{}); }

  Result<void> renew(env::Meta& meta) {
    const Instant asked = net::Loop::now();
    auto kept = meta.keep_alive(id);
    if (kept && id) until = std::max(until, asked + term);
    if (!kept && kept.error().code == Code::not_found) until = {};
    return kept;
  }

  LeaseId id;  // zero: it was given up
  Instant until;
};

ClusterLock::ClusterLock(Connection& connection, const std::string& name)
    : connection_{connection},
      key_{"backup/lock/" + name},
      process_{client::AdminClient{connection.client(), connection.scheduler()}.name()},
      timer_{connection.client().loop()} {}

ClusterLock::~ClusterLock() {
  if (!grant_) return;
  timer_.cancel();
  grant_->until = {};
  (void)connection_.meta().revoke(std::exchange(grant_->id, {}));
}

Result<void> ClusterLock::try_take() {
  env::Meta& meta = connection_.meta();
  if (const auto grant = grant_) {
    auto kept = grant->left() > Duration{} ? Result<void>{} : grant->renew(meta);
    if (kept || kept.error().code != Code::not_found) return kept;
    timer_.cancel();
    grant_.reset();
  }
  const auto holder = meta.range(key_, {});
  if (!holder) return std::unexpected(holder.error());
  if (!holder->entries.empty()) {
    seen_version_ = holder->entries.front().version;
    return fail(Code::busy, holder->entries.front().value);
  }
  const Instant asked = net::Loop::now();
  const auto id = meta.grant(term / std::chrono::milliseconds{1});
  if (!id) return std::unexpected(id.error());
  const auto taken = meta.txn({{key_, Revision{}}}, {{key_, process_, {}, *id}});
  if (!taken || !taken->succeeded) {
    (void)meta.revoke(*id);
    return taken ? fail(Code::busy, "another process") : std::unexpected(taken.error());
  }
  grant_ = std::make_shared<Grant>(*id, asked);
  renew_later();
  return {};
}

Result<void> ClusterLock::take() {
  const Instant until = net::Loop::now() + 3 * term;  // each new leader of the oracle restarts all leases
  auto taken = try_take();
  const uint64_t alive_version = seen_version_ + 2;  // one renewal may arrive after its sender's death
  while (!taken && may_pass(taken.error().code) && seen_version_ < alive_version && net::Loop::now() < until) {
    connection_.sleep(lock_poll_interval);
    taken = try_take();
  }
  return taken;
}

std::shared_ptr<const env::Lease> ClusterLock::lease() const { return grant_; }

void ClusterLock::renew_later() {
  timer_.after(lock_renewal_interval, [this] {
    if (is_stuck_ && is_stuck_()) {
      const auto grant = std::exchange(grant_, nullptr);
      grant->until = {};
      return connection_.spawn([&meta = connection_.meta(), id = std::exchange(grant->id, {})] { (void)meta.revoke(id); });
    }
    connection_.spawn([&meta = connection_.meta(), grant = grant_, sign_of_life = env::MetaOp{key_, process_, {}, grant_->id}] {
      if (grant->renew(meta)) (void)meta.txn({}, {sign_of_life});
    });
    renew_later();
  });
}

}  // namespace ddb::backup
