#include "replica/closed_ts_side_transport.hpp"

#include <algorithm>

#include "base/rule.hpp"

namespace ddb::replica {

namespace {

constexpr size_t rounds_kept = 8;  // an answer may take that many intervals

size_t part_of(RangeId range) { return range.value % ClosedTsSideTransport::parts; }

/// One replica's term of a checksum. Different sets of replicas collide only by chance.
uint64_t term_of(RangeId range, ReplicaId replica, Term term, const proto::Base& last) {
  uint64_t mixed = 0;
  for (const uint64_t value : {range.value, replica.value, term.value, last.index.value, last.term.value})
    mixed = Random{mixed ^ value}.next();
  return mixed;
}

using Sums = std::array<uint64_t, ClosedTsSideTransport::parts>;

Sums of_store(const std::map<StoreId, Sums>& sums, StoreId store) {
  const auto found = sums.find(store);
  return found == sums.end() ? Sums{} : found->second;
}

std::vector<uint64_t> listed(const Sums& sums) { return {sums.begin(), sums.end()}; }

/// Returns a bit for each non-empty part whose checksums are equal.
uint64_t equal_parts(const Sums& own, const std::vector<uint64_t>& told) {
  uint64_t equal = 0;
  for (size_t part = 0; part < std::min(own.size(), told.size()); ++part) {
    if (own[part] != 0 && own[part] == told[part]) equal |= uint64_t{1} << part;
  }
  return equal;
}

}  // namespace

// Quiesced replicas.

void ClosedTsSideTransport::rests(const Replica& replica, const std::vector<ReplicaId>& without) {
  forget(replica.range());
  if (replica.frozen() != nullptr || !replica.leader()) return;  // F8; after a restart nobody knows a leader
  const auto& raft = replica.raft();
  const StoreId self = outbox_.self().store;
  Resting resting{replica.leads() ? self : replica.store_of(replica.leader()), ++turn_, {}};
  for (const auto& member : replica.descriptor().replicas) {
    const bool counts = replica.leads() ? member.id != replica.id() : member.id == replica.id();
    if (counts && std::ranges::find(without, member.id) == without.end())
      resting.terms.push_back({member.id, member.store, term_of(replica.range(), member.id, raft.term(), raft.last())});
  }
  if (replica.leads() && !raft.lease_valid(replica.now())) unleased_[part_of(replica.range())] = turn_;
  change(resting, replica.range(), true);
  resting_[replica.range()] = std::move(resting);
}

void ClosedTsSideTransport::change(const Resting& resting, RangeId range, bool more) {
  const bool led = resting.under == outbox_.self().store;
  for (const auto& [member, store, term] : resting.terms) {
    uint64_t& sum = (led ? led_[store] : followed_[resting.under])[part_of(range)];
    sum += more ? term : -term;
  }
}

void ClosedTsSideTransport::forget(RangeId range) {
  if (const Resting* resting = resting_.find(range)) change(*resting, range, false);
  resting_.erase(range);
}

void ClosedTsSideTransport::wakes(Replica& replica) {
  replica.know_closed(closed(replica));
  if (replica.leads()) {
    renew(replica);
  } else if (const Resting* resting = resting_.find(replica.range()); resting != nullptr && DDB_KEEPS("L5.votes")) {
    const Contact& last = promised_[resting->under][part_of(replica.range())];
    replica.raft().note_contact(replica.leader(), last.at, replica.now());
  }
  forget(replica.range());
}

bool ClosedTsSideTransport::renew(Replica& leader) {
  const size_t part = part_of(leader.range());
  if (DDB_KEEPS("F12.floor")) leader.raise_floor(taken_[outbox_.self().store][part].ts);
  const Resting* resting = resting_.find(leader.range());
  if (resting == nullptr || !DDB_KEEPS("L5")) return false;
  bool all_answer = true;
  for (const Summand& term : resting->terms) {
    const Contact& last = supported_[term.store][part];
    const bool is_covered = last.turn > resting->since || !DDB_KEEPS("L5.since");
    leader.raft().note_contact(term.member, is_covered ? last.at : Instant::min(), leader.now());
    all_answer &= leader.raft().is_active(term.member);
  }
  return all_answer && leader.lease_valid();
}

Timestamp ClosedTsSideTransport::closed(const Replica& replica) const {
  const Resting* resting = resting_.find(replica.range());
  if (resting == nullptr) return {};
  const auto taken = taken_.find(resting->under);
  if (taken == taken_.end()) return {};
  const Taken& last = taken->second[part_of(replica.range())];
  return last.turn > resting->since ? last.ts : Timestamp{};
}

// Rounds.

void ClosedTsSideTransport::tick(Instant now) {
  std::erase_if(led_, [](const auto& store) { return std::ranges::all_of(store.second, [](uint64_t sum) { return sum == 0; }); });
  if (now < due()) return;
  next_ = now + interval;
  close();
  rounds_.push_back({++last_round_, {now, ++turn_}, heard_, led_, {}});
  if (rounds_.size() > rounds_kept) rounds_.pop_front();
  for (const auto& [store, sums] : led_) {
    proto::RestRound& round = outbox_.rest_round(store);
    round.number = last_round_;
    round.sums = listed(sums);
    round.closed = closed_;
    round.closed_parts = closed_parts_;
  }
  if (std::exchange(asking_, true)) return;
  timestamps_.want([this](Timestamp fresh) {
    asking_ = false;
    heard_ = std::max(heard_, timestamps_.past_part(fresh));
  });
}

/// F11: uses the newest round that all stores have answered. Ranges that rely on a silent store wake (Q2), so it drops out of the
/// rounds.
void ClosedTsSideTransport::close() {
  closed_parts_ = 0;
  const auto round = std::find_if(rounds_.rbegin(), rounds_.rend(), [](const Round& one) {
    return one.heard && (one.agreed.size() == one.sums.size() || !DDB_KEEPS("F11"));
  });
  if (round == rounds_.rend()) return;
  closed_ = round->heard;
  closed_parts_ = agreed_parts(*round);
  take(outbox_.self().store, closed_parts_, closed_);
}

/// The parts whose checksums all other stores confirmed. A leader that has quiesced since is not covered by that, but by the lease
/// that it had then, as in F5.
uint64_t ClosedTsSideTransport::agreed_parts(const Round& round) const {
  uint64_t agreed = ~uint64_t{0};
  for (const auto& [store, sums] : round.sums) {
    const auto answer = round.agreed.find(store);
    const uint64_t equal = answer == round.agreed.end() ? 0 : answer->second;
    for (size_t part = 0; part < parts; ++part) {
      const bool same = sums[part] == 0 || (equal >> part & 1) != 0 || !DDB_KEEPS("F11");
      if (!same) agreed &= ~(uint64_t{1} << part);
    }
  }
  for (size_t part = 0; part < parts; ++part) {
    if (unleased_[part] > round.sent.turn && DDB_KEEPS("F11.lease")) agreed &= ~(uint64_t{1} << part);
  }
  return agreed;
}

void ClosedTsSideTransport::note(std::array<Contact, parts>& contacts, uint64_t of_parts, Contact contact) {
  for (size_t part = 0; part < parts; ++part) {
    if ((of_parts >> part & 1) != 0 && contact.turn > contacts[part].turn) contacts[part] = contact;
  }
}

void ClosedTsSideTransport::take(StoreId leader, uint64_t of_parts, Timestamp ts) {
  if (of_parts == 0) return;
  ++turn_;
  auto& taken = taken_[leader];
  for (size_t part = 0; part < parts; ++part) {
    if ((of_parts >> part & 1) != 0 && ts > taken[part].ts) taken[part] = {ts, turn_};
  }
}

void ClosedTsSideTransport::hear(StoreId from, const proto::RestRound& round, Instant now) {
  const auto asked = std::ranges::find(rounds_, round.answered, &Round::number);
  if (asked != rounds_.end()) {
    const uint64_t agreed = asked->agreed[from] = equal_parts(of_store(asked->sums, from), round.own);
    const Contact contact{DDB_KEEPS("L5.sent") ? asked->sent.at : now, asked->sent.turn};
    if (round.withholds_votes || !DDB_KEEPS("L5.release"))
      note(supported_[from], DDB_KEEPS("L5.equal") ? agreed : ~uint64_t{0}, contact);
  }
  if (round.number == 0) return;
  // F12: accept the closed timestamp only for parts whose checksums match.
  const Sums own = of_store(followed_, from);
  const uint64_t equal = equal_parts(own, round.sums);
  take(from, round.closed_parts & (DDB_KEEPS("F12") ? equal : ~uint64_t{0}), round.closed);
  note(promised_[from], equal, {now, ++turn_});
  proto::RestRound& reply = outbox_.rest_round(from);
  reply.answered = round.number;
  reply.own = listed(own);
  reply.withholds_votes = true;
}

}  // namespace ddb::replica
