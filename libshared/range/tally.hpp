// Which rows requests touch, for the figures of their range.
#pragma once

#include "mvcc/key_sampler.hpp"
#include "range/evaluate_commit.hpp"
#include "replica/machine.hpp"

namespace ddb::range {

class Tally {
 public:
  explicit Tally(replica::MachineHost& host) : host_{host} {}

  /// Before a request is evaluated: where a scan that selects notes the keys it comes by, for its answer does not have them.
  mvcc::KeySampler* begin();
  void end(const proto::RangeRequestBody& request, const Verdict& verdict);

 private:
  uint64_t count(const proto::ReadRequest& request, const proto::ReadReply& reply);
  uint64_t count(const std::vector<env::Write>& writes);
  void sample(const proto::RangeRequestBody& request);

  replica::MachineHost& host_;
  mvcc::KeySampler passed_;
  bool sampled_ = false;
};

}  // namespace ddb::range
