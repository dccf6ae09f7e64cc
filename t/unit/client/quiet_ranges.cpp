// The timeout of a call limits how long it makes no progress (OV9).
#include "client/kv_client.hpp"
#include "fake_cluster.hpp"

namespace ddb::client {

TEST_CASE("a scan over many ranges without rows may take longer than the timeout") {
  constexpr uint64_t ranges = 120;
  net::Loop loop;
  FakeCluster fake{loop, 1};
  for (uint64_t id = 1; id <= ranges; ++id)
    fake.add_range(id, id == 1 ? "" : proto::meta_id(id), id == ranges ? "" : proto::meta_id(id + 1), 2);
  std::list<net::Timer> delays;
  fake.nodes[0]->answer = [&](const FakeNode::Call& call) {
    delays.emplace_back(loop).after(std::chrono::milliseconds{25},
                                    [&fake, call] { FakeNode::reply(call, *fake.ask_node(0, call)); });
    return std::nullopt;
  };
  ClusterClient cluster{loop, fake.options(std::chrono::seconds{2})};
  LoopScheduler scheduler{loop};
  const auto page = KvClient{cluster, scheduler}.begin({}).value()->scan({.span = {"0", "1"}});
  REQUIRE(page);
  CHECK(!page->rest);
  CHECK(fake.node_calls() >= ranges);
}

}  // namespace ddb::client
