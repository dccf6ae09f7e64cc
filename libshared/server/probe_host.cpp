#include "server/probe_host.hpp"

#include <algorithm>
#include <ctime>
#include <iterator>
#include <map>
#include <optional>
#include <set>
#include <utility>

#include "codec/archive.hpp"
#include "keeper/fault_problems.hpp"
#include "keeper/probe.hpp"
#include "net/entropy.hpp"
#include "server/incoming.hpp"
#include "server/store_host.hpp"

namespace ddb::server {

namespace {

constexpr size_t running_probes_max = 16;
constexpr size_t pinged_peers_max = 16;  // else the handshakes of a cluster would grow with the square of its size
constexpr Duration probe_interval = std::chrono::seconds{10};
constexpr Duration probe_interval_in_trouble = std::chrono::seconds{1};
constexpr Duration probe_lifetime = std::chrono::seconds{30};  // an older one makes no server unready
constexpr Duration oracle_grace = std::chrono::seconds{5};

Duration thread_processor_time() {
  timespec time{};
  ::clock_gettime(CLOCK_THREAD_CPUTIME_ID, &time);
  return std::chrono::seconds{time.tv_sec} + std::chrono::microseconds{time.tv_nsec / 1000};
}

/// Null: the link to `address` has none of these faults.
const keeper::Fault* fault_of_link(const std::vector<keeper::Fault>& faults, const std::string& address) {
  const auto found =
      std::ranges::find_if(faults, [&](const keeper::Fault& fault) { return fault.peer && fault.peer->address == address; });
  return found == faults.end() ? nullptr : &*found;
}

}  // namespace

struct ProbeHost::Running {
  Subject subject;
  client::Done<proto::ProbeReply> done;
  net::Timer timer;
  std::optional<keeper::Probe> probe{};
  std::map<std::string, client::Channel> channels{};  // of its own, so that no ping is forwarded, or queued behind large requests
};

ProbeHost::ProbeHost(net::Loop& loop, std::function<Subject()> subject) : loop_{loop}, subject_{std::move(subject)} {}
ProbeHost::~ProbeHost() = default;

void ProbeHost::run(const proto::ProbeRequest& request, client::Done<proto::ProbeReply> done) {
  if (running_.size() == running_probes_max)
    return done(fail(Code::try_again, "too many probes are under way", "try again in a moment"));
  Running& running = running_.emplace_back(Running{subject_(), std::move(done), net::Timer{loop_}});
  Subject& subject = running.subject;
  if (subject.oracle != nullptr) std::ranges::move(subject.oracle->link_faults(), std::back_inserter(subject.link_faults));
  running.probe.emplace(request, choose_peers(subject), std::bind_front(&ProbeHost::ping, this, std::ref(running)));
  tick(running);
}

void ProbeHost::answer(const proto::ProbeRequest& request, Incoming& incoming, replica::RequestToken from) {
  run(request, [&incoming, from](const Result<proto::ProbeReply>& probe) {
    incoming.reply({from, codec::encode(probe ? proto::AdminReply{*probe} : proto::AdminReply{probe.error()})});
  });
}

/// Suspects come first, and the others by chance.
std::vector<std::string> ProbeHost::choose_peers(const Subject& subject) const {
  std::set<std::string> all{subject.peers.begin(), subject.peers.end()};
  if (subject.oracle != nullptr)
    for (const net::Address& member : subject.oracle->addresses()) all.insert(net::to_string(member));
  all.erase(subject.address);
  std::vector<std::string> peers{all.begin(), all.end()};
  if (peers.size() <= pinged_peers_max) return peers;
  std::ranges::rotate(peers, peers.begin() + net::entropy() % peers.size());
  std::ranges::partition(peers, [&](const std::string& peer) {
    return fault_of_link(last_, peer) != nullptr || std::ranges::count(subject.link_faults, peer, &proto::LinkFault::address) > 0;
  });
  peers.resize(pinged_peers_max);
  return peers;
}

void ProbeHost::ping(Running& running, uint64_t number, const std::string& address, Bytes body) {
  const auto parsed = net::parse_address(address);
  if (!parsed) return;
  client::Channel& channel = running.channels.try_emplace(address, loop_, identity_, *parsed).first->second;
  channel.request({}, std::move(body), keeper::Probe::duration_max, [&running, number](const Result<Bytes>& reply) {
    running.probe->ping_ended(number, reply.has_value(), net::Loop::now());
  });
}

void ProbeHost::tick(Running& running) {
  const Subject& subject = running.subject;
  const auto step = [&](replica::Store* store) { return running.probe->tick(net::Loop::now(), thread_processor_time(), store); };
  const bool has_ended =
      subject.store != nullptr ? subject.store->feed([&](replica::Store& core, Instant) { return step(&core); }) : step(nullptr);
  if (!has_ended) return running.timer.after(keeper::Probe::tick_interval, [this, &running] { tick(running); });
  proto::ProbeReply reply = running.probe->reply(wall_clock_millis());
  for (proto::LinkReport& link : reply.links)
    link.stalls_in_use = std::ranges::any_of(
        subject.link_faults, [&](const proto::LinkFault& fault) { return fault.is_lossy && fault.address == link.address; });
  remember(subject, reply);
  running.done(std::move(reply));
  running_.remove_if([&](const Running& one) { return &one == &running; });
}

void ProbeHost::remember(const Subject& subject, const proto::ProbeReply& reply) {
  const auto earlier = std::exchange(last_, keeper::own_faults(reply));
  lasting_ = keeper::lasting_faults(earlier, last_);
  const auto is_cut = [&](const std::string& peer) {
    const keeper::Fault* fault = fault_of_link(lasting_, peer);
    return fault != nullptr && fault->cause == keeper::Cause::cut_link;
  };
  // Never with more nodes than one probe pings: the others may be within reach.
  reaches_no_node_ = subject.store == nullptr && !subject.peers.empty() && std::ranges::all_of(subject.peers, is_cut);
  probed_at_ = net::Loop::now();
}

net::MetricsServer::Source ProbeHost::extend(net::MetricsServer::Source source, std::function<client::OracleClient*()> oracle) {
  source.check = [this, check = std::move(source.check), oracle = std::move(oracle)](net::MetricsServer::Checked done) {
    refresh(oracle());
    check([this, done = std::move(done)](const Result<void>& ready) { done(ready ? check_ready() : ready); });
  };
  source.figures = [this, figures = std::move(source.figures)](net::Exposition& out) {
    add_metrics(out);
    figures(out);
  };
  source.warnings = [this] {
    std::string lines;
    for (const keeper::Problem& problem : keeper::fault_problems(faults()))
      lines += "warning: " + problem.text + " -- " + problem.remedy + "\n";
    return lines;
  };
  return source;
}

void ProbeHost::refresh(client::OracleClient* oracle) {
  if (oracle == nullptr) return;
  const auto heard = [this](const Result<proto::OracleReply>& reply) {
    const auto* time = reply ? std::get_if<proto::TimestampReply>(&*reply) : nullptr;
    if (time == nullptr) return;
    heard_oracle_until_ = net::Loop::now() + oracle_grace;
    clock_offset_ = std::chrono::milliseconds{wall_clock_millis()} - std::chrono::milliseconds{time->first.millis()};
  };
  oracle->call(proto::TimestampRequest{1}, heard, oracle_grace);
  const bool is_due = net::Loop::now() - probed_at_ >= (last_.empty() ? probe_interval : probe_interval_in_trouble);
  if (is_due && running_.empty()) run({}, [](const Result<proto::ProbeReply>&) {});
}

bool ProbeHost::has_heard_oracle() const { return net::Loop::now() < heard_oracle_until_; }

std::vector<keeper::Fault> ProbeHost::faults() const {
  std::vector<keeper::Fault> all = keeper::own_faults({}, clock_offset_);
  all.insert(all.end(), lasting_.begin(), lasting_.end());
  return all;
}

/// DG6.
Result<void> ProbeHost::check_ready() const {
  if (net::Loop::now() - probed_at_ > probe_lifetime) return {};
  if (std::ranges::count(lasting_, keeper::Cause::hung_disk, &keeper::Fault::cause) > 0)
    return fail(Code::unavailable, "its disk hangs");
  if (reaches_no_node_) return fail(Code::unavailable, "it reaches no node");
  return {};
}

void ProbeHost::add_metrics(net::Exposition& out) const {
  out.family(net::Exposition::Type::gauge, "ddb_fault", "1 for each fault of this server's disk, processor, clock or links.");
  for (const keeper::Fault& fault : faults())
    out.sample({{"cause", keeper::cause_name(fault.cause)}, {"peer", fault.peer ? fault.peer->address : ""}}, 1);
  out.family(net::Exposition::Type::gauge, "ddb_peer_info", "The address by which ddb_fault of other servers names this one.");
  if (const std::string address = subject_().address; !address.empty()) out.sample({{"peer", address}}, 1);
}

}  // namespace ddb::server
