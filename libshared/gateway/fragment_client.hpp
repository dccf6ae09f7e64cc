// Sends fragments to the gateways of the cluster, this one included, and collects their output (../sql/fragment/README.md).
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <random>
#include <string>

#include "client/cluster.hpp"
#include "client/scheduler.hpp"
#include "sql/fragment/fragment.hpp"

namespace ddb::gateway {

/// Used on its loop's thread, in fibers. Borrows its arguments.
class FragmentClient final : public sql::FragmentWorkers {
 public:
  FragmentClient(client::ClusterClient& cluster, client::Scheduler& scheduler) : cluster_{cluster}, scheduler_{scheduler} {}

  size_t count(bool may_wait) override;
  Result<void> run(std::span<const sql::Fragment> fragments, sql::FragmentOutput& output,
                   const std::function<Result<void>()>& check) override;

 private:
  struct Worker {
    std::string name;
    net::Address address;
    std::optional<client::Channel> channel{};  // from its first fragment on
    bool is_far = false;
    bool is_of_other_release = false;

    bool is_usable() const { return !is_of_other_release && (!channel || channel->responsive()); }
  };
  using Workers = std::map<std::string, std::shared_ptr<Worker>>;  // by name
  class Run;

  void refresh(client::Done<void> done);

  client::ClusterClient& cluster_;
  client::Scheduler& scheduler_;
  const net::Identity identity_;
  const std::shared_ptr<Workers> workers_ = std::make_shared<Workers>();
  std::optional<Instant> refreshed_;
  std::mt19937_64 random_{(uint64_t{std::random_device{}()} << 32) | std::random_device{}()};
};

}  // namespace ddb::gateway
