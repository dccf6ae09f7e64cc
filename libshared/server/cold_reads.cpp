#include "server/cold_reads.hpp"

#include <algorithm>

#include "codec/archive.hpp"
#include "env/span.hpp"
#include "mvcc/key.hpp"
#include "server/request_queue.hpp"

namespace ddb::server {

namespace {

constexpr Duration cold_sample_interval = std::chrono::milliseconds{2};
constexpr uint32_t looks_after_miss = 256;
constexpr Duration cold_poll = std::chrono::microseconds{100};
constexpr Duration cold_wait_max = std::chrono::seconds{1};  // pages may be evicted as fast as they come
constexpr size_t cold_reads_max = 256;
constexpr size_t cold_request_bytes_max = 64 << 10;
constexpr size_t fetched_leaves_max = 256;  // for one request
constexpr size_t rows_per_leaf = 32;        // a guess

}  // namespace

bool ColdReads::hold(replica::RequestToken from, proto::ClientRequest& request) {
  const Instant now = net::Loop::now();
  if (looks_left_ == 0 && now < next_sample_) return false;
  if (held_.size() >= cold_reads_max || request.body.size() > cold_request_bytes_max || !is_read_request(request.body))
    return false;
  next_sample_ = now + cold_sample_interval;
  if (fetch(request)) {
    looks_left_ -= std::min(looks_left_, 1U);
    return false;
  }
  looks_left_ = looks_after_miss;
  ++count_;
  held_.push_back({from, std::move(request), now, now});
  if (!timer_.pending()) timer_.after(cold_poll, [this] { poll(); });
  return true;
}

/// True: nothing is missing, as far as it has looked.
bool ColdReads::fetch(const proto::ClientRequest& request) {
  const auto decoded = codec::decode<proto::RangeRequest>(request.body);
  const auto* read = decoded ? std::get_if<proto::ReadRequest>(&decoded->body) : nullptr;
  if (read == nullptr) return true;
  size_t budget = looks_left_ > 0 ? fetched_leaves_max : 2;
  bool is_ready = true;
  const auto fetch_span = [&](const env::KeySpan& span, size_t leaves, bool reverse) {
    leaves = std::min(leaves, budget);
    budget -= leaves;
    if (leaves == 0 || std::max(span.start.size(), span.end.size()) > env::bound_bytes_max) return;
    const env::KeySpan stored = mvcc::stored_span(span);
    is_ready &= store_.fetch({env::Table::data, stored.start, stored.end}, leaves, reverse);
  };
  for (const Bytes& key : read->keys) fetch_span(env::point_span(key), 2, false);
  for (const env::KeySpan& span : read->spans) fetch_span(span, 2, read->reverse);
  if (read->scan) fetch_span(*read->scan, read->parts > 0 ? budget : 1 + read->rows_max / rows_per_leaf, read->reverse);
  return is_ready;
}

/// The kernel does not tell when a page has come. The longer a request has waited, the less often it is looked at.
void ColdReads::poll() {
  const Instant now = net::Loop::now();
  std::list<Held> ready;
  for (auto next = held_.begin(); next != held_.end();) {
    const auto at = next++;
    if (now < at->next_look) continue;
    at->next_look = now + (now - at->since) / 4;
    if (now - at->since >= cold_wait_max || fetch(at->request)) ready.splice(ready.end(), held_, at);
  }
  if (!held_.empty()) timer_.after(cold_poll, [this] { poll(); });
  for (Held& one : ready) resume_(one.from, std::move(one.request));
}

void ColdReads::closed(replica::ConnectionId connection) {
  held_.remove_if([&](const Held& one) { return one.from.connection == connection; });
}

}  // namespace ddb::server
