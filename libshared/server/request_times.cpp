#include "server/request_times.hpp"

#include <algorithm>
#include <span>
#include <string_view>

#include "proto/request_kinds.hpp"

namespace ddb::server {

namespace {

/// "other", then the alternatives of proto::OracleRequest, in their order.
constexpr auto oracle_kinds = std::to_array<std::string_view>(
    {"other", "timestamp", "meta_range", "meta_txn", "lease_grant", "lease_keep_alive", "lease_revoke", "watch", "watch_cancel",
     "register_store", "store_heartbeat", "status", "register_member", "add_member", "remove_member", "level"});

std::span<const std::string_view> kind_names(proto::Asked whom) {
  return whom == proto::Asked::oracle ? std::span<const std::string_view>{oracle_kinds} : proto::range_request_kinds;
}

unsigned byte_at(BytesView bytes, size_t at) { return at < bytes.size() ? static_cast<unsigned char>(bytes[at]) : 0xff; }

/// In MessagePack, an OracleRequest is [alternative, ...] and a RangeRequest [[number, number], [alternative, ...]]. Garbage gives some
/// number.
size_t alternative_of(proto::Asked whom, BytesView body) {
  if (whom == proto::Asked::oracle) return byte_at(body, 1);
  size_t at = 2;
  for (int number = 0; number < 2; ++number) {
    const unsigned first = byte_at(body, at++);
    if (first >= 0xcc && first <= 0xcf) at += size_t{1} << (first - 0xcc);
  }
  return byte_at(body, at + 1);
}

/// The position in kind_names().
size_t kind_number(proto::Asked whom, const proto::ClientRequest& request) {
  const size_t kind = request.range ? alternative_of(whom, request.body) + 1 : 0;
  return kind < kind_names(whom).size() ? kind : 0;
}

}  // namespace

std::string_view request_kind(proto::Asked whom, const proto::ClientRequest& request) {
  return kind_names(whom)[kind_number(whom, request)];
}

void RequestTimes::arrived(replica::ConnectionId from, const proto::ClientRequest& request, Instant now) {
  static_assert(proto::range_request_kinds.size() <= kinds_max && oracle_kinds.size() <= kinds_max);
  std::vector<Open>& open = open_[from];
  if (open.size() == open_max) open.erase(open.begin());
  open.push_back({request.id, now, kind_number(whom_, request)});
}

void RequestTimes::answered(const replica::StoreReply& reply, Instant now) {
  const auto connection = open_.find(reply.to.connection);
  if (connection == open_.end()) return;
  std::vector<Open>& open = connection->second;
  const auto request = std::ranges::find(open, reply.to.request, &Open::request);
  if (request == open.end()) return;  // a later reply to a watch
  Kind& kind = kinds_[request->kind];
  kind.seen = true;
  kind.times.add(now - request->since);
  if (byte_at(reply.body, 1) == 0) ++kind.errors;  // in all kinds of replies errors are the first alternative
  open.erase(request);
}

void RequestTimes::add_to(net::Exposition& out) const {
  using enum net::Exposition::Type;
  const auto names = kind_names(whom_);
  out.family(histogram, "ddb_request_duration_seconds", "Time from the arrival of a request to its reply.");
  for (size_t i = 0; i < names.size(); ++i)
    if (kinds_[i].seen) out.sample({{"kind", names[i]}}, kinds_[i].times);
  out.family(counter, "ddb_request_errors_total", "Requests that were answered with an error.");
  for (size_t i = 0; i < names.size(); ++i)
    if (kinds_[i].seen) out.sample({{"kind", names[i]}}, kinds_[i].errors);
}

}  // namespace ddb::server
