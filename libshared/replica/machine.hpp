// What a Raft group agrees on: the state machine under a replica, and what its replica does for it.
//
// The range (libshared/range) and the oracle (libshared/oracle) are two machines on the same replica core.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

#include "base/assert.hpp"
#include "base/bytes.hpp"
#include "base/ids.hpp"
#include "base/result.hpp"
#include "env/clock.hpp"
#include "env/state.hpp"
#include "proto/admin.hpp"
#include "proto/range.hpp"
#include "proto/raft.hpp"
#include "proto/thresholds.hpp"
#include "proto/wire.hpp"
#include "regional/clock.hpp"
#include "replica/load.hpp"

namespace ddb::replica {

/// A client connection of this process, as the shell numbers them; never reused.
using ConnectionId = Id<struct ConnectionTag>;

/// Where the answer to a request goes. May be answered any number of times (watches).
struct RequestToken {
  ConnectionId connection;
  uint64_t request = 0;
};

/// What the oracle's log lets ranges collect, as far as it was heard of here; for good, once it does (F3, H2).
struct Allowance {
  Timestamp threshold;  // of a range: no higher

  struct Dropped {
    env::KeySpan span;
    Timestamp at;
  };
  std::vector<Dropped> dropped;  // nobody reads there at or above `at`, nor writes (H3)
  Timestamp overdue = {};        // a range whose threshold is below collects however little garbage it has (H5)
  bool is_urgent = false;        // the store is short of space (A11)
  Duration lag{};                // of `threshold` behind the present, at most, unless a reader holds it back
  std::optional<proto::Thresholds> by_key{};  // F16, while some keys may go beyond `threshold`
};

/// What a replica does for its machine. To be called only from within a Machine callback.
class MachineHost {
 public:
  virtual ~MachineHost() = default;

  virtual Instant now() const = 0;
  /// Unix milliseconds, for the oracle's clock alone: may jump anyhow. Nothing in a range may depend on it (P10).
  virtual uint64_t wall_millis() const = 0;
  virtual uint64_t random() = 0;  // seeded
  virtual env::State& state() = 0;
  virtual const proto::RangeDescriptor& descriptor() const = 0;

  virtual ReplicaId id() const { return {}; }  // of this replica
  virtual bool leads() const = 0;            // this replica leads and has applied an entry of its own term (L2)
  virtual Term term() const = 0;
  virtual ReplicaId leader() const = 0;      // zero: unknown
  virtual bool lease_valid() const = 0;      // L1 and the store's lease (D5), at this moment
  /// Up to here this replica has all that will ever be written, or a lock of it (F7); zero: nothing is known. Nullopt: it must not say,
  /// for it lacks rows, or its store its lease (D5).
  virtual std::optional<Timestamp> closed() const { return std::nullopt; }

  // E1, E2.
  virtual LogIndex reached() const { return {}; }              // the log is applied up to here
  virtual LogIndex last() const { return {}; }                 // and goes up to here
  virtual Incarnation incarnation() const { return {}; }       // of this store
  /// Of the store of another member, as last heard; zero: it never was.
  virtual Incarnation incarnation_of(ReplicaId) const { return {}; }
  virtual void tell(ReplicaId /*to*/, proto::PeerBody) {}

  /// A7: what to refuse client writes with, for want of room on disks; reads and collection go on. store_full: most members have none;
  /// try_again: another one will lead before long. Nullopt: they are taken.
  virtual std::optional<Error> no_room() const { return std::nullopt; }
  /// A11: the same for transactions that delete rows, which are taken up to the second mark.
  virtual std::optional<Error> no_room_to_delete() const { return std::nullopt; }
  bool space_low() const { return no_room().has_value(); }
  /// Of a leader: what its entries may say (UP1): all replicas know it, and the cluster does not go back behind it.
  virtual uint32_t level() const { return proto::program_level; }
  /// What the program of another member knows; nullopt: it was never heard.
  virtual std::optional<uint32_t> level_of(ReplicaId) const { return std::nullopt; }

  /// How far collection may go. Valid until the callback returns.
  virtual const Allowance& allowance() const {
    static const Allowance none;
    return none;
  }

