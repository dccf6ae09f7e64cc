#include "server/first_writes.hpp"

#include <algorithm>

#include "codec/archive.hpp"
#include "proto/range.hpp"
#include "server/store_host.hpp"

namespace ddb::server {

namespace {

constexpr Duration first_write_wait_max = std::chrono::seconds{7};  // less than a client's default timeout
constexpr Duration first_write_poll = std::chrono::milliseconds{100};
constexpr Duration freeing_time =
    std::chrono::seconds{2};  // a full store flushes and measures once a second, and frees pages in steps

bool needs_space(const proto::ClientRequest& request) {
  const auto decoded = codec::decode<proto::RangeRequest>(request.body);
  if (!decoded) return false;
  if (const auto* commit = std::get_if<proto::CommitRequest>(&decoded->body)) return !commit->makes_room;
  const auto* prepare = std::get_if<proto::PrepareRequest>(&decoded->body);
  return prepare != nullptr && !prepare->makes_room;
}

}  // namespace

bool FirstWrites::hold(replica::RequestToken from, proto::ClientRequest& request) {
  if (is_over_ || !host_.is_short_of_space() || bytes_ >= RequestQueue::bytes_max || !needs_space(request)) return false;
  bytes_ += request.body.size();
  held_.emplace_back(from, std::move(request));
  if (held_.size() > 1) return true;
  deadline_ = net::Loop::now() + first_write_wait_max;
  freed_by_ = net::Loop::now() + freeing_time;
  poll();
  return true;
}

void FirstWrites::poll() {
  const Instant now = net::Loop::now();
  // Freeing what was collected takes flushes and measurements, for an unknown time.
  if (host_.core().is_collecting()) freed_by_ = deadline_;
  if (host_.core().has_unflushed()) freed_by_ = std::max(freed_by_, now + freeing_time);
  if (host_.is_short_of_space() && now < deadline_ && now < freed_by_) {
    // One look is not enough: only leaders know of garbage, and a range may have none yet.
    host_.feed([](replica::Store& core, Instant) { core.collect_soon(); });
    timer_.after(first_write_poll, [this] { poll(); });
    return;
  }
  is_over_ = host_.is_short_of_space();  // a store may seem to have room only until it has restored its reserve
  bytes_ = 0;
  for (auto& [from, request] : std::exchange(held_, {})) (void)queue_.push(from, std::move(request));  // or the client repeats it
}

}  // namespace ddb::server
