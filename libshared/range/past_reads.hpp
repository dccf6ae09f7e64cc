// Any replica answers reads of what is closed or promised by its own state, without latches, lease or floors (F13, F14, F15, E1).
//
// This class gives those answers. It keeps the promise that the replica holds, and the reads that wait for the disk.
// When a leader shares the rest of a read (F15), it does raise a floor.
#pragma once

#include <optional>
#include <utility>
#include <vector>

#include "base/bytes.hpp"
#include "base/ids.hpp"
#include "env/disk_wait.hpp"
#include "proto/range.hpp"
#include "proto/wire.hpp"
#include "range/applier.hpp"
#include "range/data_options.hpp"
#include "range/leader_floors.hpp"
#include "range/page_limits.hpp"
#include "range/read_leases.hpp"
#include "range/read_promises.hpp"
#include "range/tally.hpp"
#include "replica/machine.hpp"

namespace ddb::range {

class PastReads {
 public:
  PastReads(replica::MachineHost& host, const DataOptions& options, Applier& applier, LeaderFloors& floors,
            ReadPromises& promises, PageLimits& pages, Tally& tally)
      : host_{host}, options_{options}, applier_{applier}, floors_{floors}, promises_{promises}, pages_{pages}, tally_{tally} {}

  /// Returns true if the request is a read that may be answered by what is closed here. At the leader, it need not set
  /// `anywhere`.
  bool asks_the_past(const proto::RangeRequestBody& body) const;
  /// Answers such a read as any leader would, now or later. Returns Behind if this replica cannot, and nullopt if it waits for
  /// `disk`.
  std::optional<proto::RangeReply> read_closed(const proto::RangeRequest& request, env::DiskWait& disk);
  /// E1: answers a ValidateRequest (P4) by what is promised here, or returns Behind.
  proto::RangeReply validate_ahead(const proto::RangeRequest& request);
  /// As Machine::answer_at_rest().
  bool answer_at_rest(replica::RequestToken from, BytesView body);
  /// F15: at the leader, closes the rest of a scan's span, so that other replicas can answer its parts.
  void share_rest(const proto::ReadRequest& request, proto::ReadReply& reply);

  /// E1: accepts a promise of the leader.
  void hear(const proto::Ahead& promise) { held_.hear(promise, host_.incarnation(), host_.reached()); }
  /// E2: gives all promises back to the leader.
  void give_back(ReplicaId leader, const proto::TakeBack& asked) {
    host_.tell(leader, held_.take_back(asked, host_.incarnation()));
  }

  /// Keeps a read for which read_closed() has returned nullopt. Returns false if too many wait already.
  bool await_disk(replica::RequestToken from, BytesView body, env::DiskWait disk);
  /// Removes each read whose fetch is done, and calls `repeat` with the arguments that await_disk() has got.
  void fetched(const auto& repeat) {
    for (ColdRead& read : std::exchange(cold_reads_, {})) {
      if (read.disk.is_pending()) cold_reads_.push_back(std::move(read));
      else repeat(read.from, read.body, std::move(read.disk));
    }
  }
  bool any_waiting() const { return !cold_reads_.empty(); }
  /// OV9: appends the reads that wait for the disk.
  void list_waiting(std::vector<replica::RequestToken>& out) const;

 private:
  struct ColdRead {
    replica::RequestToken from;
    Bytes body;
    env::DiskWait disk;
  };

  const replica::DataRecord& record() const { return applier_.record(); }
  Timestamp promised() const;
  bool has_reached(const std::optional<proto::ReadIndex>& index) const;
  proto::RangeReply read_past(const proto::RangeRequestBody& body, const proto::ReadRequest& read);
  proto::RangeReply read_newest(const proto::RangeRequestBody& body, Timestamp closed);

  replica::MachineHost& host_;
  const DataOptions& options_;
  Applier& applier_;
  LeaderFloors& floors_;
  ReadPromises& promises_;
  PageLimits& pages_;
  Tally& tally_;
  HeldReadLease held_;
  std::vector<ColdRead> cold_reads_;
};

}  // namespace ddb::range
