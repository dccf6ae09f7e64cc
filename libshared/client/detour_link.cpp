#include "client/detour_link.hpp"

#include <utility>

namespace ddb::client {

namespace {

constexpr size_t forwarders_max = 6;  // in one search: the other members of the largest group

}  // namespace

DetourLink::DetourLink(net::Loop& loop, const net::Identity& identity, net::PeerLink& direct, net::PeerLinkOptions options,
                       Events events)
    : loop_{loop}, identity_{identity}, direct_{direct}, options_{std::move(options)}, events_{std::move(events)}, timer_{loop} {
  options_.hop.forward_to = to_string(direct.address());
}

void DetourLink::offer(std::function<std::vector<net::Address>()> forwarders) {
  forwarders_ = std::move(forwarders);
  detour_.want();
  timer_.after(direct_.health().is_broken(net::Loop::now()) ? Duration{} : txn::Detour::step_interval, [this] { step(); });
}

void DetourLink::step() {
  using Step = txn::Detour::Step;
  const Step next = detour_.step(direct_.health(), net::Loop::now());
  if (!is_idle()) timer_.after(txn::Detour::step_interval, [this] { step(); });
  switch (next) {
    case Step::wait: return;
    case Step::probe: return direct_.ping();
    case Step::resume: return events_.resumed();
    case Step::search: search(); break;
    case Step::close: candidates_.clear(); break;
  }
  // A connection from an earlier search proves nothing: the server may have died since.
  if (link_) fail({Code::unavailable, "the connection through " + to_string(link_->address()) + " was given up", {}, {}});
}

void DetourLink::search() {
  direct_.retry_now();  // a server that has just restarted needs no forwarder
  for (const net::Address& forwarder : forwarders_()) {
    if (forwarder != direct_.address() && candidates_.size() < forwarders_max) ask(forwarder);
  }
  if (candidates_.empty()) detour_.lost(net::Loop::now());
}

void DetourLink::ask(const net::Address& forwarder) {
  const auto candidate = candidates_.emplace(candidates_.end());
  const auto up = [this, candidate](const proto::Hello& hello) {
    if (!direct_.health().is_impaired(net::Loop::now())) return step();
    link_ = std::move(*candidate);
    candidates_.clear();
    detour_.found();
    events_.up(hello);
  };
  const auto down = [this, candidate](const Error& reason) {
    if (link_) return fail({Code::unavailable, "forwarder " + reason.message, {}, {}});
    candidates_.erase(candidate);
    if (candidates_.empty()) detour_.lost(net::Loop::now());
  };
  *candidate =
      std::make_unique<net::PeerLink>(loop_, identity_, forwarder, net::PeerLink::Events{up, down, events_.packet}, options_);
}

void DetourLink::close() {
  link_.reset();
  if (is_active()) detour_.lost(net::Loop::now());
}

void DetourLink::fail(const Error& reason) {
  close();
  events_.down(reason);
}

}  // namespace ddb::client
