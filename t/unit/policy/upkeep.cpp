// What the upkeep of ranges decides in one round, and why.
#include "policy/upkeep.hpp"

#include <map>

#include "upkeep_model.hpp"

using namespace ddb;
using namespace ddb::policy;
using proto::TouchedRows;
using std::chrono::minutes;
using std::chrono::seconds;
using test::ModelCluster;

namespace {

std::vector<Decision> actions(const std::vector<Decision>& decisions) {
  std::vector<Decision> out;
  std::ranges::copy_if(decisions, std::back_inserter(out), &Decision::acts);
  return out;
}

std::string reason_of(const std::vector<Decision>& decisions, Job job) {
  const auto found = std::ranges::find(decisions, job, &Decision::job);
  return found == decisions.end() ? "" : found->reason;
}

/// Ranges of ten keys each, cut by hand.
void cut_by_hand(ModelCluster& cluster, size_t every) {
  Upkeep nobody;
  for (size_t i = every; i < cluster.keys.size(); i += every)
    cluster.split(RangeId{cluster.last_range}, cluster.keys[i].name, nobody);
}

}  // namespace

TEST_CASE("every job says of a range that is asked for why it does nothing (U12)") {
  ModelCluster cluster{3};
  cluster.add_keys(100, 50);
  cluster.pass();
  Upkeep upkeep;
  const auto said = upkeep.decide(cluster.figures(), cluster.limits, cluster.now, RangeId{1});
  CHECK(actions(said).empty());
  for (const Job job : jobs) {
    CAPTURE(name_of(job));
    CHECK(reason_of(said, job) != "");
  }
  CHECK(reason_of(said, Job::load) == "its figures go back 10 s, a minute is needed");
  CHECK(upkeep.decide(cluster.figures(), cluster.limits, cluster.now).empty());
}

TEST_CASE("the same figures and memory give the same decisions, in the order of their urgency (U3)") {
  ModelCluster cluster{4};
  cluster.add_keys(200, 200, 1'000'000);
  for (int i = 0; i < 10; ++i) cluster.pass();
  cluster.drained = {NodeId{3}};
  const auto figures = cluster.figures();
  const auto first = Upkeep{}.decide(figures, cluster.limits, cluster.now);
  CHECK(first == Upkeep{}.decide(figures, cluster.limits, cluster.now));
  REQUIRE(actions(first).size() == 1);
  CHECK(first.front().job == Job::drain);
  CHECK(std::ranges::is_sorted(first, {}, &Decision::job));
}

TEST_CASE("what is under way counts as done, and its range is left alone (U3)") {
  ModelCluster cluster{3};
  cluster.add_keys(200, 1, 1'000'000);
  cluster.pass();
  Upkeep upkeep;
  const auto decided = actions(upkeep.decide(cluster.figures(), cluster.limits, cluster.now));
  REQUIRE(decided.size() == 1);
  upkeep.begin(decided.front());
  CHECK(actions(upkeep.decide(cluster.figures(), cluster.limits, cluster.now)).empty());
  const auto said = upkeep.decide(cluster.figures(), cluster.limits, cluster.now, RangeId{1});
  CHECK(reason_of(said, Job::size).starts_with("under way: "));
  upkeep.end(decided.front(), cluster.now);
  CHECK(actions(upkeep.decide(cluster.figures(), cluster.limits, cluster.now)).size() == 1);
}

TEST_CASE("what did not work out is tried again later, and later each time") {
  ModelCluster cluster{3};
  cluster.add_keys(200, 1, 1'000'000);
  Upkeep upkeep;
  size_t tries = 0;
  for (int i = 0; i < 360; ++i) {
    cluster.pass();
    for (const auto& decision : actions(upkeep.decide(cluster.figures(), cluster.limits, cluster.now))) {
      ++tries;
      const Error error{Code::refused, "no", {}, {}};
      upkeep.end(decision, cluster.now, &error);
    }
  }
  CHECK(tries > 5);
  CHECK(tries < 12);
  CHECK(reason_of(upkeep.decide(cluster.figures(), cluster.limits, cluster.now, RangeId{1}), Job::size).ends_with(": no"));
}

