// The oracle's state machine: time (timestamps.hpp), metadata (metadata.hpp), leases, watches, who is who.
//
// Kept here: L1, L2, O1-O4, A6, D5, N5, N6, Z1-Z3, RC7; etcd's semantics of revisions, leases, watches.
//
//   answered by the leader under its lease, or once a quorum has confirmed it (ReadIndex):
//                               timestamps, ranges, keep-alives, heartbeats, the start of a watch
//   decided in the log:         transactions, leases granted and ended, registrations, members, the mark, compaction
//   in the leader's memory:     timestamps below the mark, deadlines of leases, watches, grants to regional clocks
//   answered by any member:     status
//   not the leader:             OracleRedirect
#pragma once

#include <functional>
#include <map>
#include <string>
#include <variant>
#include <vector>

#include "oracle/command.hpp"
#include "oracle/lease.hpp"
#include "oracle/members.hpp"
#include "oracle/record.hpp"
#include "oracle/timestamps.hpp"
#include "oracle/wall_clocks.hpp"
#include "oracle/watch.hpp"
#include "proto/held_ids.hpp"
#include "proto/wire.hpp"
#include "regional/grants.hpp"
#include "replica/machine.hpp"

namespace ddb::oracle {

struct Options {
  ClockOptions clock{};
  // History, for watches to resume from: the last `history_revisions` are kept, and what is younger than
  // `history_age`, but never more than `history_revisions_max`, or much more than `history_bytes_max`.
  uint64_t history_revisions = 10'000;
  Duration history_age = std::chrono::minutes{10};
  uint64_t history_revisions_max = 200'000;
  uint64_t history_bytes_max = 64 << 20;
  size_t waiting_max = 65'536;  // requests that wait for a quorum or for the mark; more get try_again
  size_t pending_max = 65'536;  // requests on their way through the log; more get try_again
  size_t watches_max = 65'536;
  size_t remembered_max = 1'000'000;  // outcomes of transactions; at the limit, new ones get try_again
  uint32_t knows = proto::program_level;  // less in tests: as an earlier release
  bool alone = false;                     // this process is all of the cluster
  /// Where a client is, as HOST:PORT, for people. Empty: nobody knows.
  std::function<std::string(replica::ConnectionId)> address_of{};
  regional::GrantOptions regional{};
  /// A leader tells each new state of regional clocks, and its reason. May be empty.
  std::function<void(proto::ClocksState, const std::string&)> clocks_changed{};
  /// Hears of leaps and disputes of time, as lines for the log of events. May be empty.
  std::function<void(bool is_warning, const std::string&)> story{};
};

/// D5: what a store's heartbeat is good for.
constexpr Duration store_lease = std::chrono::milliseconds{proto::store_lease_ms};

/// The rows that a new oracle starts from. Each member applies them to its empty state, together with the
/// birth of its replica of founding_descriptor(), and makes both durable before it votes (Z2).
/// `level`: what may be written (levels.hpp).
void found(const proto::FoundingRecord& record, uint32_t replicas, env::WriteBatch& out, uint32_t level = 0);
proto::RangeDescriptor founding_descriptor(const proto::FoundingRecord& record);

/// bad_data: the state of a founded oracle has lost its record, and with it the mark: it must not start,
/// or it would give timestamps that others hold. To be asked before the replica is recovered.
Result<void> check(env::State& state);

class Machine final : public replica::Machine {
 public:
  Machine(replica::MachineHost& host, const Options& options);

  void apply(LogIndex index, Term term, BytesView command, std::optional<uint64_t> cookie,
             env::WriteBatch& out) override;
  void request(replica::RequestToken from, BytesView body) override;
  void connection_closed(replica::ConnectionId connection) override;
  void list_disk_waiters(std::vector<replica::RequestToken>& out, bool is_log_slow) const override;
  void became_leader() override;
  void lost_leadership() override;
  void dropped(uint64_t cookie) override;
  void confirmed(uint64_t cookie) override;
  void applied() override;
  void config_applied(env::WriteBatch& out) override;
  void tick() override;
  void told(ReplicaId from, const proto::PeerBody& body) override;
  std::vector<env::TableSpan> spans(const proto::RangeDescriptor& descriptor) const override;
  uint64_t hash() const override { return record_.hash; }
  void loaded() override;

