#include "client/request_batcher.hpp"

#include <utility>

namespace ddb::client {

namespace {

constexpr Duration lazy_patience = std::chrono::milliseconds{10};
constexpr size_t batched_requests_max = 64;
constexpr size_t batched_body_bytes_max = 64 << 10;

}  // namespace

void RequestBatcher::add(proto::ClientRequest&& request, proto::Urgency urgency) {
  if (request.body.size() > batched_body_bytes_max || (empty() && urgency == proto::Urgency::now)) {
    flush();
    return send_(std::move(request));
  }
  if (empty()) due_ = net::Loop::now() + lazy_patience;
  held_.push_back(std::move(request));
  if (urgency == proto::Urgency::now || held_.size() >= batched_requests_max) return flush();
  if (urgency == proto::Urgency::lazy) return is_timer_set_ ? void() : watch();
  if (std::exchange(*is_posted_, true)) return;
  loop_.post([this, alive = std::weak_ptr{is_posted_}] {
    if (!alive.expired() && *is_posted_) flush();
  });
}

void RequestBatcher::flush() {
  *is_posted_ = false;
  if (empty()) return;
  proto::RequestBatch batch{std::exchange(held_, {})};
  if (batch.requests.size() == 1) send_(std::move(batch.requests.front()));
  else send_(std::move(batch));
}

/// The timer is never cancelled, which would cost a system call for each transaction.
void RequestBatcher::watch() {
  const Duration left = due_ - net::Loop::now();
  is_timer_set_ = !empty() && left > Duration{};
  is_timer_set_ ? timer_.after(left, [this] { watch(); }) : flush();
}

}  // namespace ddb::client
