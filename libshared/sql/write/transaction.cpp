#include "sql/write/transaction.hpp"

#include <algorithm>
#include <array>

#include "sql/catalog/definition_locks.hpp"
#include "sql/catalog/named_txn.hpp"
#include "sql/row/index_entries.hpp"
#include "sql/schema/foreign_key.hpp"
#include "sql/schema/in_doubt_schema.hpp"
#include "sql/schema_text/row_security.hpp"
#include "sql/write/commit_file.hpp"

namespace ddb::sql {

namespace {

/// Nothing has changed but that an index or a column is about to be dropped. Both are still kept up, so what was read of them holds.
bool only_loses(const Table& was, const Table& is) {
  if (was.indexes.size() != is.indexes.size() || was.columns.size() != is.columns.size()) return false;
  Table same = is;
  same.version = was.version;
  same.since = was.since;
  same.readable = was.readable;
  same.hidden = was.hidden;
  same.unwritten = was.unwritten;
  for (size_t i = 0; i < was.columns.size(); ++i) same.columns[i].unsure = was.columns[i].unsure;
  for (size_t i = 0; i < was.indexes.size(); ++i) {
    const bool goes = was.indexes[i].state == IndexState::public_ && is.indexes[i].state == IndexState::write_only;
    if (goes) same.indexes[i].state = IndexState::public_, same.indexes[i].moved = was.indexes[i].moved;
  }
  return same == was;
}

/// SC10: the foreign keys that a change of the table may break, by the tables' ids and versions.
std::vector<std::array<uint64_t, 4>> kept_beyond(const Schema& schema, uint64_t table) {
  std::vector<std::array<uint64_t, 4>> kept;
  if (schema.beyond == nullptr) return kept;
  for (const ForeignKey& key : keys_beyond(schema, *schema.beyond))
    if (key.child->id == table || key.parent->id == table)
      kept.push_back({key.child->id, key.child->version, key.parent->id, key.parent->version});
  return kept;
}

constexpr int renewals_max = 4;  // of the version, before one commit: it may move on during each wait
constexpr size_t locked_absent_max = 10'000;
constexpr size_t claimed_together_max = 1'024;
const env::Lock claiming{env::LockMode::key_share, env::LockMode::update};  // K5: the locks of an INSERT
constexpr size_t placed_bytes = 2 << 20;                                    // of own tables' rows: worth a request
// The same of rows in key order, which gain nothing by sorting. These stay in the processor's cache, and nodes store them while more are made.
constexpr size_t streamed_bytes = 192 << 10;

}  // namespace

Result<void> LazyTxn::begin(env::HeldLocks locks) {
  if (txn_) return {};
  auto txn = kv_.begin({.read_ts = as_of_.at,
                        .isolation = isolation_,
                        .lease = &lease_,
                        .newest = as_of_.newest,
                        .session = limits_.session,
                        .interrupted = &limits_.interrupted,
                        .waiting = &limits_.waiting,
                        .locks = std::move(locks),
                        .counts = &limits_.counts});
  if (!txn) return std::unexpected(txn.error());
  txn_ = *std::move(txn);
  txn_->trace(trace_);
  if (is_lone_) txn_->choose_snapshot(env::Snapshot::current);
  if (validates_) txn_->validate_reads(true);
  if (cells_ != env::all_cells) txn_->read_cells(cells_);
  return {};
}

std::unique_ptr<env::KvTxn> LazyTxn::exchange(std::unique_ptr<env::KvTxn> other) {
  vouched_at_ = {};
  return std::exchange(txn_, std::move(other));
}

void LazyTxn::read_cells(env::Cells cells) {
  cells_ = cells;
  if (txn_) txn_->read_cells(cells);
}

void LazyTxn::validate_reads(bool on) {
  validates_ = on;
  if (txn_) txn_->validate_reads(on);
}

void LazyTxn::next_statement(bool again) {
  vouched_at_ = {};  // the next one may have the same timestamp (P16)
  if (txn_) txn_->next_statement(again);
}

template <class T>
Result<T> LazyTxn::vouched(Result<T> answer) {
  if (!answer || as_of_) return answer;
  const Timestamp at = txn_->read_ts();
  if (at && at == vouched_at_) return answer;
  const auto vouched = vouch_();
  if (!vouched) return std::unexpected(vouched.error());
  vouched_at_ = *vouched ? at : Timestamp{};
  return answer;
}

Result<std::vector<std::optional<Bytes>>> LazyTxn::get(std::span<const Bytes> keys) {
  if (auto begun = begin(); !begun) return std::unexpected(begun.error());
  return vouched(txn_->get(keys));
}

Result<std::vector<std::optional<Bytes>>> LazyTxn::get_columns(std::span<const Bytes> keys, const Bytes& select) {
  if (auto begun = begin(); !begun) return std::unexpected(begun.error());
  return vouched(txn_->get_columns(keys, select));
}

Result<std::optional<Bytes>> LazyTxn::get_for_update(const Bytes& key) {
  if (auto begun = begin(); !begun) return std::unexpected(begun.error());
  txn_->lock_timeout(limits_.timeout);
  return vouched(txn_->get_for_update(key));
}

Result<std::vector<std::optional<Bytes>>> LazyTxn::lock(std::span<const Bytes> keys, env::Lock mode) {
  if (auto begun = begin(); !begun) return std::unexpected(begun.error());
  txn_->lock_timeout(timeout_ ? timeout_ : limits_.timeout);
  return vouched(txn_->lock(keys, mode));
}

Result<std::optional<Bytes>> LazyTxn::get_now(const Bytes& key) {
  if (auto begun = begin(); !begun) return std::unexpected(begun.error());
  return vouched(txn_->get_now(key));
}

Result<env::ScanPage> LazyTxn::scan(const env::ScanRequest& request) {
  if (auto begun = begin(); !begun) return std::unexpected(begun.error());
  return vouched(txn_->scan(request));
}

Result<env::BatchPage> LazyTxn::read_batch(const env::BatchRequest& request) {
  if (auto begun = begin(); !begun) return std::unexpected(begun.error());
  return vouched(txn_->read_batch(request));
}

void LazyTxn::note_read(env::KeySpan span) { txn_->note_read(std::move(span)); }

Result<bool> LazyTxn::get_together(std::span<env::KeyGroup> groups) {
  if (auto begun = begin(); !begun) return std::unexpected(begun.error());
  return vouched(txn_->get_together(groups));
}

void LazyTxn::leave(const env::KeySpan& rest) {
  if (txn_) txn_->leave(rest);
}

void LazyTxn::trace(std::vector<env::ReadTrace>* to) {
  trace_ = to;
  if (txn_) txn_->trace(to);
}

Result<Timestamp> LazyTxn::commit(std::vector<env::Write> writes) {
  if (auto begun = begin(); !begun) return std::unexpected(begun.error());
  txn_->lock_timeout(waits_ ? limits_.timeout : Duration{});
  auto committed = txn_->commit(std::move(writes));
  if (!committed && !waits_ && committed.error().code == Code::busy) committed.error().code = Code::conflict;
  return committed;
}

/// What was prefetched was read without.
void Transaction::validate_reads(bool on) {
  reader_.drop_prefetched();
  txn_.validate_reads(on);
}

/// What is dropped was read at the time of the one before.
void Transaction::next_statement(bool again) {
  reader_.drop_prefetched();
  reader_.forget_parents();
  buffer_.read_by(&txn_);
  txn_.next_statement(again);
}

/// SC12: only a fresh timestamp tells whether definitions in doubt have been committed.
void Transaction::choose_snapshot(env::Snapshot source) {
  if (source == env::Snapshot::current && pin_.doubt() != nullptr) return;
  if (source != env::Snapshot::reused || (txn_.begun() && pin_.doubt() == nullptr)) txn_.choose_snapshot(source);
}

Result<Timestamp> Transaction::fix_snapshot(const Table* near) {
  txn_.choose_snapshot(env::Snapshot::fresh);
  if (!txn_.read_ts())  // the first read takes the timestamp; nothing is stored under these keys
    if (const auto read = reader_.get(near != nullptr ? row_prefix(*near) : definition_key(1)); !read)
      return std::unexpected(read.error());
  return txn_.read_ts();
}

Result<void> Transaction::add_reads(std::span<const uint64_t> tables, env::ReadSet reads) {
  if (as_of_) return {};
  for (const uint64_t table : tables) reads_.note_scan(table);
  txn_.add_reads(std::move(reads));
  const auto vouched = vouch();
  return vouched ? Result<void>{} : std::unexpected(vouched.error());
}

/// SC15: a scan at a later timestamp must not hide one that follows at the transaction's own.
std::unique_ptr<env::KvTxn> Transaction::read_through(std::unique_ptr<env::KvTxn> other) {
  reader_.drop_prefetched();
  if (other != nullptr && other->read_ts()) reads_.backdate_scans(other->read_ts());
  return txn_.exchange(std::move(other));
}

void Transaction::unlock_since_savepoint() {
  txn_.unlock_since(savepoints_.empty() ? env::LockMark{} : savepoints_.back().locks);
  reader_.forget_locks();
  if (savepoints_.empty()) writer_.reset();
}

/// Not through reads_: it has not touched the table by this, so the table may be another after the wait.
Result<void> Transaction::lock_definition(uint64_t object) {
  const bool has_read = txn_.begun();
  txn_.next_statement(false);  // or a wait would have the last one's reads validated
  const Bytes key = definition_key(object);
  if (auto locked = txn_.lock({&key, 1}, definition_lock(env::LockMode::update)); !locked) return std::unexpected(locked.error());
  if (!has_read) read_anew();
  return {};
}

/// The lock of a TRUNCATE is shared, so that a writer whom one TRUNCATE waits for can run another.
Result<void> Transaction::close_gates(const std::set<uint64_t>& tables, env::LockMode mode) {
  std::vector<Bytes> keys;
  for (const uint64_t table : tables) keys.push_back(OpenWriters::gate_key(table));
  if (auto locked = txn_.lock(keys, definition_lock(mode)); !locked) return std::unexpected(locked.error());
  closed_gates_.insert(tables.begin(), tables.end());
  return {};
}

/// Whether a TRUNCATE of these tables may have to wait for this transaction, or is its own.
bool Transaction::is_ahead_of(const std::set<uint64_t>& truncated) const {
  const auto is_truncated = [&](uint64_t table) { return truncated.contains(table); };
  return has_taken_locks_ || std::ranges::any_of(closed_gates_, is_truncated) ||
         (writer_ != nullptr && std::ranges::any_of(writer_->tables, is_truncated)) ||
         std::ranges::any_of(reader_.locked(), [&](const auto& row) { return is_truncated(OwnTables::table_of(row.first)); });
}

Result<void> Transaction::pass_gate(OpenWriters& writers, uint64_t table) {
  for (auto gate = writers.gate_of(table); gate != nullptr && !is_ahead_of(*gate); gate = writers.gate_of(table)) {
    const bool has_read = txn_.begun();
    const Bytes key = OpenWriters::gate_key(table);
    const env::LockMark mark = txn_.lock_mark();
    if (auto locked = txn_.lock({&key, 1}, definition_lock(env::LockMode::no_key_update)); !locked)
      return std::unexpected(locked.error());
    writers.open_gate(table, gate);
    txn_.unlock_since(mark);
    if (!has_read) read_anew();
  }
  return {};
}

Result<void> Transaction::write_guard(const Bytes& key) {
  txn_.next_statement(false);  // or a wait would have the last one's reads validated
  if (auto locked = txn_.lock({&key, 1}, {env::LockMode::update, env::LockMode::update}); !locked)
    return std::unexpected(locked.error());
  buffer_.erase(key);
  return {};
}

void Transaction::read_anew() {
  reader_.drop_prefetched();
  txn_.read_anew();
}

void Transaction::start_over(SchemaPin pin) {
  pin_ = std::move(pin);
  schema_ = pin_.schema();
  touch_again();
}

/// Under a new pin. What its own definitions freeze (SC15) is not frozen for itself.
void Transaction::touch_again() {
  if (changes_schema_) return;
  for (const uint64_t table : reads_.touched()) pin_.touch(table);
}

/// SC12, once for each read timestamp. A transaction with definitions of its own keeps its schema.
Result<void> Transaction::sees_whole() {
  const Timestamp at = txn_.read_ts();
  if (defines_ || at == whole_at_) return {};
  const auto doubt = pin_.doubt();
  const auto came = doubt != nullptr && minds_ && minds_(*doubt) ? pin_.came(*doubt, at) : Result<bool>{false};
  if (!came) return std::unexpected(came.error());
  if (*came || pin_.is_behind_rows(schema_->version))
    return fail(Code::conflict, "the schema has changed since the transaction began", "restart the transaction");
  whole_at_ = at;
  return {};
}

/// SC6. Under a version that is another than the one it began with, each table is looked at that it comes to.
Result<bool> Transaction::vouch() {
  if (auto whole = sees_whole(); !whole) return std::unexpected(whole.error());
  const bool outdated = pin_.left() == Duration{};
  if (auto may = outdated ? renew() : may_go_on(); !may) return std::unexpected(may.error());
  if (pin_.schema() == schema_) return true;
  if (auto same = check_tables(*pin_.schema()); !same) return std::unexpected(same.error());
  return false;
}

Result<void> Transaction::watch(const std::string& name) {
  const auto lookup = watch_outcome(txn_, name);
  return lookup ? Result<void>{} : std::unexpected(lookup.error());
}

Result<void> Transaction::adopt(SchemaPin pin) {
  if (auto renewed = renew(std::move(pin)); !renewed) return renewed;
  schema_ = pin_.schema();
  checked_ = {};
  return {};
}

Result<void> Transaction::renew() {
  auto pin = pin_.again();
  return pin ? renew(*std::move(pin)) : std::unexpected(pin.error());
}

Result<void> Transaction::renew(SchemaPin pin) {
  for (const Bytes& key : buffer_.table_samples()) reads_.touch(key);
  if (auto same = check_tables(*pin.schema()); !same) return same;
  pin_ = std::move(pin);
  touch_again();
  return may_go_on();
}

Result<void> Transaction::check_tables(const Schema& now) {
  const std::pair wanted{now.version, reads_.touched().size()};
  if (checked_ == wanted) return {};
  for (const uint64_t id : reads_.touched()) {
    const auto was = schema_->tables.find(id);
    if (was == schema_->tables.end() || still_fits(was->second, now)) continue;
    return fail(Code::conflict, "the schema of table " + was->second.name + " has changed", "restart the transaction");
  }
  checked_ = wanted;
  return {};
}

/// The same table, and nothing new that changes of it would have to set off or keep to.
bool Transaction::still_fits(const Table& table, const Schema& now) const {
  const auto is = now.tables.find(table.id);
  const auto same = [&](const Table& a, const Table& b) {
    return a.version == b.version || (changes_schema_ && only_loses(a, b));
  };
  if (is == now.tables.end() || !same(table, is->second)) return false;
  const auto is_new = [&](const ForeignKey& key) {
    const auto was = schema_->tables.find(key.child->id);
    return same_name(key.parent_name, table.name) && (was == schema_->tables.end() || !same(was->second, *key.child));
  };
  return std::ranges::none_of(foreign_keys(now), is_new) && has_same_triggers_and_policies(now, *schema_, table.name) &&
         (now.beyond == nullptr || kept_beyond(now, table.id) == kept_beyond(*schema_, table.id));
}

Result<void> Transaction::forget_rows_without_table(const Schema& schema) {
  savepoints_.clear();
  buffer_.forget_marks();
  const auto is_dropped = [&](BytesView key) {
    const uint64_t table = OwnTables::table_of(key);
    return table != codec::system_table && !schema.tables.contains(table);
  };
  return buffer_.drain(is_dropped, spill_, [](const std::vector<env::Write>&) { return Result<void>{}; });
}

bool Transaction::writes_shared() const {
  return std::ranges::any_of(buffer_.table_samples(), [&](const Bytes& key) { return !reads_.owns(key); });
}

Result<void> Transaction::place_own(bool all) {
  if (!savepoints_.empty() || (!all && buffer_.own_bytes() < placed_bytes)) return {};
  if (auto placed = place_buffered(); !placed) return placed;
  return all ? reads_.finish() : Result<void>{};
}

Result<void> Transaction::stream_own(Bytes& last) {
  const bool rises = !last.empty() && !buffer_.entries().empty() && last < buffer_.entries().begin()->first;
  if (!savepoints_.empty() || buffer_.own_bytes() < (rises ? streamed_bytes : placed_bytes)) return {};
  if (!buffer_.entries().empty()) last = buffer_.entries().rbegin()->first;
  return place_buffered();
}

Result<void> Transaction::place_buffered() {
  if (auto absent = check_erased_inserts(); !absent) return absent;
  buffer_.forget_marks();
  return buffer_.drain([&](BytesView key) { return reads_.owns(key); }, spill_,
                       [&](std::vector<env::Write> writes) { return reads_.place(std::move(writes)); });
}

Result<void> Transaction::check_erased_inserts() {
  if (auto absent = check_absent(buffer_.unchecked_erased()); !absent || !buffer_.has_spilled()) return absent;
  return buffer_.check_spilled({}, true, [this](const std::vector<Bytes>& keys) { return check_absent(keys); });
}

Result<void> Transaction::check_absent(const std::vector<Bytes>& keys, bool inserts) {
  if (keys.empty()) return {};
  const bool locks = inserts && locked_absent_ + keys.size() <= locked_absent_max;
  if (locks) locked_absent_ += keys.size();
  const bool has_entries = locks && std::ranges::any_of(keys, [&](const Bytes& key) { return is_entry_key(*schema_, key); });
  auto absent =
      has_entries ? reader_.lock_together(keys, claiming, [&] { return find_present(keys, true); }) : find_present(keys, locks);
  if (!absent) return absent;
  for (const Bytes& key : keys) buffer_.set_checked(key);
  return {};
}

Result<bool> Transaction::check_together(std::vector<Bytes> parent_rows, std::vector<Bytes> parent_entries,
                                         std::vector<Bytes> inserted) {
  for (std::vector<Bytes>* parents : {&parent_rows, &parent_entries}) {
    std::ranges::sort(*parents);
    parents->erase(std::ranges::unique(*parents).begin(), parents->end());
    for (const Bytes& key : *parents) {
      if (buffer_.find(key) == nullptr) continue;
      if (const auto own = reader_.get(key); !own || !*own) return false;
    }
    std::erase_if(*parents, [&](const Bytes& key) { return buffer_.find(key) != nullptr || reader_.has_parent(key); });
  }
  if (parent_rows.empty() && parent_entries.empty()) return true;
  if (inserted.size() > claimed_together_max || locked_absent_ + inserted.size() > locked_absent_max) inserted.clear();
  std::array<env::KeyGroup, 3> groups{{{.keys = std::move(parent_rows), .lock = env::LockMode::key_share, .validated = true},
                                       {.keys = std::move(parent_entries), .validated = true},
                                       {.keys = std::move(inserted), .lock = claiming}}};
  const auto& [rows, entries, claims] = groups;
  const env::LockMark mark = txn_.lock_mark();
  auto fits = reads_.get_together(groups);
  const auto exists = &std::optional<Bytes>::has_value;
  if (fits.value_or(false))
    fits = std::ranges::all_of(rows.values, exists) && std::ranges::all_of(entries.values, exists) &&
           std::ranges::none_of(claims.values, exists);
  if (fits.value_or(false)) fits = lock_parents_of(entries);
  if (!fits.value_or(false)) {
    txn_.unlock_since(mark);
    return fits;
  }
  locked_absent_ += claims.keys.size();
  for (const Bytes& key : claims.keys) buffer_.set_checked(key);
  return true;
}

/// K5: others lock a parent's row, whichever index has led them to it. False: that needs a wait.
Result<bool> Transaction::lock_parents_of(const env::KeyGroup& entries) {
  env::KeyGroup rows{.keys = {}, .lock = env::LockMode::key_share, .validated = true};
  for (size_t i = 0; i < entries.keys.size(); ++i) {
    auto row = row_key_of_entry(*schema_, entries.keys[i], *entries.values[i]);
    if (!row) return false;  // the index is newer than schema_
    if (buffer_.find(*row) == nullptr && !reader_.locked().contains(*row)) rows.keys.push_back(*std::move(row));
  }
  if (rows.keys.empty()) return true;
  std::ranges::sort(rows.keys);
  rows.keys.erase(std::ranges::unique(rows.keys).begin(), rows.keys.end());
  const auto is_read = reads_.get_together({&rows, 1});
  return is_read.value_or(false) ? std::ranges::all_of(rows.values, &std::optional<Bytes>::has_value) : is_read;
}

/// K5: who frees a unique value has locked its row, not its entry.
Result<void> Transaction::find_present(const std::vector<Bytes>& keys, bool locks) {
  const auto values = locks ? reads_.lock(keys, claiming) : reads_.get(keys);
  if (!values) return std::unexpected(values.error());
  for (size_t i = 0; i < keys.size(); ++i) {
    if (!(*values)[i]) continue;
    if (const auto holder = locks ? row_key_of_entry(*schema_, keys[i], *(*values)[i]) : std::nullopt) {
      if (auto kept = reads_.lock({&*holder, 1}, claiming.mode); !kept) return std::unexpected(kept.error());
    }
    return fail(Code::exists, "the key exists", {}, keys[i]);
  }
  return {};
}

/// A change of other tables than its own, meanwhile, is no matter.
Result<void> Transaction::enter_commit() {
  for (int renewals = 0;;) {
    const auto entered = pin_.enter_commit(under_);
    if (entered) return {};
    const Error& why = entered.error();
    if (why.code == Code::busy) {  // SC16
      txn_.next_statement(false);  // or a wait would have the last one's reads validated
      const auto locked = txn_.lock({&why.detail, 1}, definition_lock(env::LockMode::key_share));
      if (!locked) return std::unexpected(locked.error());
      continue;
    }
    if (why.code != Code::conflict || ++renewals > renewals_max) return entered;
    if (auto renewed = renew(); !renewed) return renewed;
  }
}

Result<void> Transaction::commit(std::vector<env::Write> markers) {
  if (buffer_.empty() && markers.empty() && !reader_.keeps_rows()) {
    if (!txn_.begun()) return {};
    const auto ended = txn_.commit({});
    committed_ = ended.value_or(committed_);
    return ended ? Result<void>{} : std::unexpected(ended.error());
  }
  if (auto absent = check_erased_inserts(); !absent) return absent;
  // This may take long, and changes of the schema wait for a commit that has been entered.
  auto writes = buffer_.has_spilled() ? write_commit_file(buffer_, spill_) : Result<CommitWrites>{};
  if (!writes) return std::unexpected(writes.error());
  if (auto entered = enter_commit(); !entered) return entered;
  if (auto may = may_commit_ ? may_commit_() : Result<void>{}; !may) return may;
  buffer_.forget_marks();
  if (auto read = buffer_.status(); !read) return read;
  if (buffer_.has_spilled()) buffer_.clear();
  else writes->first = buffer_.take([](BytesView) { return true; });
  for (env::Write& marker : markers) writes->first.push_back(std::move(marker));
  const auto committed = commit_writes(txn_, *std::move(writes));
  if (committed) committed_ = *committed;
  if (!committed && committed.error().code == Code::unknown_outcome) committed_ = unknown_commit;
  return committed ? Result<void>{} : std::unexpected(committed.error());
}

std::vector<Transaction::Savepoint>::iterator Transaction::find(std::string_view name) {
  const auto newest = std::find_if(savepoints_.rbegin(), savepoints_.rend(),
                                   [&](const Savepoint& savepoint) { return same_name(savepoint.name, name); });
  return newest == savepoints_.rend() ? savepoints_.end() : newest.base() - 1;
}

std::optional<size_t> Transaction::roll_back_to(std::string_view name) {
  const auto found = find(name);
  if (found == savepoints_.end()) return std::nullopt;
  buffer_.undo_to(found->mark);
  savepoints_.erase(found + 1, savepoints_.end());
  unlock_since_savepoint();
  return savepoints_.back().definitions;
}

std::vector<size_t> Transaction::definitions_of_savepoints() const {
  std::vector<size_t> out;
  for (const Savepoint& savepoint : savepoints_) out.push_back(savepoint.definitions);
  return out;
}

bool Transaction::release(std::string_view name) {
  const auto found = find(name);
  if (found == savepoints_.end()) return false;
  savepoints_.erase(found, savepoints_.end());
  return true;
}

std::vector<std::string> Transaction::savepoint_names() const {
  std::vector<std::string> names;
  for (const Savepoint& savepoint : savepoints_) names.push_back(savepoint.name);
  return names;
}

}  // namespace ddb::sql
