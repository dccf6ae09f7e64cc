// What timestamps of regional clocks must keep, checked against the timestamps themselves: histories show few of the violations.
#pragma once

#include <functional>
#include <map>
#include <set>
#include <utility>
#include <vector>

#include "env/kv.hpp"
#include "world.hpp"

namespace sim {

class RealTime {
 public:
  /// `is_kept`: all clocks are within their bounds. Otherwise only uniqueness and durability are required.
  RealTime(World& world, bool is_kept) : world_{world}, is_kept_{is_kept} {}

  bool is_kept() const { return is_kept_; }

  /// A transaction has got `ts`, which it asked for at `asked`, when World::acknowledged was `acknowledged`.
  void given(ddb::Timestamp ts, Instant asked, ddb::Timestamp acknowledged);
  /// A client has been told of this row.
  void seen(const ddb::Bytes& key, const ddb::Bytes& value);
  /// A transaction has found this value at `read_ts`.
  void read(const ddb::Bytes& key, const ddb::Bytes& value, ddb::Timestamp read_ts);
  /// A scan of all of the set has ended. P5: whoever begins to add an element after that commits above `set_scanned_at()`.
  void scanned_set(ddb::Timestamp read_ts) { read("s", {}, read_ts); }
  ddb::Timestamp set_scanned_at() { return read_between_[{"s", {}}].second; }
  void committed(const std::vector<ddb::env::Write>& writes, ddb::Timestamp ts);
  /// Called whenever a client learns of a commit or a new row: it could tell others now.
  std::function<void()> on_news = [] {};

  /// Each read has found the newest version at its timestamp, as far as commits were acknowledged.
  void require_serial_order() const;
  /// `rows`: all of the set, once all clocks are right again.
  void require_kept(const std::vector<ddb::env::KeyValue>& rows) const;

  uint64_t regional() const { return regional_; }  // timestamps that regional clocks have given

 private:
  World& world_;
  const bool is_kept_;
  std::set<ddb::Timestamp> all_;
  std::multimap<Instant, ddb::Timestamp> by_question_;
  std::map<std::pair<ddb::Bytes, ddb::Bytes>, Instant> first_seen_;
  std::map<ddb::Bytes, std::map<ddb::Timestamp, ddb::Bytes>> versions_;
  std::map<std::pair<ddb::Bytes, ddb::Bytes>, std::pair<ddb::Timestamp, ddb::Timestamp>> read_between_;  // by key and value
  std::set<ddb::Bytes> elements_;  // of the set, whose writers were told that they are there
  uint64_t regional_ = 0;
};

}  // namespace sim
