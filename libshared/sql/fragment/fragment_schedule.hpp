// Decides which gateway runs which fragment (FR4, FR6). Deterministic: no clock, no I/O.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "env/kv.hpp"

namespace ddb::sql {

/// A worker runs one fragment at a time. Workers and fragments are numbered from 0.
class FragmentSchedule {
 public:
  struct Worker {
    std::string address;  // host:port
    bool is_far = false;  // in another region than the client's gateway
  };
  struct Assignment {
    size_t worker = 0;
    size_t fragment = 0;
    bool is_beside_replica = false;
  };

  /// `places`: one for each fragment.
  FragmentSchedule(std::vector<Worker> workers, std::vector<env::RangePlace> places);

  /// The worker can be reached. Until then it gets nothing.
  void connected(size_t worker);
  /// Starts a fragment. nullopt: no idle worker can take one.
  std::optional<Assignment> next();
  void finished(const Assignment& done);
  /// The fragment waits for another worker, and this one gets no more.
  void failed(const Assignment& lost);

  bool is_done() const { return waiting_.empty() && running_ == 0; }
  /// After next() has returned nullopt: only a worker that has yet to connect could go on.
  bool is_stuck() const { return !waiting_.empty() && running_ == 0; }
  bool awaits_connections() const;

 private:
  enum class State : uint8_t { connecting, idle, busy, failed };
  enum class Nearness : uint8_t { leader, follower, region, far };

  Nearness nearness(size_t worker, size_t fragment) const;

  std::vector<Worker> workers_;
  std::vector<State> states_;
  std::vector<env::RangePlace> places_;
  std::set<size_t> waiting_;
  size_t running_ = 0;
};

}  // namespace ddb::sql
