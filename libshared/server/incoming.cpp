#include "server/incoming.hpp"

#include <fmt/format.h>

#include "base/crash_context.hpp"
#include "codec/archive.hpp"
#include "net/log_pairs.hpp"
#include "proto/disk_notice.hpp"
#include "proto/echo.hpp"
#include "proto/oracle.hpp"

namespace ddb::server {

namespace {

constexpr size_t reply_bytes_max = proto::frame_bytes_max - 1000;  // the rest is for what is around it

}  // namespace

Result<std::unique_ptr<Incoming>> Incoming::open(net::Loop& loop, const net::Address& address, bool insecure, proto::Asked what,
                                                 const net::Identity& identity, Events events) {
  std::unique_ptr<Incoming> incoming{new Incoming{loop, what, identity, std::move(events)}};
  net::ConnectionOptions options;
  options.output_bytes_max = 4 * size_t{proto::frame_bytes_max};  // several pages of the longest rows may be on their way
  const net::ListenOptions listen{
      .insecure = insecure, .connection = options, .refused = incoming->events_.refused, .in_process = true};
  auto listener = net::Listener::open(
      loop, address, listen, [self = incoming.get()](net::ConnectionPtr connection) { self->accept(std::move(connection)); });
  if (!listener) return std::unexpected(listener.error());
  incoming->listener_ = std::move(*listener);
  return incoming;
}

Incoming::~Incoming() = default;

void Incoming::accept(net::ConnectionPtr connection) {
  const replica::ConnectionId id = last_ = last_.next();
  links_[id] = std::make_unique<net::Link>(
      loop_, std::move(connection), identity_,
      net::Link::Events{.hello = [this, id](const proto::Hello& hello) { greeted(id, hello); },
                        .packet = [this, id](proto::Packet&& packet) { received(id, std::move(packet)); },
                        .closed =
                            [this, id](const Error& why) {
                              const bool is_stranger = why.code == Code::refused || why.code == Code::bad_data;
                              if (is_stranger && events_.refused) events_.refused(net::refusal_line(peer(id), why.message));
                              events_.closed(id);
                              if (times_) times_->closed(id);
                              forwarder_.forget(id);
                              links_.erase(id);
                            }});
}

void Incoming::greeted(replica::ConnectionId from, const proto::Hello& hello) {
  if (!hello.forward_to.empty()) forwarder_.open(from, *links_.at(from), hello);
}

/// The target's last replies still leave.
void Incoming::end_forwarded(replica::ConnectionId id) {
  forwarder_.forget(id);
  links_.at(id)->finish();
  links_.erase(id);
}

/// SE3. Members alone speak to each other; whoever else does is let go.
bool Incoming::permits(replica::ConnectionId from, const proto::Packet& packet) {
  net::Link& link = *links_.at(from);
  if (link.rank() == proto::PeerRole::member) return true;
  const auto* request = std::get_if<proto::ClientRequest>(&packet);
  const auto may =
      request != nullptr
          ? proto::may_ask(link.rank(), what_, *request)
          : std::unexpected(Error{Code::refused,
                                  "that is for members, and this is the certificate of a " + std::string{to_string(link.rank())},
                                  {},
                                  {}});
  if (may) return true;
  if (events_.refused) events_.refused(net::refusal_line(link.peer(), may.error().message));
  if (request == nullptr) {
    link.close();
    forwarder_.forget(from);
    events_.closed(from);
    if (times_) times_->closed(from);
    loop_.post([this, from] { links_.erase(from); });
    return false;
  }
  reply({{from, request->id},
         codec::encode(proto::OracleReply{may.error()})});  // in all kinds of replies errors are the first alternative
  return false;
}

void Incoming::received(replica::ConnectionId from, proto::Packet&& packet) {
  if (auto* several = std::get_if<proto::RequestBatch>(&packet)) {
    for (proto::ClientRequest& request : several->requests)
      if (links_.contains(from)) received(from, std::move(request));
    return;
  }
  if (!permits(from, packet)) return;
  if (forwarder_.forwards(from)) return forwarder_.forward(from, std::move(packet));
  if (auto* request = std::get_if<proto::ClientRequest>(&packet)) {
    const bool warns = !request->range && request->body == proto::warning_echo();
    if (warns && events_.doubted) events_.doubted();
    if (warns || (!request->range && request->body == proto::long_echo()))
      return links_.at(from)->send(proto::ClientReply{request->id, std::move(request->body)});
    if (times_) times_->arrived(from, *request, net::Loop::now());
    const auto scope = request_crash_scope(request_kind(what_, *request));
    events_.request({from, request->id}, std::move(*request));
  } else if (const auto* batch = std::get_if<proto::PeerBatch>(&packet)) {
    const auto scope = request_crash_scope("raft");
    events_.peers(*batch);
  } else if (const auto* founding = std::get_if<proto::FoundingMessage>(&packet); founding && events_.founding) {
    events_.founding(*founding);
  }
}

std::string Incoming::peer(replica::ConnectionId connection) const {
  const auto found = links_.find(connection);
  return found == links_.end() ? std::string{} : found->second->peer();
}

void Incoming::tell_waiting(const std::vector<replica::RequestToken>& requests, bool is_stalled, NodeId node) {
  std::map<replica::ConnectionId, std::vector<uint64_t>> ids;
  for (const replica::RequestToken& request : requests) ids[request.connection].push_back(request.request);
  for (auto& [connection, own] : ids)
    reply({{connection, proto::DiskNotice::reply_id}, codec::encode(proto::DiskNotice{std::move(own), is_stalled, node})});
}

void Incoming::reply(replica::StoreReply reply) {
  // Of very many ranges that begin at long keys, say.
  if (reply.body.size() > reply_bytes_max) {
    const Error large{Code::too_long,
                      fmt::format("the answer would have {} bytes, more than one can have", reply.body.size()),
                      "ask for less",
                      {}};
    reply.body = codec::encode(proto::OracleReply{large});
  }
  if (times_) times_->answered(reply, net::Loop::now());
  const auto found = links_.find(reply.to.connection);
  if (found != links_.end()) found->second->send(proto::ClientReply{reply.to.request, std::move(reply.body)});
}

}  // namespace ddb::server
