#include "server/request_queue.hpp"

#include <doctest/doctest.h>

#include <algorithm>
#include <thread>

#include "codec/archive.hpp"

using namespace ddb;

TEST_CASE("OV4: only reads can be dropped") {
  for (const uint64_t number : {uint64_t{0}, uint64_t{200}, uint64_t{1} << 8, uint64_t{1} << 16, uint64_t{1} << 32}) {
    const auto is_read = [&](proto::RangeRequestBody body) {
      return server::is_read_request(codec::encode(proto::RangeRequest{{number, number}, std::move(body)}));
    };
    CHECK(is_read(proto::ReadRequest{}));
    CHECK_FALSE(is_read(proto::CommitRequest{}));
    CHECK_FALSE(is_read(proto::DecideRequest{}));
    CHECK_FALSE(is_read(proto::ResolveRequest{}));
  }
  for (const BytesView cut : {"", "\x92", "\x92\x92\xcf"}) CHECK_FALSE(server::is_read_request(cut));
}

TEST_CASE("OV5: a request passes the queue of another flow, and each flow keeps its order") {
  net::Loop loop;
  std::vector<uint64_t> served;
  server::RequestQueue queue{loop, [&](replica::RequestToken, const proto::ClientRequest& request, server::RequestQueue::Waited) {
                               served.push_back(request.id);
                               std::this_thread::sleep_for(server::RequestQueue::slice);
                             }};
  for (uint64_t id = 1; id <= 8; ++id)
    queue.push({replica::ConnectionId{id}, id},
               {.id = id, .range = {}, .body = {}, .queueing = {.flow = id < 7 ? 0 : static_cast<uint32_t>(id)}});
  queue.closed(replica::ConnectionId{7});
  loop.run_until([&] { return served.size() == 7; });
  CHECK(served == std::vector<uint64_t>{1, 2, 8, 3, 4, 5, 6});
}

TEST_CASE("OV5: a small request passes the large ones of its own flow") {
  net::Loop loop;
  std::vector<uint64_t> served;
  server::RequestQueue queue{loop, [&](replica::RequestToken, const proto::ClientRequest& request, server::RequestQueue::Waited) {
                               served.push_back(request.id);
                               std::this_thread::sleep_for(server::RequestQueue::slice);
                             }};
  for (uint64_t id = 1; id <= 5; ++id)
    queue.push({replica::ConnectionId{1}, id}, {.id = id, .range = {}, .body = Bytes(id < 5 ? 1 << 20 : 100, 'x')});
  loop.run_until([&] { return served.size() == 5; });
  CHECK(served == std::vector<uint64_t>{1, 2, 5, 3, 4});
}
