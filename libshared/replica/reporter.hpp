// Tells the metadata store what a leader knows of its range (D4). The map is a hint, so this may lag, never lie.
#pragma once

#include <map>
#include <vector>

#include "env/clock.hpp"
#include "proto/meta_keys.hpp"
#include "replica/oracle_calls.hpp"
#include "replica/range_map.hpp"
#include "replica/replicas.hpp"
#include "replica/split_reporter.hpp"

namespace ddb::replica {

/// Reports are repeated until accepted: against each entry that shares keys with it, the split version is higher, or the
/// range the same and neither version lower; leaders by term.
class Reporter {
 public:
  explicit Reporter(OracleCalls& calls) : calls_{calls} {}

  /// After it has applied something, or its role may have changed: a leader reports once in each term, and whenever its range has
  /// changed. `here`: where the other halves may be.
  void look_at(const Replica& replica, const Replicas& here);
  void forget(RangeId range) { reported_.erase(range); }

  /// Replaces what was still to be reported of that range. `others`: the other halves, as far as they are known here; they
  /// go in with it, or ahead of it, so that nobody finds one without the other.
  void report(proto::RangeInfo info, std::vector<proto::RangeInfo> others = {});
  void tick(Instant now);
  bool idle() const { return pending_.empty(); }

 private:
  struct Pending {
    proto::RangeInfo info;
    std::vector<proto::RangeInfo> others;
    bool asking = false;
    bool wants_map = false;
    Instant next{};
  };
  void ask(const proto::RangeInfo& info);
  void read_map();
  void compare(const proto::RangeInfo& info, const env::MetaRange& entries);
  void compare_all(const proto::RangeInfo& info, const RangeMap& map);
  void write(const proto::RangeInfo& info, proto::MetaTxnRequest request);
  void settled(const proto::RangeInfo& info, bool accepted);

  OracleCalls& calls_;
  SplitReporter splits_{calls_};
  RangeTable<std::pair<Term, proto::Epoch>> reported_;  // of leaders here
  std::map<RangeId, Pending> pending_;
  Instant now_{};
  bool reading_map_ = false;
  Instant next_map_{};
};

}  // namespace ddb::replica