  /// Nothing is left in this span, which lies in a dropped one.
  virtual void cleared(const env::KeySpan& /*span*/) {}

  /// No change of the group's configuration is under way, nor a joint one in force, nor anybody removed yet to be told (S1).
  virtual bool config_settled() const { return true; }
  /// Of a leader: the other members, by id.
  struct Follower {
    ReplicaId id;
    LogIndex match;       // holds the log up to here; zero: nothing that is known
    uint64_t behind = 0;  // entries after that
    bool active = false;  // heard from within an election timeout
  };
  virtual std::vector<Follower> followers() const { return {}; }
  /// OV11: whether the store of another voter has reported that its flushes lag.
  virtual bool has_congested_voter() const { return false; }
  /// Proposes `next` for a descriptor, and the configuration that it speaks of: at most one voter more or less (N1).
  /// Machine::config_applied follows. Errors: as raft::Raft::propose_config.
  virtual Result<LogIndex> propose_members(const proto::RangeDescriptor& /*next*/) { return fail(Code::internal, "not here"); }
  /// Leadership goes to the voter that holds most, if there is one that answers (N2).
  virtual void transfer_away() {}
  /// Proposes one step of a change of replicas: Machine::replicas_changed gets the same cookie, or dropped does.
  /// Errors: not_leader, try_again; refused, saying why.
  virtual Result<LogIndex> change_replicas(const proto::ChangeReplicasRequest&, uint64_t /*cookie*/) {
    return fail(Code::refused, "this group keeps its members");
  }
  /// Asks that voter to take over. Errors: as change_replicas.
  virtual Result<void> hand_over(ReplicaId) { return fail(Code::refused, "this group keeps its leader"); }
  /// This store holds, or held, a replica of that range.
  virtual bool has_trace(RangeId) const { return false; }
  /// Somebody should find out what became of this attempt, and clear its locks away: its coordinator seems to be gone (V4).
  /// May be said again and again.
  /// The same of a merge whose driver seems to be gone (M3): the attempt's id is zero, the anchor the left half's first key,
  /// and the one key that of this range.
  virtual void orphaned(proto::Locked) {}
  /// This store's replica of that range, as it is now; nullopt: there is none with a descriptor.
  virtual std::optional<proto::ReplicaStatus> status_of(RangeId) const { return std::nullopt; }
  /// The range of this store that holds `key`; null: none is known. Valid until the callback returns.
  virtual const proto::RangeDescriptor* holder_of(BytesView /*key*/) const { return nullptr; }

  /// Proposes a command in the current term. Machine::apply gets the same cookie with it; or
  /// Machine::dropped if leadership is lost first: then its fate is unknown. Errors: not_leader, try_again.
  virtual Result<LogIndex> propose(Bytes command, uint64_t cookie) = 0;
  /// B5: nobody waits for the last proposal. It may wait a few milliseconds for the store's next batch, or until hurry().
  virtual void defer() {}
  virtual void hurry() {}
  /// Confirms with a quorum that this replica leads (ReadIndex), then waits for apply:
  /// Machine::confirmed(cookie), or dropped.
  virtual void confirm(uint64_t cookie) = 0;
  /// Asks the oracle for a fresh timestamp, asked for after this call: Machine::timestamp(cookie, ts).
  /// Retried until it comes or leadership is lost (then nothing comes). Of no use to the oracle itself.
  virtual void want_timestamp(uint64_t cookie) = 0;

  /// J39: as VersionBounds::want(). Null: there is no oracle to ask.
  virtual std::shared_ptr<const Timestamp> version_bound() { return nullptr; }

  /// The store's regional clock; it outlives the machine.
  virtual const regional::Clock& regional_clock() const {
    static const regional::Clock off;
    return off;
  }
  /// RC6: as want_timestamp, but above `above`, and from the regional clock if that has a grant.
  virtual void want_timestamp_above(uint64_t cookie, Timestamp /*above*/) { want_timestamp(cookie); }
  /// RC4: as reply, once `ts` is past.
  virtual void reply_when_past(RequestToken to, Bytes body, Timestamp /*ts*/) { reply(to, std::move(body)); }

