// A client that measures service: it increments a counter that nobody else writes, so only the cluster can hold it up.
#pragma once

#include "loop.hpp"

namespace sim {

class Prober final : public Loop {
 public:
  Prober(std::unique_ptr<Client> client, ddb::Bytes key) : Loop{std::move(client), {.pause_max = 400ms}}, key_{std::move(key)} {}

  const ddb::Bytes& key() const { return key_; }

  /// Returns the longest time without a commit from `since` to now.
  Duration outage(Instant since) {
    Duration longest{};
    for (auto commit = latencies_.lower_bound(since); commit != latencies_.end(); ++commit)
      longest = std::max(longest, commit->first - std::exchange(since, commit->first));
    return std::max(longest, world().now() - since);
  }

  /// Returns the mean latency of the transactions that have committed from `since` on; without any, the time since then.
  Duration latency(Instant since) {
    Duration sum{};
    int count = 0;
    for (auto commit = latencies_.lower_bound(since); commit != latencies_.end(); ++commit, ++count) sum += commit->second;
    return count > 0 ? sum / count : world().now() - since;
  }

 private:
  void operate() override {
    began_ = world().now();
    client().begin(10s);
    client().read({key_}, [this](const ddb::Result<Client::Values>& values) {
      values ? increment(std::stoull(values->front().value_or("0"))) : done(false);
    });
  }

  void increment(uint64_t found) {
    require(found >= acknowledged_, "an acknowledged write is lost: " + key_);
    client().commit({{ddb::env::WriteKind::put, key_, std::to_string(found + 1)}}, [this, found](const auto& outcome) {
      if (outcome) {
        acknowledged_ = found + 1;
        latencies_[world().now()] = world().now() - began_;
      }
      done(outcome.has_value());
    });
  }

  const ddb::Bytes key_;
  Instant began_{};
  uint64_t acknowledged_ = 0;
  std::map<Instant, Duration> latencies_;  // by the time of the commit
};

}  // namespace sim
