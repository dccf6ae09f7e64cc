// Gathers the servers' wall clocks at an oracle's leader, and acts on what clock_quorum.hpp decides (CK1 to CK5).
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "oracle/clock_quorum.hpp"
#include "oracle/record.hpp"
#include "oracle/timestamps.hpp"
#include "replica/machine.hpp"

namespace ddb::oracle {

/// Only told() may be called on a follower.
class WallClocks {
 public:
  /// The parts of the oracle's machine that it borrows.
  struct Oracle {
    replica::MachineHost& host;
    const Record& record;
    const std::vector<Member>& members;
    Clock& clock;
    bool is_alone;  // this process is all of the cluster
    std::function<uint32_t()> level;
    std::function<bool(const proto::MetaTxnRequest&)> propose;  // false: the log has not taken it
    std::function<void()> extend_mark;
    std::function<void(bool is_warning, const std::string&)> story;  // may be empty
  };

  explicit WallClocks(Oracle oracle) : oracle_{std::move(oracle)} {}

  /// A leadership begins: the clock runs from the mark.
  void begin();
  /// `is_wanted`: somebody waits for a timestamp.
  void tick(bool is_wanted);
  void told(ReplicaId from, const proto::ClockProbe& probe);
  void hear(StoreId store, uint64_t wall_millis);
  /// CK3. Errors: try_again; refused: no server's clock agrees.
  proto::OracleReply serve(const proto::LeapRequest& request);

  /// CK2: no mark may be proposed before this is true.
  bool has_started() const { return has_started_; }
  /// The Unix milliseconds by which the clock is steered.
  uint64_t trusted() const;
  proto::ClusterTime status() const;
  /// CK4: whether the transaction gives something up by age while that is suspended.
  bool forbids(const proto::MetaTxnRequest& txn) const;

 private:
  StoreId store_of(ReplicaId id) const;
  bool reports_clock(ReplicaId member) const;
  std::vector<ClockWitness> witnesses() const;
  bool awaits_first_witness() const;
  void count();
  bool postpone_holds(Duration by);
  void leap(Duration by);
  void tell_dispute();

  const Oracle oracle_;
  replica::MachineHost& host_ = oracle_.host;
  ClockQuorum quorum_;
  Instant probes_due_{};
  Instant keeps_all_until_{};  // after a leap (CK5)
  bool has_started_ = false;
  bool told_dispute_ = false;
};

}  // namespace ddb::oracle
