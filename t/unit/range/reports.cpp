// What a store with many ranges reports to the map (D4) and to upkeep (U2).
#include "unit/range/split_group.hpp"

using namespace ddb;
using namespace ddb::range::test;
using namespace std::chrono_literals;

TEST_CASE("D4: splits move at most twice the metadata with 100 times the ranges") {
  const auto bytes_with = [](uint64_t ranges) {
    SplitGroup group{3, ranges};
    const auto key_of = [](uint64_t id) { return proto::range_prefix + proto::meta_id(id); };
    for (uint64_t id = 1; id <= ranges; ++id) group.run_until([&] { return group.meta.contains(key_of(id)); });
    group.run(500ms);
    group.meta_bytes = 0;
    group.split(left, "d", RangeId{1001});
    group.split(left, "b", RangeId{1002});
    group.split(RangeId{1001}, "f", RangeId{1003});
    group.run(500ms);
    for (const uint64_t id : {1, 1001, 1002, 1003}) {
      const auto mapped = codec::decode<proto::RangeInfo>(group.meta.at(key_of(id)).value).value();
      CHECK(mapped.descriptor == group.leader_of(RangeId{id}).replica(RangeId{id})->descriptor());
      CHECK(mapped.leader != ReplicaId{});
    }
    return group.meta_bytes;
  };
  CHECK(bytes_with(200) <= 2 * bytes_with(2));
}

TEST_CASE("U2: every range is reported in turn") {
  SplitGroup group{3, 30};
  for (uint64_t id = 1; id <= 30; ++id) group.leader_of(RangeId{id});
  // Ranges that are large or small are reported anyway.
  for (uint64_t id = 1; id <= 30; ++id) {
    const RangeId range{id};
    group.put(range, group.leader_of(range).replica(range)->descriptor().span.start + "k", Bytes(1000, 'x'));
  }
  std::set<RangeId> told;
  const proto::FiguresRequest request{.ranges = {}, .limits = proto::LoadLimits{.size = 4000}, .all_up_to = 20};
  for (int round = 0; round < 15; ++round) {
    for (auto& node : group.nodes) {
      const auto reply = node.core->figures(request, group.now + 1h);
      CHECK(reply.ranges.size() <= 2);
      for (const auto& range : reply.ranges) told.insert(range.descriptor.id);
    }
  }
  CHECK(told.size() == 30);
}