TEST_CASE("all leaders elected anew, and nobody remembers: nothing is done before there are new figures (U4)") {
  ModelCluster cluster{3};
  cluster.add_keys(300, 100, 100'000);
  cut_by_hand(cluster, 30);
  for (int i = 0; i < 5; ++i) {
    cluster.pass();
    CHECK(actions(Upkeep{}.decide(cluster.figures(), cluster.limits, cluster.now)).empty());
  }
}

TEST_CASE("a cut by hand stays, and one of upkeep's own goes when both sides were quiet for long enough (U8)") {
  ModelCluster cluster{3};
  cluster.add_keys(100, 1);
  cut_by_hand(cluster, 50);
  Upkeep upkeep;
  CHECK(cluster.run(upkeep, minutes{60}) == 0);
  upkeep.cut({cluster.keys[50].name}, cluster.now);
  CHECK(cluster.run(upkeep, minutes{9}) == 0);
  CHECK(cluster.run(upkeep, minutes{2}) == 1);
  CHECK(cluster.ranges.size() == 1);
}

TEST_CASE("sizes are estimates after a cut: what seems full by that is cut again once it has grown (U5)") {
  ModelCluster cluster{3};
  cluster.add_keys(140, 1, 1'000'000);
  Upkeep upkeep;
  cluster.split(RangeId{1}, cluster.keys[70].name, upkeep);
  CHECK(cluster.run(upkeep, minutes{5}) == 0);
  for (auto& key : cluster.keys) key.bytes = 1'300'000;
  CHECK(cluster.run(upkeep, seconds{10}) == 2);
}

TEST_CASE("ranges that are cut while they are filled come to be led by all nodes, in whatever order rows come (U5)") {
  for (const bool in_order : {false, true}) {
    ModelCluster cluster{3};
    Upkeep upkeep;
    std::set<NodeId> leaders;
    for (int i = 0; i < 9; ++i) {  // long before nodes are evened out
      cluster.add_keys(150, 0, 1'000'000);
      for (auto& range : cluster.ranges) {
        range.inserted = range.descriptor.span.end.empty() ? 150 : 0;
        range.appended = in_order ? range.inserted : 0;
      }
      cluster.run(upkeep, seconds{10});
    }
    for (const auto& range : cluster.ranges) leaders.insert(proto::find_replica(range.descriptor, range.leader)->node);
    CAPTURE(in_order);
    CHECK(leaders.size() == 3);
  }
}

TEST_CASE("a range of one row is told, not cut (U5)") {
  ModelCluster cluster{3};
  cluster.add_keys(1, 1, 90'000'000);
  cluster.pass();
  const auto said = Upkeep{}.decide(cluster.figures(), cluster.limits, cluster.now);
  REQUIRE(said.size() == 1);
  CHECK(said.front().reason == "90 MB of 67 MB: it is one row, which nothing can cut");
}

TEST_CASE("full ranges double in size while a store has very many (U5)") {
  ModelCluster cluster{3};
  auto figures = cluster.figures();
  for (const auto& [replicas, times] : std::map<uint64_t, uint64_t>{{0, 1}, {5000, 1}, {5002, 2}, {20'000, 4}, {100'000, 32}}) {
    figures.said.front().replicas = replicas;
    CHECK(full_size(figures, cluster.limits) == times * cluster.limits.split_bytes);
  }
}

TEST_CASE("one hot range that no node can help has the idle ones stay where they are (U9)") {
  ModelCluster cluster{3};
  cluster.add_keys(10, 0.01);
  cluster.add_keys(1, 6000);
  Upkeep upkeep;
  for (const int key : {2, 4, 6, 8, 10}) cluster.split(cluster.ranges.back().descriptor.id, cluster.keys[key].name, upkeep);
  CHECK(cluster.run(upkeep, minutes{9}) == 0);
}

TEST_CASE("upkeep that was stopped has seen nobody silent meanwhile (U13)") {
  ModelCluster cluster{4};
  cluster.add_keys(10, 1);
  Upkeep upkeep;
  cluster.run(upkeep, minutes{1});
  cluster.down = {NodeId{2}};
  cluster.run(upkeep, minutes{1});
  cluster.now = Timestamp::of(cluster.now.millis() + 3'600'000, 0);
  CHECK(cluster.run(upkeep, minutes{4}) == 0);
  CHECK(cluster.run(upkeep, minutes{2}) == 1);
  CHECK(cluster.replicas_on(NodeId{2}) == 0);
}

TEST_CASE("a range that has lost most of its replicas is left to people (U13)") {
  ModelCluster cluster{6};
  cluster.add_keys(10, 1);
  Upkeep upkeep;
  cluster.run(upkeep, minutes{1});
  cluster.down = {NodeId{1}, NodeId{2}};
  CHECK(cluster.run(upkeep, minutes{10}) == 0);
  const auto said = upkeep.decide(cluster.figures(), cluster.limits, cluster.now);
  REQUIRE(!said.empty());
  CHECK(said.front().reason.find("1 of 3 replicas are left") != std::string::npos);
}

TEST_CASE("a learner that a change has left goes once its node is gone, and not while somebody may fill it (U13)") {
  ModelCluster cluster{5};
  cluster.add_keys(10, 1);
  auto& range = cluster.ranges.front();
  range.descriptor.replicas.push_back(ModelCluster::new_replica(range, 4));
  range.descriptor.replicas.back().role = proto::ReplicaRole::learner;
  Upkeep upkeep;
  CHECK(cluster.run(upkeep, minutes{10}) == 0);
  cluster.down = {NodeId{4}};
  CHECK(cluster.run(upkeep, minutes{4}) == 0);
  CHECK(cluster.replicas_on(NodeId{4}) == 1);
  CHECK(cluster.run(upkeep, minutes{2}) == 1);
  CHECK(cluster.replicas_on(NodeId{4}) == 0);
  CHECK(upkeep.memory.readers.empty());
}

TEST_CASE("a whole region that is silent is not copied for an hour (U13)") {
  ModelCluster cluster{6};
  for (auto& node : cluster.nodes) node.locality = node.node.value <= 1 ? "region=eu,zone=a" : "region=us,zone=b";
  cluster.add_keys(10, 1);
  Upkeep upkeep;
  cluster.run(upkeep, minutes{1});
  cluster.down = {NodeId{1}};
  CHECK(cluster.run(upkeep, minutes{55}) == 0);
  CHECK(cluster.run(upkeep, minutes{10}) == 1);
}

TEST_CASE("a full store gives away, gets nothing, and says so where there is no room elsewhere (U14)") {
  ModelCluster cluster{4};
  cluster.add_keys(100, 1);
  cut_by_hand(cluster, 20);
  cluster.full = {NodeId{1}};
  Upkeep upkeep;
  cluster.run(upkeep, minutes{5});
  CHECK(cluster.replicas_on(NodeId{1}) == 0);
  cluster.full = {NodeId{1}, NodeId{2}, NodeId{3}, NodeId{4}};
  cluster.pass();
  const auto said = upkeep.decide(cluster.figures(), cluster.limits, cluster.now);
  CHECK(actions(said).empty());
  CHECK(reason_of(said, Job::room).find("is nearly full: no node can take 1 more replica") != std::string::npos);
}

TEST_CASE("SK14: replicas leave a store that stays slow, if there is as good a place") {
  ModelCluster cluster{4};
  cluster.add_keys(100, 1);
  proto::Vitals& sick = cluster.vitals[NodeId{3}] = {.ailment = proto::Ailment::slow_disk, .ailing_ms = 240'000};
  Upkeep upkeep;
  CHECK(cluster.round(upkeep) == 0);
  const auto said = upkeep.decide(cluster.figures(), cluster.limits, cluster.now, RangeId{1});
  CHECK(reason_of(said, Job::repair) == "node 3 is much slower than others for 4 min: moved elsewhere in 60 s");
  sick.ailing_ms = 300'000;
  uint64_t kept = 1;
  SUBCASE("there is") { kept = 0; }
  SUBCASE("the other store is slow too") { cluster.vitals[NodeId{4}] = sick; }
  SUBCASE("it only lacks timestamps") { sick.ailment = proto::Ailment::no_timestamps; }
  SUBCASE("all are equally slow") {
    for (const auto& node : cluster.nodes) cluster.vitals[node.node] = {.sync_us = 1'500'000};
  }
  SUBCASE("the other store shares a zone with a replica") {
    for (auto& node : cluster.nodes) node.locality = "zone=z" + std::to_string(node.node.value % 3);
  }
  CHECK(cluster.run(upkeep, minutes{2}) == 1 - kept);
  CHECK(cluster.replicas_on(NodeId{3}) == kept);
}

TEST_CASE("SK14: no leadership moves to a store that would hand it back") {
  ModelCluster cluster{3};
  cluster.add_keys(100, 100);
  cut_by_hand(cluster, 10);
  SUBCASE("it ails") { cluster.vitals[NodeId{3}].ailment = proto::Ailment::no_timestamps; }
  SUBCASE("a link is cut") { cluster.vitals[NodeId{3}].bad_links = {{.store = StoreId{101}, .is_cut = true}}; }
  Upkeep upkeep;
  cluster.run(upkeep, minutes{15});
  CHECK(cluster.rate_led_by(NodeId{2}) > 0);
  CHECK(cluster.rate_led_by(NodeId{3}) == 0);
  cluster.vitals.clear();
  cluster.run(upkeep, minutes{15});
  CHECK(cluster.rate_led_by(NodeId{3}) > 0);
}

TEST_CASE("of two that both say they lead, and of a store that is not the one expected, nothing is believed") {
  ModelCluster cluster{3};
  cluster.add_keys(200, 1, 1'000'000);
  cluster.pass();
  auto figures = cluster.figures();
  auto& second = figures.said.at(1).ranges.front();
  second.leader = second.replica;
  second.bytes = 1'000'000'000;
  CHECK(actions(Upkeep{}.decide(figures, cluster.limits, cluster.now)).empty());
  figures = cluster.figures();
  for (auto& said : figures.said) said.store = StoreId{77};
  CHECK(Upkeep{}.decide(figures, cluster.limits, cluster.now).empty());
}

TEST_CASE("where load is shared out (U6)") {
  const env::KeySpan all;
  std::vector<TouchedRows> reads;
  for (char c = 'a'; c <= 'z'; ++c) reads.push_back({{c}, {c}, {c}, false});
  CHECK(find_cut(reads, all, true, {}).keys == std::vector<Bytes>{"n"});
  // Where it was cut before, if that still serves.
  CHECK(find_cut(reads, all, true, {"h"}).keys == std::vector<Bytes>{"h"});
  CHECK(find_cut(reads, all, true, {"c"}).keys == std::vector<Bytes>{"n"});

  // Scans over everything: cut, both halves would be asked as often as before. Their work is halved.
  for (auto& rows : reads) rows.first = "a", rows.last = "z";
  CHECK(find_cut(reads, all, true, {}).keys.empty());
  CHECK(find_cut(reads, all, false, {}).keys == std::vector<Bytes>{"n"});
}

TEST_CASE("U6: a range is not cut through its transactions for requests, but for processor time") {
  ModelCluster cluster{3};
  cluster.add_keys(90, 150);
  const auto cuts = [&](bool writes) {
    for (int step = 0; step < 30; ++step) cluster.pass();
    Figures figures = cluster.figures();
    // Three reads, and one request for rows at both ends.
    auto& sample = figures.said.front().ranges.front().sample;
    for (size_t i = 0; i < sample.size(); i += 4)
      sample[i] = {cluster.keys.front().name, cluster.keys.back().name, sample[i].drawn, writes};
    return std::ranges::any_of(Upkeep{}.decide(figures, cluster.limits, cluster.now), &Decision::acts);
  };
  CHECK(cuts(false));
  CHECK(!cuts(true));
  cluster.limits.split_cpu = 60;
  CHECK(cuts(true));
}

TEST_CASE("a key with most of the load gets a range of its own, which is never cut (U7)") {
  std::vector<TouchedRows> reads(80, {"k", "k", "k", true});
  for (char c = 'a'; c <= 't'; ++c) reads.push_back({{c}, {c}, {c}, false});
  const Bytes next{"k\0", 2};
  CHECK(find_cut(reads, {}, true, {}).keys == std::vector<Bytes>{"k", next});
  CHECK(find_cut(reads, {"k", {}}, true, {}).keys == std::vector<Bytes>{next});
  CHECK(find_cut(reads, {{}, next}, true, {}).keys == std::vector<Bytes>{"k"});
  const auto alone = find_cut(reads, {"k", next}, true, {});
  CHECK(alone.keys.empty());
  CHECK(alone.reason.find("only the application") != std::string::npos);
  // Nothing else is asked for, and maybe nothing else is there.
  reads.resize(80);
  CHECK(find_cut(reads, {}, true, {}).keys.empty());
}

TEST_CASE("what upkeep remembers goes to who takes over, by way of the metadata") {
  Memory memory;
  memory.cuts[Bytes{"a\0\xff", 3}] = {Timestamp{7}, 2, Timestamp{9}, 5, 6};
  for (const char* end : {"1", "2"})
    memory.cuts[Bytes(3000, 'k') + end] = {Timestamp{8}, 1};  // longer than names in the metadata
  memory.leads[RangeId{3}] = {Timestamp{5}, 1};
  memory.moves[RangeId{4}] = {Timestamp{6}, 4};
  memory.uneven["replicas"] = Timestamp{4};
  memory.silent[NodeId{2}] = {Timestamp{1}, Timestamp{2}};
  memory.failed[RangeId{5}] = {Timestamp{8}, 3, "no"};
  memory.trials[RangeId{6}] = {"a", "b", Timestamp{3}, true, 4, 5, 6, 2, Timestamp{7}};
  env::MetaRange stored;
  for (const auto& op : changes_of({}, memory)) stored.entries.push_back({op.key, *op.value, {}, {}, 1, {}});
  CHECK(read_memory(stored) == memory);
  CHECK(changes_of(memory, memory).empty());
  const auto gone = changes_of(memory, {});
  CHECK(gone.size() == 9);
  CHECK(std::ranges::all_of(gone, [](const auto& op) { return op.key.size() <= 500; }));
  CHECK(std::ranges::none_of(gone, [](const auto& op) { return op.value.has_value(); }));
  stored.entries.push_back({"upkeep/cut/xyz", "?", {}, {}, 1, {}});
  CHECK(read_memory(stored) == memory);
}

TEST_CASE("thresholds are settings; nonsense is told, and changes nothing") {
  env::MetaRange settings;
  const auto set = [&](const char* key, const char* value) { settings.entries.push_back({key, value, {}, {}, 1, {}}); };
  set("config/split_bytes", "100000");
  set("config/repair_after", "7");
  set("config/split_requests", "0");
  set("config/split_cpu", "much");
  std::vector<std::string> complaints;
  const Thresholds limits = read_thresholds(settings, complaints);
  CHECK(limits.split_bytes == 100'000);
  CHECK(limits.repair_after == seconds{7});
  CHECK(limits.split_requests == Thresholds{}.split_requests);
  CHECK(limits.split_cpu == Thresholds{}.split_cpu);
  REQUIRE(complaints.size() == 2);
  CHECK(complaints.front() ==
        "config/split_requests has to be a number from 1 to 1000000000: going by 10000 until ddb-oracle put changes it");
}
