#include "client/row_locks.hpp"

#include <iterator>
#include <utility>

#include "codec/group_key.hpp"
#include "env/span.hpp"

namespace ddb::client {

namespace {

constexpr int moves_max = 16;  // times that ranges may change meanwhile

}  // namespace

/// One range after the other: few have any locks, and who asks is a person.
Result<std::vector<proto::RowLock>> row_locks(ClusterClient& cluster, Scheduler& scheduler, const env::KeySpan& span,
                                              uint32_t most, bool awaited) {
  if (!cluster.ranges().loaded()) {
    auto loaded = await<void>(scheduler, [&](Done<void> done) { cluster.ranges().load(std::move(done)); });
    if (!loaded) return std::unexpected(loaded.error());
  }
  std::vector<proto::RowLock> locks;
  env::KeySpan rest = span;
  for (int attempts = 0; locks.size() < most && !env::is_empty(rest);) {
    const env::KeySpan range = cluster.ranges().map().range_of(rest.start);
    env::KeySpan part = rest;
    const bool last = range.end.empty() || (!rest.end.empty() && rest.end <= range.end);
    if (!last) part.end = range.end;
    const auto body = std::make_shared<const proto::RangeRequestBody>(
        proto::ListLocksRequest{part, static_cast<uint32_t>(most - locks.size()), awaited});
    auto reply = await<proto::RangeReply>(scheduler, [&](Done<proto::RangeReply> done) {
      cluster.router().send(part.start, body, 0, net::Loop::now() + cluster.options().timeout, std::move(done),
                            proto::Errand::goes_on);
    });
    auto* const list = reply ? std::get_if<proto::ListLocksReply>(&*reply) : nullptr;
    if (list == nullptr) {
      const bool moved = reply || reply.error().code == Code::wrong_range;
      if (moved && ++attempts < moves_max) continue;
      return reply ? fail(Code::unavailable, "a range does not tell who has locked its rows")
                   : std::unexpected(std::move(reply.error()));
    }
    for (proto::RowLock& lock : list->locks) lock.key = codec::logical_key(lock.key);
    std::ranges::move(list->locks, std::back_inserter(locks));
    if (last) break;
    rest.start = range.end;
  }
  return locks;
}

}  // namespace ddb::client
