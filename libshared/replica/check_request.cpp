#include "replica/check_request.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "base/overloaded.hpp"
#include "codec/group_key.hpp"
#include "env/limits.hpp"
#include "env/separator.hpp"
#include "env/span.hpp"
#include "mvcc/key.hpp"

namespace ddb::replica {

namespace {

Result<void> usage(const char* what) { return fail(Code::usage, what); }

/// A bound may be one byte longer than a key: the end of a span of one key is.
Result<void> check_bound(BytesView bound) {
  if (!bound.empty() && bound.back() == '\0') bound.remove_suffix(1);
  return mvcc::check_key(bound);
}

Result<void> check_span(const env::KeySpan& span) {
  if (auto start = check_bound(span.start); !start) return start;
  return check_bound(span.end);
}

/// R7.
Result<void> check_batch(const proto::ReadRequest& request) {
  if (request.scan || !request.keys.empty()) return usage("a batch of spans has no keys and no scan");
  if (request.spans.size() > env::batch_spans_max) return usage("a batch has too many spans");
  if (request.rows_max == 0) return usage("a batch asks for no rows");
  for (const env::KeySpan& span : request.spans) {
    if (env::is_empty(span)) return usage("a span of a batch is empty");
    if (auto ok = check_span(span); !ok) return ok;
  }
  return request.follow ? check_bound(request.follow->row_prefix) : Result<void>{};
}

Result<void> check(const proto::ReadRequest& request, size_t) {
  for (const Bytes& key : request.keys) {
    if (auto ok = mvcc::check_key(key); !ok) return ok;
  }
  for (const Bytes& key : request.earlier) {
    if (auto ok = mvcc::check_key(key); !ok) return ok;
  }
  const bool one_key = request.keys.size() == 1 && !request.scan;
  const bool may_lock = one_key || (request.lock != env::LockMode::none && !request.waits && !request.keys.empty() && !request.scan);
  if (request.update_id && !may_lock) return usage("a read that waits for a lock is of one key");
  if (std::max(request.lock, request.absent_lock.value_or(request.lock)) > env::LockMode::update) return usage("a lock is of an unknown mode");
  if (!request.read_ts && (!one_key || request.update_id)) return usage("a read without a timestamp is of one key");
  if (!request.read_ts && !request.select.empty()) return usage("a selection takes a timestamp");
  if (request.wants_newest && (!request.read_ts || request.keys.empty() || request.scan || request.newest))
    return usage("a read of the newest versions is of keys, and has a timestamp");
  if (request.wants_current && (!request.read_ts || request.update_id || request.wants_newest || request.parts > 0))
    return usage("a current read has a timestamp, and neither locks nor parts");
  const bool only_scans = request.scan && request.keys.empty();
  if ((request.parts > 0 || request.index) && !only_scans) return usage("only a scan without keys is read in parts");
  if (!request.spans.empty()) return check_batch(request);
  if (!request.scan) return {};
  if (request.rows_max == 0) return usage("a scan asks for no rows");
  return check_span(*request.scan);
}

Result<void> check_write(const env::Write& write) {
  const bool known = write.kind == env::WriteKind::put || write.kind == env::WriteKind::insert ||
                     write.kind == env::WriteKind::erase;
  if (!known) return usage("a write is of an unknown kind");
  if (write.value.size() > env::row_bytes_max) {
    return fail(Code::too_long, fmt::format("a row of {} bytes is over the limit", write.value.size()),
                fmt::format("a row has up to {} bytes", env::row_bytes_max), write.key);
  }
  return mvcc::check_key(write.key);
}

bool has_twice(const std::vector<env::Write>& writes) {
  const bool ascend = std::ranges::adjacent_find(writes, std::greater_equal{}, &env::Write::key) == writes.end();
  if (ascend) return false;  // as those of a large transaction do
  std::vector<BytesView> keys;
  keys.reserve(writes.size());
  for (const env::Write& write : writes) keys.push_back(write.key);
  std::sort(keys.begin(), keys.end());
  return std::adjacent_find(keys.begin(), keys.end()) != keys.end();
}

Result<void> check(const std::vector<env::Write>& writes, size_t bytes_max) {
  if (writes.empty()) return usage("a commit writes nothing");
  size_t bytes = 0;
  for (const env::Write& write : writes) {
    if (auto ok = check_write(write); !ok) return ok;
    bytes += write.key.size() + write.value.size();
  }
  if (bytes > bytes_max && writes.size() > 1) {
    return fail(Code::too_long, fmt::format("a transaction of {} bytes is over the limit", bytes),
                fmt::format("write up to {} bytes per range and transaction", bytes_max));
  }
  if (writes.size() > 1 && has_twice(writes)) return usage("a commit writes a key twice");
  return {};
}

Result<void> check(const std::vector<env::KeySpan>& spans) {
  for (const env::KeySpan& span : spans) {
    if (auto ok = check_span(span); !ok) return ok;
  }
  return {};
}

Result<void> check(const std::vector<Bytes>& keys) {
  for (const Bytes& key : keys) {
    if (auto ok = mvcc::check_key(key); !ok) return ok;
  }
  return {};
}

Result<void> check(const std::vector<proto::LockProof>& proofs) {
  for (const proto::LockProof& proof : proofs) {
    const bool is_known = proof.mode == env::LockMode::none ? static_cast<bool>(proof.since) : proof.mode <= env::LockMode::update;  // P23
    if (!is_known) return usage("a lock is of an unknown mode");
  }
  if (!std::ranges::is_sorted(proofs, {}, &proto::LockProof::key)) return usage("the locks of a commit are not sorted by key");
  return {};
}

Result<void> check(const proto::Attempt& attempt, Timestamp read_ts) {
  if (!attempt.id) return usage("a transaction has no id");
  // Else it would commit below what it read.
  if (attempt.c0 < read_ts) return usage("a commit's C0 is below its read timestamp");
  return {};
}

Result<void> check(const proto::CommitRequest& request, size_t commit_bytes_max) {
  if (auto ok = check(request.proofs); !ok) return ok;
  const bool blind = request.read_ts == proto::never_read && request.read_spans.empty();
  if (auto ok = check(request.attempt, blind ? Timestamp{} : request.read_ts); !ok) return ok;
  if (auto ok = check(request.writes, commit_bytes_max); !ok) return ok;
  return check(request.read_spans);
}

Result<void> check(const proto::PrepareRequest& request, size_t commit_bytes_max) {
  if (auto ok = check(request.attempt, request.read_ts); !ok) return ok;
  if (auto ok = check(request.writes, commit_bytes_max); !ok) return ok;
  if (auto ok = check(request.keys); !ok) return ok;
  if (auto ok = check(request.read_spans); !ok) return ok;
  if (auto ok = check(request.proofs); !ok) return ok;
  if (request.record > proto::RecordKind::staging) return usage("a record is of an unknown kind");
  if (request.record == proto::RecordKind::staging && request.keys.empty()) return usage("a staging record lists no keys");
  return mvcc::check_key(request.anchor);
}

Result<void> check(const proto::ValidateRequest& request, size_t) {
  if (request.read_spans.empty()) return usage("there is nothing to validate");
  if (request.at < request.read_ts) return usage("a validation is for a time before the read");
  if (auto ok = check(request.proofs); !ok) return ok;
  return check(request.read_spans);
}

Result<void> check(const proto::SettleRequest& request, size_t) { return mvcc::check_key(request.anchor); }

Result<void> check(const proto::DecideRequest& request, size_t) {
  if (request.commit_ts < request.attempt.c0) return usage("a commit timestamp is below C0");
  if (auto ok = check(request.keys); !ok) return ok;
  if (auto ok = check(request.spans); !ok) return ok;
  return mvcc::check_key(request.anchor);
}

Result<void> check(const proto::RecoverRequest& request, size_t) { return mvcc::check_key(request.anchor); }

Result<void> check(const proto::QueryLocksRequest& request, size_t) {
  if (request.keys.empty()) return usage("no keys are asked about");
  return check(request.keys);
}

Result<void> check(const proto::ResolveRequest& request, size_t) {
  if (request.keys.empty()) return usage("no keys are to be resolved");
  if (auto ok = request.staging_at ? mvcc::check_key(*request.staging_at) : Result<void>{}; !ok) return ok;
  if (request.commit_ts && *request.commit_ts < request.attempt.c0) return usage("a commit timestamp is below C0");
  return check(request.keys);
}

Result<void> check(const proto::FindLocksRequest& request, size_t) {
  if (env::is_empty(request.span)) return usage("no keys are asked about");
  return check_span(request.span);
}

Result<void> check(const proto::ForgetRequest& request, size_t) {
  if (auto ok = check(request.more); !ok) return ok;
  return mvcc::check_key(request.anchor);
}

Result<void> check(const proto::LeaveRequest& request, size_t) { return mvcc::check_key(request.key); }
Result<void> check(const proto::KeepRequest& request, size_t) { return mvcc::check_key(request.key); }

Result<void> check(const proto::ListLocksRequest& request, size_t) {
  if (env::is_empty(request.span) || request.locks_max == 0) return usage("no locks are asked about");
  return check_span(request.span);
}

Result<void> check(const proto::SplitRequest& request, size_t) {
  if (!request.right) return usage("a split names no new range");
  if (request.key.size() <= env::long_bound_bytes_max) return {};
  return fail(Code::too_long, fmt::format("a range cannot begin at a key of {} bytes", request.key.size()),
              fmt::format("choose one of up to {} bytes: the first bytes of a key are one, too", env::long_bound_bytes_max), request.key);
}

Result<void> check(const proto::ChangeReplicasRequest& request, size_t) {
  if (request.add.empty() && request.promote.empty() && request.remove.empty()) return usage("no replica is to change");
  const bool placed = std::ranges::all_of(request.add, [](const auto& replica) { return replica.store && replica.node; });
  return placed ? Result<void>{} : usage("a new replica has no place");
}

Result<void> check(const proto::LeadRequest&, size_t) { return {}; }
Result<void> check(const proto::MergeRequest& request, size_t) { return mvcc::check_key(request.key); }

/// E2: whoever writes after a replica was lost waits for as long.
Result<void> check(const proto::AheadRequest& request, size_t) {
  constexpr uint32_t ahead_ms_max = 10'000;
  return request.ahead_ms <= ahead_ms_max ? Result<void>{} : usage("a range promises up to 10000 ms ahead");
}

}  // namespace

Result<void> check_request(const proto::RangeRequestBody& body, size_t commit_bytes_max) {
  return std::visit([&](const auto& request) { return check(request, commit_bytes_max); }, body);
}

uint32_t level_wanted(const env::KeySpan& span) {
  return std::max(span.start.size(), span.end.size()) > env::bound_bytes_max ? level_of_long_bounds : 0;
}

uint32_t level_wanted(const proto::RangeRequestBody& body) {
  const auto is_long = [](const Bytes& key) { return key.size() > env::bound_bytes_max; };
  const auto any_long = [&](const std::vector<env::Write>& writes) { return std::ranges::any_of(writes, is_long, &env::Write::key); };
  if (const auto* read = std::get_if<proto::ReadRequest>(&body)) return read->scan && read->scan->member == codec::probed_member ? level_of_groups : 0;
  if (const auto* split = std::get_if<proto::SplitRequest>(&body)) return is_long(split->key) ? level_of_long_bounds : 0;
  if (const auto* commit = std::get_if<proto::CommitRequest>(&body)) return any_long(commit->writes) ? level_of_long_keys : 0;
  const auto* prepare = std::get_if<proto::PrepareRequest>(&body);
  return prepare != nullptr && any_long(prepare->writes) ? level_of_long_keys : 0;
}

Timestamp highest_timestamp(const proto::RangeRequestBody& body) {
  return std::visit(
      Overloaded{[](const proto::ReadRequest& r) { return std::max(r.read_ts, r.update_id); },
                 [](const proto::ValidateRequest& r) { return std::max({r.attempt.id, r.attempt.c0, r.at}); },
                 [](const proto::DecideRequest& r) { return std::max({r.attempt.id, r.attempt.c0, r.commit_ts}); },
                 [](const proto::ResolveRequest& r) {
                   return std::max({r.attempt.id, r.attempt.c0, r.commit_ts.value_or(Timestamp{})});
                 },
                 [](const proto::SplitRequest&) { return Timestamp{}; },
                 [](const proto::LeaveRequest&) { return Timestamp{}; },
                 [](const proto::KeepRequest&) { return Timestamp{}; },
                 [](const proto::ListLocksRequest&) { return Timestamp{}; },
                 [](const proto::ChangeReplicasRequest&) { return Timestamp{}; },
                 [](const proto::LeadRequest&) { return Timestamp{}; },
                 [](const proto::MergeRequest&) { return Timestamp{}; },
                 [](const proto::AheadRequest&) { return Timestamp{}; },
                 [](const auto& r) { return std::max(r.attempt.id, r.attempt.c0); }},
      body);
}

BytesView first_key(const proto::RangeRequestBody& body) {
  return std::visit(Overloaded{[](const proto::ReadRequest& r) -> BytesView {
                                 if (!r.keys.empty()) return r.keys.front();
                                 if (!r.spans.empty()) return r.spans.front().start;
                                 return r.scan ? BytesView{r.scan->start} : BytesView{};
                               },
                               [](const proto::CommitRequest& r) -> BytesView { return r.writes.front().key; },
                               [](const proto::PrepareRequest& r) -> BytesView { return r.writes.front().key; },
                               [](const proto::ValidateRequest& r) -> BytesView { return r.read_spans.front().start; },
                               [](const proto::QueryLocksRequest& r) -> BytesView { return r.keys.front(); },
                               [](const proto::ResolveRequest& r) -> BytesView { return r.keys.front(); },
                               [](const proto::FindLocksRequest& r) -> BytesView { return r.span.start; },
                               [](const proto::SplitRequest& r) -> BytesView { return r.key; },
                               [](const proto::LeaveRequest& r) -> BytesView { return r.key; },
                               [](const proto::KeepRequest& r) -> BytesView { return r.key; },
                               [](const proto::ListLocksRequest& r) -> BytesView { return r.span.start; },
                               [](const proto::ChangeReplicasRequest& r) -> BytesView { return r.start; },
                               [](const proto::LeadRequest& r) -> BytesView { return r.start; },
                               [](const proto::MergeRequest& r) -> BytesView { return r.key; },
                               [](const proto::AheadRequest& r) -> BytesView { return r.start; },
                               [](const auto& r) -> BytesView { return r.anchor; }},
                    body);
}

}  // namespace ddb::replica
