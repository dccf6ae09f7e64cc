#include "recover.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "cli/progress.hpp"
#include "codec/archive.hpp"
#include "nodes.hpp"
#include "policy/recovery.hpp"
#include "sql/row/key_literal.hpp"

namespace ddb::split {

namespace {

using policy::Recovery;

constexpr Duration lease_length = std::chrono::milliseconds{proto::store_lease_ms};
constexpr Duration look_interval = std::chrono::milliseconds{500};
constexpr Duration serve_patience = std::chrono::seconds{60};

std::string joined(const std::set<uint64_t>& nodes) { return fmt::format("{}", fmt::join(nodes, ",")); }

class Recoverer {
 public:
  explicit Recoverer(Session& session) : session_{session}, meta_{session.cluster.oracle(), session.scheduler} {}

  /// Asks oracle and nodes for what there is.
  Result<void> look() {
    const auto nodes = keeper::read_nodes(session_.hands);
    if (!nodes) return std::unexpected(nodes.error());
    auto map = meta_.range(proto::range_prefix, prefix_end(proto::range_prefix));
    if (!map) return std::unexpected(map.error());
    auto recovered = meta_.range(proto::recovered_prefix, prefix_end(proto::recovered_prefix));
    if (!recovered) return std::unexpected(recovered.error());
    std::vector<policy::ReachedReplica> reached;
    silent_.clear();
    const auto answers = keeper::ask_status(session_.hands, *nodes);
    for (size_t i = 0; i < answers.size(); ++i) {
      if (!answers[i]) silent_.push_back((*nodes)[i]);
      else for (const auto& replica : answers[i]->replicas) reached.push_back({answers[i]->store, replica});
    }
    plan_ = policy::plan_recovery({*std::move(map), *std::move(recovered)}, reached);
    return {};
  }

  /// The same, until every node that is not written off has answered: who is busy is not gone, and what he has may be the newest.
  Result<void> look_at_all() {
    for (const Instant deadline = net::Loop::now() + serve_patience;; session_.pause(look_interval)) {
      if (auto looked = look(); !looked) return looked;
      if (silent_.empty()) return {};
      if (net::Loop::now() < deadline) continue;
      return fail(Code::unavailable, fmt::format("node {} does not answer", silent_.front().node.value), "see that it is up, and run it again");
    }
  }

  /// D5: a store that renews its lease is not lost, whoever cannot reach it.
  Result<void> check_leases(const std::vector<proto::NodeInfo>& lost) {
    const auto stores = read_stores();
    if (!stores) return std::unexpected(stores.error());
    for (const auto& node : lost) {
      const auto store = std::ranges::find(*stores, node.store, &proto::StoreStatus::store);
      if (store == stores->end() || store->lease_ms == 0) continue;
      return fail(Code::refused, fmt::format("node {} does not answer, but has a lease for {} ms more", node.node.value, store->lease_ms),
                  "if it is lost, try again after that; if not, check the network");
    }
    return {};
  }

  Result<void> print() {
    auto& out = session_.context.out();
    out.columns({"id", "table", "start", "replicas", "lost", "survivor", "last", "committed"});
    for (const Recovery& recovery : plan_) {
      const auto& range = recovery.range;
      std::set<uint64_t> members, lost;
      for (const auto& replica : range.replicas) members.insert(replica.node.value);
      for (const auto& replica : recovery.lost) lost.insert(replica.node.value);
      const auto start = session_.schemas.name_of(range.span.start);
      const auto* survivor = recovery.survivor ? &recovery.survivor->replica : nullptr;
      out.row(range.id, start.table, start.literals, joined(members), joined(lost),
              survivor != nullptr ? std::optional{node_of(range, survivor->replica)} : std::nullopt,
              survivor != nullptr ? std::optional{survivor->last} : std::nullopt, survivor != nullptr ? std::optional{survivor->commit} : std::nullopt);
    }
    return {};
  }

  /// For ever: from here on nobody lets them in, nor listens to them.
  Result<void> write_off(const std::vector<proto::NodeInfo>& lost) {
    if (auto over = check_leases(lost); !over) return over;  // printing the plan may have blocked for long
    for (const auto& node : lost) {
      if (auto written = split::write_off(session_, node); !written) return written;
      session_.context.note(fmt::format("node {} at {} is written off", node.node.value, node.address));
    }
    return {};
  }

  /// D5: whoever has a lease after that has heard who is written off, and who is has none.
  void wait_out_leases() {
    cli::Progress progress{session_.context.tool_name(), "seconds of waiting until the last lease has run out"};
    const Instant begun = net::Loop::now();
    for (Instant now = begun; now - begun <= lease_length; now = net::Loop::now()) {
      progress.update(static_cast<uint64_t>((now - begun) / std::chrono::seconds{1}), static_cast<uint64_t>(lease_length / std::chrono::seconds{1}));
      session_.pause(look_interval);
    }
  }

  /// Once per range, whoever else tries.
  Result<void> decide() {
    for (const Recovery& recovery : plan_) {
      if (!recovery.survivor) continue;
      const auto [compares, ops, id] = policy::decide(recovery);
      const auto decided = meta_.txn(compares, ops);
      if (!decided) return std::unexpected(decided.error());
      if (!decided->succeeded) return fail(Code::conflict, "another command is recovering ranges", "run it again when that is done");
    }
    return {};
  }

