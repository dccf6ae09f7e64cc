// A lock among the backups and restores of one cluster, on whichever machines they run: a metadata key under a lease.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <utility>

#include "backup/connection.hpp"
#include "env/lease.hpp"

namespace ddb::backup {

/// Renews itself while the connection's loop runs. Calls may wait for the oracle, and so may the destructor, which unlocks.
class ClusterLock {
 public:
  /// How long the lock outlasts a process that was killed.
  static constexpr Duration term = std::chrono::seconds{15};

  ClusterLock(Connection& connection, const std::string& name);
  ~ClusterLock();
  ClusterLock(const ClusterLock&) = delete;
  ClusterLock& operator=(const ClusterLock&) = delete;

  /// Succeeds at once while it is held. Errors: busy, with the holder as its message; those of env::Meta.
  Result<void> try_take();
  /// As try_take(), but waits for the lock to end unless its holder is seen to renew it.
  Result<void> take();
  /// The lock is given up whenever this returns true at a renewal.
  void yield_if(std::function<bool()> is_stuck) { is_stuck_ = std::move(is_stuck); }
  /// For commits that must not happen once another process has the lock (SC5). Only after it was taken.
  std::shared_ptr<const env::Lease> lease() const;

 private:
  struct Grant;
  void renew_later();

  Connection& connection_;
  const Bytes key_;
  const std::string process_;  // the value of the key
  uint64_t seen_version_ = 0;  // of the key, when try_take() last found another holder
  std::shared_ptr<Grant> grant_;
  std::function<bool()> is_stuck_;
  net::Timer timer_;
};

}  // namespace ddb::backup
