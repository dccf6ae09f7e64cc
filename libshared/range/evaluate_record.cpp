#include "range/evaluate_record.hpp"

#include <algorithm>

#include "base/rule.hpp"
#include "env/span.hpp"
#include "mvcc/key.hpp"
#include "mvcc/lock_mark.hpp"
#include "mvcc/reader.hpp"

namespace ddb::range {

namespace {

using State = TransactionRecord::State;
using proto::RecoverReply;

constexpr size_t locks_looked_at_max = 8'192;  // for one answer
constexpr uint32_t level_of_inline_records = 8;  // proto::program_level

/// V2: from here on no record of this attempt, or of an older one, is created. A span: exact, where a key shares a floor.
void close_record(const CommitContext& context, const Bytes& anchor, const proto::Attempt& attempt) {
  if (context.state.misses() > 0) return;  // the record may be on the disk
  if (DDB_KEEPS("V2.floor")) context.record_floor.raise(env::point_span(transaction_key(anchor, attempt.id)), attempt.c0);
}

Verdict abort(const CommitContext& context, const Bytes& anchor, const proto::Attempt& attempt) {
  close_record(context, anchor, attempt);
  return CommandBody{DecideCommand{attempt, anchor, std::nullopt, {}}};
}

bool is_held(const std::optional<mvcc::Lock>& lock, const proto::Attempt& attempt) {
  return lock && lock->attempt == mvcc::Writer{attempt.id, attempt.c0};
}

/// P19.
Result<bool> has_receipt(const CommitContext& context, const Bytes& key, const proto::Attempt& attempt) {
  if (context.record.records == 0) return false;
  const auto record = read_record(context.state, transaction_key(key, attempt.id));
  if (!record) return std::unexpected(record.error());
  return *record && (*record)->state == State::receipt && (*record)->c0 == attempt.c0;
}

/// P19: whoever resolves without `staging_at` knows that the record is decided.
Verdict forget_receipts(const CommitContext& context, const proto::ResolveRequest& request) {
  ForgetCommand command;
  for (const Bytes& key : request.keys)
    if (!request.staging_at && has_receipt(context, key, request.attempt).value_or(false)) command.records.push_back({request.attempt, key});
  if (command.records.empty() || !DDB_KEEPS("P19.sweep")) return proto::Done{};
  return CommandBody{std::move(command)};
}

/// Null: the attempt has no pending versions in the range.
const mvcc::Tentative* pending_of(const CommitContext& context, const proto::Attempt& attempt) {
  const mvcc::Tentative* entry = context.record.tentatives.of({attempt.id, attempt.c0});
  return entry != nullptr && entry->state == mvcc::Tentative::State::pending ? entry : nullptr;
}

}  // namespace

Error unknown_outcome() {
  return {Code::unknown_outcome, "the transaction may or may not have been committed: its record is no longer kept",
          "read what it wrote", {}};
}

Result<std::optional<TransactionRecord>> record_of(const CommitContext& context, BytesView anchor,
                                                   const proto::Attempt& attempt) {
  if (context.record.records > 0) {
    auto record = read_record(context.state, transaction_key(anchor, attempt.id));
    if (!record || (*record && (*record)->c0 == attempt.c0)) return record;
  }
  if (context.state.misses() > 0) return std::nullopt;  // the record in the table may still list locks
  mvcc::Reader reader = context.reader(attempt.c0);
  const auto version = reader.record(anchor, {attempt.id, attempt.c0});
  if (!version) return std::unexpected(version.error());
  if (!*version || !DDB_KEEPS("P8.record")) return std::nullopt;
  return TransactionRecord{.state = State::committed, .c0 = attempt.c0, .commit_ts = (*version)->ts, .keys = {}, .resolved = true};
}

Verdict evaluate_settle(const CommitContext& context, const proto::SettleRequest& request) {
  const auto record = record_of(context, request.anchor, request.attempt);
  if (!record) return record.error();
  if (*record && (*record)->state == State::committed) return proto::SettleReply{(*record)->commit_ts};
  if (*record) return abort(context, request.anchor, request.attempt);
  if (DDB_KEEPS("P9") && request.attempt.c0 <= context.record.threshold_at(request.anchor)) return unknown_outcome();
  close_record(context, request.anchor, request.attempt);
  return proto::SettleReply{};
}

Verdict evaluate_decide(const CommitContext& context, const proto::DecideRequest& request, uint32_t level) {
  const auto record = record_of(context, request.anchor, request.attempt);
  if (!record) return record.error();
  if (*record && (*record)->state == State::committed) return proto::SettleReply{(*record)->commit_ts};
  const bool inlines = level >= level_of_inline_records;
  if (*record) return CommandBody{DecideCommand{request.attempt, request.anchor, request.commit_ts, request.keys, request.spans, inlines}};
  if (DDB_KEEPS("P9") && request.attempt.c0 <= context.record.threshold_at(request.anchor)) return unknown_outcome();
  close_record(context, request.anchor, request.attempt);
  return proto::SettleReply{};
}

Verdict evaluate_recover(const CommitContext& context, const proto::RecoverRequest& request, bool abandoned, Timestamp min_commit_ts) {
  const auto record = record_of(context, request.anchor, request.attempt);
  if (!record) return record.error();
  if (!*record) {
    // V2. At or below the threshold too: a record goes only after the last lock, and who asks holds one (P9).
    close_record(context, request.anchor, request.attempt);
    return RecoverReply{};
  }
  if ((*record)->state == State::committed) return RecoverReply{RecoverReply::State::committed, (*record)->commit_ts, (*record)->keys, (*record)->spans};
  if ((*record)->state == State::staging) return RecoverReply{RecoverReply::State::staging, {}, (*record)->keys};
  if (!abandoned) return RecoverReply{RecoverReply::State::pending, {}, {}, {}, min_commit_ts};
  return abort(context, request.anchor, request.attempt);
}

proto::RangeReply evaluate_query(const CommitContext& context, const proto::QueryLocksRequest& request) {
  auto locks = context.locks();
  bool all = true;
  for (const Bytes& key : request.keys) {
    if (DDB_KEEPS("V3")) context.floor.raise(key, request.attempt.c0);  // R3: no lock of this attempt at C0 or below comes after this
    const auto lock = locks.at(key);
    if (!lock) return lock.error();
    if (!all || (is_held(*lock, request.attempt) && (*lock)->min_commit_ts <= request.attempt.c0)) continue;
    const auto was_held = has_receipt(context, key, request.attempt);
    if (!was_held) return was_held.error();
    all = *was_held;
  }
  return proto::QueryLocksReply{all};
}

/// Of a committed attempt no lock comes any more, so this is a question about what is applied. Of an aborted one, late ones are found later.
proto::RangeReply evaluate_find_locks(const CommitContext& context, const proto::FindLocksRequest& request) {
  proto::FindLocksReply reply;
  const env::KeySpan stored = mvcc::stored_span(request.span);
  // T6: any key stands for all of them, but only until the range splits.
  if (const auto* pending = pending_of(context, request.attempt); pending != nullptr && env::overlap(pending->span, stored))
    return proto::FindLocksReply{{request.span.start}, DDB_KEEPS("T6.again") ? std::optional{request.span.start} : std::nullopt};
  if (context.record.locks == 0) return reply;
  const auto cursor = context.state.cursor(env::Table::lock, stored.end);
  const mvcc::LockMark mark{{request.attempt.id, request.attempt.c0}};
  size_t left = locks_looked_at_max;
  for (bool on = cursor->seek(stored.start); on; on = cursor->next()) {
    const bool tired = left-- == 0;
    if (!tired && !mark.is_on(cursor->value())) continue;
    auto key = mvcc::decode_key(cursor->key());
    if (!key) return std::move(key.error());
    if (tired) {
      reply.next = *std::move(key);
      return reply;
    }
    reply.keys.push_back(*std::move(key));
  }
  return reply;
}

Verdict evaluate_resolve(const CommitContext& context, const proto::ResolveRequest& request) {
  auto held = DDB_KEEPS("V1") ? context.locks().held_by({request.attempt.id, request.attempt.c0}, request.keys) : request.keys;
  if (!held) return held.error();
  if (held->empty() && pending_of(context, request.attempt) == nullptr) return forget_receipts(context, request);
  return CommandBody{ResolveCommand{request.attempt, request.commit_ts, *std::move(held), request.staging_at}};
}

}  // namespace ddb::range
