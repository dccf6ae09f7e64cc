#include "gray_faults.hpp"

#include <fmt/format.h>

#include <array>

namespace sim {

namespace {

constexpr std::array<std::string_view, GrayFault::kinds> gray_fault_names{
    "cut",     "one-way",     "lossy",        "slow-disk",    "hung-disk",    "failing-disk",
    "starved", "clock-ahead", "clock-behind", "long-packets", "flapping-disk"};
constexpr double lossy_share = 0.3;
constexpr Duration starved_period = 500ms;
constexpr Duration starved_slice = 25ms;
constexpr Duration flap_period = 8s;
constexpr Duration flap_length = 6s;
constexpr Duration false_date = std::chrono::days{30};

bool are_peers(const Host& a, const Host& b) {
  return a.process != nullptr && b.process != nullptr && a.process->is_oracle() == b.process->is_oracle();
}

}  // namespace

Hosts hosts_of(const Processes& processes) {
  Hosts hosts;
  for (const auto& process : processes) hosts.push_back({process->name(), {process->endpoint()}, process.get()});
  return hosts;
}

std::optional<GrayFault::Kind> GrayFault::parse(std::string_view name) {
  const auto found = std::ranges::find(gray_fault_names, name);
  if (found == gray_fault_names.end()) return std::nullopt;
  return static_cast<Kind>(found - gray_fault_names.begin());
}

std::string GrayFault::describe() const {
  const std::string detail = peer != nullptr ? " " + peer->name : kind == slow_disk ? fmt::format(" {} ms", sync / 1ms) : "";
  return fmt::format("{} {}{}", gray_fault_names.at(kind), host->name, detail);
}

GrayFault GrayFaults::draw() {
  const auto kind =
      static_cast<GrayFault::Kind>(world_.random().below(world_.chance(0.5) ? GrayFault::lossy : GrayFault::long_packets));
  for (;;) {
    Host& host = hosts_[world_.random().below(hosts_.size())];
    Host& peer = hosts_[world_.random().below(hosts_.size())];
    if (kind <= GrayFault::lossy && host.process != peer.process) return {kind, &host, &peer};
    if (kind > GrayFault::lossy && host.process != nullptr) return {kind, &host, nullptr, world_.between(100ms, 3s)};
  }
}

void GrayFaults::inflict(const GrayFault& fault, Duration length) {
  if (trace_) fmt::print(stderr, "{:8} ms  {}\n", world_.now().time_since_epoch() / 1ms, fault.describe());
  const Instant until = world_.now() + length;
  const double share = fault.kind == GrayFault::lossy ? lossy_share : 1;
  Process* const process = fault.host->process;
  if (fault.kind == GrayFault::cut && are_peers(*fault.host, *fault.peer)) {
    break_connection(*fault.host, *fault.peer, until);
    break_connection(*fault.peer, *fault.host, until);
  } else if ((fault.kind == GrayFault::lossy || fault.kind == GrayFault::long_packets) && are_peers(*fault.host, *fault.peer)) {
    ddb::proto::LinkHealth link{world_.now()};
    link.connected(world_.now());
    count_stalls(*fault.host, *fault.peer, until, link);
    count_stalls(*fault.peer, *fault.host, until, link);
  }
  switch (fault.kind) {
    case GrayFault::cut:
    case GrayFault::lossy: degrade(*fault.peer, *fault.host, share, until); [[fallthrough]];
    case GrayFault::one_way: return degrade(*fault.host, *fault.peer, share, until);
    case GrayFault::slow_disk: process->slow_disk(fault.sync); return world_.after(length, [process] { process->slow_disk({}); });
    case GrayFault::hung_disk: return process->stall_disk(length);
    case GrayFault::failing_disk:
      process->fill_disk(true);
      return world_.after(length, [process] {
        process->fill_disk(false);
        process->start();
      });
    case GrayFault::starved: return starve(*fault.host, until);
    case GrayFault::clock_ahead: return shift_clock(*fault.host, false_date, length);
    case GrayFault::clock_behind: return shift_clock(*fault.host, -false_date, length);
    case GrayFault::long_packets:
      for (const Endpoint sender : fault.host->endpoints)
        for (const Endpoint receiver : fault.peer->endpoints) network_.lose_long_packets(sender, receiver, until);
      return;
    case GrayFault::flapping_disk: return flap_disk(fault, until);
    case GrayFault::kinds: break;
  }
}

void GrayFaults::come_and_go(Instant end) {
  world_.after(world_.between(20ms, 1500ms), [this, end] {
    if (world_.now() >= end) return;
    const GrayFault fault = draw();
    inflict(fault, std::min(world_.between(500ms, 10s), end - world_.now()));
    come_and_go(end);
  });
}

void GrayFaults::degrade(const Host& from, const Host& to, double share, Instant until) {
  for (const Endpoint sender : from.endpoints)
    for (const Endpoint receiver : to.endpoints) network_.degrade(sender, receiver, share, until);
}

/// TCP gives up on the connection, and on each attempt to make it again. A one-way cut stays unnoticed, as behind a proxy.
void GrayFaults::break_connection(const Host& from, const Host& to, Instant until) {
  from.process->feed(2s, [this, &from, &to, until](ddb::replica::Store& core, Instant now) {
    if (world_.now() >= until) return;
    core.unreachable(to.process->store(), now);
    break_connection(from, to, until);
  });
}

/// FW3: a store learns from its shell that the connection to a peer keeps stalling.
void GrayFaults::count_stalls(const Host& from, const Host& to, Instant until, ddb::proto::LinkHealth link) {
  from.process->feed(250ms, [this, &from, &to, until, link](ddb::replica::Store& core, Instant) mutable {
    if (world_.now() >= until) return;
    if (network_.is_stalled(from.process->endpoint(), to.process->endpoint())) link.stalled(world_.now());
    if (link.is_impaired(world_.now())) core.loses_packets(to.process->store());
    count_stalls(from, to, until, link);
  });
}

void GrayFaults::flap_disk(const GrayFault& fault, Instant until) {
  if (world_.now() + flap_period > until) return;
  inflict({GrayFault::slow_disk, fault.host, nullptr, fault.sync}, flap_length);
  world_.after(flap_period, [this, fault, until] { flap_disk(fault, until); });
}

void GrayFaults::starve(Host& host, Instant until) {
  if (world_.now() + starved_period > until) return;
  constexpr Duration pause = starved_period - starved_slice;
  if (host.process != nullptr) {
    host.process->pause(pause);
  } else {
    host.runs_at = world_.now() + pause;
    for (const Endpoint client : host.endpoints) network_.hold(client, host.runs_at);
  }
  world_.after(starved_period, [this, &host, until] { starve(host, until); });
}

void GrayFaults::shift_clock(Host& host, Duration by, Duration length) {
  const auto shift = [&host](Duration step) {
    host.clock_offset += step;
    if (host.process != nullptr) host.process->jump_wall_clock(step / 1ms);
  };
  shift(by);
  world_.after(length, [shift, by] { shift(-by); });
}

}  // namespace sim
