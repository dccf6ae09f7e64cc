// A transaction's first read as of now, which needs no coordinator, beside the same read by a coordinator.
#include <doctest/doctest.h>

#include "client/kv_client.hpp"
#include "fake_cluster.hpp"

using namespace ddb;
using namespace ddb::client;

namespace {

struct FirstReads {
  explicit FirstReads(bool with_coordinator) : coordinated{with_coordinator} {
    fake.data["k"] = "v";
    for (size_t i = 0; i < fake.nodes.size(); ++i)
      fake.nodes[i]->answer = [this, i](const FakeNode::Call& call) { return answer(i, call); };
  }

  std::optional<proto::RangeReply> answer(size_t node, const FakeNode::Call& call) {
    proto::RangeRequest request = call.request;  // which replica is asked first for a validation is a matter of chance
    if (auto* validate = std::get_if<proto::ValidateRequest>(&request.body)) validate->anywhere = false;
    if (fake.ranges[1].leader.value == node + 1) requests.push_back(codec::encode(request));
    auto reply = once ? std::exchange(once, std::nullopt) : fake.ask_node(node, call);
    if (auto* read = reply ? std::get_if<proto::ReadReply>(&*reply) : nullptr) read->read_ts = Timestamp{500};
    return reply;
  }

  template <class T>
  bool note(const Result<T>& result) {
    said += result ? codec::encode(*result) : result.error().message;
    return result.has_value();
  }

  /// `then`: 'r' reads more, 'w' writes, and anything else just ends.
  void run(char then) {
    const auto txn = std::move(*kv.begin({}));
    if (coordinated) txn->validate_reads(false);
    if (!note(txn->get_now("k"))) return;
    if (then == 'r' && !note(txn->get_now("other"))) return;
    note(txn->commit(then == 'w' ? std::vector<env::Write>{{env::WriteKind::put, "k", "w"}} : std::vector<env::Write>{}));
    note(Result<Timestamp>{txn->read_ts()});
  }

  const bool coordinated;
  net::Loop loop;
  FakeCluster fake{loop};
  ClusterClient cluster{loop, {.oracles = {fake.oracle.address()}}};
  LoopScheduler scheduler{loop};
  KvClient kv{cluster, scheduler};
  std::optional<proto::RangeReply> once;  // the next answer
  std::vector<Bytes> requests;
  std::string said;
};

}  // namespace

TEST_CASE(
    "P1, K2: a first read without a coordinator has the same requests and results, whatever is answered and whatever follows") {
  const std::vector<std::function<void(FirstReads&)>> events{
      [](FirstReads&) {},
      [](FirstReads& one) { one.fake.ranges[1].leader = ReplicaId{3}; },
      [](FirstReads& one) { one.fake.ahead = true; },
      [](FirstReads& one) { one.once = Error{Code::try_again, "not yet", {}, {}}; },
      [](FirstReads& one) { one.once = Error{Code::too_long, "too long", {}, {}}; },
      [](FirstReads& one) { one.once = proto::ReadReply{}; },
  };
  for (size_t event = 0; event < events.size(); ++event) {
    for (const char then : {'e', 'r', 'w'}) {
      INFO(event, then);
      FirstReads alone{false};
      FirstReads coordinated{true};
      for (FirstReads* one : {&alone, &coordinated}) {
        events[event](*one);
        one->run(then);
      }
      CHECK(alone.said == coordinated.said);
      CHECK((alone.requests == coordinated.requests));
      CHECK(!alone.requests.empty());
    }
  }
}
