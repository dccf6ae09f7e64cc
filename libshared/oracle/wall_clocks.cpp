// How an oracle's leader gathers the servers' wall clocks, and acts on them (CK1 to CK5): clock_quorum.hpp decides.
#include "base/brief.hpp"
#include "base/rule.hpp"
#include "oracle/levels.hpp"
#include "oracle/machine.hpp"
#include "oracle/metadata.hpp"
#include "proto/collect.hpp"

namespace ddb::oracle {

namespace {

constexpr Duration clock_probe_interval = std::chrono::seconds{1};
/// CK5: readers, feeds and backups that were running at a leap have this long to protect what they need.
constexpr Duration leap_grace = std::chrono::minutes{1};

bool is_leap(uint64_t from_ms, uint64_t to_ms) { return to_ms > from_ms + proto::clock_tolerance_ms; }

}  // namespace

uint64_t Machine::trusted_millis() const { return quorum_.trusted(host_.wall_millis(), host_.now()); }

proto::ClusterTime Machine::cluster_time() const {
  proto::ClusterTime time = quorum_.status(host_.now());
  time.timestamps_ms = static_cast<int64_t>(Clock{clock_}.peek(host_.now(), trusted_millis()).millis());
  return time;
}

StoreId Machine::store_of(ReplicaId id) const {
  const auto member = std::ranges::find(members_, id, &Member::id);
  return member == members_.end() ? StoreId{} : member->store;
}

/// UP4: an earlier release could not read the probe.
bool Machine::reports_clock(ReplicaId member) const {
  return member && host_.level_of(member).value_or(level()) >= proto::level_of_clock_quorum;
}

std::vector<ClockWitness> Machine::clock_witnesses() const {
  std::vector<ClockWitness> all;
  for (const Member& member : members_) {
    if (member.id != host_.id() && !reports_clock(member.id)) continue;
    const bool votes = state_of(member, host_.descriptor()) == proto::MemberState::voter;
    all.push_back({member.store, fmt::format("oracle {}", member.id.value), member.address, votes});
  }
  if (options_.alone) return all;
  each_row<StoreRow>(host_.state(), store_rows, [&](uint64_t, const StoreRow& row) {
    const proto::NodeInfo& node = row.info;
    const bool reports =
        quorum_.has_heard(node.store) ||
        known_level(host_.state(), node.store, node.incarnation).value_or(level()) >= proto::level_of_clock_quorum;
    if (reports && !written_off(host_.state(), node.store))
      all.push_back({node.store, fmt::format("node {}", node.node.value), node.address, false});
  });
  return all;
}

void Machine::begin_time() {
  quorum_ = {store_of(host_.id()), record_.mark.millis(), host_.now()};
  clock_.start(record_.mark, host_.now(), record_.mark.millis());
  probes_due_ = {};
}

void Machine::tend_time() {
  const bool has_stepped = quorum_.hear(store_of(host_.id()), host_.wall_millis(), host_.now());
  if (!has_stepped && quorum_.is_decided() && host_.now() < probes_due_) return;
  probes_due_ = host_.now() + clock_probe_interval;
  for (const Member& member : members_) {
    if (member.id != host_.id() && reports_clock(member.id)) host_.tell(member.id, proto::ClockProbe{});
  }
  count_clocks();
}

void Machine::told(ReplicaId from, const proto::PeerBody& body) {
  const auto* probe = std::get_if<proto::ClockProbe>(&body);
  if (probe == nullptr) return;
  if (probe->wall_millis != 0) return hear_wall_clock(store_of(from), probe->wall_millis);
  if (host_.wall_millis() != 0) host_.tell(from, proto::ClockProbe{host_.wall_millis()});
}

void Machine::hear_wall_clock(StoreId store, uint64_t wall_millis) {
  if (host_.leads() && quorum_.hear(store, wall_millis, host_.now())) count_clocks();
}

/// CK2: a new single oracle leaves its time open until that is needed, because a node may have come by then.
bool Machine::awaits_first_witness() const {
  const bool is_unused = record_.mark.millis() == 0 && !record_.last_node && record_.next_remembered == 0;
  return is_unused && members_.size() == 1 && !options_.alone && !quorum_.is_decided() && beyond_mark_.empty();
}

void Machine::count_clocks() {
  if (awaits_first_witness()) return begin_time();
  const Instant now = host_.now();
  const bool was_decided = quorum_.is_decided();
  const uint64_t before = clock_.peek(now, trusted_millis()).millis();
  quorum_.hear(store_of(host_.id()), host_.wall_millis(), now);
  quorum_.count(clock_witnesses(), now);
  if (!quorum_.is_decided()) return;
  if (!was_decided) clock_.start(record_.mark, now, trusted_millis());
  if (quorum_.allows_leap() && is_leap(before, trusted_millis())) {
    leap(before);
    if (was_decided) keeps_all_until_ = now + leap_grace;
  }
  if (!was_decided) extend_mark();
  tell_dispute();
}

/// Advances to the trusted time. CK5: the holds move in the log before the mark does, so no store sees them expired.
void Machine::leap(uint64_t from_millis) {
  const uint64_t to = trusted_millis();
  clock_.skip_to(Timestamp::of(to, 0));
  if (record_.mark.millis() == 0) return;
  const std::chrono::milliseconds length{to - from_millis};
  const auto entries = read_entries(host_.state(), proto::collect_prefix, prefix_end(proto::collect_prefix));
  const auto state = proto::read_collect_state({record_.revision, entries.value_or(std::vector<env::MetaEntry>{})});
  if (state && DDB_KEEPS("CK5")) {
    for (const proto::Hold& hold : state->holds)
      (void)host_.propose(codec::encode(Command{proto::postpone_hold(hold, length)}), ++last_cookie_);
  }
  extend_mark();
  if (options_.story) options_.story(false, "event=time_leapt by=" + brief_time(length));
}

proto::OracleReply Machine::serve_leap(const proto::LeapRequest& request) {
  const proto::ClusterTime time = cluster_time();
  if (time.is_gathering) return error(Code::try_again, "the oracle has yet to compare the clocks", "try again");
  const auto before = static_cast<uint64_t>(time.timestamps_ms);
  if (!is_leap(before, request.wall_millis)) return proto::DoneReply{};
  if (!quorum_.vouch(request.wall_millis, host_.now()))
    return error(Code::refused, "no server's clock agrees with that of this machine", "set the clocks first");
  if (trusted_millis() > before) leap(before);
  keeps_all_until_ = host_.now() + leap_grace;
  count_clocks();
  return proto::DoneReply{};
}

void Machine::tell_dispute() {
  const proto::ClusterTime time = quorum_.status(host_.now());
  if (time.is_gathering || time.is_disputed() == told_dispute_ || !options_.story) return;
  told_dispute_ = time.is_disputed();
  options_.story(told_dispute_, told_dispute_ ? "event=clocks_disagree reason=\"" + proto::describe_false_clocks(time) + "\""
                                              : "event=clocks_agree");
}

/// CK4. The oracle enforces it, so it also binds nodes of earlier releases.
bool Machine::is_suspended(const proto::MetaTxnRequest& txn) const {
  if (!proto::gives_up_by_age(txn) || !DDB_KEEPS("CK4")) return false;
  const proto::ClusterTime time = quorum_.status(host_.now());
  return time.is_gathering || time.is_disputed() || host_.now() < keeps_all_until_;
}

}  // namespace ddb::oracle
