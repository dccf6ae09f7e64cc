#include "gateway/database_lock.hpp"

#include <utility>

#include "client/txn_runner.hpp"
#include "codec/database_keys.hpp"

namespace ddb::gateway {

namespace {

constexpr Duration reclaim_interval = std::chrono::milliseconds{250};  // well below the time that a new leader waits (K19)

using LockedValues = std::vector<std::optional<Bytes>>;

}  // namespace

/// A request under way keeps it, or the lock could be granted after its release. So it refers to nothing of the holder's.
struct DatabaseLock::Claim {
  Claim(client::ClusterClient& cluster, uint64_t session) : txn{cluster, {.session = session}} {}

  client::Txn txn;
  bool is_under_way = false;
  bool is_lost = false;
};

DatabaseLock::DatabaseLock(client::ClusterClient& cluster, std::string_view database, const Wait& wait)
    : cluster_{cluster},
      key_{codec::database_lock_key(database)},
      session_{wait.session},
      first_{std::make_unique<client::Txn>(cluster, txn::Options{.session = wait.session}, nullptr, &wait.interrupted)},
      timer_{cluster.loop()} {}

DatabaseLock::~DatabaseLock() = default;

Result<std::unique_ptr<DatabaseLock>> DatabaseLock::take(client::ClusterClient& cluster, client::Scheduler& scheduler,
                                                         std::string_view database, const Wait& wait) {
  std::unique_ptr<DatabaseLock> lock{new DatabaseLock{cluster, database, wait}};
  lock->first_->lock_timeout(wait.most);
  lock->first_->run_for(scheduler.statement);
  const auto locked = client::await<LockedValues>(scheduler, [&](client::Done<LockedValues> done) {
    lock->first_->lock({lock->key_}, env::LockMode::update, std::move(done));
  });
  if (!locked) return std::unexpected(locked.error());
  lock->timer_.after(reclaim_interval, [self = lock.get()] { self->reclaim(); });
  return lock;
}

bool DatabaseLock::is_lost() const { return claim_ && claim_->is_lost; }

void DatabaseLock::reclaim() {
  if (first_) {
    const env::HeldLocks held = first_->pass_locks();
    first_.reset();
    if (!held.id) return;  // E1: the range has no locks
    claim_ = std::make_shared<Claim>(cluster_, session_);
    claim_->txn.take_locks(held);
    claim_->txn.lock_timeout(Duration{});
  }
  timer_.after(reclaim_interval, [this] { reclaim(); });
  if (std::exchange(claim_->is_under_way, true)) return;
  claim_->txn.lock({key_}, env::LockMode::update, [claim = claim_](const Result<LockedValues>& locked) {
    claim->is_under_way = false;
    if (locked || locked.error().code == Code::busy) claim->is_lost = !locked;
  });
}

}  // namespace ddb::gateway
