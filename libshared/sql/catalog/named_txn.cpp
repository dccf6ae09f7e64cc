#include "sql/catalog/named_txn.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

#include "base/field_list.hpp"
#include "codec/archive.hpp"
#include "codec/key.hpp"
#include "sql/row/attempts.hpp"

namespace ddb::sql {

namespace {

constexpr int marker_attempts_max = 10;  // of a marker's change that meets conflicts

struct Marker {
  uint8_t outcome = 0;
  Timestamp since;
  bool is_echo = false;

  static constexpr auto fields() { return FieldList<&Marker::outcome, &Marker::since, &Marker::is_echo>{}; }
};

Bytes marker_key(std::string_view name) {
  Bytes key;
  codec::append_key_prefix(key, codec::system_table, codec::transaction_names);
  codec::append_key_part(key, name);
  return key;
}

env::Write insert_marker(std::string_view name, const KnownOutcome& known) {
  return {env::WriteKind::insert, marker_key(name), codec::encode(Marker{static_cast<uint8_t>(known.outcome), known.since})};
}

Result<KnownOutcome> decode_marker(BytesView value) {
  const auto marker = codec::decode<Marker>(value);
  if (!marker) return std::unexpected(marker.error());
  const TxnOutcome outcome{marker->outcome};
  if (outcome != TxnOutcome::committed && outcome != TxnOutcome::aborted) return fail(Code::bad_data, "a transaction's marker is damaged");
  return KnownOutcome{outcome, marker->since};
}

Result<NameLookup> look(env::KvTxn& txn, std::string_view name) {
  const Bytes key = marker_key(name);
  const auto values = txn.get({&key, 1});
  if (!values) return std::unexpected(values.error());
  NameLookup lookup{.known = {}, .read_ts = txn.read_ts()};
  if (values->front()) {
    const auto known = decode_marker(*values->front());
    if (!known) return std::unexpected(known.error());
    lookup.known = *known;
  }
  return lookup;
}

/// The markers of a name in all databases; the shared one comes first.
Result<std::vector<env::KeyValue>> all_markers(env::KvTxn& txn, std::string_view name) {
  std::vector<env::KeyValue> all;
  for (std::optional rest{env::KeySpan{marker_key(name), outcome_key(TxnName{std::string{name}, INT64_MAX})}}; rest;) {
    auto page = txn.scan({.span = *std::move(rest)});
    if (!page) return std::unexpected(page.error());
    std::ranges::move(page->rows, std::back_inserter(all));
    rest = std::move(page->rest);
  }
  return all;
}

struct NameState {
  std::optional<KnownOutcome> known{};
  std::optional<TxnOutcome> echo{};
};

Result<NameState> state_everywhere(env::KvTxn& txn, std::string_view name) {
  const auto all = all_markers(txn, name);
  if (!all) return std::unexpected(all.error());
  NameState state;
  for (const env::KeyValue& marker : *all) {
    if (is_echo(marker.value)) continue;
    const auto known = decode_marker(marker.value);
    if (!known) return std::unexpected(known.error());
    if (known->outcome == TxnOutcome::committed || marker.key == marker_key(name)) state.known = *known;
  }
  return state;
}

Result<NameState> state_of_name(env::KvTxn& txn, const TxnName& name) {
  if (!name.database) return state_everywhere(txn, name.name);
  const auto values = txn.get(std::vector{marker_key(name.name), outcome_key(name)});
  if (!values) return std::unexpected(values.error());
  NameState state;
  for (const std::optional<Bytes>& value : *values) {
    if (!value) continue;
    const auto known = decode_marker(*value);
    if (!known) return std::unexpected(known.error());
    if (is_echo(*value)) state.echo = known->outcome;
    else state.known = *known;
  }
  return state;
}

/// Adds the writes that decide an open name. They belong to the transaction that has read `state`, and validates that.
void add_markers(const TxnName& name, const NameState& state, const KnownOutcome& known, std::vector<env::Write>& writes) {
  Marker marker{static_cast<uint8_t>(known.outcome), known.since};
  writes.push_back({env::WriteKind::put, outcome_key(name), codec::encode(marker)});
  if (!name.database || state.echo == TxnOutcome::committed || state.echo == known.outcome) return;
  marker.is_echo = true;
  writes.push_back({env::WriteKind::put, marker_key(name.name), codec::encode(marker)});
}

/// Calls `body` with a new transaction, and again after a conflict.
template <class Body>
std::invoke_result_t<Body, env::KvTxn&> with_marker_txn(env::Kv& kv, const Body& body) {
  using Returned = typename std::invoke_result_t<Body, env::KvTxn&>::value_type;
  return with_attempts(marker_attempts_max, [&](int) -> Attempted<Returned> {
    const auto txn = kv.begin({});
    if (!txn) return std::unexpected(txn.error());
    auto done = body(**txn);
    if (done || done.error().code != Code::conflict) return done;
    return TryAgain{done.error()};
  });
}

}  // namespace

std::string_view name_of(TxnOutcome outcome) { return outcome == TxnOutcome::committed ? "committed" : "aborted"; }

Result<void> check_txn_name(std::string_view name) {
  if (!name.empty() && name.size() <= txn_name_bytes_max) return {};
  return fail(Code::usage, "a transaction's name has 1 to " + std::to_string(txn_name_bytes_max) + " bytes");
}

Result<NameLookup> find_outcome(env::Kv& kv, std::string_view name, Timestamp at) {
  const auto txn = kv.begin({.read_ts = at, .isolation = env::Isolation::snapshot});
  if (!txn) return std::unexpected(txn.error());
  return look(**txn, name);
}

Result<NameLookup> watch_outcome(env::KvTxn& txn, std::string_view name) {
  txn.validate_reads(true);  // P12
  return look(txn, name);
}

Result<KnownOutcome> settle_outcome(env::Kv& kv, std::string_view name) {
  return with_attempts(marker_attempts_max, [&](int) -> Attempted<KnownOutcome> {
    const auto txn = kv.begin({});
    if (!txn) return std::unexpected(txn.error());
    const auto lookup = look(**txn, name);
    if (!lookup) return std::unexpected(lookup.error());
    if (lookup->known) return *lookup->known;
    const KnownOutcome aborted{TxnOutcome::aborted, lookup->read_ts};
    const auto closed = (*txn)->commit({insert_marker(name, aborted)});
    if (closed) return aborted;
    const bool overtaken = closed.error().code == Code::conflict || closed.error().code == Code::exists;
    if (!overtaken) return std::unexpected(closed.error());
    return TryAgain{closed.error()};
  });
}

Result<void> forget_outcome(env::Kv& kv, std::string_view name) {
  const auto txn = kv.begin({});
  if (!txn) return std::unexpected(txn.error());
  const auto erased = (*txn)->commit({{env::WriteKind::erase, marker_key(name), {}}});
  return erased ? Result<void>{} : std::unexpected(erased.error());
}

Bytes outcome_key(std::string_view name) { return marker_key(name); }

env::Write committed_marker(std::string_view name, Timestamp since) {
  return insert_marker(name, {TxnOutcome::committed, since});
}

bool has_outcome(const Error& refusal, std::string_view name) {
  return (refusal.code == Code::exists || refusal.code == Code::conflict) && refusal.detail == marker_key(name);
}

Bytes outcome_key(const TxnName& name) {
  Bytes key = marker_key(name.name);
  if (name.database) codec::append_key_part(key, static_cast<int64_t>(*name.database));
  return key;
}

std::optional<TxnName> name_of_marker(BytesView key) {
  uint64_t table = 0, kind = 0;
  if (!codec::take_key_prefix(key, table, kind) || table != codec::system_table || kind != codec::transaction_names)
    return std::nullopt;
  const auto name = codec::take_key_part(key);
  if (!name || !std::holds_alternative<std::string>(*name)) return std::nullopt;
  if (key.empty()) return TxnName{std::get<std::string>(*name)};
  const auto database = codec::take_key_part(key);
  if (!database || !std::holds_alternative<int64_t>(*database)) return std::nullopt;
  return TxnName{std::get<std::string>(*name), static_cast<uint64_t>(std::get<int64_t>(*database))};
}

bool is_echo(BytesView value) { return codec::decode<Marker>(value).value_or(Marker{}).is_echo; }

Result<NameLookup> find_outcome(env::Kv& kv, const TxnName& name) {
  return with_marker_txn(kv, [&](env::KvTxn& txn) -> Result<NameLookup> {
    const auto state = state_of_name(txn, name);
    if (!state) return std::unexpected(state.error());
    return NameLookup{state->known, txn.read_ts()};
  });
}

Result<KnownOutcome> settle_outcome(env::Kv& kv, const TxnName& name) {
  return with_marker_txn(kv, [&](env::KvTxn& txn) -> Result<KnownOutcome> {
    const auto state = state_of_name(txn, name);
    if (!state) return std::unexpected(state.error());
    if (state->known) return *state->known;
    const KnownOutcome aborted{TxnOutcome::aborted, txn.read_ts()};
    std::vector<env::Write> writes;
    add_markers(name, *state, aborted, writes);
    if (const auto closed = txn.commit(std::move(writes)); !closed) return std::unexpected(closed.error());
    return aborted;
  });
}

Result<void> forget_outcome(env::Kv& kv, const TxnName& name) {
  return with_marker_txn(kv, [&](env::KvTxn& txn) -> Result<void> {
    const auto all = all_markers(txn, name.name);
    if (!all) return std::unexpected(all.error());
    const auto is_of_other = [&](const env::KeyValue& marker) {
      return name.database && marker.key != outcome_key(name) && marker.key != marker_key(name.name);
    };
    const bool keeps_echo = std::ranges::any_of(*all, is_of_other);
    std::vector<env::Write> writes;
    for (const env::KeyValue& marker : *all)
      if (!is_of_other(marker) && !(keeps_echo && is_echo(marker.value)))
        writes.push_back({env::WriteKind::erase, marker.key, {}});
    const auto erased = txn.commit(std::move(writes));
    return erased ? Result<void>{} : std::unexpected(erased.error());
  });
}

Result<Timestamp> NamedKv::commit(env::KvTxn& txn, std::vector<env::Write> writes) {
  const auto decided = [&] {
    return fail(Code::refused, "transaction " + name() + " has an outcome already",
                "PRAGMA transaction_id and ddb-route outcome tell it");
  };
  txn.validate_reads(true);  // P12
  const auto state = state_of_name(txn, name_);
  if (!state) return std::unexpected(state.error());
  if (state->known) return decided();
  add_markers(name_, *state, {TxnOutcome::committed, since_}, writes);
  auto committed = txn.commit(std::move(writes));
  committed_ = committed.has_value();
  if (committed) return committed;
  Error& error = committed.error();
  if (error.code == Code::conflict && outcome().value_or(NameLookup{}).known) return decided();
  if (error.code == Code::unknown_outcome) error.hint = "run it again under the same name, or ask ddb-route outcome";
  return committed;
}

class NamedKv::Txn final : public env::KvTxn {
 public:
  Txn(NamedKv& named, std::unique_ptr<env::KvTxn> txn) : named_{named}, txn_{std::move(txn)} {}