  /// From within Machine::apply, once per split (S1): as soon as what it wrote is visible, descriptor() is `left`, and
  /// a replica of `right` lives beside this one. May be repeated after a crash (A4). Of no use to the oracle.
  virtual void split(const proto::RangeDescriptor& /*left*/, const proto::RangeDescriptor& /*right*/) { DDB_ASSERT(false); }

  /// From within Machine::apply: the other replicas should apply this entry at once too, not with what comes next.
  virtual void hurry_followers() {}

  /// M2, from within Machine::apply, before anything else is done there: whether the right neighbour here has got to where
  /// it is frozen. False: the entry is applied once more when it has; until then as if this one had not been.
  virtual bool has_reached(const proto::Absorb& /*right*/) { return true; }
  /// From within Machine::apply: as soon as what it wrote is visible, descriptor() is `next`. With `absorbed`, that range
  /// has become part of it, and its replica here is no more (M2).
  virtual void become(const proto::RangeDescriptor& /*next*/, std::optional<RangeId> /*absorbed*/) { DDB_ASSERT(false); }

  /// OV6: has Machine::fetched() called when the next fetch is done.
  virtual void await_fetch() {}
  /// OV6, from within Machine::apply: whether the entry may be applied later.
  virtual bool may_postpone_entry() const { return false; }
  /// OV6, from within Machine::apply, which has changed nothing: the entry is applied again after Machine::fetched().
  virtual void postpone_entry() { DDB_ASSERT(false); }
  /// From within Machine::apply: some of the commands that follow in the log. Valid until the callback returns.
  virtual std::vector<BytesView> next_commands() const { return {}; }

  /// Where the machine counts what it does for clients. Null: nobody wants to know.
  virtual Load* load() { return nullptr; }

  virtual void reply(RequestToken to, Bytes body) = 0;
};

/// What an entry of the log adds once it is applied (N5).
struct UnappliedIds {
  std::vector<Bytes> keys;  // of rows
  RangeId range{};          // that a split makes
};

/// One Raft group's state machine on one replica. Deterministic; single-threaded.
class Machine {
 public:
  virtual ~Machine() = default;

  /// Applies one committed command: depends on state and entry alone (A4). `cookie` is set when this
  /// replica proposed it in its current leadership: the moment to answer the client is here, since
  /// committed and applied is what an answer needs.
  /// Writes go to `out`; they are visible in state() from the next callback on. An unknown command
  /// is an assertion: the replica stops rather than diverge.
  virtual void apply(LogIndex index, Term term, BytesView command, std::optional<uint64_t> cookie,
                     env::WriteBatch& out) = 0;

  virtual void request(RequestToken from, BytesView body) = 0;
  /// Answers what can be told without the others of the group: so nobody has to wake for it (F13). False: it is nothing of that kind.
  virtual bool answer_at_rest(RequestToken /*from*/, BytesView /*body*/) { return false; }
  /// J38: whether it has a version above `since`, or a lock, as far as the log is applied. Never `behind`.
  virtual proto::RangeChange change_since(Timestamp /*since*/) const { return proto::RangeChange::unknown; }
  /// K5. `awaited`: only those count that somebody waits for.
  virtual bool has_row_locks(bool /*awaited*/) const { return false; }
  /// F5: has nothing commit at or below `ts` from here on. False: it promises nothing now (F8).
  virtual bool close(Timestamp /*ts*/) { return false; }
  /// Of a leader, every now and then: the oracle has given `fresh`. `leased`: after that came, the lease was still valid. Where other
  /// replicas are to tell the present, they get promises for that (E1).
  virtual void look_ahead(Timestamp /*fresh*/, bool /*leased*/) {}
  /// It makes such promises, and so needs that call often.
  virtual bool looks_ahead() const { return false; }
  /// What the machine of another member has to say, or that of the range that this one was split from (from zero).
  virtual void told(ReplicaId /*from*/, const proto::PeerBody&) {}
  /// Who serves keys of a range next: a leader's successor, the half that it has just split off, or the neighbour that has just absorbed it.
  enum class Heir : uint8_t { successor, right_half, left_neighbour };
  /// K12: what the heir is to be told. Nullopt: nothing.
  virtual std::optional<proto::PeerBody> bequest(Heir) { return std::nullopt; }
  /// RC10, of a leader: at or above every timestamp that was used for its keys; zero: it does not know.
  virtual Timestamp highest_used() const { return {}; }
  /// RC10: this range was just split from one whose leader is on this store, and has that highest_used().
  virtual void split_above(Timestamp /*used*/) {}
  virtual void tell(proto::RangeFigures&) const {}
  /// What the programs of all replicas have to know, of proto::program_level.
  virtual uint32_t level_wanted() const { return 0; }
  /// Something was asked of it and has yet to be answered, or it has to do with the others all the time: it cannot rest.
  virtual bool busy() const { return false; }
  virtual void connection_closed(ConnectionId) {}
  /// OV6: a fetch of the store is done, perhaps that of another range.
  virtual void fetched() {}
  /// OV9: appends the requests that wait for the disk, or may be queued behind one that does. `is_log_slow`: proposals do.
  virtual void list_disk_waiters(std::vector<RequestToken>& /*out*/, bool /*is_log_slow*/) const {}

