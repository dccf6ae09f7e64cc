// Back-off, flow, batches and snapshots, where a script would be too long or a peer too strange.
#include <doctest/doctest.h>

#include "codec/archive.hpp"
#include "unit/raft/cluster.hpp"
#include "unit/raft/member.hpp"

using namespace ddb;
using namespace ddb::raft;
using namespace ddb::raft::test;

namespace {

Initial with_log(Config config, const std::vector<uint64_t>& terms) {
  Initial initial{.hard = {}, .base = {}, .config = std::move(config), .entries = log_of(terms), .applied = {}};
  if (!terms.empty()) initial.hard.term = Term{terms.back()};
  return initial;
}

// `count` entries of each term.
std::vector<uint64_t> runs(const std::vector<uint64_t>& terms, size_t count) {
  std::vector<uint64_t> out{1};
  for (const uint64_t term : terms) out.insert(out.end(), count, term);
  return out;
}

}  // namespace

TEST_CASE("10,000 divergent entries cost a probe per term, not per entry") {
  Cluster cluster{[](const std::string&) {}};
  const Config config = voters({1, 2, 3});
  for (const ReplicaId id : config.voters) cluster.spawn(id, config);
  const ReplicaId leader{1};
  const ReplicaId follower{2};
  cluster.preload(leader, runs({2, 4, 6, 8, 10}, 2000), Term{20}, {});
  cluster.preload(ReplicaId{3}, runs({2, 4, 6, 8, 10}, 2000), Term{20}, {});
  cluster.preload(follower, runs({3, 5, 7, 9}, 2500), Term{20}, {});
  cluster.timeout(leader);
  int refused = 0;
  while (!cluster.packets().empty()) {
    if (const auto* reply = std::get_if<proto::AppendEntriesReply>(&cluster.packets()[0].message.body))
      refused += reply->rejected;
    cluster.deliver(0);
  }
  CHECK(refused <= 10);
  CHECK(cluster.raft(follower).last() == cluster.raft(leader).last());
  CHECK(cluster.node(follower).state == cluster.node(leader).state);
  CHECK(cluster.witness().failures().empty());
}

TEST_CASE("a batch of proposals travels as one message per follower, copied once") {
  Member leader{1, with_log(voters({1, 2, 3}), {})};
  leader.elect();
  leader.step(2, 1, proto::AppendEntriesReply{.match = LogIndex{1}, .hint = {}, .round = 1});
  (void)leader.flush();
  for (int i = 0; i < 10; ++i) REQUIRE(leader.raft.propose("x", leader.now));
  const Effects effects = leader.take();
  CHECK(effects.now.size() == 1);  // 3 has not answered its first append
  CHECK(find_body<proto::AppendEntries>(effects.now, 2)->entries.size() == 10);
  CHECK(effects.entries.size() == 10);
  CHECK(!leader.raft.has_effects());
}

TEST_CASE("a large entry is not sent before it is known that it fits: nobody knows how often that would be") {
  Member leader{1, with_log(voters({1, 2, 3}), {})};
  leader.elect();
  leader.raft.unreachable(ReplicaId{2});
  REQUIRE(leader.raft.propose(Bytes(1 << 20, 'x'), leader.now));
  leader.step(2, 1, proto::AppendEntriesReply{.match = LogIndex{1}, .hint = {}, .round = 1});
  leader.raft.unreachable(ReplicaId{2});
  const auto probe = leader.flush();
  REQUIRE(find_body<proto::AppendEntries>(probe, 2));
  CHECK(find_body<proto::AppendEntries>(probe, 2)->entries.empty());
  leader.step(2, 1, proto::AppendEntriesReply{.match = LogIndex{1}, .hint = {}, .round = 1});
  const auto append = leader.flush();
  REQUIRE(find_body<proto::AppendEntries>(append, 2));
  CHECK(find_body<proto::AppendEntries>(append, 2)->entries.size() == 1);
}