  Timestamp read_ts() const override { return txn_->read_ts(); }
  Result<std::vector<std::optional<Bytes>>> get(std::span<const Bytes> keys) override { return txn_->get(keys); }
  Result<std::vector<std::optional<Bytes>>> get_columns(std::span<const Bytes> keys, const Bytes& select) override {
    return txn_->get_columns(keys, select);
  }
  Result<std::optional<Bytes>> get_for_update(const Bytes& key) override { return txn_->get_for_update(key); }
  Result<std::vector<std::optional<Bytes>>> lock(std::span<const Bytes> keys, env::Lock mode) override { return txn_->lock(keys, mode); }
  void lock_timeout(std::optional<Duration> most) override { txn_->lock_timeout(most); }
  Result<env::ScanPage> scan(const env::ScanRequest& request) override { return txn_->scan(request); }
  Result<env::BatchPage> read_batch(const env::BatchRequest& request) override { return txn_->read_batch(request); }
  void note_read(env::KeySpan span) override { txn_->note_read(std::move(span)); }
  Result<bool> get_together(std::span<env::KeyGroup> groups) override { return txn_->get_together(groups); }
  void read_cells(env::Cells cells) override { txn_->read_cells(cells); }
  void prefetch(const std::vector<env::KeyGuess>& guesses) override { txn_->prefetch(guesses); }
  bool has_prefetched() const override { return txn_->has_prefetched(); }
  void discard_prefetched() override { txn_->discard_prefetched(); }
  void validate_reads(bool on) override { txn_->validate_reads(on); }
  void next_statement(bool again) override { txn_->next_statement(again); }
  void choose_snapshot(env::Snapshot source) override { txn_->choose_snapshot(source); }
  bool reuses_snapshot() const override { return txn_->reuses_snapshot(); }
  void add_reads(env::ReadSet reads) override { txn_->add_reads(std::move(reads)); }
  env::LockMark lock_mark() const override { return txn_->lock_mark(); }
  void unlock_since(env::LockMark mark) override { txn_->unlock_since(mark); }
  env::HeldLocks pass_locks() override { return txn_->pass_locks(); }
  void read_anew() override { txn_->read_anew(); }
  void keep(std::span<const Bytes> keys, bool alone) override { txn_->keep(keys, alone); }
  void leave(const env::KeySpan& rest) override { txn_->leave(rest); }
  void trace(std::vector<env::ReadTrace>* to) override { txn_->trace(to); }
  bool attach(std::shared_ptr<const env::SpilledWrites> more) override { return txn_->attach(std::move(more)); }

  Result<Timestamp> commit(std::vector<env::Write> writes) override {
    return writes.empty() ? txn_->commit({}) : named_.commit(*txn_, std::move(writes));
  }

 private:
  NamedKv& named_;
  std::unique_ptr<env::KvTxn> txn_;
};

NamedKv::NamedKv(env::Kv& kv, std::string_view name, Timestamp since, uint64_t database)
    : kv_{kv}, name_{std::string{name}, database}, since_{since} {}

Result<std::unique_ptr<env::KvTxn>> NamedKv::begin(const env::TxnOptions& options) {
  auto txn = kv_.begin(options);
  if (!txn) return txn;
  return std::make_unique<Txn>(*this, *std::move(txn));
}

Result<void> NamedKv::finish() {
  if (committed_) return {};
  const auto done = with_marker_txn(kv_, [&](env::KvTxn& txn) { return commit(txn, {}); });
  return done ? Result<void>{} : std::unexpected(done.error());
}

}  // namespace ddb::sql
