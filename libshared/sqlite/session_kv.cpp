#include "sqlite/session_kv.hpp"

#include <algorithm>
#include <optional>
#include <variant>

namespace ddb::sqlite {

class SessionKv::Txn final : public env::KvTxn {
 public:
  using Values = Result<std::vector<std::optional<Bytes>>>;
  using Value = Result<std::optional<Bytes>>;

  Txn(SessionKv& owner, std::unique_ptr<env::KvTxn> txn, const env::TxnOptions& options)
      : owner_{owner}, txn_{std::move(txn)}, reads_past_{options.read_ts}, snapshot_{owner.kv_, *txn_, options.counts} {}
  ~Txn() override {
    if (!is_open()) return;
    owner_.open_ = nullptr;
    if (has_conflict_ && owner_.keeps_locks_) owner_.kept_ = owner_.kv_.begin({.locks = txn_->pass_locks()}).value_or(nullptr);
  }
  Txn(const Txn&) = delete;
  Txn& operator=(const Txn&) = delete;

  /// The coordinator takes the new timestamp at the next read. That repeats an earlier one, so the commit has no more to validate.
  Result<void> move_to_present() {
    txn_->read_anew();
    if (const auto* key = std::get_if<Bytes>(&first_read_)) {
      if (auto read = txn_->get({key, 1}); !read) return std::unexpected(read.error());
    } else if (const auto* request = std::get_if<env::ScanRequest>(&first_read_)) {
      if (auto read = txn_->scan(*request); !read) return std::unexpected(read.error());
    }
    return {};
  }

  Values get(std::span<const Bytes> keys) override { return get_columns(keys, {}); }
  Values get_columns(std::span<const Bytes> keys, const Bytes& select) override {
    if (!prefetches()) return noted(keys, txn_->get_columns(keys, select), env::LockMode::none);
    Values values = fetch<Values::value_type>(GetRequest{{keys.begin(), keys.end()}, select});
    return owner_.prefetch->is_in_transaction() ? noted(keys, std::move(values), env::LockMode::none) : std::move(values);
  }
  Values lock(std::span<const Bytes> keys, env::Lock how) override { return noted(keys, txn_->lock(keys, how), how); }
  Value get_for_update(const Bytes& key) override {
    Value value = txn_->get_for_update(key);
    if (value) note(key, value->has_value(), env::LockMode::no_key_update);
    else note(value.error());
    return value;
  }
  /// Only outside of a transaction.
  Value get_now(const Bytes& key) override {
    return !prefetches() || owner_.prefetch->may_read_now() ? txn_->get_now(key) : KvTxn::get_now(key);
  }
  Result<env::ScanPage> scan(const env::ScanRequest& request) override {
    auto page = prefetches() ? fetch<env::ScanPage>(request) : txn_->scan(request);
    if (page) note(request.span, request.reverse);
    return page;
  }
  void note_read(env::KeySpan span) override {
    note(span, false);
    txn_->note_read(std::move(span));
  }
  Result<bool> get_together(std::span<env::KeyGroup> groups) override {
    auto is_read = txn_->get_together(groups);
    if (!is_read) note(is_read.error());
    if (!is_read.value_or(false)) return is_read;
    for (const env::KeyGroup& group : groups)
      for (size_t i = 0; i < group.keys.size(); ++i) note(group.keys[i], group.values[i].has_value(), group.lock);
    return true;
  }
  Result<Timestamp> commit(std::vector<env::Write> writes) override {
    const bool writes_keys = !writes.empty();
    if (writes_keys && is_open() && owner_.before_commit) owner_.before_commit();
    auto committed = txn_->commit(std::move(writes));
    if (committed && writes_keys && owner_.on_commit) owner_.on_commit(*committed);
    return committed;
  }
  /// What was read under these locks is no longer protected.
  void unlock_since(env::LockMark mark) override {
    if (is_open() && txn_->lock_mark().locked > mark.locked) owner_.searched_ = true;
    txn_->unlock_since(mark);
  }

  Timestamp read_ts() const override { return txn_->read_ts(); }
  void lock_timeout(std::optional<Duration> most) override { txn_->lock_timeout(most); }
  env::LockMark lock_mark() const override { return txn_->lock_mark(); }
  env::HeldLocks pass_locks() override { return txn_->pass_locks(); }
  void read_anew() override { txn_->read_anew(); }
  Result<env::BatchPage> read_batch(const env::BatchRequest& request) override {
    return prefetches() ? fetch<env::BatchPage>(request) : txn_->read_batch(request);
  }
  void read_cells(env::Cells cells) override { txn_->read_cells(cells); }
  void choose_snapshot(env::Snapshot source) override {
    if (source == env::Snapshot::current || source == env::Snapshot::fresh) txn_->choose_snapshot(source);
  }
  void prefetch(const std::vector<env::KeyGuess>& guesses) override { txn_->prefetch(guesses); }
  bool has_prefetched() const override { return txn_->has_prefetched(); }
  void discard_prefetched() override { txn_->discard_prefetched(); }
  void validate_reads(bool on) override { txn_->validate_reads(on); }
  void next_statement(bool again) override { txn_->next_statement(again); }
  void keep(std::span<const Bytes> keys, bool alone) override { txn_->keep(keys, alone); }
  void leave(const env::KeySpan& rest) override { txn_->leave(rest); }
  void trace(std::vector<env::ReadTrace>* to) override { txn_->trace(to); }
  bool attach(std::shared_ptr<const env::SpilledWrites> more) override { return txn_->attach(std::move(more)); }