  /// Until all of them serve again, or need another decision: the next look tells, also of what they split off in the past.
  Result<void> await() {
    cli::Progress progress{session_.context.tool_name(), "ranges serve again"};
    const std::vector<Recovery> decided = plan_;
    std::vector<const Recovery*> left;
    for (const Recovery& recovery : decided) {
      if (recovery.survivor) left.push_back(&recovery);
    }
    const size_t all = left.size();
    for (const Instant deadline = net::Loop::now() + serve_patience; !left.empty(); session_.pause(look_interval)) {
      if (net::Loop::now() > deadline) {
        return fail(Code::try_again, fmt::format("range {} does not serve yet", left.front()->range.id.value), "see that its node is up, and run it again");
      }
      const auto entries = meta_.range(proto::range_prefix, prefix_end(proto::range_prefix));
      if (!entries) return std::unexpected(entries.error());
      for (const auto& entry : entries->entries) {
        const auto info = codec::decode<proto::RangeInfo>(entry.value);
        if (!info) continue;
        const auto done = std::ranges::find_if(left, [&](const Recovery* recovery) {
          return recovery->range.id == info->descriptor.id && info->descriptor.epoch.conf >= recovery->order.conf;
        });
        if (done == left.end()) continue;
        if (auto gone = withdraw((*done)->order); !gone) return gone;
        left.erase(done);
      }
      progress.update(all - left.size(), all);
      if (auto looked = look(); !looked) return looked;
      const auto is_outdated = [&](const Recovery* recovery) {
        const auto now = std::ranges::find(plan_, recovery->range.id, [](const Recovery& one) { return one.range.id; });
        return now != plan_.end() && now->survivor && now->order.seen != recovery->order.seen;
      };
      if (std::ranges::any_of(left, is_outdated)) return {};
    }
    return {};
  }

  const std::vector<Recovery>& plan() const { return plan_; }
  /// Nodes that do not answer. Any of them may have got a replica that nobody else has heard of.
  const std::vector<proto::NodeInfo>& silent() const { return silent_; }

 private:
  /// JB8: a later recovery may have put its own order under the key.
  Result<void> withdraw(const proto::GoAlone& order) {
    const auto stored = meta_.range(proto::go_alone_key(order), {});
    if (!stored) return std::unexpected(stored.error());
    for (const auto& entry : stored->entries) {
      if (entry.value != codec::encode(order)) continue;
      if (auto gone = meta_.txn({{entry.key, entry.mod_revision}}, {{entry.key, std::nullopt, {}, {}}}); !gone) return std::unexpected(gone.error());
    }
    return {};
  }

  Result<std::vector<proto::StoreStatus>> read_stores() {
    const auto addresses = session_.context.oracles();
    if (!addresses) return std::unexpected(addresses.error());
    for (const auto& address : *addresses) {
      const auto status = client::await<proto::OracleStatusReply>(session_.scheduler, [&](client::Done<proto::OracleStatusReply> done) {
        session_.cluster.oracle().status(address, std::move(done));
      });
      if (status && status->self == status->leader) return status->stores;
    }
    return fail(Code::unavailable, "no leader of the oracle answers", "see ddb-oracle status");
  }

  Session& session_;
  client::MetaClient meta_;
  std::vector<proto::NodeInfo> silent_;
  std::vector<Recovery> plan_;
};

size_t count_gone(const std::vector<Recovery>& plan) {
  return static_cast<size_t>(std::ranges::count_if(plan, [](const Recovery& recovery) { return !recovery.survivor; }));
}

}  // namespace

Result<void> recover_quorum(Session& session, bool yes) {
  Recoverer recoverer{session};
  if (auto looked = recoverer.look(); !looked) return looked;
  const auto lost = recoverer.plan().empty() ? std::vector<proto::NodeInfo>{} : recoverer.silent();
  if (auto over = recoverer.check_leases(lost); !over) return over;
  if (auto printed = recoverer.print(); !printed) return printed;
  if (recoverer.plan().empty()) {
    session.context.note("every range has its quorum: there is nothing to recover");
    return {};
  }
  std::string nodes;
  for (const auto& node : lost) nodes += fmt::format("{}{} at {}", nodes.empty() ? "" : ", ", node.node.value, node.address);
  if (count_gone(recoverer.plan()) == recoverer.plan().size()) {
    return fail(Code::refused, fmt::format("nothing would be left: all that has these ranges is on nodes that do not answer ({})", nodes),
                "start one of them");
  }
  if (!yes) {
    session.context.note(fmt::format("each range would go on with what its survivor has; writes of the last moments that only lost nodes have would be "
                                     "gone, and nodes that do not answer ({}) never let in again: to do so, say --yes", nodes));
    return {};
  }
  if (auto written = recoverer.write_off(lost); !written) return written;
  recoverer.wait_out_leases();
  // A range that a split made is known once what it came from has gone on.
  for (;;) {
    if (auto looked = recoverer.look_at_all(); !looked) return looked;
    const size_t gone = count_gone(recoverer.plan());
    if (gone == recoverer.plan().size()) {
      if (gone == 0) return {};
      return fail(Code::failed, fmt::format("nothing is left of {} ranges", gone), "start one of their nodes, or load a dump");
    }
    if (auto decided = recoverer.decide(); !decided) return decided;
    if (auto served = recoverer.await(); !served) return served;
  }
}

}  // namespace ddb::split
