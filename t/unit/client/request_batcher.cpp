// Which requests share a message (P21).
#include "client/request_batcher.hpp"

#include <doctest/doctest.h>

using namespace ddb;

TEST_CASE("P21: requests leave with the next urgent one, or else by themselves") {
  using enum proto::Urgency;
  net::Loop loop;
  std::vector<size_t> sizes;
  client::RequestBatcher batcher{loop, [&](proto::Packet&& packet) {
                                   const auto* several = std::get_if<proto::RequestBatch>(&packet);
                                   sizes.push_back(several != nullptr ? several->requests.size() : 1);
                                 }};
  for (const auto urgency : {now, lazy, lazy, now, this_turn, this_turn}) batcher.add({}, urgency);
  CHECK(sizes == std::vector<size_t>{1, 3});
  loop.run_until([&] { return batcher.empty(); });
  batcher.add({}, lazy);
  loop.run_until([&] { return batcher.empty(); });
  CHECK(sizes == std::vector<size_t>{1, 3, 2, 1});
}
