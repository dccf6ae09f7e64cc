// What travels in a frame between programs. Append only: order is a wire number.
//
// A frame is: length of the payload (4 bytes, little-endian), its CRC32C (4 bytes), the payload: one Packet.
#pragma once

#include <cstdint>
#include <optional>
#include <variant>
#include <vector>

#include "base/field_list.hpp"
#include "proto/founding.hpp"
#include "proto/oracle.hpp"
#include "proto/raft.hpp"
#include "proto/range.hpp"
#include "proto/vitals.hpp"

namespace ddb::proto {

constexpr uint32_t frame_bytes_max = 64 << 20;
constexpr size_t request_body_bytes_max = frame_bytes_max - 64;  // a ClientRequest adds less than that
constexpr uint32_t protocol_version = 1;

/// The Raft group of an oracle, in its own store.
constexpr RangeId oracle_range{1};

/// First packet of either side. A mismatch of version or cluster (both non-zero) closes the connection.
struct Hello {
  uint32_t version = protocol_version;
  uint64_t cluster = 0;
  StoreId store;  // zero: a client
  uint32_t level = 0;        // the sender's `program_level`; zero: below 9
  std::string forward_to{};  // FW1, from a client: the address of the server that its requests are for; empty: the receiver
  std::string origin{};      // from a forwarder: the address of its client

  bool operator==(const Hello&) const = default;
  static constexpr auto fields() {
    return FieldList<&Hello::version, &Hello::cluster, &Hello::store, &Hello::level, &Hello::forward_to, &Hello::origin>{};
  }
};

/// FW1, from a forwarder: it has reached Hello::forward_to. The client sends nothing before this, and earlier releases never send it.
struct Forwarding {
  Hello target{};

  bool operator==(const Forwarding&) const = default;
  static constexpr auto fields() { return FieldList<&Forwarding::target>{}; }
};

/// FW4: gives TCP something to acknowledge. It has no answer. From level 9 on.
struct Ping {
  bool operator==(const Ping&) const = default;
  static constexpr auto fields() { return FieldList<>{}; }
};

/// What a node that has too much to do may refuse (U11). Numbers are on the wire.
enum class Errand : uint8_t {
  unknown = 0,  // an older sender does not say
  begins = 1,   // nothing was done yet for whom it is
  goes_on = 2,  // it goes on with what was begun, or finishes it
};

/// How a request waits at a busy node. Older nodes ignore it.
struct Queueing {
  uint32_t flow = 0;        // flows share the node's time equally (OV5)
  uint32_t timeout_ms = 0;  // a read that has waited so long may be dropped (OV4); zero: never

  bool operator==(const Queueing&) const = default;
  static constexpr auto fields() { return FieldList<&Queueing::flow, &Queueing::timeout_ms>{}; }
};

/// `body` is an encoded RangeRequest for a range, OracleRequest for oracle_range at an oracle, and
/// AdminRequest for range zero.
struct ClientRequest {
  uint64_t id = 0;  // unique on its connection
  RangeId range;
  Bytes body;
  Errand errand = Errand::unknown;
  Queueing queueing{};

  bool operator==(const ClientRequest&) const = default;
  static constexpr auto fields() {
    return FieldList<&ClientRequest::id, &ClientRequest::range, &ClientRequest::body, &ClientRequest::errand, &ClientRequest::queueing>{};
  }
};

/// P21: several requests to one node, which takes them in order and answers each by itself. From level 9 on.
struct RequestBatch {
  std::vector<ClientRequest> requests;

  bool operator==(const RequestBatch&) const = default;
  static constexpr auto fields() { return FieldList<&RequestBatch::requests>{}; }
};

/// P21: how long a request may wait in its sender for others to the same node. Not sent.
enum class Urgency : uint8_t {
  now,
  this_turn,  // of the event loop
  lazy,       // a few milliseconds
};

/// `body` is the matching RangeReply, OracleReply or AdminReply. A watch has many replies to one request.
struct ClientReply {
  uint64_t id = 0;
  Bytes body;

  bool operator==(const ClientReply&) const = default;
  static constexpr auto fields() { return FieldList<&ClientReply::id, &ClientReply::body>{}; }
};

/// One piece of a snapshot file, from the leader's store to a lagging or new replica (I1).
struct SnapshotChunk {
  uint64_t snapshot = 0;  // drawn by the sender; tells transfers apart
  uint64_t offset = 0;    // of `data` in the file
  uint64_t size = 0;      // of the whole file
  uint32_t crc = 0;       // CRC32C of `data`
  RangeDescriptor descriptor;  // lists the receiver
  Base base;
  Config config;
  Bytes data;