  virtual void became_leader() = 0;    // an entry of the own term has just been applied (L2)
  virtual void lost_leadership() = 0;  // fail all waiters (R1); nothing evaluated before may be proposed again
  virtual void dropped(uint64_t cookie) = 0;    // see propose and confirm; called before lost_leadership
  virtual void confirmed(uint64_t) {}
  virtual void timestamp(uint64_t, Timestamp) {}
  /// What apply() wrote since the last call is visible in state(): called once after each group of apply()s,
  /// before any other callback. Here latches open and those who waited for them are evaluated.
  virtual void applied() {}
  virtual void tick() {}               // now and then, at least every 100 ms while leading
  virtual void config_applied(env::WriteBatch&) {}  // the members have changed: descriptor() has the new ones
  virtual void replicas_changed(uint64_t /*cookie*/) {}  // after config_applied, where this replica proposed the step
  /// Everything that apply() writes of a range with this descriptor, its own records included: what a snapshot copies
  /// and clears.
  virtual std::vector<env::TableSpan> spans(const proto::RangeDescriptor& descriptor) const = 0;
  virtual uint64_t hash() const { return 0; }  // commutative hash of the state (H1); zero: none kept
  /// How much there is.
  struct Size {
    uint64_t rows = 0;
    uint64_t versions = 0;
    uint64_t bytes = 0;
  };
  virtual Size size() const { return {}; }
  /// Starts to load into the processor's cache what a leader or a follower works with.
  virtual void prefetch(bool /*leads*/) const {}
  /// OV13: memory that age_caches() can free; zero after two such calls in a row.
  virtual size_t cache_bytes() const { return 0; }
  virtual void age_caches() {}
  virtual Timestamp threshold() const { return {}; }  // F3
  virtual const proto::Frozen* frozen() const { return nullptr; }  // M1; null: it is not
  /// There is something that a higher threshold would let it collect.
  virtual bool wants_threshold() const { return false; }
  virtual bool is_collecting() const { return false; }  // a leader has yet to remove what the allowance lets go
  virtual bool has_refused_writes() const { return false; }  // for lack of space (A7), since it was made
  // H1. Null: it keeps no sums.
  virtual const proto::Health* health() const { return nullptr; }
  virtual bool met_damage() const { return false; }  // since the last check began: one is wanted
  virtual void begin_check(Timestamp /*now*/) {}     // at a leader: through the log
  virtual void conclude_check(LogIndex /*check*/, std::vector<ReplicaId> /*damaged*/, std::vector<ReplicaId> /*silent*/,
                              bool /*stopped*/) {}
  virtual UnappliedIds coming(BytesView /*command*/) const { return {}; }
  /// A5: whether the command is a step of a split or merge, on which other replicas of the store may rely.
  virtual bool is_split_or_merge(BytesView /*command*/) const { return false; }
  virtual void loaded() {}             // the state was replaced by a snapshot, or recovered: reload what is cached
};

}  // namespace ddb::replica
