// Enforces the size limits of databases on all that a gateway writes: transactions, loads and backfills (DB3, DB4).
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <utility>

#include "client/cluster.hpp"
#include "client/scheduler.hpp"
#include "client/write_gate.hpp"

namespace ddb::gateway {

/// Used on its loop's thread, in fibers. A commit writes the tables of one database.
class SizeLimits final : public client::WriteGate {
 public:
  /// Returns the limit of the database with this number, without waiting; zero: it has none.
  using LimitOf = std::function<uint64_t(uint64_t database)>;

  SizeLimits(client::ClusterClient& cluster, client::Scheduler& scheduler, LimitOf limit_of)
      : cluster_{cluster}, scheduler_{scheduler}, limit_of_{std::move(limit_of)} {}

  /// Errors: as SizeGuard::admit().
  Result<Ticket> admit(std::span<const env::Write> writes, const env::SpilledWrites* spilled) override;

 private:
  struct Limited;

  std::shared_ptr<Limited> find(uint64_t database);
  Result<uint64_t> measure(uint64_t database);
  void note_refusal(uint64_t database, Limited& limited);

  client::ClusterClient& cluster_;
  client::Scheduler& scheduler_;
  const LimitOf limit_of_;
  std::map<uint64_t, std::shared_ptr<Limited>> limited_;  // also closed databases, so that short connections need not measure
};

}  // namespace ddb::gateway
