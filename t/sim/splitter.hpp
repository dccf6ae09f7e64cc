// Splits ranges, at random keys and moments, while everything else goes on.
#pragma once

#include "misfortune.hpp"

namespace sim {

/// Whoever leads is asked, once; what becomes of it is nobody's concern. Ids of ranges are never given twice.
class Splitter {
 public:
  Splitter(World& world, Network& network, Endpoint self, const Processes& processes)
      : world_{world}, network_{network}, self_{self}, processes_{processes} {}

  void begin();
  void end() { ended_ = true; }
  /// Splits there, also after each merge, until end().
  void keep_split(const ddb::Bytes& key);

  /// Cuts only within the workloads whose keys begin with these letters.
  void cut_within(std::string letters) { letters_ = std::move(letters); }

 private:
  void split(const ddb::Bytes& key);

  World& world_;
  Network& network_;
  const Endpoint self_;
  const Processes& processes_;
  bool ended_ = false;
  uint64_t last_range_ = 100;  // above those that a run begins with
  uint64_t requests_ = 0;
  std::string letters_ = "abklrs";
};

}  // namespace sim
