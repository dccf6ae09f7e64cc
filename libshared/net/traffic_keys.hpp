// Decides when a connection renews its traffic keys (KeyUpdate of TLS 1.3). A key is safe for a limited number of records (RFC
// 8446, 5.5), and a connection may last for months.
#pragma once

#include <cstdint>

#include "env/clock.hpp"

namespace ddb::net {

struct TrafficLimits {
  uint64_t records_max = 1 << 22;  // both ways together, each of 16 KiB at most: a sixth of what AES-GCM allows one way
  Duration age_max = std::chrono::hours{1};
};

class TrafficKeys {
 public:
  TrafficKeys(const TrafficLimits& limits, Instant now) : limits_{limits}, since_{now} {}

  /// One record, sent or received.
  void used() { ++records_; }
  /// Never before they were used: an idle connection stays silent.
  bool due(Instant now) const { return records_ >= limits_.records_max || (records_ > 0 && now - since_ >= limits_.age_max); }
  void renewed(Instant now) {
    records_ = 0;
    since_ = now;
  }

 private:
  const TrafficLimits limits_;
  Instant since_;
  uint64_t records_ = 0;
};

}  // namespace ddb::net
