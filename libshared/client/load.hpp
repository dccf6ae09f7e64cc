// Implements env::KvLoad: bulk writes of keys that no other client can see yet.
#pragma once

#include <memory>

#include "client/scheduler.hpp"
#include "client/txn_runner.hpp"
#include "client/write_gate.hpp"
#include "env/kv.hpp"

namespace ddb::client {

/// Pieces of some hundred kilobytes, each a transaction of its own, several under way at once. The arguments must outlive it.
class Load : public env::KvLoad {
 public:
  Load(ClusterClient& cluster, Scheduler& scheduler, WriteGate* gate = nullptr);
  ~Load() override;  // what is under way goes on

  /// Pieces commit only while this lease goes on (SC5). Call it before write().
  void commit_under(std::shared_ptr<const env::Lease> lease);
  /// Errors: exists, with the key; all others mean that the load has failed, never that its outcome is in doubt: it is for who
  /// published it to say that it took place.
  Result<void> write(std::vector<env::Write> writes) override;
  Result<void> finish() override;

 private:
  struct Piece;
  struct State;
  Result<void> wait();  // for any piece to end
  Result<void> send(std::vector<env::Write> piece);

  Scheduler& scheduler_;
  WriteGate* gate_;
  std::shared_ptr<State> state_;
};

}  // namespace ddb::client
