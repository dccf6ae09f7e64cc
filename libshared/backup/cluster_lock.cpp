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
    : connection_{connection}, key_{"backup/lock/" + name}, timer_{connection.client().loop()} {}

ClusterLock::~ClusterLock() {
  if (!grant_) return;
  timer_.cancel();
  grant_->until = {};
  (void)connection_.meta().revoke(std::exchange(grant_->id, {}));
}

Result<void> ClusterLock::try_take() {
  env::Meta& meta = connection_.meta();
  if (grant_) {
    auto kept = grant_->left() > Duration{} ? Result<void>{} : grant_->renew(meta);
    if (kept || kept.error().code != Code::not_found) return kept;
    timer_.cancel();
    grant_.reset();
  }
  const auto holder = meta.range(key_, {});
  if (!holder) return std::unexpected(holder.error());
  if (!holder->entries.empty()) return fail(Code::busy, holder->entries.front().value);
  const Instant asked = net::Loop::now();
  const auto id = meta.grant(term / std::chrono::milliseconds{1});
  if (!id) return std::unexpected(id.error());
  const std::string process = client::AdminClient{connection_.client(), connection_.scheduler()}.name();
  const auto taken = meta.txn({{key_, Revision{}}}, {{key_, process, {}, *id}});
  if (!taken || !taken->succeeded) {
    (void)meta.revoke(*id);
    return taken ? fail(Code::busy, "another process") : std::unexpected(taken.error());
  }
  grant_ = std::make_shared<Grant>(*id, asked);
  renew_later();
  return {};
}

Result<void> ClusterLock::take() {
  for (const Instant until = net::Loop::now() + term + lock_renewal_interval;; connection_.sleep(lock_poll_interval)) {
    auto taken = try_take();
    if (taken || taken.error().code == Code::refused || net::Loop::now() > until) return taken;
  }
}

std::shared_ptr<const env::Lease> ClusterLock::lease() const { return grant_; }

void ClusterLock::renew_later() {
  timer_.after(lock_renewal_interval, [this] {
    connection_.spawn([&meta = connection_.meta(), grant = grant_] { (void)grant->renew(meta); });
    renew_later();
  });
}

}  // namespace ddb::backup
