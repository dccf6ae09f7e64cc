// A member of the oracle: its founding (Z2), or its wait to be added to one that is there (N1), then its replica of the
// oracle's group, behind one listening address.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "oracle/machine.hpp"
#include "oracle/succession.hpp"
#include "server/event_history.hpp"
#include "server/founding_host.hpp"
#include "server/incoming.hpp"
#include "server/peers.hpp"
#include "server/probe_host.hpp"
#include "server/store_host.hpp"

namespace ddb::server {

struct OracleHostOptions {
  StoreHostOptions store;
  lmdb::StoreOptions disk;
  oracle::Options machine;         // `self` is filled in
  // How the member of an empty directory becomes one; of no use later.
  std::vector<std::string> peers;  // founds an oracle with these, host:port of all, the same list on each; empty: alone
  bool join = false;               // founds none, but waits until the one that it meets() adds it
  std::string advertise;           // how `peers` lists this member; empty: as it listens
  std::vector<net::Address> contacts;  // members to found or join with: the route to them resolves a wildcard address
  uint32_t replicas = 3;           // of a new range: what config/replicas starts with
  bool insecure = false;
};

/// Called on the loop's thread.
struct OracleHostEvents {
  std::function<void()> serving;             // once: the replica lives, and knows who the members are
  std::function<void(const Error&)> failed;  // the member has stopped for good: the process must end
  std::function<void(const std::string&)> refused{};  // as Incoming's
  EventLog::Tell story{};
};

/// Loop's thread only. Listens from open() on; until it serves, clients hear what it waits for.
class OracleHost {
 public:
  /// Errors: as lmdb::Engine::open and net::Listener::open; usage: `peers` does not list this member; refused,
  /// bad_data: the directory is another's, or damaged.
  static Result<std::unique_ptr<OracleHost>> open(net::Loop& loop, const std::string& directory,
                                                  const net::Address& address, OracleHostOptions options,
                                                  OracleHostEvents events);
  ~OracleHost();

  const net::Address& address() const { return incoming_->address(); }
  const std::string& advertised() const { return options_.advertise; }
  const lmdb::Identity& identity() const;
  net::Identity& net_identity() { return net_identity_; }
  ProbeHost& probes() { return probes_; }
  Incoming& incoming() { return *incoming_; }
  proto::ClocksStatus clocks() const { return replica() == nullptr ? proto::ClocksStatus{} : machine_->clocks(); }
  const StoreHost* store_host() const { return host_.get(); }  // nullptr: it has not started

  /// Takes part in the founding, or goes on from where it is.
  void begin();
  /// What a member of the oracle to join says: which cluster this is from now on, and where the members are.
  void meet(const proto::OracleStatusReply& oracle);
  /// Prepares to meet() an oracle that exists. False: this directory is one of its founders.
  bool abandon_founding();
  bool serving() const { return serving_; }
  /// What this member waits for before it serves, for people: "has not heard from ...".
  std::string waiting_for() const;
  /// As the log has them; before it serves: none.
  std::vector<oracle::Member> members() const;
  ReplicaId self() const;  // zero: not known yet
  bool hears_leader() const;

  /// Where a member was found that is not where the log has it: all may have moved at once, and then the log cannot learn of it.
  void found_elsewhere(ReplicaId member, const std::string& address);
  /// The others are lost for ever: this member goes on without them, as `next`. To be called until it has: then true.
  bool go_alone(const oracle::Succession& next);

  /// Hands over leadership, flushes, then `done`.
  void stop(Duration patience, std::function<void()> done);

 private:
  OracleHost(net::Loop& loop, std::string directory, OracleHostOptions options, OracleHostEvents events);
  Result<void> listen(const net::Address& address);
  Result<void> prepare_founding();
  void start();
  Result<void> start_store();
  void give_birth();
  void follow_members();
  Result<void> follow_succession();
  void set_peer(StoreId store, const std::string& address);
  const replica::Replica* replica() const;
  ProbeHost::Subject probe_subject() const;
  proto::OracleReply waiting_reply() const;
  void request(replica::RequestToken from, RangeId range, Bytes body);

  net::Loop& loop_;
  const std::string directory_;
  OracleHostOptions options_;
  const OracleHostEvents events_;
  net::Identity net_identity_;
  std::unique_ptr<lmdb::Engine> store_;  // until start_store()
  std::unique_ptr<Incoming> incoming_;
  std::unique_ptr<FoundingHost> founding_;  // null: it is no founder
  std::unique_ptr<Peers> peers_;
  net::Timer members_timer_;
  bool serving_ = false;
  struct Move {
    std::string from;  // as the log has it
    std::string to;
  };
  std::map<StoreId, Move> moves_;
  ReplicaId alone_;  // what this member becomes without the others
  const oracle::Machine* machine_ = nullptr;  // of the replica, while it lives
  std::unique_ptr<EventHistory> history_;     // with `host_`, if somebody reads the story
  std::unique_ptr<StoreHost> host_;           // from start_store() on
  ProbeHost probes_{loop_, [this] { return probe_subject(); }};
};

}  // namespace ddb::server