TEST_CASE("A7: members without room are sent nothing while the others that answer are a quorum") {
  Member leader{1, with_log(voters({1, 2, 3}), {})};
  leader.elect();
  for (const uint64_t other : {2, 3}) leader.step(other, 1, proto::AppendEntriesReply{.match = LogIndex{1}, .hint = {}, .round = 1});
  (void)leader.flush();
  leader.raft.spare({ReplicaId{3}});
  REQUIRE(leader.raft.propose("x", leader.now));
  const auto spared = leader.flush();
  CHECK(find_body<proto::AppendEntries>(spared, 2));
  CHECK_FALSE(find_body<proto::AppendEntries>(spared, 3));
  leader.raft.spare({});
  CHECK(find_body<proto::AppendEntries>(leader.flush(), 3)->entries.size() == 1);
  // Without it there would be none.
  leader.raft.spare({ReplicaId{2}, ReplicaId{3}});
  REQUIRE(leader.raft.propose("y", leader.now));
  CHECK(find_body<proto::AppendEntries>(leader.flush(), 2));
}

TEST_CASE("B1: a leader's appends are free, a follower's answers wait for the batch") {
  Member leader{1, with_log(voters({1, 2, 3}), {})};
  leader.elect();
  REQUIRE(leader.raft.propose("x", leader.now));
  CHECK(leader.take().after_sync.empty());

  Member follower{2, with_log(voters({1, 2, 3}), {1})};
  follower.step(1, 1, proto::AppendEntries{.prev = {LogIndex{1}, Term{1}}, .commit = {}, .round = 1,
                                           .entries = {{Term{1}, LogIndex{2}, EntryKind::command, "x"}}});
  follower.step(1, 1, proto::Heartbeat{.commit = {}, .round = 2});
  const Effects effects = follower.take();
  CHECK(find_body<proto::HeartbeatReply>(effects.now));  // of a synced term
  CHECK(!find_body<proto::AppendEntriesReply>(effects.now));
  CHECK(find_body<proto::AppendEntriesReply>(effects.after_sync));

  // Of a term that is not synced nothing is free, not even a heartbeat's answer.
  follower.step(1, 7, proto::Heartbeat{.commit = {}, .round = 1});
  const Effects later = follower.take();
  CHECK(later.now.empty());
  CHECK(find_body<proto::HeartbeatReply>(later.after_sync));
}

TEST_CASE("an acknowledgement of entries that were cut off again never leaves") {
  Member follower{3, with_log(voters({1, 2, 3}), {1})};
  follower.step(1, 1, proto::AppendEntries{.prev = {LogIndex{1}, Term{1}}, .commit = {}, .round = 1,
                                           .entries = {{Term{1}, LogIndex{2}, EntryKind::command, "old"}}});
  follower.step(2, 2, proto::AppendEntries{.prev = {LogIndex{1}, Term{1}}, .commit = {}, .round = 1,
                                           .entries = {{Term{2}, LogIndex{2}, EntryKind::command, "new"}}});
  const Effects effects = follower.take();
  REQUIRE(effects.after_sync.size() == 1);
  CHECK(effects.after_sync[0].to == ReplicaId{2});
  REQUIRE(effects.entries.size() == 1);
  CHECK(effects.entries[0].data == "new");
}

TEST_CASE("a new commit index alone asks for no sync") {
  Member follower{2, with_log(voters({1, 2, 3}), {1, 1})};
  follower.step(1, 1, proto::Heartbeat{.commit = LogIndex{2}, .round = 1});
  CHECK(follower.raft.commit_index() == LogIndex{2});
  CHECK(!follower.take().must_sync());
}