 private:
  bool is_open() const { return owner_.open_ == this; }
  bool has_read() const { return !std::holds_alternative<std::monostate>(first_read_); }

  bool prefetches() const { return owner_.prefetch && is_open() && !reads_past_; }

  template <class T>
  Result<T> fetch(ReadRequest request) {
    auto result = owner_.prefetch->read(snapshot_, std::move(request));
    return result ? Result<T>{std::get<T>(*std::move(result))} : std::unexpected(std::move(result.error()));
  }
  Values noted(std::span<const Bytes> keys, Values values, env::Lock how) {
    for (size_t i = 0; values && i < keys.size(); ++i) note(keys[i], (*values)[i].has_value(), how);
    if (!values) note(values.error());
    return values;
  }
  void note(const Error& error) { has_conflict_ = error.code == Code::conflict; }
  void note(const Bytes& key, bool is_present, env::Lock how) {
    if (!has_read()) first_read_ = key;
    if (is_open()) owner_.note_key(key, is_present, how);
  }
  void note(const env::KeySpan& span, bool reverse) {
    if (!has_read()) first_read_ = env::ScanRequest{.span = span, .reverse = reverse, .rows_max = 1};
    if (is_open()) owner_.searched_ = true;
  }

  SessionKv& owner_;
  const std::unique_ptr<env::KvTxn> txn_;
  const bool reads_past_;
  bool has_conflict_ = false;
  Snapshot snapshot_;
  std::variant<std::monostate, Bytes, env::ScanRequest> first_read_;
};

Result<std::unique_ptr<env::KvTxn>> SessionKv::begin(const env::TxnOptions& options) {
  const bool is_of_statement = options.lease != nullptr;  // nothing else runs under the schema's lease
  env::TxnOptions completed = options;
  if (is_of_statement) completed.first_ts = std::exchange(first_ts_, {});
  if (is_of_statement && kept_) completed.locks = std::exchange(kept_, nullptr)->pass_locks();
  auto begun = kv_.begin(completed);
  if (!begun) return begun;
  auto txn = std::make_unique<Txn>(*this, *std::move(begun), options);
  if (is_of_statement) open_ = txn.get();
  return txn;
}

void SessionKv::take_timestamp() {
  if (open_ == nullptr) first_ts_ = kv_.now().value_or(Timestamp{});
}

void SessionKv::keep_locks(bool on) {
  keeps_locks_ = on;
  if (!on) kept_.reset();
}

void SessionKv::note_key(const Bytes& key, bool is_present, env::Lock lock) {
  const bool locks_gap = lock.absent != env::LockMode::none || lock.mode == env::LockMode::update;  // K5
  if (is_present ? lock.mode != env::LockMode::none : locks_gap) {
    if (lock.mode == env::LockMode::key_share && is_present) return;  // others can still update the row
    found_.erase(key);
    shown_.erase(key);
  } else if (is_present && found_.size() < keys_max) {
    found_.insert(key);
  } else {
    searched_ = true;
  }
}

/// A change finds unlocked keys on the way to its rows, in a unique index or a parent table. The locks of those rows protect them.
void SessionKv::end_statement(bool has_rows) {
  if (has_rows) shown_.merge(found_);
  found_.clear();
  if (std::exchange(searched_, false)) exposure_ = std::max(exposure_, has_rows ? Exposure::rows : Exposure::counts);
  if (shown_.size() > keys_max) exposure_ = Exposure::rows;
  if (exposure_ == Exposure::rows) shown_.clear();
}

SessionKv::Exposure SessionKv::exposure() const { return shown_.empty() ? exposure_ : Exposure::rows; }

void SessionKv::forget_reads() {
  forget_timestamp();
  searched_ = false;
  found_.clear();
  shown_.clear();
  exposure_ = Exposure::none;
}

Timestamp SessionKv::snapshot() const { return open_ != nullptr ? open_->read_ts() : Timestamp{}; }

Result<void> SessionKv::move_to_present() { return snapshot() ? open_->move_to_present() : Result<void>{}; }

}  // namespace ddb::sqlite
