// What a store says about the changes of its replicas (J38, J39).
#include <doctest/doctest.h>

#include "unit/range/split_group.hpp"

using namespace ddb;
using range::test::left;
using range::test::right;

namespace {

struct SurveyedGroup : range::test::SplitGroup {
  explicit SurveyedGroup(uint64_t ranges) : SplitGroup{3, ranges} {
    heartbeats = true;
    for (uint64_t id = 1; id <= ranges; ++id) leader_of(RangeId{id});
    since = closed_time();
  }

  Timestamp closed_time() {
    run(std::chrono::seconds{1});
    const Timestamp ts = next_timestamp();
    timestamp += Timestamp::of(1000, 0).value;
    run(std::chrono::seconds{3});
    return ts;
  }
  /// A character for each replica of the first store: ? unknown, < behind, * changed, . unchanged.
  std::string survey(Timestamp until) {
    std::string all;
    for (const auto& [change, count] : nodes[0].core->changed_ranges({{}, since, until}, now).runs)
      all.append(count, "?<*."[static_cast<size_t>(change)]);
    return all;
  }

  Timestamp since;
};

}  // namespace

TEST_CASE("J38: a replica is unchanged if the time is closed, and it has neither a later version nor a lock") {
  SurveyedGroup group{3};
  CHECK(group.survey(group.next_timestamp()) == "<<<");
  CHECK(group.survey(group.closed_time()) == "...");
  const Timestamp written = group.put(left, "a", "1");
  CHECK(group.survey(group.closed_time()) == "*..");
  group.since = written;
  const proto::Attempt attempt{group.next_timestamp(), group.next_timestamp()};
  const RangeId last{3};
  const proto::PrepareRequest lock{attempt, "a", attempt.id, {{env::WriteKind::put, "z", "1"}}, {}, proto::RecordKind::none, {}};
  const Timestamp commit_ts = group.ask<proto::PrepareReply>(group.leader_of(last), last, lock).min_commit_ts;
  CHECK(group.survey(group.closed_time()) == "..*");
  group.ask<proto::Done>(group.leader_of(last), last, proto::ResolveRequest{attempt, commit_ts, {"z"}});
  CHECK(group.survey(group.closed_time()) == "..*");
  group.since = commit_ts;
  CHECK(group.survey(group.closed_time()) == "...");
}

TEST_CASE("J38: the answer of an idle store does not grow with its ranges, and wakes none") {
  for (const uint64_t ranges : {4, 40}) {
    SurveyedGroup group{ranges};
    proto::ChangedRangesRequest request{{}, group.since, group.closed_time()};
    request.spans_hash = group[0].core->changed_ranges(request, group.now).spans_hash;
    CHECK(codec::encode(group[0].core->changed_ranges(request, group.now)).size() < 40);
    CHECK(group.survey(request.until) == std::string(ranges, '.'));
    group.settle();
    for (uint64_t id = 1; id <= ranges; ++id) CHECK(group[0].replica(RangeId{id})->quiesced());
  }
}

TEST_CASE("J39: a replica promises nothing for the time before a restart, split or merge") {
  SurveyedGroup group{1};
  std::string before, after = ".";
  SUBCASE("restart") {
    group.put(left, "p", "1");
    group.closed_time();
    group.flush(0);
    group.crash(0);
    group.restart(0);
    group.closed_time();
    before = "?";
  }
  SUBCASE("split") {
    group.put(left, "p", "1");
    group.split(left, "k", right);
    before = "*?", after = "..";
  }
  SUBCASE("merge") {
    const proto::Epoch of_right = group.split(left, "k", right).epoch;
    group.put(right, "p", "1");
    group.closed_time();
    const proto::Epoch of_left = group[0].replica(left)->descriptor().epoch;
    group.ask<proto::Done>(group.leader_of(right), right, proto::MergeRequest{"k", of_right, proto::Freeze{left, of_left, ""}});
    group.run(std::chrono::milliseconds{500});
    const proto::Frozen frozen = group[0].replica(right)->status().frozen.value();
    const proto::Absorb absorb{right, of_right, frozen.index, frozen.term};
    group.ask<proto::SplitReply>(group.leader_of(left), left, proto::MergeRequest{"", of_left, absorb});
    before = "?";
  }
  CHECK(group.survey(group.closed_time()) == before);
  group.since = group.next_timestamp();
  CHECK(group.survey(group.closed_time()) == after);
}