  bool operator==(const SnapshotChunk&) const = default;
  static constexpr auto fields() {
    return FieldList<&SnapshotChunk::snapshot, &SnapshotChunk::offset, &SnapshotChunk::size, &SnapshotChunk::crc,
                     &SnapshotChunk::descriptor, &SnapshotChunk::base, &SnapshotChunk::config, &SnapshotChunk::data>{};
  }
};

/// The receiver holds the file up to `offset`; refused: it will not take this snapshot.
struct SnapshotAck {
  uint64_t snapshot = 0;
  uint64_t offset = 0;
  bool refused = false;
  bool no_room = false;  // why

  bool operator==(const SnapshotAck&) const = default;
  static constexpr auto fields() {
    return FieldList<&SnapshotAck::snapshot, &SnapshotAck::offset, &SnapshotAck::refused, &SnapshotAck::no_room>{};
  }
};

/// The sender is not what the receiver knows (D3): the newest descriptor it has.
struct Mismatch {
  RangeDescriptor descriptor;

  bool operator==(const Mismatch&) const = default;
  static constexpr auto fields() { return FieldList<&Mismatch::descriptor>{}; }
};

/// From a leader: the group is quiet from here on (Q1). `last` is committed, and all hold it.
struct Rest {
  Term term;
  Base last;
  bool is_left_behind = false;  // SK13: the receiver lacks entries, and is to rest without them

  bool operator==(const Rest&) const = default;
  static constexpr auto fields() { return FieldList<&Rest::term, &Rest::last, &Rest::is_left_behind>{}; }
};

/// The answer of a replica that does not agree: let the leader go on.
struct Unrest {
  bool operator==(const Unrest&) const = default;
  static constexpr auto fields() { return FieldList<>{}; }
};

/// H1, from a leader: what has the check whose entry is at `index` come to at the receiver? Asked until it is answered.
struct CheckQuestion {
  LogIndex index;

  bool operator==(const CheckQuestion&) const = default;
  static constexpr auto fields() { return FieldList<&CheckQuestion::index>{}; }
};

/// What a replica found in its rows, as of that index.
struct CheckAnswer {
  LogIndex index;
  bool done = false;     // false: it is at work on it, and the rest is zero
  uint64_t hash = 0;     // that a scan of all rows would have had at `index`
  uint64_t damaged = 0;  // rows whose checksum does not fit
  Bytes first;           // damaged row's stored key

  bool operator==(const CheckAnswer&) const = default;
  static constexpr auto fields() {
    return FieldList<&CheckAnswer::index, &CheckAnswer::done, &CheckAnswer::hash, &CheckAnswer::damaged, &CheckAnswer::first>{};
  }
};

/// Names a promise ahead of time, among all of one range: later ones are higher.
struct AheadNumber {
  Term term;
  uint64_t count = 0;  // of the leader's

  auto operator<=>(const AheadNumber&) const = default;
  static constexpr auto fields() { return FieldList<&AheadNumber::term, &AheadNumber::count>{}; }
};

/// E1, from a leader: until this is taken back, the receiver may be read up to `ts` once it has applied the log up to `at`.
struct Ahead {
  AheadNumber number;
  Incarnation to;  // of the receiver's store: a later one must not take it (E2)
  Timestamp ts;
  LogIndex at;

  bool operator==(const Ahead&) const = default;
  static constexpr auto fields() { return FieldList<&Ahead::number, &Ahead::to, &Ahead::ts, &Ahead::at>{}; }
};

/// E2, from a leader: that promise counts no more, nor any before it. Asked until it is answered.
struct TakeBack {
  AheadNumber number;

  bool operator==(const TakeBack&) const = default;
  static constexpr auto fields() { return FieldList<&TakeBack::number>{}; }
};

struct TakenBack {
  AheadNumber number;
  Incarnation by;     // of the store that answers
  Timestamp read_at;  // the highest that it was read at by such promises, in this incarnation

  bool operator==(const TakenBack&) const = default;
  static constexpr auto fields() { return FieldList<&TakenBack::number, &TakenBack::by, &TakenBack::read_at>{}; }
};

/// K12, from a leader that hands over: who has locked which rows.
struct LockTable {
  Term term;  // of the sender
  std::vector<RowLock> locks;

