#include <algorithm>
#include <optional>
#include <utility>

#include "net/link.hpp"
#include "net/long_packet_trial.hpp"

namespace ddb::net {

constexpr uint32_t ping_level = 9;
constexpr Duration pause_after_lost_trial = std::chrono::seconds{1};
constexpr Duration pause_after_passed_trial = std::chrono::seconds{10};

// down --dial--> dialing --connected--> greeting --Hello--> up
//   ^---------------+----------------------+---------------'  any failure; dials again after the back-off
struct PeerLink::Impl : std::enable_shared_from_this<Impl> {
  Impl(Loop& the_loop, const Identity& the_identity, const Address& the_address, Events the_events,
       const PeerLinkOptions& the_options)
      : loop{the_loop}, identity{the_identity}, address{the_address}, events{std::move(the_events)},
        options{the_options}, delay{options.retry_min}, retry{loop} {
    options.connection.stalled = [this] {
      health.stalled(Loop::now());
      may_have_hung = true;
    };
  }

  void dial() {
    retry.cancel();
    up = false;
    link.reset();
    dialer.emplace(loop, address, options.connect_timeout, options.connection,
                   [self = shared_from_this()](Result<ConnectionPtr> connection) {
                     if (!connection) return self->failed(connection.error());
                     const auto& party = (*connection)->party();
                     if (party && party->rank < self->rank_min)
                       return self->failed({Code::refused, (*connection)->peer() + " has the certificate of a " + std::string{proto::to_string(party->rank)} + ", and no member's", {}, {}});
                     self->greet(std::move(*connection));
                   });
  }

  void greet(ConnectionPtr connection) {
    link = std::make_unique<Link>(
        loop, std::move(connection), identity,
        Link::Events{.hello = [self = shared_from_this()](const proto::Hello& hello) {
                       if (self->options.hop.forward_to.empty()) self->greeted(hello);
                     },
                     .packet = [self = shared_from_this()](proto::Packet&& packet) { self->received(std::move(packet)); },
                     .closed = [self = shared_from_this()](const Error& reason) { self->failed(reason); }},
        options.hop);
    if (!events.greeting) return;
    for (proto::Packet& packet : events.greeting()) link->send(std::move(packet));
  }

  void received(proto::Packet&& packet) {
    if (up) return events.packet(std::move(packet));
    if (const auto* forwarding = std::get_if<proto::Forwarding>(&packet)) greeted(forwarding->target);
  }

  void greeted(const proto::Hello& hello) {
    up = true;
    level = hello.level;
    health.connected(Loop::now());
    delay = options.retry_min;
    if (std::exchange(may_have_hung, false)) try_long_packets();
    events.up(hello);
  }

  void try_long_packets() {
    if (trial || trial_pause.pending() || !options.hop.forward_to.empty()) return;
    trial.emplace(loop, identity, address, options, [this](LongPacketTrial::Outcome outcome) {
      trial.reset();
      const bool is_lost = outcome == LongPacketTrial::Outcome::lost;
      if (outcome == LongPacketTrial::Outcome::passed) trial_pause.after(pause_after_passed_trial, [] {});
      const bool is_second = std::exchange(has_lost_trial, is_lost);  // one echo may only be late
      if (!is_lost) return;
      if (is_second) health.lost_long_packet(Loop::now());
      trial_pause.after(is_second ? pause_after_lost_trial : Duration{}, [this] { try_long_packets(); });
    });
  }

  void failed(const Error& reason) {
    up = false;
    health.failed(Loop::now(), reason.code == Code::refused);
    link.reset();
    retry.after(delay, [self = shared_from_this()] { self->dial(); });
    delay = std::min(2 * delay, options.retry_max);
    events.down(reason);
  }

  /// Breaks the cycles through the callbacks above.
  void stop() {
    up = false;
    retry.cancel();
    trial_pause.cancel();
    trial.reset();
    dialer.reset();
    link.reset();
  }

  Loop& loop;
  const Identity& identity;
  Address address;
  Events events;
  PeerLinkOptions options;
  Duration delay;
  Timer retry;
  std::optional<Dialer> dialer;
  std::unique_ptr<Link> link;
  proto::PeerRole rank_min = proto::PeerRole::member;
  proto::LinkHealth health{Loop::now()};
  std::optional<LongPacketTrial> trial;
  Timer trial_pause{loop};
  bool has_lost_trial = false;  // the last one
  bool may_have_hung = false;  // the last connection
  uint32_t level = 0;  // of the peer
  bool up = false;
};

PeerLink::PeerLink(Loop& loop, const Identity& identity, const Address& address, Events events,
                   const PeerLinkOptions& options)
    : impl_{std::make_shared<Impl>(loop, identity, address, std::move(events), options)} {
  impl_->dial();
}

PeerLink::~PeerLink() { impl_->stop(); }

bool PeerLink::send(proto::Packet&& packet) {
  if (impl_->up) impl_->link->send(std::move(packet));
  return impl_->up;
}

void PeerLink::ping() {
  if (impl_->level >= ping_level) send(proto::Ping{});
}

void PeerLink::try_long_packets() { impl_->try_long_packets(); }
bool PeerLink::up() const { return impl_->up; }
bool PeerLink::encrypted() const { return impl_->link && impl_->link->encrypted(); }
const proto::LinkHealth& PeerLink::health() const { return impl_->health; }
std::optional<proto::LinkFault> PeerLink::fault() const { return impl_->health.fault(to_string(impl_->address), Loop::now()); }
void PeerLink::retry_now() {
  if (impl_->retry.pending()) impl_->dial();
}
void PeerLink::expect_gateway() { impl_->rank_min = proto::PeerRole::gateway; }
void PeerLink::redial() {
  impl_->health.failed(Loop::now());
  impl_->may_have_hung = true;
  impl_->dial();
}
size_t PeerLink::output_bytes() const { return impl_->link ? impl_->link->output_bytes() : 0; }
const Address& PeerLink::address() const { return impl_->address; }

}  // namespace ddb::net