TEST_CASE("without prompt_commits a follower learns of a commit by the next heartbeat, or at once where the host hurries") {
  Member leader{1, with_log(voters({1, 2, 3}), {}), {.id = {}, .prompt_commits = false}};
  leader.elect();
  (void)leader.flush();
  const auto acknowledge = [&](uint64_t follower) {
    leader.step(follower, 1, proto::AppendEntriesReply{.match = LogIndex{1}, .hint = {}, .round = 1});
    return leader.flush();
  };
  const auto is_told = [](const std::vector<RaftMessage>& messages, uint64_t follower) {
    const auto* told = find_body<proto::Heartbeat>(messages, follower);
    return told != nullptr && told->commit == LogIndex{1};
  };
  CHECK(acknowledge(2).empty());
  REQUIRE(leader.raft.commit_index() == LogIndex{1});
  SUBCASE("heartbeat") {
    leader.raft.tick(leader.now += 100ms);
    CHECK(is_told(leader.flush(), 2));
    CHECK(acknowledge(3).empty());
  }
  SUBCASE("hurried: each of them as soon as it holds the entry") {
    leader.raft.hurry_followers();
    CHECK(is_told(leader.flush(), 2));
    CHECK(is_told(acknowledge(3), 3));
  }
}

TEST_CASE("B4: whom a quorum can do without trails: one append in an interval, with all entries since") {
  Member leader{1, with_log(voters({1, 2, 3}), {}), {.id = {}, .prompt_commits = false, .trail_interval = 5ms}};
  leader.elect();
  (void)leader.flush();
  const auto acknowledge = [&](uint64_t follower, uint64_t match) {
    leader.step(follower, 1, proto::AppendEntriesReply{.match = LogIndex{match}, .hint = {}, .round = 1});
  };
  const auto propose = [&] {
    REQUIRE(leader.raft.propose("x", leader.now));
    return leader.flush();
  };
  const auto entries = [](const std::vector<RaftMessage>& messages, uint64_t follower) {
    const auto* append = find_body<proto::AppendEntries>(messages, follower);
    return append == nullptr ? 0 : append->entries.size();
  };
  acknowledge(2, 1);
  acknowledge(3, 1);
  const auto first = propose();  // after a rest: nothing is held back
  CHECK(entries(first, 2) == 1);
  CHECK(entries(first, 3) == 1);

  for (int i = 0; i < 3; ++i) {
    const auto next = propose();
    CHECK(entries(next, 2) == 1);
    CHECK(entries(next, 3) == 0);
  }
  SUBCASE("the interval ends, though nothing else happens") {
    CHECK(leader.raft.next_deadline() == leader.now + 5ms);
    leader.raft.tick(leader.now += 5ms);
    CHECK(entries(leader.flush(), 3) == 3);
    CHECK(leader.raft.next_deadline() > leader.now + 5ms);
  }
  SUBCASE("who was counted on hangs: the other takes its place after one interval") {
    leader.raft.tick(leader.now += 5ms);
    (void)leader.flush();
    acknowledge(3, 5);
    (void)leader.flush();
    CHECK(leader.raft.commit_index() == LogIndex{5});
    const auto next = propose();
    CHECK(entries(next, 2) == 0);
    CHECK(entries(next, 3) == 1);
  }
  SUBCASE("a successor has to have everything") {
    REQUIRE(leader.raft.transfer(ReplicaId{3}, leader.now));
    CHECK(entries(propose(), 3) == 4);
  }
}

