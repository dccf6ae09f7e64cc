#include "txn/dependencies.hpp"

#include <algorithm>
#include <cstddef>
#include <utility>

#include "base/rule.hpp"
#include "env/span.hpp"
#include "txn/cell_reads.hpp"
#include "txn/read_cache.hpp"

namespace ddb::txn {

namespace {

// K16: each request for a lock carries them, and most do not need them.
constexpr size_t earlier_keys_max = 8;
constexpr size_t earlier_key_bytes_max = 128;

}  // namespace

void Dependencies::note_reply(const PendingRead& read, const proto::ReadReply& reply, Timestamp read_ts) {
  note_spans(read, reply);
  note_proofs(read, reply, read_ts);
}

/// What was read, empty gaps included: all of it is validated at commit (P4, P12).
void Dependencies::note_spans(const PendingRead& read, const proto::ReadReply& reply) {
  const proto::ReadRequest& request = read.request;
  if (read.speculative) {
    if (reply.rows.size() >= options_.step_rows) steps_.add(reply.rows.back().key);
    return;
  }
  const env::Cells selected = selected_cells(request.select);
  const env::Cells of_keys = read.lock != env::LockMode::none ? env::all_cells : request.select.empty() ? read.cells : selected;
  for (size_t i = 0; i < request.keys.size(); ++i) {
    if (i + reply.busy.size() >= request.keys.size()) break;  // the busy ones are the last, and are read once they are locked
    const bool referred = read.lock == env::LockMode::key_share && request.absent_lock == env::LockMode::none && reply.values[i];
    if (!referred || !checks_.add_existing(request.keys[i], next_step()))
      note_span(env::with_cells(span_of(request.keys[i]), of_keys), read.validated);
  }
  if (!request.scan) return;
  if (is_long(request, reply)) steps_.add(request.reverse ? reply.rest->end : reply.rest->start);
  for (const Bytes& cut : reply.cuts) steps_.add(cut);
  env::KeySpan span = *request.scan;
  span.cells = selected;
  if (reply.rest && request.reverse) span.start = reply.rest->end;
  if (reply.rest && !request.reverse) span.end = reply.rest->start;
  if (span.end.empty() || span.start < span.end) note_span(std::move(span), read.validated);
}

/// A page of many rows, or one that ended before it had those asked for: its range had looked at enough.
bool Dependencies::is_long(const proto::ReadRequest& request, const proto::ReadReply& reply) const {
  return reply.rest && (reply.rows.size() >= options_.step_rows || reply.rows.size() < request.rows_max);
}

void Dependencies::note_span(env::KeySpan span, bool validated) {
  if (DDB_KEEPS("P12") && validated && isolation_ != env::Isolation::serializable) checks_.add(span, next_step());
  spans_.add(std::move(span));
}

/// K21. A key without a row needs no proof: P3 decides who inserts it. Above read committed, a lock does not promise that the
/// transaction sees its earlier holders.
void Dependencies::note_proofs(const PendingRead& read, const proto::ReadReply& reply, Timestamp read_ts) {
  if (read.lock == env::LockMode::none || reply.from_cache || !options_.proves_locks) return;
  const Timestamp since = read.request.sees_holders ? read_ts : std::max(read_ts, reply.lock_floor);
  for (size_t i = 0; i + reply.busy.size() < read.request.keys.size(); ++i) {
    if (reply.values[i]) proofs_.note_lock(read.request.keys[i], read.lock, read_ts, since, next_step());
  }
}

void Dependencies::add_reads(env::ReadSet reads, bool validated) {
  for (env::KeySpan& span : reads.spans) note_span(std::move(span), validated);
  for (Bytes& step : reads.steps) steps_.add(std::move(step));
}

void Dependencies::keep(std::span<const Bytes> keys, bool alone) {
  const ReadCache* cache = usable_cache(options_);
  for (const Bytes& key : options_.proves_locks ? keys : std::span<const Bytes>{}) {
    proofs_.note_explicit(key);
    reads_under_locks_ = true;
    has_unprovable_lock_ = has_unprovable_lock_ || ranges_.reads_near(key) || (cache != nullptr && cache->knows(key));
  }
  if (isolation_ == env::Isolation::serializable) return;  // it keeps everything
  alone = alone && DDB_KEEPS("P13.locks");
  for (const Bytes& key : keys) {
    isolation_ == env::Isolation::read_committed ? statements_.keep(key, alone, next_step())
                                                 : checks_.add(kept_span(key, alone), next_step());
  }
}

void Dependencies::end_statement(bool again, Timestamp read_ts) {
  again ? statements_.repeat() : statements_.end(read_ts);
  again ? checks_.repeat_statement() : checks_.end_statement(read_ts);
  const bool has_locks = proofs_.has_locks() || has_unprovable_lock_;  // K21: also those that this statement has taken
  if (!again && (reads_under_locks_ || (has_locks && DDB_KEEPS("K21.first")))) proofs_.note_reads(spans_.spans(), read_ts);
  if (!again) reads_under_locks_ = has_locks;
  spans_ = SpanSet{options_.read_spans_max};
}

void Dependencies::forget_after(env::LockMark mark) {
  statements_.forget_after(mark.step);
  proofs_.forget_after(mark.step);
  if (mark.undoes_reads && isolation_ != env::Isolation::serializable) checks_.forget_after(mark.step);
}

std::pair<std::vector<Bytes>, std::vector<env::Cells>> Dependencies::few_keys_read() {
  if (!spans_.has_at_most(earlier_keys_max)) return {};
  std::vector<Bytes> keys;
  std::vector<env::Cells> cells;
  keys.reserve(spans_.spans().size());
  for (const env::KeySpan& span : spans_.spans()) {
    if (!env::is_point(span) || span.start.size() > earlier_key_bytes_max) return {};
    keys.push_back(span.start);
    if (span.cells == env::all_cells) continue;
    cells.resize(keys.size(), env::all_cells);
    cells.back() = span.cells;
  }
  return {std::move(keys), std::move(cells)};
}

void Dependencies::plan_commit(const std::vector<env::Write>& writes, bool has_spilled, Timestamp read_ts) {
  for (ValidatedReads::Entry& entry : checks_.take()) {
    for (const env::KeySpan& span : entry.spans.spans()) depend_on(span, entry.since);
  }
  plan_proofs(writes, has_spilled, read_ts);
}

/// K21: a proof travels with the write or the validation of its row.
void Dependencies::plan_proofs(const std::vector<env::Write>& writes, bool has_spilled, Timestamp read_ts) {
  if (!proofs_.has_locks() && !has_unprovable_lock_) return;
  if (isolation_ == env::Isolation::snapshot) proofs_.note_reads(spans_.spans(), read_ts);
  proofs_.note_writes(writes, has_spilled);
  if (!proofs_.guards_reads()) return;
  for (const auto& [key, mode, locked_at] : proofs_.unwritten())
    if (mode != env::LockMode::key_share || !checks_.add_existing(key, step_)) depend_on(span_of(key), locked_at);
  if (has_unprovable_lock_ || proofs_.is_full()) validate_guarded_reads();
}

/// K23.
void Dependencies::validate_guarded_reads() {
  for (env::KeySpan& span : proofs_.take_guarded_reads()) {
    if (DDB_KEEPS("K23")) depend_on(std::move(span), proofs_.reads_since());
  }
}

/// The commit validates the span. `since` only counts at read committed, where rest_on_statements() has to follow.
void Dependencies::depend_on(env::KeySpan span, Timestamp since) {
  isolation_ == env::Isolation::read_committed ? statements_.add(std::move(span), since) : validated_.add(std::move(span));
  commit_spans_.clear();
}

/// P13: what is to be unchanged is looked at since the oldest of it was read. Something may have changed before it was read
/// itself: then each part is validated for its own time.
Timestamp Dependencies::rest_on_statements() {
  Timestamp oldest;
  for (auto part = statements_.after({}); part; part = statements_.after(part->since)) {
    if (!oldest) oldest = part->since;
    for (env::KeySpan& span : part->spans) validated_.add(std::move(span));
  }
  return oldest;
}

/// What is read as a whole is to be unchanged, whoever refers to it.
const std::vector<env::KeySpan>& Dependencies::commit_spans() {
  SpanSet& strict = isolation_ == env::Isolation::serializable ? spans_ : validated_;
  if (checks_.existing().empty()) return strict.spans();
  if (!commit_spans_.empty()) return commit_spans_;
  commit_spans_ = strict.spans();
  for (const Bytes& key : checks_.existing()) {
    if (!strict.covers(key)) commit_spans_.push_back(env::with_cells(span_of(key), env::only_existence));
  }
  std::ranges::sort(commit_spans_, {}, &env::KeySpan::start);
  return commit_spans_;
}

}  // namespace ddb::txn
