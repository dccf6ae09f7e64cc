// The oracle as its clients use it: finds the leader, repeats what may be repeated, batches timestamps.
#pragma once

#include <functional>
#include <memory>
#include <vector>

#include "client/channel.hpp"
#include "client/figures.hpp"
#include "env/kv.hpp"
#include "proto/oracle.hpp"
#include "regional/clock.hpp"

namespace ddb::client {

struct OracleClientOptions {
  std::vector<net::Address> addresses;                       // at least one; the others are learnt from the oracle (Z1)
  Duration timeout = std::chrono::seconds{10};               // of a call, over all attempts
  Duration attempt_timeout = std::chrono::milliseconds{1500};  // then another address is asked
  ChannelOptions channel{};
  Figures* figures = nullptr;  // counts there; outlives it
  std::function<void(const std::string& line)> warning = {};  // told when nobody answers, before a call gives up
};

/// Asynchronous; for the synchronous face see MetaClient. Calls go to the leader: redirects, broken connections, elections
/// and hung processes are met by asking again, elsewhere, until the timeout.
/// Errors of every call: unavailable, naming the addresses tried and why each failed; unknown_outcome where the request
/// may have been carried out (not of what is harmless to repeat); refused: another cluster; and what the oracle answers.
/// Must not be destroyed within one of its callbacks.
class OracleClient {
 public:
  /// `identity` must outlive it. Its cluster, if zero, is set by the first oracle that says Hello.
  OracleClient(net::Loop& loop, net::Identity& identity, OracleClientOptions options);
  ~OracleClient();
  OracleClient(const OracleClient&) = delete;
  OracleClient& operator=(const OracleClient&) = delete;

  /// A fresh timestamp, given out after this call (O1). One request in flight carries all who wait.
  void timestamp(Done<Timestamp> done);
  /// This client's regional clock. It follows the oracle's answers to timestamp(), and its grant is renewed here.
  regional::Clock& clock() { return clock_; }
  enum class From : uint8_t { oracle, nearest };
  /// RC6: a fresh timestamp above `above`, and above all that clock() has given. `done` is never called at once.
  void timestamp_above(Timestamp above, From from, Done<Timestamp> done);
  /// The highest that it has given here, if that came just now; else zero. It is above all that timestamp() has passed on.
  Timestamp recent_timestamp() const;
  /// P14: one that was given here lately, and is nobody else's. Zero: there is none, or the oracle is far; then the next request asks for some.
  Timestamp spare_timestamp();
  /// As env::Kv.
  env::Kv::Lately lately() const;

  /// Any request but a watch. The reply is neither Error nor OracleRedirect. `timeout` zero: as in the options.
  void call(proto::OracleRequest request, Done<proto::OracleReply> done, Duration timeout = {});

  // As env::Meta. These two read in pages (O2), and the timeout applies to each page.
  void range(Bytes key, Bytes end, Done<env::MetaRange> done);
  void changes(env::MetaChangesQuery query, Done<env::MetaChanges> done);

  // call() for one kind of request each.
  void stamp(Done<proto::TimestampReply> done);
  void stage(proto::MetaStageRequest request, Done<env::MetaTxnResult> done);
  void txn(std::vector<env::MetaCompare> compares, std::vector<env::MetaOp> ops, Done<env::MetaTxnResult> done);
  void grant(uint64_t ttl_ms, Done<proto::LeaseReply> done);
  void keep_alive(LeaseId lease, Done<proto::LeaseReply> done);
  void revoke(LeaseId lease, Done<proto::DoneReply> done);
  void register_store(proto::RegisterStoreRequest request, Done<proto::RegisterStoreReply> done);
  void heartbeat(proto::StoreHeartbeatRequest request, Done<proto::DoneReply> done);

  /// What the process at `address`, leader or not, says of itself; one attempt.
  void status(const net::Address& address, Done<proto::OracleStatusReply> done);

  struct WatchEvents {
    /// All changes up to reply.revision, in order, none missing, none twice, whatever happens to connections and leaders.
    std::function<void(const proto::WatchReply&)> changed;
    /// The watch is over. too_old: changes from there on are no longer kept: read the range anew and watch from its revision.
    std::function<void(const Error&)> lost;
  };
  using WatchId = uint64_t;
  /// Changes to [key, end) (empty end: the one key) from `from` on; zero: from when the oracle hears of it.
  WatchId watch(Bytes key, Bytes end, Revision from, WatchEvents events);
  void unwatch(WatchId id);

  net::Loop& loop();
  const net::Identity& identity() const;
  /// Sets the cluster of identity(). That stays zero by itself while all connections date from before the oracle's founding.
  void set_cluster(uint64_t cluster);
  /// Of the members, as far as they are known by now.
  std::vector<net::Address> addresses() const;
  /// Channel::link_fault() of the members that were ever asked.
  std::vector<proto::LinkFault> link_faults() const;

 private:
  struct Impl;
  regional::Clock clock_;
  std::shared_ptr<Impl> impl_;
};

}  // namespace ddb::client
