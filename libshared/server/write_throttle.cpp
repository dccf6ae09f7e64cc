#include "server/write_throttle.hpp"

#include <algorithm>
#include <utility>

namespace ddb::server {

namespace {

constexpr Duration throttle_poll = std::chrono::milliseconds{5};
constexpr Duration throttle_notice_interval = std::chrono::milliseconds{250};

}  // namespace

bool WriteThrottle::push(replica::RequestToken from, proto::ClientRequest request) {
  if (held_.empty() && admits(request)) {
    events_.resume(from, std::move(request));
    return true;
  }
  if (held_bytes_ >= brake_.stops_at / 2) return false;
  ++delayed_;
  held_bytes_ += request.body.size();
  held_.push_back({from, std::move(request)});
  if (timer_.pending()) return true;
  next_notice_ = net::Loop::now() + throttle_notice_interval;
  timer_.after(throttle_poll, [this] { poll(); });
  return true;
}

bool WriteThrottle::admits(const proto::ClientRequest& request) {
  awaited_ = events_.awaited_follower ? events_.awaited_follower(request.range) : NodeId{};
  if (awaited_) return false;
  const auto pause = brake_.pause(request.body.size(), events_.overlay_bytes());
  if (!pause || *pause == Duration{}) return pause.has_value();
  const Instant now = net::Loop::now();
  if (now < next_write_) return false;
  next_write_ = std::max(next_write_, now - throttle_poll) + *pause;
  return true;
}

void WriteThrottle::poll() {
  while (!held_.empty() && admits(held_.front().request)) {
    Held next = std::move(held_.front());
    held_.pop_front();
    held_bytes_ -= next.request.body.size();
    events_.resume(next.from, std::move(next.request));
  }
  if (held_.empty()) return;
  timer_.after(throttle_poll, [this] { poll(); });
  if (net::Loop::now() < next_notice_) return;
  next_notice_ = net::Loop::now() + throttle_notice_interval;
  std::vector<replica::RequestToken> waiters;
  for (const Held& one : held_) waiters.push_back(one.from);
  events_.waiting(waiters, awaited_);
}

void WriteThrottle::closed(replica::ConnectionId connection) {
  std::erase_if(held_, [&](const Held& one) { return one.from.connection == connection; });
  held_bytes_ = 0;
  for (const Held& one : held_) held_bytes_ += one.request.body.size();
}

}  // namespace ddb::server
