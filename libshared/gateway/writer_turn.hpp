// The write lock of an adopted database, for a session of a gateway or a tool. sqlite/write_lock.hpp has the rules of programs.
//
// WL8. Such a session takes the lock before it changes, locks or defines anything, and has it at its commit. Otherwise a program that holds
//      the lock could fail at its own. With Writers::turns it lends the lock whenever it is idle or waits for a row, whatever it has read:
//      these clients expect to keep several writers open, wait without a limit, and know that a transaction may have to be repeated.
#pragma once

#include <memory>

#include "gateway/database_lock.hpp"
#include "gateway/open_database.hpp"
#include "sql/session/write_turn.hpp"

namespace ddb::gateway {

/// Belongs to one loop and its thread.
class WriterTurn final : public sql::WriteTurn {
 public:
  /// All must outlive it.
  WriterTurn(client::ClusterClient& cluster, client::Scheduler& scheduler, OpenDatabase& database)
      : cluster_{cluster}, scheduler_{scheduler}, database_{database}, timer_{cluster.loop()} {}

  bool is_required() const override { return database_.writers() != Writers::concurrent; }
  bool is_taken() const override { return is_taken_; }
  Result<void> take(Need need, const sql::LockLimits& limits, const std::function<void()>& unlock_rows) override;
  void pause() override;
  void end() override;

 private:
  Result<void> acquire(std::optional<Duration> wait);
  void lend_if_idle();

  client::ClusterClient& cluster_;
  client::Scheduler& scheduler_;
  OpenDatabase& database_;
  const sql::LockLimits* limits_ = nullptr;
  std::unique_ptr<DatabaseLock> lock_;
  bool is_taken_ = false;
  std::optional<Need> need_;  // nullopt: it has been idle since `idle_since_`
  Instant idle_since_{};
  net::Timer timer_;
};

}  // namespace ddb::gateway
