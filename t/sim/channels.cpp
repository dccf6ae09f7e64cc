#include "channels.hpp"

#include "codec/archive.hpp"
#include "proto/disk_notice.hpp"

namespace sim {

namespace {
constexpr Duration unacknowledged_max = 875ms;  // net::for_requests(), and a quarter more
constexpr Duration notice_extension = 1500ms;
constexpr Duration stall_look_delay = 175ms;
}  // namespace

Channels::Channel& Channels::channel(Endpoint server) {
  const auto [found, is_new] = channels_.try_emplace(server, Channel{ddb::proto::LinkHealth{world_.now()}});
  if (is_new) found->second.direct.connected(world_.now());
  return found->second;
}

size_t Channels::choose(const std::vector<Endpoint>& group, size_t first) {
  for (size_t passed = 0; passed < group.size(); ++passed) {
    const size_t i = (first + passed) % group.size();
    Channel& to = channel(group[i]);
    if (to.direct.is_impaired(world_.now()) && to.detour.is_idle()) {
      to.forwarders = group;
      to.detour.want();
      begin_steps(group[i]);
    }
    if (to.direct.is_up() || to.detour.is_active()) return i;
  }
  return first;
}

Channels::Sent Channels::send(Endpoint server, ddb::proto::ClientRequest request, Duration timeout) {
  const Channel& to = channel(server);
  const Endpoint way = to.detour.is_active() ? to.forwarded : server;
  network_.send(self_, way, std::move(request));
  if (way == server) watch_for_stall(server);
  return {way, world_.now(), is_cut(way) ? std::min(timeout, unacknowledged_max) : timeout};
}

void Channels::await(uint64_t request, Duration timeout, std::function<void()> expired) {
  later(timeout, [this, request, expired = std::move(expired)] {
    const auto extended = extended_.extract(request);
    extended&& extended.mapped() > world_.now() ? await(request, extended.mapped() - world_.now(), expired) : expired();
  });
}

void Channels::timed_out(const Sent& sent) {
  if (heard_[sent.way] > sent.at && !is_cut(sent.way)) return;
  const Endpoint server = far_end(sent.way);
  Channel& to = channel(server);
  if (sent.way == server) {
    to.direct.failed(world_.now());
    begin_steps(server);
  } else if (to.detour.is_active() && to.forwarded == sent.way) {
    to.detour.lost(world_.now());
  }
}

void Channels::received(Endpoint way, const ddb::proto::ClientReply& reply) {
  heard_[way] = world_.now();
  if (reply.id == ddb::proto::DiskNotice::reply_id) {
    const auto notice = ddb::codec::decode<ddb::proto::DiskNotice>(reply.body);
    for (const uint64_t request : notice->requests) extended_[request] = world_.now() + notice_extension;
  }
  if (reply.id != hello_id) return;
  Channel& from = channel(far_end(way));
  if (way == far_end(way)) return from.direct.connected(world_.now());
  if (!from.detour.is_searching()) return;
  from.detour.found();
  from.forwarded = way;
}

void Channels::begin_steps(Endpoint server) {
  if (!channel(server).is_stepping) step(server);
}

void Channels::step(Endpoint server) {
  using Step = ddb::txn::Detour::Step;
  Channel& to = channel(server);
  const Step next = to.detour.step(to.direct, world_.now());
  if (next == Step::probe || !to.direct.is_up()) {
    greet(server);
    watch_for_stall(server);
  }
  for (const Endpoint forwarder : to.forwarders) {
    if (next == Step::search && forwarder != server && forwarder != 0) greet(through(forwarder, server));
  }
  to.is_stepping = !to.detour.is_idle() || !to.direct.is_up();
  if (to.is_stepping) later(ddb::txn::Detour::step_interval, [this, server] { step(server); });
}

void Channels::greet(Endpoint way) { network_.send(self_, way, ddb::proto::ClientRequest{hello_id, {}, {}}); }

/// Only patient runs have links that send packets again.
void Channels::watch_for_stall(Endpoint server) {
  if (!world_.is_patient) return;
  later(stall_look_delay, [this, server] {
    if (network_.is_stalled(self_, server) || network_.is_stalled(server, self_)) channel(server).direct.stalled(world_.now());
  });
}

bool Channels::is_cut(Endpoint way) {
  const auto between = [&](Endpoint a, Endpoint b) { return a != b && (network_.is_cut(a, b) || network_.is_cut(b, a)); };
  return between(self_, next_hop(way)) || between(next_hop(way), far_end(way));
}

void Channels::later(Duration delay, World::Event event) {
  world_.after(delay, [alive = std::weak_ptr{alive_}, event = std::move(event)]() mutable {
    if (!alive.expired()) event();
  });
}

}  // namespace sim
