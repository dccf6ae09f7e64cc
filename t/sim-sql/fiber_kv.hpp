// Transactions and metadata as the SQL layer sees them, by simulated clients.
#pragma once

#include <functional>
#include <memory>
#include <vector>

#include "env/kv.hpp"
#include "env/meta.hpp"
#include "sim/client.hpp"
#include "sim/fibers.hpp"

namespace sim {

/// Of one gateway in one of its lives.
class FiberKv final : public ddb::env::Kv, public ddb::env::Meta {
 public:
  using MakeClient = std::function<std::unique_ptr<Client>()>;

  FiberKv(Fibers& fibers, std::vector<std::unique_ptr<Client>>& idle, MakeClient make_client)
      : fibers_{fibers}, idle_{idle}, make_client_{std::move(make_client)}, own_{take()} {}
  ~FiberKv() override { give_back(std::move(own_)); }

  ddb::Result<std::unique_ptr<ddb::env::KvTxn>> begin(const ddb::env::TxnOptions& options) override;
  std::unique_ptr<ddb::env::KvLoad> load() override;
  ddb::Result<ddb::Timestamp> now() override;

  ddb::Result<ddb::env::MetaRange> range(ddb::BytesView key, ddb::BytesView end) override;
  ddb::Result<ddb::env::MetaTxnResult> txn(std::vector<ddb::env::MetaCompare> compares,
                                           std::vector<ddb::env::MetaOp> ops) override;
  ddb::Result<ddb::LeaseId> grant(uint64_t ttl_ms) override;
  ddb::Result<void> keep_alive(ddb::LeaseId lease) override;
  ddb::Result<void> revoke(ddb::LeaseId lease) override;

 private:
  class Txn;
  friend class Txn;
  std::unique_ptr<Client> take();
  void give_back(std::unique_ptr<Client> client);
  ddb::Result<void> let_oracle_pass();
  void follow(ddb::Revision revision);
  template <class Reply>
  ddb::Result<Reply> call(ddb::proto::OracleRequest request);

  Fibers& fibers_;
  std::vector<std::unique_ptr<Client>>& idle_;  // of all lives: packets may still be on their way to them
  const MakeClient make_client_;
  std::unique_ptr<Client> own_;
};

}  // namespace sim
