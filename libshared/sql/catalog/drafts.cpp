#include "sql/catalog/drafts.hpp"

#include <algorithm>
#include <chrono>
#include <cstdlib>
#include <utility>

#include "codec/archive.hpp"
#include "codec/key.hpp"
#include "sql/catalog/definition_locks.hpp"
#include "sql/catalog/frozen_tables.hpp"
#include "sql/catalog/named_txn.hpp"
#include "sql/catalog/schema_level.hpp"
#include "sql/catalog/stored_access.hpp"
#include "sql/row/attempts.hpp"
#include "sql/schema_text/record_text.hpp"

namespace ddb::sql {

namespace {

constexpr std::string_view draft_prefix = "draft/";
constexpr int ticket_attempts_max = 20;  // against other gateways' changes
constexpr std::string_view rowid_prefix = "rowid/";
constexpr Duration patience = std::chrono::seconds{2};  // with who is committing, before the marker is asked
constexpr Duration commit_poll_interval = std::chrono::milliseconds{5};

/// Keys sort as the ids do.
Bytes draft_key(uint64_t first) {
  const std::string digits = std::to_string(first);
  return Bytes{draft_prefix} + std::string(20 - digits.size(), '0') + digits;
}

env::MetaOp put(Bytes key, const DraftRecord& record) {
  return {.key = std::move(key), .value = codec::encode(record), .end = {}, .lease = {}};
}

env::KeySpan span_of(const IdBlock& ids) {
  env::KeySpan span;
  codec::append_key_prefix(span.start, ids.first, 0);
  codec::append_key_prefix(span.end, ids.end, 0);
  return span;
}

/// Ids are decimal in these keys, so only those of one length sort as numbers.
env::MetaSpan counters_around(const std::vector<IdBlock>& ids) {
  const Bytes first = Bytes{rowid_prefix} + std::to_string(ids.front().first),
              end = Bytes{rowid_prefix} + std::to_string(ids.back().end);
  return first.size() == end.size() ? env::MetaSpan{first, end} : env::MetaSpan::of_prefix(rowid_prefix);
}

}  // namespace

std::unexpected<Error> out_of_touch() {
  return fail(Code::conflict, "the gateway was out of touch for too long: another one has given its transaction up",
              "restart the transaction");
}

Result<Schema> committed_schema(const Schema& announced, const DraftRecord& record) {
  Schema after = changed(announced, record.changes);
  if (!record.access.empty()) after.access = std::make_shared<const Access>(record.access.front());
  const auto access = changed_access({after.access, true}, record.access_keys);
  if (!access) return std::unexpected(access.error());
  after.access = access->access;
  ++after.version;
  return after;
}

bool DraftTicket::owns(uint64_t id) const {
  return std::ranges::any_of(record.ids, [&](const IdBlock& ids) { return ids.contains(id); });
}

Bytes DraftTicket::key() const { return record.ids.empty() ? Bytes{} : draft_key(record.ids.front().first); }
std::string DraftTicket::name_of(BytesView key) { return "$" + std::string{key}; }

env::MetaOp Drafts::erase(const DraftTicket& ticket) const {
  return {.key = ticket.key(), .value = std::nullopt, .end = {}, .lease = {}};
}

/// The newest schema. Who is committing changes it next, unless he takes his time: others would only be in his way.
Result<StoredSchema> Drafts::newest_in_turn() {
  for (Duration waited{};; waited += commit_poll_interval) {
    auto now = gateway_.newest();
    if (!now || now->committing.empty() || waited >= patience) return now;
    sleep_(commit_poll_interval);
  }
}

Result<IdBlock> Drafts::reserve(DraftTicket& ticket, uint64_t count) {
  const auto turn = queue_for_schema(kv_);
  return with_attempts(ticket_attempts_max, [&](int) -> Attempted<IdBlock> {
    if (auto held = gateway_.ensure_lease(); !held) return std::unexpected(held.error());
    const auto before = newest_in_turn();
    if (!before) return std::unexpected(before.error());
    const IdBlock ids{before->schema.next_id, before->schema.next_id + count};
    StoredSchema after = *before;
    after.schema.next_id = ids.end;
    DraftTicket next = ticket;
    next.record.gateway = gateway_.lease();
    next.record.ids.push_back(ids);
    // The record's own revision: zero, before there is one.
    const auto saved =
        gateway_.save_head(*before, std::move(after), {{{next.key(), ticket.seen}}, {put(next.key(), next.record)}});
    // Should it have taken place without an answer, its ids are a gap, and its record goes with the gateway.
    if (!saved && saved.error().code != Code::unknown_outcome) return std::unexpected(saved.error());
    if (!saved || !*saved) {
      const auto there = ticket.seen ? not_swept(next) : Result<bool>{false};
      if (!there) return std::unexpected(there.error());
      return schema_keeps_changing();
    }
    next.seen = *saved;
    ticket = std::move(next);
    return ids;
  });
}

Result<void> Drafts::discard(const DraftTicket& ticket, uint64_t next_id, bool wrote) {
  if (ticket.record.ids.empty()) return {};
  const auto before = gateway_.newest();
  if (!before) return std::unexpected(before.error());
  if (before->committing == ticket.key()) return settle(*before);  // for whom the schema waits has to say so
  std::vector<env::MetaOp> ops{erase(ticket)};
  const env::MetaSpan counters = counters_around(ticket.record.ids);
  const auto sequences = meta_.range(counters.key, counters.end);
  if (!sequences) return std::unexpected(sequences.error());
  for (const auto& entry : sequences->entries) {
    const std::string id = entry.key.substr(rowid_prefix.size());
    if (ticket.owns(std::strtoull(id.c_str(), nullptr, 10)))
      ops.push_back({.key = entry.key, .value = std::nullopt, .end = {}, .lease = {}});
  }
  if (wrote) {
    for (const IdBlock& ids : ticket.record.ids) ops.push_back(SchemaStore::drop_span(span_of(ids), before->schema.version));
  }
  // Ids that nobody has used are given back, if nobody has taken later ones: one that fails is a gap.
  const IdBlock& last = ticket.record.ids.back();
  if (!wrote && before->committing.empty() && before->schema.next_id == last.end && last.contains(next_id)) {
    StoredSchema after = *before;
    after.schema.next_id = next_id;
    const auto given_back = gateway_.save_head(*before, std::move(after), {{{ticket.key(), ticket.seen}}, ops});
    if (!given_back) return std::unexpected(given_back.error());
    if (*given_back) return {};
  }
  const auto done = meta_.txn({{ticket.key(), ticket.seen}}, std::move(ops));  // else another gateway has done it
  return done ? Result<void>{} : std::unexpected(done.error());
}

Result<void> Drafts::sweep() {
  const auto drafts = meta_.range(draft_prefix, prefix_end(draft_prefix));
  if (!drafts) return std::unexpected(drafts.error());
  if (drafts->entries.empty()) return {};
  const auto gateways = meta_.range("gateway/", prefix_end("gateway/"));
  if (!gateways) return std::unexpected(gateways.error());
  for (const auto& entry : drafts->entries) {
    auto record = codec::decode<DraftRecord>(entry.value);
    if (!record) return fail(Code::bad_data, "metadata key " + entry.key + " does not hold what it should");
    const bool lives = std::ranges::find(gateways->entries, record->gateway, &env::MetaEntry::lease) != gateways->entries.end();
    const DraftTicket ticket{*std::move(record), entry.mod_revision};
    const auto now = gateway_.newest();
    if (!now) return std::unexpected(now.error());
    if (lives) continue;
    if (now->committing == ticket.key()) {  // its rows may be there for all to see
      if (auto done = settle(*now); !done) return done;
      continue;
    }
    const auto kept = meta_.range(Bytes{kept_draft_prefix} + entry.key, {});
    if (!kept) return std::unexpected(kept.error());
    if (!kept->entries.empty()) continue;
    if (auto done = discard(ticket, 0, true); !done) return done;
  }
  return {};
}

Result<StoredSchema> Drafts::settled() {
  for (Duration waited{};; waited += commit_poll_interval) {
    auto now = gateway_.settled();
    if (!now || now->committing.empty()) return now;
    if (waited < patience) {
      sleep_(commit_poll_interval);
    } else if (auto done = settle(*now); !done) {
      return std::unexpected(done.error());
    }
  }
}

/// SC4: whoever was committing may be gone. The marker tells, or says from now on that the rows are not there.
Result<void> Drafts::settle(const StoredSchema& now) {
  const auto found = meta_.range(now.committing, {});
  if (!found) return std::unexpected(found.error());
  if (found->entries.empty()) {  // it has come to its end, unless it was discarded by a program that did not say so
    StoredSchema after = now;
    after.committing.clear();
    const auto saved = gateway_.save_head(now, std::move(after), {{{now.committing, Revision{}}}, {}});
    return saved ? Result<void>{} : std::unexpected(saved.error());
  }
  const auto& entry = found->entries.front();
  auto record = codec::decode<DraftRecord>(entry.value);
  if (!record) return fail(Code::bad_data, "metadata key " + entry.key + " does not hold what it should");
  const DraftTicket ticket{*std::move(record), entry.mod_revision};
  const auto known = settle_outcome(kv_, ticket.name());
  if (!known) return std::unexpected(known.error());
  return finish(ticket, known->outcome == TxnOutcome::committed);
}

/// False: the record is there, and another change came first.
Result<bool> Drafts::not_swept(const DraftTicket& ticket) {
  const auto still = meta_.range(ticket.key(), {});
  if (!still) return std::unexpected(still.error());
  return still->entries.empty() ? Result<bool>{out_of_touch()} : false;
}

Result<bool> Drafts::publish(const DraftTicket& ticket, const StoredSchema& before, const Schema& after,
                             const std::vector<env::KeySpan>& dropped) {
  AlsoInMeta also{{{ticket.key(), ticket.seen}}, {erase(ticket)}};
  if (auto added = add_defaults_writes(meta_, ticket.record.defaults, also); !added) return std::unexpected(added.error());
  const auto saved = gateway_.save(before, after, dropped, std::move(also));
  if (!saved || *saved) return saved;
  return not_swept(ticket);
}

Result<bool> Drafts::prepare(DraftTicket& ticket, const StoredSchema& seen, const Schema& after,
                             const std::vector<env::KeySpan>& dropped) {
  const auto open = gateway_.make_way(seen, after);
  if (!open) return std::unexpected(open.error());
  if (!*open) return not_swept(ticket);
  const StoredSchema& before = **open;
  DraftTicket next = ticket;
  next.record.changes = difference(before.schema, after);
  omit_records_if_large(next.record.changes.objects);
  next.record.dropped = dropped;
  if (before.has_split_access) next.record.access_keys = access_changes({before.schema.access, true}, {after.access, true});
  else if (after.access && after.access != before.schema.access) next.record.access = {*after.access};
  StoredSchema committing = before;
  ++committing.schema.version;  // SC12
  // Ids that it has not used are a gap: the record stands under the first of them, in the way of whoever would take them next.
  committing.schema.next_id = std::max(after.next_id, before.schema.next_id);
  committing.committing = ticket.key();
  const auto saved =
      gateway_.save_head(before, std::move(committing), {{{ticket.key(), ticket.seen}}, {put(ticket.key(), next.record)}},
                         frozen_tables(before.schema, after));
  if (!saved && saved.error().code == Code::unknown_outcome) return prepared_after_all(ticket, std::move(next));
  if (!saved) return std::unexpected(saved.error());
  if (!*saved) return not_swept(ticket);
  next.seen = *saved;
  ticket = std::move(next);
  return true;
}

/// After an unknown outcome: who is committing is written where everybody looks.
Result<bool> Drafts::prepared_after_all(DraftTicket& ticket, DraftTicket next) {
  const auto now = gateway_.newest();
  if (!now) return std::unexpected(now.error());
  if (now->committing != ticket.key()) return not_swept(ticket);
  const auto record = meta_.range(ticket.key(), {});
  if (!record) return std::unexpected(record.error());
  if (record->entries.empty()) return out_of_touch();
  next.seen = record->entries.front().mod_revision;
  ticket = std::move(next);
  return true;
}

Result<void> Drafts::finish(const DraftTicket& ticket, bool committed) {
  // What is decided is carried out, however often others come first.
  for (bool is_over = false; !is_over;) {
    const auto now = gateway_.newest();
    if (!now) return std::unexpected(now.error());
    if (now->committing != ticket.key()) {  // another gateway was faster
      const bool may_lack = committed && !ticket.record.defaults.empty() && !gateway_.all_know(level_of_drafted_settings);
      if (auto stored = may_lack ? edit_defaults(meta_, ticket.record.defaults) : Result<void>{}; !stored) return stored;
      break;
    }
    if (auto all = committed ? gateway_.wait_for(now->schema.version) : Result<void>{}; !all) return all;  // SC1
    const auto saved = committed ? define(ticket, *now) : let_go(ticket, *now);
    if (!saved && saved.error().code != Code::unknown_outcome) return std::unexpected(saved.error());
    is_over = saved.value_or(false);
  }
  (void)forget_outcome(kv_, ticket.name());  // of no use to anybody from now on
  return {};
}

std::shared_ptr<const InDoubtSchema> Drafts::doubt() {
  const Bytes draft = gateway_.committing();
  if (draft.empty()) return nullptr;
  {
    const std::lock_guard lock{mutex_};
    if (doubt_ && doubt_->draft() == draft) return doubt_;
  }
  const auto found = meta_.range(draft, {});
  if (!found || found->entries.empty())
    return std::make_shared<const InDoubtSchema>(draft);  // not kept: the next look may find it
  const auto record = codec::decode<DraftRecord>(found->entries.front().value);
  if (!record) return std::make_shared<const InDoubtSchema>(draft);
  auto doubt = std::make_shared<const InDoubtSchema>(draft, record->changes, *gateway_.schema());
  const std::lock_guard lock{mutex_};
  return doubt_ = std::move(doubt);
}

Result<bool> Drafts::came(const InDoubtSchema& doubt, Timestamp at) {
  const auto lookup = find_outcome(kv_, DraftTicket::name_of(doubt.draft()), at);
  if (!lookup) return std::unexpected(lookup.error());
  const auto now = gateway_.newest();
  if (!now) return std::unexpected(now.error());
  if (now->committing != doubt.draft()) return true;  // the marker may have been removed before the lookup
  if (!lookup->known || lookup->known->outcome != TxnOutcome::committed) return false;
  const auto settled = settle(*now);
  return settled ? Result<bool>{true} : std::unexpected(settled.error());
}

Result<void> Drafts::await_outcome() {
  const Bytes draft = gateway_.committing();
  for (Duration waited{}; !draft.empty(); waited += commit_poll_interval) {
    const auto now = gateway_.newest();
    if (!now) return std::unexpected(now.error());
    if (now->committing != draft) break;
    if (waited >= patience) return settle(*now);
    sleep_(commit_poll_interval);
  }
  return {};
}

/// False: another change came first.
Result<bool> Drafts::define(const DraftTicket& ticket, const StoredSchema& now) {
  const auto after = committed_schema(now.schema, ticket.record);
  if (!after) return std::unexpected(after.error());
  AlsoInMeta also{{}, {erase(ticket)}};
  if (auto added = add_defaults_writes(meta_, ticket.record.defaults, also); !added) return std::unexpected(added.error());
  return gateway_.save(now, *after, ticket.record.dropped, std::move(also));
}

/// The same.
Result<bool> Drafts::let_go(const DraftTicket& ticket, const StoredSchema& now) {
  StoredSchema after = now;
  after.committing.clear();
  std::vector<env::MetaOp> ops{erase(ticket)};
  for (const IdBlock& ids : ticket.record.ids) ops.push_back(SchemaStore::drop_span(span_of(ids), now.schema.version));
  const auto saved = gateway_.save_head(now, std::move(after), {{}, std::move(ops)});
  return saved ? Result<bool>{static_cast<bool>(*saved)} : std::unexpected(saved.error());
}

}  // namespace ddb::sql
