#include "oracle/wall_clocks.hpp"

#include "base/brief.hpp"
#include "base/rule.hpp"
#include "oracle/command.hpp"
#include "oracle/levels.hpp"
#include "oracle/members.hpp"
#include "oracle/metadata.hpp"
#include "proto/collect.hpp"
#include "proto/recovery.hpp"

namespace ddb::oracle {

namespace {

constexpr Duration clock_probe_interval = std::chrono::seconds{1};
/// CK5: readers, feeds and backups that were running at a leap have this long to protect what they need.
constexpr Duration leap_grace = std::chrono::minutes{1};

/// Zero unless `to_ms` is ahead by more than the tolerance.
Duration leap_between(int64_t from_ms, uint64_t to_ms) {
  const int64_t length_ms = static_cast<int64_t>(std::min(to_ms, wall_millis_max)) - from_ms;
  return std::chrono::milliseconds{length_ms > proto::clock_tolerance_ms ? length_ms : 0};
}

}  // namespace

uint64_t WallClocks::trusted() const { return quorum_.trusted(host_.wall_millis(), host_.now()); }

proto::ClusterTime WallClocks::status() const {
  proto::ClusterTime time = quorum_.status(host_.now());
  time.timestamps_ms = static_cast<int64_t>(oracle_.clock.peek(host_.now(), trusted()).millis());
  return time;
}

StoreId WallClocks::store_of(ReplicaId id) const {
  const auto member = std::ranges::find(oracle_.members, id, &Member::id);
  return member == oracle_.members.end() ? StoreId{} : member->store;
}

/// UP4: an earlier release could not read the probe.
bool WallClocks::reports_clock(ReplicaId member) const {
  return member && host_.level_of(member).value_or(oracle_.level()) >= proto::level_of_clock_quorum;
}

std::vector<ClockWitness> WallClocks::witnesses() const {
  std::vector<ClockWitness> all;
  for (const Member& member : oracle_.members) {
    if (member.id != host_.id() && !reports_clock(member.id)) continue;
    const bool votes = state_of(member, host_.descriptor()) == proto::MemberState::voter;
    all.push_back({member.store, fmt::format("oracle {}", member.id.value), member.address, votes});
  }
  if (oracle_.is_alone) return all;
  each_row<StoreRow>(host_.state(), store_rows, [&](uint64_t, const StoreRow& row) {
    const proto::NodeInfo& node = row.info;
    const bool reports =
        quorum_.has_heard(node.store) ||
        known_level(host_.state(), node.store, node.incarnation).value_or(oracle_.level()) >= proto::level_of_clock_quorum;
    if (reports && !read_entry(host_.state(), proto::written_off_key(node.store)))
      all.push_back({node.store, fmt::format("node {}", node.node.value), node.address, false});
  });
  return all;
}

void WallClocks::begin() {
  quorum_ = {store_of(host_.id()), oracle_.record.mark.millis(), host_.now()};
  oracle_.clock.start(oracle_.record.mark, host_.now(), oracle_.record.mark.millis());
  has_started_ = false;
}

void WallClocks::tick(bool is_wanted) {
  if (!is_wanted && awaits_first_witness()) return begin();
  const bool has_stepped = quorum_.hear(store_of(host_.id()), host_.wall_millis(), host_.now());
  if (!has_stepped && has_started_ && host_.now() < probes_due_) return;
  probes_due_ = host_.now() + clock_probe_interval;
  for (const Member& member : oracle_.members) {
    if (member.id != host_.id() && reports_clock(member.id)) host_.tell(member.id, proto::ClockProbe{});
  }
  count();
}

void WallClocks::told(ReplicaId from, const proto::ClockProbe& probe) {
  if (probe.wall_millis != 0) return hear(store_of(from), probe.wall_millis);
  if (host_.wall_millis() != 0) host_.tell(from, proto::ClockProbe{host_.wall_millis()});
}

void WallClocks::hear(StoreId store, uint64_t wall_millis) {
  if (host_.leads() && quorum_.hear(store, wall_millis, host_.now())) count();
}

/// CK2: a new single oracle leaves its time open until that is needed, because a node may have come by then.
bool WallClocks::awaits_first_witness() const {
  const bool is_unused = oracle_.record.mark.millis() == 0 && !oracle_.record.last_node && oracle_.record.next_remembered == 0;
  return !has_started_ && is_unused && oracle_.members.size() == 1 && !oracle_.is_alone;
}

void WallClocks::count() {
  const Instant now = host_.now();
  quorum_.hear(store_of(host_.id()), host_.wall_millis(), now);
  const int64_t before_ms = status().timestamps_ms;
  quorum_.count(witnesses(), now);
  if (!quorum_.is_decided()) return;
  const Duration lag = leap_between(before_ms, trusted());
  const bool leaps = quorum_.allows_leap() && lag > Duration{};
  if (leaps && !postpone_holds(lag)) return;
  if (!has_started_) oracle_.clock.start(oracle_.record.mark, now, trusted());
  if (leaps) leap(lag);
  if (!std::exchange(has_started_, true)) oracle_.extend_mark();
  tell_dispute();
}

/// CK5: the holds move in the log before the mark does, so no store sees them expired. False: try again later.
bool WallClocks::postpone_holds(Duration by) {
  const auto entries = read_entries(host_.state(), proto::collect_prefix, prefix_end(proto::collect_prefix));
  const auto state = proto::read_collect_state({oracle_.record.revision, entries.value_or(std::vector<env::MetaEntry>{})});
  if (!state || !DDB_KEEPS("CK5")) return true;  // stores end no hold that they cannot read
  return std::ranges::all_of(state->holds,
                             [&](const proto::Hold& hold) { return oracle_.propose(proto::postpone_hold(hold, by)); });
}

void WallClocks::leap(Duration by) {
  oracle_.clock.skip_to(Timestamp::of(trusted(), 0));
  if (has_started_) keeps_all_until_ = host_.now() + leap_grace;
  oracle_.extend_mark();
  if (oracle_.story && oracle_.record.mark.millis() != 0) oracle_.story(false, "event=time_leapt by=" + brief_time(by));
}

proto::OracleReply WallClocks::serve(const proto::LeapRequest& request) {
  const proto::ClusterTime time = status();
  if (time.is_gathering || !has_started_) return error(Code::try_again, "the oracle has yet to compare the clocks", "try again");
  const Duration lag = leap_between(time.timestamps_ms, request.wall_millis);
  if (lag == Duration{}) return proto::DoneReply{};
  if (!quorum_.vouch(request.wall_millis, host_.now()))
    return error(Code::refused, "no server's clock agrees with that of this machine", "set the clocks first");
  if (!postpone_holds(lag)) return error(Code::try_again, "the oracle is busy", "try again");
  leap(lag);
  count();
  return proto::DoneReply{};
}

void WallClocks::tell_dispute() {
  const proto::ClusterTime time = quorum_.status(host_.now());
  if (time.is_gathering || time.is_disputed() == told_dispute_ || !oracle_.story) return;
  told_dispute_ = time.is_disputed();
  oracle_.story(told_dispute_, told_dispute_ ? "event=clocks_disagree reason=\"" + proto::describe_false_clocks(time) + "\""
                                             : "event=clocks_agree");
}

/// CK4. The oracle enforces it, so it also binds nodes of earlier releases.
bool WallClocks::forbids(const proto::MetaTxnRequest& txn) const {
  if (!proto::gives_up_by_age(txn) || !DDB_KEEPS("CK4")) return false;
  const proto::ClusterTime time = quorum_.status(host_.now());
  return time.is_gathering || time.is_disputed() || host_.now() < keeps_all_until_;
}

}  // namespace ddb::oracle
