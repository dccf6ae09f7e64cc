// The real oracle and its real client, with rows in memory and a count of the bytes between them.
#pragma once

#include "client/kv_client.hpp"
#include "unit/client/fake_cluster.hpp"
#include "unit/oracle/fake_group.hpp"
#include "unit/sql/memory_kv.hpp"

namespace ddb::test {

struct ServedOracle {
  explicit ServedOracle(uint32_t level = proto::program_level) : group{{.history_revisions_max = 1000}, level} {
    server.answer = [this](const client::FakeOracle::Call& call) { return answer(call.request); };
  }

  /// Lets the oracle forget all changes so far.
  void lose_history() {
    for (int i = 0; i < 1001; ++i) group.put("elsewhere", "x");
    group.run(std::chrono::seconds{1});
  }

  oracle::FakeGroup group;
  MemoryKv kv;
  net::Loop loop;
  client::FakeOracle server{loop};
  net::Identity identity;
  client::OracleClient connection{
      loop,
      identity,
      {.addresses = {server.address()}, .timeout = std::chrono::minutes{5}, .attempt_timeout = std::chrono::minutes{5}}};
  client::LoopScheduler scheduler{loop};
  client::MetaClient meta{connection, scheduler};

  bool is_release_0_4 = false;  // ignores the fields that came later
  std::function<void()> before_request = [] {};
  size_t requests = 0, bytes = 0, largest_message = 0;

 private:
  std::optional<proto::OracleReply> answer(proto::OracleRequest request) {
    auto* const range = std::get_if<proto::MetaRangeRequest>(&request);
    // The client looks for other members by a timer, which must not disturb the counts.
    if (range != nullptr && range->key == proto::oracles_key) return std::nullopt;
    before_request();
    if (is_release_0_4 && range != nullptr) *range = {range->key, range->end};
    if (is_release_0_4 && std::holds_alternative<proto::TimestampRequest>(request)) request = proto::TimestampRequest{};
    const auto token = group.send(request);
    group.commit();
    proto::OracleReply reply = group.answers(token).at(0);
    if (auto* const time = std::get_if<proto::TimestampReply>(&reply)) time->first = *kv.now();
    const size_t size = codec::encode(request).size() + codec::encode(reply).size();
    ++requests;
    bytes += size;
    largest_message = std::max(largest_message, size);
    return reply;
  }
};

}  // namespace ddb::test
