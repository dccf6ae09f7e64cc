// The network client by which upkeep and the tools administer ranges: it implements keeper::Cluster.
#pragma once

#include <string>
#include <vector>

#include "client/kv_client.hpp"
#include "client/scheduler.hpp"
#include "keeper/cluster.hpp"

namespace ddb::client {

class AdminClient : public keeper::Cluster {
 public:
  /// `cluster` and `scheduler` must outlive this object.
  AdminClient(ClusterClient& cluster, Scheduler& scheduler)
      : cluster_{cluster}, scheduler_{scheduler}, meta_{cluster.oracle(), scheduler} {}

  std::string name() override;
  Instant now() override;
  Result<void> pause(Duration length) override;
  bool ending() override { return ending_; }
  env::Meta& meta() override { return meta_; }
  Result<Timestamp> time() override;
  std::vector<Result<proto::AdminReply>> ask(const std::vector<proto::NodeInfo>& nodes, const proto::AdminRequest& request,
                                             Duration timeout) override;
  Result<proto::RangeReply> send(const Bytes& key, const proto::RangeRequestBody& body, uint32_t repeats,
                                 Instant deadline) override;
  Duration patience() override;
  Result<bool> has_row(const env::KeySpan& span) override;

 private:
  ClusterClient& cluster_;
  Scheduler& scheduler_;
  MetaClient meta_;
  bool ending_ = false;  // a wait was cut short by shutdown
};

}  // namespace ddb::client