TEST_CASE("B4: it trails for longer while the others commit in time") {
  Member leader{1, with_log(voters({1, 2, 3}), {}), {.id = {}, .prompt_commits = false, .trail_interval = 5ms, .trail_max = 40ms}};
  leader.elect();
  (void)leader.flush();
  const auto acknowledge = [&](uint64_t follower) {
    leader.step(follower, 1, proto::AppendEntriesReply{.match = leader.raft.last().index, .hint = {}, .round = 1});
  };
  const auto trailed = [&] {
    const auto messages = leader.flush();
    const auto* append = find_body<proto::AppendEntries>(messages, 3);
    return append == nullptr ? 0 : append->entries.size();
  };
  const auto propose = [&](size_t bytes = 1) {
    REQUIRE(leader.raft.propose(Bytes(bytes, 'x'), leader.now));
    return trailed();
  };
  const auto commit = [&](size_t bytes = 1) {
    const size_t sent = propose(bytes);
    acknowledge(2);
    return sent + trailed();
  };
  const auto after = [&](Duration time) {
    leader.raft.tick(leader.now += time);
    return trailed();
  };
  acknowledge(2);
  acknowledge(3);
  after(43ms - leader.now.time_since_epoch() % 40ms);
  REQUIRE(commit() == 1);
  for (int i = 0; i < 3; ++i) CHECK(commit() + after(6ms) == 0);

  SUBCASE("until the next multiple of the longer time") {
    CHECK(leader.raft.next_deadline() == leader.now + 19ms);
    CHECK(after(19ms) == 3);
  }
  SUBCASE("a commit is late") {
    CHECK(propose() == 0);
    CHECK(leader.raft.next_deadline() == leader.now + 5ms);
    CHECK(after(5ms) == 4);
  }
  SUBCASE("a commit is late that was proposed behind another") {
    const LogIndex first = leader.raft.last().index.next();
    CHECK(propose() + propose() + after(1ms) == 0);
    leader.step(2, 1, proto::AppendEntriesReply{.match = first, .hint = {}, .round = 1});
    CHECK(trailed() == 0);
    CHECK(after(5ms) == 5);
  }
  SUBCASE("an entry is large") { CHECK(commit(40'000) == 4); }
  SUBCASE("somebody waits for it") {
    leader.raft.hurry_followers();
    CHECK(trailed() == 3);
  }
  SUBCASE("it lacks many entries") {
    size_t sent = 0;
    for (int i = 0; i < 300; ++i) sent += commit();
    CHECK(sent > 0);
  }
}

TEST_CASE("B3: proposals wait for the commit before them, and are written and sent together") {
  Member leader{1, with_log(voters({1, 2, 3}), {}), {.id = {}, .prompt_commits = false, .gather_max = 3ms}};
  leader.elect();
  (void)leader.flush();
  const auto sent = [&] {
    const auto messages = leader.flush();
    const auto* append = find_body<proto::AppendEntries>(messages, 2);
    return append == nullptr ? 0 : append->entries.size();
  };
  const auto acknowledge = [&](uint64_t match) {
    leader.step(2, 1, proto::AppendEntriesReply{.match = LogIndex{match}, .hint = {}, .round = 1});
    return sent();
  };
  const auto propose = [&](size_t bytes = 1) {
    REQUIRE(leader.raft.propose(Bytes(bytes, 'x'), leader.now));
    return sent();
  };
  acknowledge(1);
  CHECK(propose() == 1);  // nothing is under way
  CHECK(propose() == 0);
  CHECK(propose() == 0);
  CHECK(leader.raft.durable_index() == LogIndex{2});
  SUBCASE("the commit comes") {
    CHECK(acknowledge(2) == 2);
    CHECK(leader.raft.durable_index() == LogIndex{4});
  }
  SUBCASE("they are four") {
    CHECK(propose() == 0);
    CHECK(propose() == 4);
  }
  SUBCASE("they are many bytes") { CHECK(propose(64 << 10) == 3); }
  SUBCASE("the commit is late: they leave, and nothing waits until one is quick again") {
    CHECK(leader.raft.next_deadline() == leader.now + 3ms);
    leader.raft.tick(leader.now += 3ms);
    CHECK(sent() == 2);
    leader.now += 3ms;
    acknowledge(4);
    CHECK(propose() == 1);
    CHECK(propose() == 1);
    acknowledge(6);
    CHECK(propose() == 1);
    CHECK(propose() == 0);
  }
}

TEST_CASE("what a peer says wrongly is refused") {
  Member follower{2, with_log(voters({1, 2, 3}), {1, 1})};
  const auto append = [&](Base prev, std::vector<Entry> entries) {
    follower.step(1, 2, proto::AppendEntries{.prev = prev, .commit = {}, .round = 1, .entries = std::move(entries)});
    (void)follower.flush();
  };
  append({LogIndex{2}, Term{1}}, {{Term{2}, LogIndex{4}, EntryKind::command, "a gap"}});
  append({LogIndex{2}, Term{1}}, {{Term{3}, LogIndex{3}, EntryKind::command, "a term to come"}});
  append({LogIndex{2}, Term{1}}, {{Term{2}, LogIndex{3}, EntryKind::config, "no configuration"}});
  append({LogIndex{2}, Term{1}}, {{Term{2}, LogIndex{3}, EntryKind::config, codec::encode(ConfigChange{})}});
  CHECK(follower.raft.last() == Base{LogIndex{2}, Term{1}});
  follower.step(1, 2, proto::Heartbeat{.commit = LogIndex{99}, .round = 1});
  CHECK(follower.raft.commit_index() == LogIndex{0});
  follower.step(1, 2, proto::InstallSnapshot{.base = {LogIndex{9}, Term{2}}, .config = {}});  // 46: no voters
  CHECK(follower.raft.base() == Base{});

  Member leader{1, with_log(voters({1, 2, 3}), {})};
  leader.elect();
  leader.step(2, 1, proto::AppendEntriesReply{.match = LogIndex{99}, .hint = {}, .round = 1});
  leader.step(8, 1, proto::AppendEntriesReply{.match = LogIndex{1}, .hint = {}, .round = 1});
  CHECK(leader.raft.commit_index() == LogIndex{0});
}

TEST_CASE("a candidate's own vote counts when the batch with it is synced, not an earlier one (thesis 3.8)") {
  Member member{1, with_log(voters({1}), {})};
  member.elect();
  (void)member.flush();
  member.step(2, 5, proto::HeartbeatReply{.round = 1});
  (void)member.take();
  member.raft.tick(member.now);
  (void)member.take();
  member.raft.synced(member.batch.prev());
  CHECK(member.raft.role() == Role::candidate);
  member.raft.synced(member.batch);
  CHECK(member.raft.role() == Role::leader);
  CHECK(member.raft.term() == Term{6});
}

TEST_CASE("the vote of one that is no voter does not count") {
  Member candidate{1, with_log(voters({1, 2, 3}), {})};
  candidate.now = candidate.raft.next_deadline();
  candidate.raft.tick(candidate.now);
  candidate.step(4, 1, proto::RequestVoteReply{.pre = true, .granted = true});
  CHECK(candidate.raft.role() == Role::pre_candidate);
  candidate.step(2, 1, proto::RequestVoteReply{.pre = true, .granted = true});
  CHECK(candidate.raft.role() == Role::candidate);
  (void)candidate.flush();
  candidate.step(4, 1, proto::RequestVoteReply{.pre = false, .granted = true});
  CHECK(candidate.raft.role() == Role::candidate);
}

TEST_CASE("a snapshot of an older term's leader is as good: what it holds is committed") {
  Member follower{2, with_log(voters({1, 2, 3}), {1})};
  follower.step(3, 5, proto::Heartbeat{.commit = {}, .round = 1});
  (void)follower.flush();
  follower.step(1, 4, proto::InstallSnapshot{.base = {LogIndex{9}, Term{2}}, .config = voters({1, 2, 3})});
  const Effects effects = follower.take();
  CHECK(effects.begin == Base{LogIndex{9}, Term{2}});
  CHECK(effects.hard_state->commit == LogIndex{9});
  REQUIRE(effects.after_sync.size() == 1);
  CHECK(effects.after_sync[0].to == ReplicaId{3});
  CHECK(follower.raft.durable_index() < LogIndex{9});
  follower.raft.synced(follower.batch);
  CHECK(follower.raft.durable_index() == LogIndex{9});
}

TEST_CASE("who lost what it had applied keeps its log, and applies it anew behind the snapshot that it gets") {
  Initial initial = with_log(voters({1, 2, 3}), {1, 1, 1, 2, 2, 2});
  initial.hard.commit = LogIndex{5};
  initial.hard.vote = ReplicaId{3};
  Member member{2, std::move(initial)};
  CHECK(member.raft.applied_index() == LogIndex{0});
  member.raft.restored(LogIndex{3});
  CHECK(member.raft.applied_index() == LogIndex{3});
  CHECK(member.raft.base() == Base{LogIndex{3}, Term{1}});
  CHECK(member.raft.last() == Base{LogIndex{6}, Term{2}});  // what it acknowledged counts in elections
  CHECK(member.raft.applicable() == LogIndex{5});
  CHECK(member.raft.hard_state().vote == ReplicaId{3});
  CHECK_FALSE(member.take().begin);  // the log goes on
}

TEST_CASE("what the log keeps in memory is counted, and given back by compaction") {
  Member leader{1, with_log(voters({1}), {})};
  leader.elect();
  (void)leader.flush();
  const size_t before = leader.raft.log_bytes();
  REQUIRE(leader.raft.propose(Bytes(1000, 'x'), leader.now));
  (void)leader.flush();
  CHECK(leader.raft.log_bytes() >= before + 1000);
  leader.raft.applied(leader.raft.applicable());
  leader.raft.compact(leader.raft.applied_index());
  CHECK(leader.raft.log_bytes() == 0);
  CHECK(leader.raft.last() == Base{LogIndex{2}, Term{1}});
}

TEST_CASE("B5: deferred proposals are neither written nor sent until something needs them") {
  Member leader{1, with_log(voters({1, 2, 3}), {}), {.id = {}, .prompt_commits = false, .gather_max = 3ms, .defer_max = 5ms}};
  leader.elect();
  (void)leader.flush();
  const auto sent = [&] {
    const auto messages = leader.flush();
    const auto* append = find_body<proto::AppendEntries>(messages, 2);
    return append == nullptr ? 0 : append->entries.size();
  };
  const auto acknowledge = [&] {
    leader.step(2, 1, proto::AppendEntriesReply{.match = leader.raft.last().index, .hint = {}, .round = 1});
  };
  const auto defer = [&](size_t bytes = 1) {
    REQUIRE(leader.raft.propose(Bytes(bytes, 'x'), leader.now));
    leader.raft.defer();
    return sent();
  };
  acknowledge();
  CHECK(defer() == 0);
  leader.now += 2ms;
  CHECK(defer() == 0);
  CHECK(leader.raft.durable_index() == LogIndex{1});
  SUBCASE("an ordinary proposal comes between them") {
    REQUIRE(leader.raft.propose("y", leader.now));
    CHECK(defer() == 4);
  }
  SUBCASE("the first one's time is over") {
    CHECK(leader.raft.next_deadline() == leader.now + 3ms);
    leader.raft.tick(leader.now += 3ms);
    CHECK(sent() == 2);
  }
  SUBCASE("they are many bytes") { CHECK(defer(64 << 10) == 3); }
  SUBCASE("leadership is handed over") {
    REQUIRE(leader.raft.transfer(ReplicaId{2}, leader.now));
    CHECK(sent() == 2);
  }
  SUBCASE("somebody waits; after a slow commit nothing is deferred") {
    leader.raft.hurry();
    CHECK(sent() == 2);
    leader.now += 4ms;
    acknowledge();
    CHECK(defer() == 1);
  }
}

TEST_CASE("a follower commits no entry beyond those that an append vouches for") {
  Member follower{2, Initial{.hard = {.term = Term{1}, .vote = {}, .commit = {}},
                             .base = {}, .config = voters({1, 2, 3}), .entries = log_of({1, 1, 1}), .applied = {}}};
  follower.step(1, 2, proto::AppendEntries{.prev = {LogIndex{1}, Term{1}}, .commit = LogIndex{3}, .round = 1, .entries = {}});
  CHECK(follower.raft.commit_index() == LogIndex{1});
}
