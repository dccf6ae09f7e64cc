#include "proto/permission.hpp"

#include <algorithm>
#include <array>
#include <optional>
#include <string>

#include "codec/archive.hpp"
#include "proto/admin.hpp"
#include "proto/meta_keys.hpp"
#include "proto/migration.hpp"
#include "proto/oracle.hpp"
#include "proto/recovery.hpp"

namespace ddb::proto {

namespace {

/// Who and where members and ranges are, how they are set, and what is done to them.
constexpr std::array<std::string_view, 11> operators_keys{
    config_prefix,      "cluster/",       node_prefix,     range_prefix, migration_prefix, migration_work_prefix,
    written_off_prefix, recovered_prefix, go_alone_prefix, "drained/",   "claim/"};

bool concerns_operators(const env::MetaOp& op) {
  return std::ranges::any_of(operators_keys, [&](std::string_view prefix) {
    return op.end.empty() ? op.key.starts_with(prefix) : op.key < prefix_end(prefix) && op.end > prefix;
  });
}

struct ForOracle {
  PeerRole operator()(const MetaTxnRequest& txn) const {
    return std::ranges::any_of(txn.ops, concerns_operators) ? PeerRole::operator_ : PeerRole::gateway;
  }
  PeerRole operator()(const MetaStageRequest& page) const { return (*this)(page.txn); }
  PeerRole operator()(const AddMemberRequest&) const { return PeerRole::operator_; }
  PeerRole operator()(const RemoveMemberRequest&) const { return PeerRole::operator_; }
  PeerRole operator()(const LeapRequest&) const { return PeerRole::operator_; }
  PeerRole operator()(const RegisterStoreRequest&) const { return PeerRole::member; }
  PeerRole operator()(const StoreHeartbeatRequest&) const { return PeerRole::member; }
  PeerRole operator()(const RegisterMemberRequest&) const { return PeerRole::member; }
  PeerRole operator()(const LevelRequest& request) const { return request.raise ? PeerRole::operator_ : PeerRole::gateway; }
  PeerRole operator()(const auto&) const { return PeerRole::gateway; }
};

struct ForRange {
  PeerRole operator()(const SplitRequest*) const { return PeerRole::operator_; }
  PeerRole operator()(const ChangeReplicasRequest*) const { return PeerRole::operator_; }
  PeerRole operator()(const LeadRequest*) const { return PeerRole::operator_; }
  PeerRole operator()(const MergeRequest*) const { return PeerRole::operator_; }
  PeerRole operator()(const AheadRequest*) const { return PeerRole::operator_; }
  PeerRole operator()(const auto*) const { return PeerRole::gateway; }
};

struct ForNode {
  PeerRole operator()(const CheckRequest&) const { return PeerRole::operator_; }
  PeerRole operator()(const ShrinkRequest&) const { return PeerRole::operator_; }
  PeerRole operator()(const auto&) const { return PeerRole::gateway; }
};

struct ForOracleStore {
  PeerRole operator()(const ProbeRequest&) const { return PeerRole::gateway; }
  PeerRole operator()(const EventsRequest&) const { return PeerRole::gateway; }
  PeerRole operator()(const auto&) const { return PeerRole::member; }
};

template <class Request, class Judge>
PeerRole by_content(const Bytes& body, Judge judge) {
  const auto request = codec::decode<Request>(body);
  return request ? std::visit(judge, *request) : PeerRole::member;
}

/// Bytes of an unsigned number of MessagePack; nullopt: it is none.
std::optional<size_t> number_bytes(unsigned char first) {
  if (first < 0x80) return 1;
  if (first >= 0xcc && first <= 0xcf) return 1 + (size_t{1} << (first - 0xcc));
  return std::nullopt;
}

/// Which alternative a RangeRequest's body is, [[epoch, epoch], [alternative, ...]]: to decode all of it would cost a commit of many
/// rows as much again.
std::optional<size_t> alternative_in(BytesView body) {
  constexpr char pair = '\x92';
  if (!body.starts_with(std::string{pair, pair})) return std::nullopt;
  size_t at = 2;
  for (int part = 0; part < 2; ++part) {
    const auto bytes = at < body.size() ? number_bytes(static_cast<unsigned char>(body[at])) : std::nullopt;
    if (!bytes) return std::nullopt;
    at += *bytes;
  }
  if (at + 1 >= body.size() || body[at] != pair || static_cast<unsigned char>(body[at + 1]) >= 0x80) return std::nullopt;
  return static_cast<unsigned char>(body[at + 1]);
}

template <size_t I = 0>
PeerRole by_alternative(size_t alternative) {
  if constexpr (I < std::variant_size_v<RangeRequestBody>) {
    if (alternative != I) return by_alternative<I + 1>(alternative);
    return ForRange{}(static_cast<const std::variant_alternative_t<I, RangeRequestBody>*>(nullptr));
  } else {
    return PeerRole::member;
  }
}

}  // namespace

PeerRole rank_for(Asked whom, const ClientRequest& request) {
  if (whom == Asked::oracle && !request.range) return by_content<AdminRequest>(request.body, ForOracleStore{});
  if (whom == Asked::oracle) return by_content<OracleRequest>(request.body, ForOracle{});
  if (!request.range) return by_content<AdminRequest>(request.body, ForNode{});
  const auto alternative = alternative_in(request.body);
  return alternative ? by_alternative(*alternative) : PeerRole::member;
}

Result<void> may_ask(PeerRole rank, Asked whom, const ClientRequest& request) {
  if (rank == PeerRole::member) return {};
  const PeerRole least = rank == PeerRole::user ? PeerRole::gateway : rank_for(whom, request);
  if (rank >= least) return {};
  return fail(Code::refused,
              "that takes the certificate of a" +
                  std::string{least == PeerRole::operator_ ? "n " : " "}.append(to_string(least)) + ", this one is of a " +
                  std::string{to_string(rank)},
              "ddb-keys makes one");
}

}  // namespace ddb::proto