  bool operator==(const LockTable&) const = default;
  static constexpr auto fields() { return FieldList<&LockTable::term, &LockTable::locks>{}; }
};

using PeerBody = std::variant<RaftMessage, SnapshotChunk, SnapshotAck, Mismatch, Rest, Unrest, CheckQuestion, CheckAnswer, Ahead, TakeBack,
                              TakenBack, LockTable, ClockProbe>;

/// From a replica to a replica of the same range on another store (D3).
struct PeerMessage {
  RangeId range;
  ReplicaId from;
  ReplicaId to;
  Epoch epoch;
  PeerBody body;

  bool operator==(const PeerMessage&) const = default;
  static constexpr auto fields() {
    return FieldList<&PeerMessage::range, &PeerMessage::from, &PeerMessage::to, &PeerMessage::epoch, &PeerMessage::body>{};
  }
};

/// What two stores tell each other of the groups at rest, in sums over parts of them (F11, F12).
struct RestRound {
  uint64_t number = 0;            // of the sender's rounds; zero: this is an answer alone
  std::vector<uint64_t> sums;     // over what rests under the sender at the receiver, by part
  Timestamp closed;               // for all that is in these sums, in the parts named next
  uint64_t closed_parts = 0;      // a bit each
  uint64_t answered = 0;          // the receiver's round that the sender answers; zero: none
  std::vector<uint64_t> own;      // over what rests at the sender under the receiver, as it is now
  bool withholds_votes = false;   // L5: followers in equal parts count this answer as one to a heartbeat

  bool operator==(const RestRound&) const = default;
  static constexpr auto fields() {
    return FieldList<&RestRound::number, &RestRound::sums, &RestRound::closed, &RestRound::closed_parts, &RestRound::answered,
                     &RestRound::own, &RestRound::withholds_votes>{};
  }
};

/// What this program knows of what must not reach programs that do not (UP1). 0 is what release 0.1.0 knew, 2 what 0.2.0 did.
/// 1: keys above 501 bytes
/// 2: promises ahead of time (E1)
/// 3: ranges that begin or end at keys above 501 bytes
/// 4: programs say what they know when they register (proto/level.hpp), and commands at which level they were evaluated (UP2);
///    leaders hand over their row locks (K12)
/// 5: tentative versions (T1)
/// 6: spans that select one member of a table group
/// 7: regional clocks
/// 8: stores keep their rows in runs (LS10), and transaction records inline (P15)
/// 9: the oracle's log has staged transactions (O4); roles have a metadata key each; the nodes' copy of a large schema does not list
///    its keys (N7); increments store only changed metadata (J33); thresholds by key (F16); scans carry programs;
///    riders, receipts and batches of requests (P18, P19, P21)
constexpr uint32_t program_level = 9;

/// How much room a store's disk has (A7). Numbers are on the wire.
enum class Space : uint8_t {
  ample = 0,
  low = 1,   // first mark: no client writes
  none = 2,  // second mark: no appends that a quorum can do without
};

/// All that one store had to say to another in one turn; without messages, that it lives (Q2).
struct PeerBatch {
  uint64_t cluster = 0;
  StoreId from;
  StoreId to;
  Incarnation incarnation;  // of the sender; a receiver drops lower ones (A6)
  std::vector<PeerMessage> messages;
  bool ailing = false;  // its disk does not answer (A8), or it stops (UP5): whoever it leads should look for another leader
  std::optional<RestRound> rest{};
  uint32_t level = 0;  // what the sender's program knows, of `program_level`
  Space space = Space::ample;  // on the sender's disk
  bool is_congested = false;   // the sender's flushes lag, so leaders hold back large writes to its ranges (OV11)
  std::optional<Vitals> vitals{};  // with the periodic heartbeats only

  bool operator==(const PeerBatch&) const = default;
  static constexpr auto fields() {
    return FieldList<&PeerBatch::cluster, &PeerBatch::from, &PeerBatch::to, &PeerBatch::incarnation, &PeerBatch::messages,
                     &PeerBatch::ailing, &PeerBatch::rest, &PeerBatch::level, &PeerBatch::space, &PeerBatch::is_congested,
                     &PeerBatch::vitals>{};
  }
};

using Packet = std::variant<Hello, ClientRequest, ClientReply, PeerBatch, FoundingMessage, Forwarding, Ping, RequestBatch>;

}  // namespace ddb::proto
