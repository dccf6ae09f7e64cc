#include "replica/split_key_finder.hpp"

#include <fmt/format.h>

#include "env/separator.hpp"
#include "mvcc/key.hpp"
#include "mvcc/version.hpp"

namespace ddb::replica {

namespace {

constexpr size_t slice_versions = 4'000;  // about a millisecond, during which the store is blocked

}  // namespace

std::optional<Bytes> cut_before(BytesView row, BytesView before) {
  const auto key = mvcc::decode_key(row), left = mvcc::decode_key(before);
  if (!key) return std::nullopt;
  const BytesView cut = left ? env::cut_between(*left, *key) : BytesView{*key};
  return cut.size() <= env::long_bound_bytes_max ? std::optional{Bytes{cut}} : std::nullopt;
}

Result<const Replica*> SplitKeyFinder::find(RangeId range) const {
  const Replica* replica = replicas_.find(range);
  if (replica == nullptr || !replica->initialised()) {
    return fail(Code::not_found, fmt::format("range {} has no replica here", range.value), "see ddb-split list");
  }
  if (replica->installing()) {
    return fail(Code::try_again, fmt::format("the rows of range {} are still on their way here", range.value),
                "try again in a moment");
  }
  return replica;
}

void SplitKeyFinder::want(RequestToken from, const proto::CutsRequest& request) {
  if (request.pieces < 2 || request.pieces > pieces_max) {
    return reply_(from, Error{Code::usage, fmt::format("a range is cut into 2 to {} pieces", pieces_max), {}, {}});
  }
  if (jobs_.size() >= waiting_max) {
    return reply_(from, Error{Code::try_again, "the node looks for cuts in many other ranges", "try again in a moment", {}});
  }
  const auto replica = find(request.range);
  if (!replica) return reply_(from, replica.error());
  const env::KeySpan& span = (*replica)->descriptor().span;
  jobs_.push_back({from, span, request.range, EvenCuts{request.pieces}, mvcc::stored_span(span)});
}

void SplitKeyFinder::closed(ConnectionId connection) {
  std::erase_if(jobs_, [&](const Job& job) { return job.from.connection == connection; });
}

void SplitKeyFinder::tick() {
  if (jobs_.empty() || turn_.now < next_) return;
  next_ = turn_.now + interval;
  Job& job = jobs_.front();
  const auto replica = find(job.id);
  if (!replica) {
    reply_(job.from, replica.error());
  } else if ((*replica)->descriptor().span != job.range) {
    reply_(job.from,
           Error{Code::try_again, fmt::format("range {} was split or merged meanwhile", job.id.value), "see ddb-split list", {}});
  } else if (!disk_.is_pending() && disk_.compute(state_, env::Priority::background, [&] { return look(job); })) {
    reply_(job.from, proto::CutsReply{job.cuts.keys()});
  } else {
    return;
  }
  jobs_.pop_front();
}

bool SplitKeyFinder::look(Job& job) {
  const auto cursor = state_.cursor(env::Table::data, job.left.end);
  bool on = cursor->seek(job.left.start);
  for (size_t seen = 0; on; on = cursor->next()) {
    if (seen++ == slice_versions) return false;
    job.left.start.assign(cursor->key()).push_back('\0');
    disk_.note_progress();
    const auto parts = mvcc::split_version_key(cursor->key());
    if (parts && parts->encoded != job.row) {  // its newest version comes first
      if (job.cuts.wants_key()) {
        const auto version = mvcc::decode_version(cursor->key(), cursor->value());
        auto key = version && !version->tombstone ? cut_before(parts->encoded, job.row) : std::nullopt;
        if (key) job.cuts.key(std::move(*key));
      }
      job.row = parts->encoded;
    }
    job.cuts.add(cursor->key().size() + cursor->value().size());
  }
  return state_.misses() == 0;
}

}  // namespace ddb::replica