  /// Members by replica id, as registered (Z1): a host dials these addresses and drops lower incarnations.
  const std::vector<Member>& members() const { return members_; }
  uint64_t cluster() const { return record_.cluster; }
  /// What a program has to know to go on with this state (proto::program_level). It never falls.
  uint32_t needed() const { return needed_; }
  proto::ClocksStatus clocks() const;

 private:
  /// A request that needs no log, only the certainty that this is the leader.
  struct Waiting {
    replica::RequestToken from;
    proto::OracleRequest request;
  };
  /// What apply() has to tell: the answer, should a client of this member wait for it.
  struct Outcome {
    proto::OracleReply reply;
    std::vector<env::MetaEvent> events;  // at record_.revision
  };

  void reply(replica::RequestToken to, const proto::OracleReply& body);
  proto::OracleReply redirect() const;
  proto::OracleReply status() const;
  Watches::Tell tell();
  using replica::Machine::tell;

  // Requests.
  Result<void> check_request(const proto::OracleRequest& request) const;
  Result<void> check_write(const proto::MetaTxnRequest& txn) const;
  Result<void> check_whole() const;
  Result<void> check_space() const;
  void propose(replica::RequestToken from, const Command& command);
  void propose_txn(replica::RequestToken from, proto::MetaTxnRequest txn);
  void admit(Waiting waiting);
  void confirm_gathered();
  void serve(const Waiting& waiting);
  void serve_timestamps(replica::RequestToken from, const proto::TimestampRequest& request);
  proto::OracleReply range(const proto::MetaRangeRequest& request);
  proto::OracleReply keep_alive(LeaseId lease);
  proto::OracleReply heartbeat(const proto::StoreHeartbeatRequest& request);
  proto::OracleReply orders_for(StoreId store) const;
  /// N4: what a store hears that was written off; nullopt: it was not.
  static std::optional<proto::OracleReply> written_off(env::State& state, StoreId store);
  void watch(replica::RequestToken from, const proto::WatchRequest& request);

  // After the loss of most members (after_loss.cpp).
  std::optional<proto::AwaitedStores> awaited() const;
  bool is_awaited(StoreId store) const;
  std::optional<Error> no_lease_yet(StoreId store) const;
  Result<void> check_ids(const proto::MetaTxnRequest& txn) const;
  /// What is to be proposed: the same, or what follows from it, if a store tells what it holds; nullopt: nothing.
  std::optional<proto::MetaTxnRequest> hear(const proto::MetaTxnRequest& txn) const;

  // Upgrades (levels.cpp).
  uint32_t level() const;
  Result<void> check_level(const std::string& who, uint32_t knows) const;
  void note_levels();
  void note_level(StoreId store, const proto::KnownLevel& heard);
  bool all_were_told(uint32_t level);
  void serve_level(replica::RequestToken from, const proto::LevelRequest& request);
  void note_needed();

  // Regional clocks (clocks.cpp).
  void read_clock_settings();
  void tend_clocks();
  void tell_clocks();
  void hear_clock(replica::RequestToken from, const proto::ClockReport& report);
  Result<void> prepare_timestamps(replica::RequestToken from, const proto::TimestampRequest& request);
  proto::RegionalTime regional_time(const proto::TimestampRequest& request, Timestamp first);

  // Duties of a leader (lead.cpp).
  void extend_mark();
  void end_leases();
  void compact();
  void apply_pages();
  void change_members();
  void go_home();

