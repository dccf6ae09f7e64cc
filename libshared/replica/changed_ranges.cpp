#include "replica/changed_ranges.hpp"

#include "base/rule.hpp"
#include "codec/crc.hpp"
#include "env/random.hpp"

namespace ddb::replica {

namespace {

constexpr size_t listed_span_bytes_max = 8 << 20;

proto::RangeChange change_of(const Replica& replica, const proto::ChangedRangesRequest& request) {
  if (replica.installing()) return proto::RangeChange::unknown;
  const proto::RangeChange change = replica.change_since(request.since);
  if (change != proto::RangeChange::unchanged || !DDB_KEEPS("J38.closed")) return change;
  return replica.closed() >= request.until ? change : proto::RangeChange::behind;
}

}  // namespace

proto::ChangedRangesReply list_changed_ranges(const Replicas& replicas, const proto::ChangedRangesRequest& request) {
  proto::ChangedRangesReply reply{.since = request.since, .until = request.until};
  std::vector<const env::KeySpan*> spans;
  size_t bytes = 0;
  for (const Replica* replica : replicas.overlapping(request.span)) {
    const env::KeySpan& span = replica->descriptor().span;
    bytes += span.start.size() + span.end.size();
    if (bytes > listed_span_bytes_max) break;
    spans.push_back(&span);
    for (const Bytes* key : {&span.start, &span.end})
      reply.spans_hash = Random{codec::crc64(*key, reply.spans_hash) + key->size()}.next();
    const proto::RangeChange change = change_of(*replica, request);
    if (reply.runs.empty() || reply.runs.back().change != change) reply.runs.push_back({change, 0});
    ++reply.runs.back().count;
  }
  if (reply.spans_hash == request.spans_hash) return reply;
  reply.spans.emplace();
  for (const env::KeySpan* span : spans) reply.spans->push_back(*span);
  return reply;
}

}  // namespace ddb::replica
