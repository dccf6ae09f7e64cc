// A uniform random sample of the requests of one interval.
#pragma once

#include <utility>
#include <vector>

#include "env/random.hpp"
#include "proto/figures.hpp"

namespace ddb::replica {

class Sample {
 public:
  static constexpr size_t size_max = 200;

  explicit Sample(uint64_t seed) : chance_{seed} {}

  /// Of each request of the step: whether its rows are wanted, by take(). Those that are not taken after all are not missed.
  bool draws() {
    ++seen_;
    place_ = running_.size() < size_max ? running_.size() : static_cast<size_t>(chance_.below(seen_));
    return place_ < size_max;
  }
  void take(proto::TouchedRows rows) {
    if (place_ < running_.size()) running_[place_] = std::move(rows);
    else if (running_.size() < size_max) running_.push_back(std::move(rows));
  }
  Random& chance() { return chance_; }  // for which of its rows

  void begin_step() {
    complete_ = std::exchange(running_, {});
    seen_ = 0;
  }
  /// Also frees the memory.
  void clear() {
    running_ = std::vector<proto::TouchedRows>{};
    begin_step();
  }

  const std::vector<proto::TouchedRows>& complete() const { return complete_; }  // of the step before
  const std::vector<proto::TouchedRows>& running() const { return running_; }

 private:
  Random chance_;
  uint64_t seen_ = 0;
  size_t place_ = 0;  // of the request drawn last
  std::vector<proto::TouchedRows> running_;
  std::vector<proto::TouchedRows> complete_;
};

}  // namespace ddb::replica
