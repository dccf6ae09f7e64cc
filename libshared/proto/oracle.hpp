// What is asked of the oracle: time, metadata, store registration. Append only: order is a wire number.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "base/field_list.hpp"
#include "base/result.hpp"
#include "env/meta.hpp"
#include "proto/clocks.hpp"
#include "proto/level.hpp"

namespace ddb::proto {

/// `count` timestamps (1 to 65 536; to 32 768 with regional clocks).
struct TimestampRequest {
  uint32_t count = 1;
  std::optional<ClockReport> clock{};  // asks for a grant (RC1)
  bool wants_revision = false;         // O3

  bool operator==(const TimestampRequest&) const = default;
  static constexpr bool omits_defaults = true;
  static constexpr auto fields() {
    return FieldList<&TimestampRequest::count, &TimestampRequest::clock, &TimestampRequest::wants_revision>{};
  }
};

/// first, first + 1, ... first + count - 1: above all given before, and given to nobody else.
struct TimestampReply {
  Timestamp first;
  std::optional<RegionalTime> regional{};
  Revision revision{};  // these two as in env::MetaStamp, if they were asked for
  uint64_t leadership = 0;

  bool operator==(const TimestampReply&) const = default;
  static constexpr bool omits_defaults = true;
  static constexpr auto fields() {
    return FieldList<&TimestampReply::first, &TimestampReply::regional, &TimestampReply::revision, &TimestampReply::leadership>{};
  }
};

/// An oracle before release 0.5.0 ignores the last two fields, and always answers with a whole env::MetaRange (UP4).
struct MetaRangeRequest {
  Bytes key;
  Bytes end;  // empty: the one key
  bool is_paged = false;                           // the answer may be a MetaPage
  std::optional<env::MetaChangesQuery> changes{};  // asks for a MetaChangesPage instead of the keys

  bool operator==(const MetaRangeRequest&) const = default;
  static constexpr bool omits_defaults = true;
  static constexpr auto fields() {
    return FieldList<&MetaRangeRequest::key, &MetaRangeRequest::end, &MetaRangeRequest::is_paged, &MetaRangeRequest::changes>{};
  }
};

/// A page of keys, changes or staged operations ends once it has this size.
constexpr size_t meta_page_bytes = 1 << 20;

/// The beginning of a range that is larger than a page (O2).
struct MetaPage {
  env::MetaRange range;
  Bytes next;  // the first key that is left out

  bool operator==(const MetaPage&) const = default;
  static constexpr auto fields() { return FieldList<&MetaPage::range, &MetaPage::next>{}; }
};

struct MetaChangesPage {
  env::MetaChanges changes;
  Revision through;  // where the query ends; more pages follow while `changes.revision` is lower

  bool operator==(const MetaChangesPage&) const = default;
  static constexpr auto fields() { return FieldList<&MetaChangesPage::changes, &MetaChangesPage::through>{}; }
};

/// `request_id` (drawn by the client, zero: none) makes a retry find its first outcome.
struct MetaTxnRequest {
  std::vector<env::MetaCompare> compares;
  std::vector<env::MetaOp> ops;
  uint64_t request_id = 0;

  bool operator==(const MetaTxnRequest&) const = default;
  static constexpr auto fields() {
    return FieldList<&MetaTxnRequest::compares, &MetaTxnRequest::ops, &MetaTxnRequest::request_id>{};
  }
};

constexpr uint32_t level_of_staged_txns = 9;

/// One page of a transaction of any size (O4). The oracle keeps the pages until their lease ends, and answers with an
/// env::MetaTxnResult. not_found: the lease has run out.
struct MetaStageRequest {
  LeaseId lease;         // serves this transaction alone
  uint64_t page = 0;     // counted from zero
  MetaTxnRequest txn{};  // within the limits of one transaction
  bool commits = false;  // decides the pages before this one, whose `txn` has only a request id

  bool operator==(const MetaStageRequest&) const = default;
  static constexpr auto fields() {
    return FieldList<&MetaStageRequest::lease, &MetaStageRequest::page, &MetaStageRequest::txn, &MetaStageRequest::commits>{};
  }
};

struct LeaseGrantRequest {
  uint64_t ttl_ms = 0;

  bool operator==(const LeaseGrantRequest&) const = default;
  static constexpr auto fields() { return FieldList<&LeaseGrantRequest::ttl_ms>{}; }
};

struct LeaseKeepAliveRequest {
  LeaseId lease;

  bool operator==(const LeaseKeepAliveRequest&) const = default;
  static constexpr auto fields() { return FieldList<&LeaseKeepAliveRequest::lease>{}; }
};

struct LeaseRevokeRequest {
  LeaseId lease;

