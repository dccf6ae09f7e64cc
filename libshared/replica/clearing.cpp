#include "replica/clearing.hpp"

#include <algorithm>

#include "base/assert.hpp"
#include "mvcc/key.hpp"
#include "replica/sealed.hpp"

namespace ddb::replica {

namespace {

constexpr size_t cleared_bytes_max = 1 << 20;  // of values, which one attempt needs in memory together

Bytes job_key(BytesView start) { return Bytes{clearing_prefix}.append(start); }

}  // namespace

size_t clear_rows(env::State& state, env::DiskWait& disk, std::vector<env::TableSpan>& spans, size_t bytes_max) {
  auto& span = spans.back();
  env::WriteBatch gone;
  if (state.has_runs(span.table)) {
    gone.erase_span(std::move(span));
    spans.pop_back();
    state.apply(gone);
    return 0;
  }
  size_t bytes = 0;
  size_t passed = 0;  // bytes of values
  bool on = false;
  const bool is_read = disk.attempt(state, env::Priority::background, [&] {
    const auto cursor = state.cursor(span.table, span.end);
    for (on = cursor->seek(span.start); on && bytes < bytes_max && passed < cleared_bytes_max; on = cursor->next()) {
      bytes += cursor->key().size();
      passed += cursor->value().size();
      gone.erase(span.table, cursor->key());
    }
  });
  if (!is_read) return 0;
  if (on) {
    span.start = gone.ops().back().key;  // erased: the next step finds what follows
  } else {
    spans.pop_back();
  }
  state.apply(gone);
  return bytes;
}

Clearings::Clearings(env::State& state) : state_{state} {
  const auto cursor = state.cursor(env::Table::range);
  for (bool on = cursor->seek(clearing_prefix); on && cursor->key().starts_with(clearing_prefix); on = cursor->next()) {
    auto job = open_record<ClearingJob>(cursor->key(), cursor->value());
    DDB_ASSERT(job);  // the store checks what it starts from
    jobs_.emplace(cursor->key().substr(clearing_prefix.size()), std::move(*job));
  }
}

void Clearings::add(RangeId range, const env::KeySpan& span, std::vector<env::TableSpan> spans) {
  DDB_ASSERT(!env::is_empty(span));
  ClearingJob job{range, span.end, std::move(spans)};
  env::WriteBatch out;
  put_record(out, job_key(span.start), job);
  state_.apply(out);
  jobs_.insert_or_assign(span.start, std::move(job));
}

bool Clearings::has(RangeId range) const {
  return std::any_of(jobs_.begin(), jobs_.end(), [&](const auto& job) { return job.second.range == range; });
}

bool Clearings::touches(const env::KeySpan& span) const {
  return std::any_of(jobs_.begin(), jobs_.end(), [&](const auto& entry) {
    return env::overlap(span, {entry.first, entry.second.end});
  });
}

size_t Clearings::step(size_t bytes_max) {
  if (jobs_.empty()) return 0;
  const auto job = jobs_.begin();
  auto& spans = job->second.spans;
  size_t bytes = 0;
  while (!spans.empty() && bytes < bytes_max && !disk_.is_pending()) bytes += clear_rows(state_, disk_, spans, bytes_max - bytes);
  if (!spans.empty()) return bytes;
  env::WriteBatch out;
  out.erase(env::Table::range, job_key(job->first));
  state_.apply(out);
  jobs_.erase(job);
  return bytes;
}

}  // namespace ddb::replica
