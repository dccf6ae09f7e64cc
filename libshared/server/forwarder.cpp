#include "server/forwarder.hpp"

#include <utility>

#include "proto/forwarding.hpp"

namespace ddb::server {

void Forwarder::open(replica::ConnectionId id, net::Link& client, const proto::Hello& hello) {
  const auto address = net::parse_address(hello.forward_to);
  proto::ForwardingFacts facts{.client = client.rank(),
                               .is_second_hop = !hello.origin.empty(),
                               .is_target_peer = address && is_peer_ && is_peer_(*address, {}),
                               .others = targets_.size()};
  if (!address || !proto::may_forward(facts)) return end_(id);
  net::PeerLink::Events events;
  events.up = [this, id, &client, facts](const proto::Hello& theirs) mutable {
    const net::PeerLink& target = targets_.at(id);
    facts.is_target_peer = theirs.store && is_peer_(target.address(), theirs.store);  // another program may have the address now
    facts.adds_encryption = target.encrypted() && !client.encrypted();
    proto::may_forward(facts) ? client.send(proto::Forwarding{theirs}) : end_(id);
  };
  events.down = [this, id](const Error&) { end_(id); };
  events.packet = [&client](proto::Packet&& packet) { client.send(std::move(packet)); };
  const net::PeerLinkOptions options{.connection = net::for_requests(), .hop = {.origin = client.peer()}};
  targets_.try_emplace(id, loop_, identity_, *address, std::move(events), options);
}

void Forwarder::forward(replica::ConnectionId id, proto::Packet&& packet) {
  const auto* request = std::get_if<proto::ClientRequest>(&packet);
  if (request == nullptr) return;
  if (request->body.size() > proto::request_body_bytes_max) return end_(id);  // encoded anew, it may not fit into a frame
  targets_.at(id).send(std::move(packet));
}

}  // namespace ddb::server