  bool operator==(const LeaseRevokeRequest&) const = default;
  static constexpr auto fields() { return FieldList<&LeaseRevokeRequest::lease>{}; }
};

struct LeaseReply {
  LeaseId lease;
  uint64_t ttl_ms = 0;

  bool operator==(const LeaseReply&) const = default;
  static constexpr auto fields() { return FieldList<&LeaseReply::lease, &LeaseReply::ttl_ms>{}; }
};

/// Changes to [key, end) from `from` on (zero: from now), pushed as WatchReply until cancelled by closing
/// the connection or by WatchCancelRequest. too_old: `from` was compacted away.
struct WatchRequest {
  Bytes key;
  Bytes end;
  Revision from;

  bool operator==(const WatchRequest&) const = default;
  static constexpr auto fields() { return FieldList<&WatchRequest::key, &WatchRequest::end, &WatchRequest::from>{}; }
};

struct WatchCancelRequest {
  uint64_t request = 0;  // the id of the request that opened the watch

  bool operator==(const WatchCancelRequest&) const = default;
  static constexpr auto fields() { return FieldList<&WatchCancelRequest::request>{}; }
};

/// All changes up to `revision` that the watch had not yet been sent; may be empty (a progress mark).
struct WatchReply {
  Revision revision;
  std::vector<env::MetaEvent> events;

  bool operator==(const WatchReply&) const = default;
  static constexpr auto fields() { return FieldList<&WatchReply::revision, &WatchReply::events>{}; }
};

/// A store makes itself known (A6, Z3): the same store always gets the same node id; the incarnation must
/// be higher than any before, and the last registration be one of its own, but for a retry, told by `boot`.
/// refused: an old copy of the store's directory, or another cluster.
struct RegisterStoreRequest {
  StoreId store;
  Incarnation incarnation;
  std::string address;   // host:port that others reach it by
  std::string locality;  // "region=eu,zone=a"; may be empty
  uint64_t cluster = 0;  // zero: the store is new
  uint64_t boot = 0;     // drawn at each start: tells a retry from a process on a copy of the directory
  std::vector<uint64_t> boots_before;  // of the last registration that the store knows of, and of its starts since
  uint32_t level = 0;                  // that its program knows, of program_level

  bool operator==(const RegisterStoreRequest&) const = default;
  static constexpr auto fields() {
    return FieldList<&RegisterStoreRequest::store, &RegisterStoreRequest::incarnation, &RegisterStoreRequest::address,
                     &RegisterStoreRequest::locality, &RegisterStoreRequest::cluster, &RegisterStoreRequest::boot,
                     &RegisterStoreRequest::boots_before, &RegisterStoreRequest::level>{};
  }
};

struct RegisterStoreReply {
  uint64_t cluster = 0;
  NodeId node;

  bool operator==(const RegisterStoreReply&) const = default;
  static constexpr auto fields() { return FieldList<&RegisterStoreReply::cluster, &RegisterStoreReply::node>{}; }
};

/// Renews the store's lease (D5): valid for store_lease_ms from the moment the request was sent.
struct StoreHeartbeatRequest {
  StoreId store;
  Incarnation incarnation;
  uint32_t level = 0;  // as RegisterStoreRequest's
  ClockReport clock{};
  uint64_t wall_millis = 0;  // Unix time by its machine's clock (CK1); zero: an earlier release

  bool operator==(const StoreHeartbeatRequest&) const = default;
  static constexpr auto fields() {
    return FieldList<&StoreHeartbeatRequest::store, &StoreHeartbeatRequest::incarnation, &StoreHeartbeatRequest::level,
                     &StoreHeartbeatRequest::clock, &StoreHeartbeatRequest::wall_millis>{};
  }
};

constexpr uint64_t store_lease_ms = 30'000;

struct DoneReply {
  bool operator==(const DoneReply&) const = default;
  static constexpr auto fields() { return FieldList<>{}; }
};

struct OracleStatusRequest {
  bool operator==(const OracleStatusRequest&) const = default;
  static constexpr auto fields() { return FieldList<>{}; }
};

/// How far a member of the oracle is on its way into the group, or out of it (N1).
enum class MemberState : uint8_t { added = 0, learner = 1, voter = 2, leaving = 3 };

struct OracleMember {
  uint64_t id = 0;  // replica id
  std::string address;
  StoreId store{};
  MemberState state = MemberState::added;
  uint64_t behind = 0;  // entries that it is not known to hold; from the leader alone, else zero
  std::string locality{};

