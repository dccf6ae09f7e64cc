#include "server/request_queue.hpp"

#include <algorithm>
#include <utility>

#include "server/memory_plan.hpp"

namespace ddb::server {

namespace {

/// [[conf, split], [kind, request]]. A number takes one byte, or a tag from 0xcc on and 1, 2, 4 or 8 bytes.
template <class Request>
bool is_request_of_kind(BytesView body) {
  static const size_t kind = proto::RangeRequestBody{Request{}}.index();
  size_t at = 2;
  for (int number = 0; number < 2 && at < body.size(); ++number) {
    const auto tag = static_cast<unsigned char>(body[at]);
    at += 1 + (tag >= 0xcc && tag <= 0xcf ? size_t{1} << (tag - 0xcc) : 0);
  }
  return body.starts_with("\x92\x92") && at + 1 < body.size() && static_cast<size_t>(body[at + 1]) == kind;
}

}  // namespace

bool is_read_request(BytesView body) { return is_request_of_kind<proto::ReadRequest>(body); }

bool is_write_request(BytesView body) {
  return is_request_of_kind<proto::CommitRequest>(body) || is_request_of_kind<proto::PrepareRequest>(body);
}

bool RequestQueue::push(replica::RequestToken from, proto::ClientRequest request) {
  const Instant now = net::Loop::now();
  if (!begun_) begin_slice(now);
  if (flows_.empty() && now - *begun_ < slice) {
    take_(from, std::move(request), {});
    return true;
  }
  if (bytes_ + request.body.size() > bytes_max) return false;
  bytes_ += request.body.size();
  const auto [flow, is_new] = flows_.try_emplace({request.queueing.flow, request.body.size() >= large_write_bytes});
  if (is_new) turns_.emplace(served_, flow->first);
  flow->second.push_back({from, std::move(request), now});
  return true;
}

/// It ends behind all that is ready by now.
void RequestQueue::begin_slice(Instant now) {
  begun_ = now;
  loop_.post([this, alive = alive_] {
    if (*alive) go_on();
  });
}

void RequestQueue::go_on() {
  if (flows_.empty()) return begun_.reset();
  const Instant begun = net::Loop::now();
  Instant oldest = begun;
  for (const auto& [flow, waiting] : flows_)
    if (!waiting.empty()) oldest = std::min(oldest, waiting.front().since);
  for (Instant now = begun; !turns_.empty() && now - begun < slice;) {
    auto turn = turns_.extract(turns_.begin());
    served_ = turn.key();
    std::deque<Waiting>& waiting = flows_.at(turn.mapped());
    if (waiting.empty()) {
      flows_.erase(turn.mapped());
      continue;
    }
    Waiting next = std::move(waiting.front());
    waiting.pop_front();
    bytes_ -= next.request.body.size();
    take_(next.from, std::move(next.request), {now - next.since, now - oldest});
    const Instant before = std::exchange(now, net::Loop::now());
    turn.key() += now - before;
    turns_.insert(std::move(turn));
  }
  begun_.reset();
  if (!flows_.empty()) begin_slice(begun);
}

void RequestQueue::closed(replica::ConnectionId connection) {
  for (auto& [flow, waiting] : flows_) {
    std::erase_if(waiting, [&](const Waiting& one) {
      if (one.from.connection != connection) return false;
      bytes_ -= one.request.body.size();
      return true;
    });
  }
}

}  // namespace ddb::server
