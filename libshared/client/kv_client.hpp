// The key space and the metadata as env::Kv and env::Meta: calls wait by an Scheduler.
#pragma once

#include <functional>
#include <memory>
#include <optional>

#include "client/scheduler.hpp"
#include "client/cluster.hpp"
#include "client/write_gate.hpp"
#include "env/kv.hpp"
#include "env/meta.hpp"

namespace ddb::client {

class KvClient : public env::Kv {
 public:
  /// All must outlive it and its transactions. Without a gate, all writes pass.
  KvClient(ClusterClient& cluster, Scheduler& scheduler, WriteGate* gate = nullptr) : cluster_{cluster}, scheduler_{scheduler}, gate_{gate} {}
  /// Costs nothing: read_ts() is zero until the first read takes a timestamp; what reads nothing never does.
  Result<std::unique_ptr<env::KvTxn>> begin(const env::TxnOptions& options) override;
  std::unique_ptr<env::KvLoad> load() override;
  Result<Timestamp> now() override;
  Lately lately() const override { return cluster_.oracle().lately(); }
  Result<std::vector<env::RangePlace>> places(const env::KeySpan& span) override;

  /// F16: transactions that begin from now on keep only the old versions of this database. Their reads of others may be too_old.
  void confine_to(uint64_t database) { database_ = database; }
  /// Nullopt: it is not confined.
  std::optional<uint64_t> confinement() const { return database_; }

 private:
  ClusterClient& cluster_;
  Scheduler& scheduler_;
  std::optional<uint64_t> database_;
  WriteGate* gate_;
};

class MetaClient : public env::Meta {
 public:
  MetaClient(OracleClient& oracle, Scheduler& scheduler) : oracle_{oracle}, scheduler_{scheduler} {}

  Result<env::MetaRange> range(BytesView key, BytesView end) override;
  Result<env::MetaTxnResult> txn(std::vector<env::MetaCompare> compares, std::vector<env::MetaOp> ops) override;
  Result<LeaseId> grant(uint64_t ttl_ms) override;
  Result<void> keep_alive(LeaseId lease) override;
  Result<void> revoke(LeaseId lease) override;
  Result<env::MetaChanges> changes(env::MetaChangesQuery query) override;
  Result<env::MetaStamp> stamp() override;
  Result<env::MetaTxnResult> large_txn(std::vector<env::MetaCompare> compares, std::vector<env::MetaOp> ops) override;
  /// Asks now for the lease that a grant() will soon want, so that the request leaves together with others. If none does, it runs out.
  void grant_ahead(uint64_t ttl_ms);

 private:
  struct LeaseAhead {
    uint64_t ttl_ms = 0;
    Instant asked{};
    std::function<Result<proto::LeaseReply>()> reply;
  };

  Result<env::MetaTxnResult> commit_pages(LeaseId lease, std::vector<proto::MetaTxnRequest> pages);

  OracleClient& oracle_;
  Scheduler& scheduler_;
  std::optional<LeaseAhead> ahead_;
};

}  // namespace ddb::client