  bool operator==(const OracleMember&) const = default;
  static constexpr auto fields() {
    return FieldList<&OracleMember::id, &OracleMember::address, &OracleMember::store, &OracleMember::state, &OracleMember::behind,
                     &OracleMember::locality>{};
  }
};

/// A registered store as the oracle's leader sees it.
struct StoreStatus {
  NodeId node;
  StoreId store;
  Incarnation incarnation;
  std::string address;
  std::string locality;
  uint64_t lease_ms = 0;  // what is left of its lease (D5); zero: it has run out

  bool operator==(const StoreStatus&) const = default;
  static constexpr auto fields() {
    return FieldList<&StoreStatus::node, &StoreStatus::store, &StoreStatus::incarnation, &StoreStatus::address,
                     &StoreStatus::locality, &StoreStatus::lease_ms>{};
  }
};

/// A member of the oracle itself, as a store does: after each start, once it knows a leader (Z1).
/// refused: no such member, or not its store, or a lower incarnation.
struct RegisterMemberRequest {
  uint64_t member = 0;  // replica id
  StoreId store;
  Incarnation incarnation;
  std::string address;
  uint64_t boot = 0;
  std::string locality{};
  uint32_t level = 0;  // as RegisterStoreRequest's

  bool operator==(const RegisterMemberRequest&) const = default;
  static constexpr auto fields() {
    return FieldList<&RegisterMemberRequest::member, &RegisterMemberRequest::store, &RegisterMemberRequest::incarnation,
                     &RegisterMemberRequest::address, &RegisterMemberRequest::boot, &RegisterMemberRequest::locality,
                     &RegisterMemberRequest::level>{};
  }
};

/// A new member of the oracle (N1): `store` is what the empty directory of the process at `address` drew. The leader makes it
/// a learner, and a voter once it is near. Said again, it changes nothing. refused: the address is another member's, or
/// there are as many as there may be.
struct AddMemberRequest {
  StoreId store;
  std::string address;

  bool operator==(const AddMemberRequest&) const = default;
  static constexpr auto fields() { return FieldList<&AddMemberRequest::store, &AddMemberRequest::address>{}; }
};

/// A member is to leave (N2, N3). Said again, it changes nothing. not_found: there never was such a member. refused: it is
/// the last one, or the others that answer would be no majority.
struct RemoveMemberRequest {
  uint64_t member = 0;  // replica id

  bool operator==(const RemoveMemberRequest&) const = default;
  static constexpr auto fields() { return FieldList<&RemoveMemberRequest::member>{}; }
};

constexpr size_t oracle_members_max = 7;  // those that are to leave are not counted

struct OracleStatusReply {
  uint64_t cluster = 0;
  uint64_t self = 0;    // replica id of the answering member; zero: it waits to be added
  uint64_t leader = 0;  // zero: unknown
  uint64_t term = 0;
  uint64_t commit = 0;
  uint64_t applied = 0;
  Revision revision;
  std::vector<OracleMember> members;
  std::vector<StoreStatus> stores;  // by node id; from the leader alone, else empty
  StoreId store{};                  // of one that waits to be added, else zero
  std::string version{};            // of its program; empty: an earlier release
  uint64_t wall_millis = 0;         // Unix time by its machine's clock; zero: the same
  ClocksStatus clocks{};

  bool operator==(const OracleStatusReply&) const = default;
  static constexpr auto fields() {
    return FieldList<&OracleStatusReply::cluster, &OracleStatusReply::self, &OracleStatusReply::leader, &OracleStatusReply::term,
                     &OracleStatusReply::commit, &OracleStatusReply::applied, &OracleStatusReply::revision,
                     &OracleStatusReply::members, &OracleStatusReply::stores, &OracleStatusReply::store,
                     &OracleStatusReply::version, &OracleStatusReply::wall_millis, &OracleStatusReply::clocks>{};
  }
};

using OracleRequest =
    std::variant<TimestampRequest, MetaRangeRequest, MetaTxnRequest, LeaseGrantRequest, LeaseKeepAliveRequest,
                 LeaseRevokeRequest, WatchRequest, WatchCancelRequest, RegisterStoreRequest, StoreHeartbeatRequest,
                 OracleStatusRequest, RegisterMemberRequest, AddMemberRequest, RemoveMemberRequest, LevelRequest,
                 MetaStageRequest, LeapRequest>;

/// Not the leader: ask there. Empty: unknown, try the others.
struct OracleRedirect {
  std::string leader;  // address

  bool operator==(const OracleRedirect&) const = default;
  static constexpr auto fields() { return FieldList<&OracleRedirect::leader>{}; }
};

using OracleReply = std::variant<Error, OracleRedirect, TimestampReply, env::MetaRange, env::MetaTxnResult,
                                 LeaseReply, WatchReply, RegisterStoreReply, DoneReply, OracleStatusReply, LevelReply, MetaPage,
                                 MetaChangesPage>;

}  // namespace ddb::proto
