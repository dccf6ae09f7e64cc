// What a store keeps about its replicas is believed only as it was written (H1), and told as far as it is asked for.
#include "replica/sealed.hpp"
#include "unit/range/split_group.hpp"

using namespace ddb;
using namespace ddb::replica;
using namespace ddb::range::test;

TEST_CASE("H1: any flipped bit of a record is found at the start, and its range named") {
  SplitGroup group;
  group.put(left, "b", "row");
  group.run(std::chrono::seconds{1});  // a follower applies it later
  group.flush(0);
  group.crash(0);
  auto sound = group[0].durable;
  for (const Bytes& key : {record_key(left), data_record_key(left)}) {
    for (size_t at = 0; at < sound.get(env::Table::range, key).value().size(); ++at) {
      group[0].durable = sound;
      group[0].durable[env::Table::range][key][at] ^= 4;
      group[0].start(group.now);
      REQUIRE(group[0].failure);
      CHECK(group[0].failure->code == Code::bad_data);
      CHECK(group[0].failure->message.starts_with("range 1: the record of its "));
    }
  }
  group[0].durable = sound;
  group[0].start(group.now);
  CHECK_FALSE(group[0].failure);
}

TEST_CASE("a store tells of the ranges asked for, and of those that hold a key") {
  SplitGroup group;
  group.put(left, "b", "row");
  group.split(left, "k", right);
  group.run(std::chrono::seconds{1});
  const auto told = [&](const proto::NodeStatusRequest& request) {
    const auto status = group[0].core->status(request);
    CHECK(status.replica_count == 2);
    std::vector<RangeId> ranges;
    for (const auto& replica : status.replicas) ranges.push_back(replica.descriptor.id);
    return ranges;
  };
  CHECK(told({}) == std::vector{left, right});
  CHECK(told({{right}, {}}) == std::vector{right});
  CHECK(told({{}, {"a"}}) == std::vector{left});
  CHECK(told({{left}, {"k"}}) == std::vector{left, right});
  CHECK(told({{RangeId{9}}, {}}).empty());
}
