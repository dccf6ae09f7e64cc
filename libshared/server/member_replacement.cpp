#include "server/member_replacement.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "server/oracle_host.hpp"

namespace ddb::server {

namespace {

constexpr Duration replacement_interval = std::chrono::milliseconds{250};
constexpr uint64_t probe_lease_ms = 500;

}  // namespace

MemberReplacement::MemberReplacement(net::Loop& loop, OracleHost& host, std::vector<net::Address> peers, const Events& events)
    : loop_{loop}, host_{host}, events_{events}, peers_{std::move(peers)}, timer_{loop} {
  schedule();
}

void MemberReplacement::schedule() {
  timer_.after(replacement_interval, [this] { ask_next_peer(); });
}

void MemberReplacement::ask_next_peer() {
  to_peer_.reset();
  to_self_.reset();
  if (host_.serving()) return;
  identity_ = {};
  const net::Address peer = peers_[next_peer_++ % peers_.size()];
  to_peer_ = std::make_unique<client::OracleClient>(loop_, identity_, client::OracleClientOptions{.addresses = {peer}});
  to_peer_->status(peer, [this](const Result<proto::OracleStatusReply>& oracle) {
    oracle && oracle->self != 0 && is_expected(*oracle) ? on_status(*oracle) : schedule();
  });
}

/// One mistyped peer must not make this process a member of another cluster.
bool MemberReplacement::is_expected(const proto::OracleStatusReply& oracle) const {
  if (host_.identity().cluster != 0) return oracle.cluster == host_.identity().cluster;
  return std::ranges::count(oracle.members, host_.advertised(), &proto::OracleMember::address) > 0;
}

void MemberReplacement::on_status(const proto::OracleStatusReply& oracle) {
  for (const auto& member : oracle.members) {
    const auto address = net::parse_address(member.address);
    if (address && std::ranges::count(peers_, *address) == 0) peers_.push_back(*address);
  }
  if (oracle.self != oracle.leader) return schedule();
  // A leader that has just lost its quorum would keep the removal in its log, and carry it out when an operator brings that very
  // member back. So a write must commit first; a lease is one that disappears by itself.
  to_peer_->grant(probe_lease_ms,
                  [this, oracle](const Result<proto::LeaseReply>& lease) { lease ? take_step(oracle) : schedule(); });
}

void MemberReplacement::take_step(const proto::OracleStatusReply& oracle) {
  if (!host_.abandon_founding()) return schedule();
  host_.meet(oracle);
  if (host_.store_host() == nullptr) return;  // it has failed, and the process ends

  const StoreId store = host_.identity().store;
  const auto listed = std::ranges::find(oracle.members, host_.advertised(), &proto::OracleMember::address);
  if (listed == oracle.members.end())
    return change_members(proto::AddMemberRequest{store, host_.advertised()}, "add this process as a new member");
  if (listed->store == store || listed->id == 0 || listed->state == proto::MemberState::leaving) return schedule();
  change_members(proto::RemoveMemberRequest{listed->id}, fmt::format("remove member {}, which had this address", listed->id));
}

/// Only if the advertised address leads to this process: otherwise the member there may be alive.
void MemberReplacement::change_members(const proto::OracleRequest& change, const std::string& description) {
  const auto done = [this, description](const Result<proto::OracleReply>& reply) {
    if (reply) events_.info("has asked the oracle to " + description);
    else events_.warning(fmt::format("cannot {}: {}", description, to_string(reply.error())));
    schedule();
  };
  const net::Address own = *net::parse_address(host_.advertised());
  to_self_ = std::make_unique<client::OracleClient>(loop_, identity_, client::OracleClientOptions{.addresses = {own}});
  to_self_->status(own, [this, change, done](const Result<proto::OracleStatusReply>& self) {
    if (!self) return done(std::unexpected(self.error()));
    if (self->store != host_.identity().store)
      return done(fail(Code::refused, "another process answers at " + host_.advertised(), "check --advertise"));
    to_peer_->call(change, done);
  });
}

}  // namespace ddb::server