  // Commands (apply.cpp).
  Outcome run(const RaiseMark& command, env::WriteBatch& out);
  Outcome run(const proto::MetaTxnRequest& command, env::WriteBatch& out);
  Outcome run(const proto::LeaseGrantRequest& command, env::WriteBatch& out);
  Outcome run(const EndLease& command, env::WriteBatch& out);
  Outcome run(const Compact& command, env::WriteBatch& out);
  Outcome run(const proto::RegisterStoreRequest& command, env::WriteBatch& out);
  Outcome run(const proto::RegisterMemberRequest& command, env::WriteBatch& out);
  Outcome run(const proto::AddMemberRequest& command, env::WriteBatch& out);
  Outcome run(const proto::RemoveMemberRequest& command, env::WriteBatch& out);
  Outcome run(const proto::MetaStageRequest& command, env::WriteBatch& out);
  Outcome run(const ApplyPage& command, env::WriteBatch& out);
  Outcome run_once(uint64_t request_id, env::WriteBatch& out, const std::function<Outcome()>& write);
  Outcome take_over(const proto::RegisterStoreRequest& command, const std::optional<StoreRow>& known, env::WriteBatch& out);
  Outcome let_in(const proto::RegisterStoreRequest& command, env::WriteBatch& out);
  Outcome keep_store(const proto::RegisterStoreRequest& command, NodeId node, env::WriteBatch& out, std::vector<env::MetaOp> also = {});
  Outcome keep_members(env::WriteBatch& out);
  bool was_member(ReplicaId id) const;
  std::vector<env::MetaEvent> change(const std::vector<env::MetaOp>& ops, env::WriteBatch& out);
  Outcome run_txn(const proto::MetaTxnRequest& txn, env::WriteBatch& out);
  void remember(uint64_t request_id, const proto::OracleReply& reply, env::WriteBatch& out);
  void forget(env::WriteBatch& out);
  void settled(uint64_t cookie, const proto::OracleReply& outcome);

  replica::MachineHost& host_;
  const Options options_;

  // Of the state, on every member.
  Record record_;
  std::vector<Member> members_;
  uint32_t needed_ = 0;
  Revision needed_at_;  // it was looked at

  // Of the leader.
  Clock clock_;
  WallClocks wall_;
  regional::Grants grants_;
  Revision clock_settings_at_;  // they were read
  bool is_clocks_noted_ = false;
  uint64_t clocks_note_ = 0;  // cookie of the change of that note on its way; zero: none
  std::pair<proto::ClocksState, std::string> told_clocks_;
  Instant clocks_due_{};      // silent ones are forgotten then
  Deadlines<LeaseId> leases_;
  Deadlines<StoreId> stores_;
  std::map<StoreId, uint32_t> told_level_;  // with their last lease
  Watches watches_;
  History history_;
  uint64_t last_cookie_ = 0;
  uint64_t addition_ = 0;  // cookie of the last AddMemberRequest
  uint64_t registration_ = 0;  // the same of a store's or a member's
  uint32_t raising_ = 0;   // what may be written is about to be of this level; zero: as it is
  Instant levels_due_{};
  std::map<uint64_t, replica::RequestToken> pending_;  // in the log, by cookie
  std::vector<Waiting> gathered_;                    // for the next confirmation
  std::vector<Waiting> confirming_;                  // of the one under way
  uint64_t confirmation_ = 0;                        // its cookie; zero: none
  std::vector<Waiting> beyond_mark_;                 // timestamps that the mark has no room for yet
  bool drawn_ = false;                               // timestamps have been given out since the mark was raised
  Instant mark_proposed_{};                          // when the last mark was
  uint64_t extension_ = 0;                           // cookie of the mark on its way; zero: none
  uint64_t compaction_ = 0;                          // the same of a compaction
  uint64_t page_ = 0;                                // the same of an ApplyPage
  Instant last_tick_{};
  Instant leads_since_{};
  Instant home_due_{};  // when it is looked at where the oracle is led
};

}  // namespace ddb::oracle
