// An env::Kv in memory: every version kept, every span read remembered and validated at commit, so that
// transactions are as honest as the real ones. Counts requests.
#pragma once

#include <cstring>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <utility>
#include <vector>

#include "batch/selector.hpp"
#include "codec/grouped_txn.hpp"
#include "codec/index_entry.hpp"
#include "batch/scan_answer.hpp"
#include "env/kv.hpp"
#include "env/span.hpp"

namespace ddb::test {

class MemoryKv final : public env::Kv {
 public:
  struct Counters {
    uint64_t gets = 0;     // requests, not keys
    uint64_t updates = 0;  // gets for an update, of these
    uint64_t nows = 0;     // gets as of now, of these
    uint64_t scans = 0;    // pages
    uint64_t commits = 0;  // with writes
    uint64_t rows = 0;     // given out by gets and scans
    uint64_t ahead = 0;    // pages that scans allowed to be read ahead
    uint64_t left = 0;     // rests of scans
    uint64_t batches = 0;  // requests, not spans
    uint64_t joined = 0;   // gets that shared the round trip of another
    uint64_t reads() const { return gets + scans + batches; }
    uint64_t round_trips() const { return reads() - joined; }
  };

  Result<std::unique_ptr<env::KvTxn>> begin(const env::TxnOptions& options) override {
    const std::lock_guard lock{mutex_};
    const Timestamp newest = options.newest ? std::max(options.read_ts, near) : options.read_ts;
    return std::make_unique<codec::GroupedTxn<Txn>>(*this, newest || late ? newest : Timestamp{clock_}, options);
  }

  /// Each call is a transaction.
  std::unique_ptr<env::KvLoad> load() override {
    class Load final : public env::KvLoad {
     public:
      explicit Load(MemoryKv& kv) : kv_{kv} {}
      Result<void> write(std::vector<env::Write> writes) override {
        auto txn = kv_.begin({});
        if (!txn) return std::unexpected(txn.error());
        const auto done = (*txn)->commit(std::move(writes));
        return done ? Result<void>{} : std::unexpected(done.error());
      }
      Result<void> finish() override { return {}; }

     private:
      MemoryKv& kv_;
    };
    return std::make_unique<Load>(*this);
  }

  Result<Timestamp> now() override {
    const std::lock_guard lock{mutex_};
    return Timestamp{clock_};
  }

  Counters counters() const {
    const std::lock_guard lock{mutex_};
    return counters_;
  }
  void reset_counters() {
    const std::lock_guard lock{mutex_};
    counters_ = {};
  }

  /// Transactions take their time with their first request, as in a cluster, and not when they begin.
  bool late = false;

  /// Batches leave a span or a followed row unread if this returns true for its first key, as they do at a lock.
  std::function<bool(const Bytes& key)> leaves_unread;

  /// How far near replicas are, for who asks for the newest that they have.
  Timestamp near{};

  /// Called before every request of a transaction; an error becomes the request's.
  std::function<Result<void>(const char* request)> on_request;

  /// Keys that exist now, in [start, end).
  std::vector<env::KeyValue> all(const env::KeySpan& span = {}) const {
    const std::lock_guard lock{mutex_};
    std::vector<env::KeyValue> rows;
    for (auto at = data_.lower_bound(span.start), end = end_of(span); at != end; ++at)
      if (const Bytes* value = visible(at->second, Timestamp{clock_})) rows.push_back({at->first, *value});
    return rows;
  }

 private:
  using Versions = std::vector<std::pair<Timestamp, std::optional<Bytes>>>;  // oldest first
  /// Tests are compiled without optimization, where std::less takes two dozen calls for two strings.
  struct KeyOrder {
    bool operator()(const Bytes& a, const Bytes& b) const {
      const size_t a_size = a.size(), b_size = b.size();
      const int order = std::memcmp(a.data(), b.data(), a_size < b_size ? a_size : b_size);
      return order < 0 || (order == 0 && a_size < b_size);
    }
  };
  using Data = std::map<Bytes, Versions, KeyOrder>;

  class Txn : public env::KvTxn {
   public:
    Txn(MemoryKv& kv, Timestamp read_ts, const env::TxnOptions& options)
        : kv_{kv}, read_ts_{read_ts}, given_{options.read_ts}, isolation_{options.isolation}, lease_{options.lease}, counts_{options.counts} {}

    Timestamp read_ts() const override { return read_ts_; }
    /// As late as may be: others come before it.
    std::function<Result<Timestamp>()> start_commit(std::vector<env::Write> writes) override {
      return [this, writes = std::move(writes)] { return commit(writes); };
    }

    Result<std::vector<std::optional<Bytes>>> get(std::span<const Bytes> keys) override {
      if (auto gate = enter("get"); !gate) return std::unexpected(gate.error());
      const std::lock_guard lock{kv_.mutex_};
      ++kv_.counters_.gets;
      kv_.counters_.joined += in_round_trip_ ? 1 : 0;
      std::vector<std::optional<Bytes>> values;
      for (const Bytes& key : keys) {
        Bytes after = key;
        after.push_back('\0');
        if (is_validated()) read_spans_.push_back({{key, after}, read_ts_});
        const auto at = kv_.data_.find(key);
        const Bytes* value = at == kv_.data_.end() ? nullptr : visible(at->second, read_ts_);
        kv_.counters_.rows += value != nullptr;
        values.push_back(value == nullptr ? std::nullopt : std::optional{*value});
      }
      count(keys.empty() ? Bytes{} : keys.front(), values.size(), values.size());
      return values;
    }

    Result<std::vector<std::optional<Bytes>>> get_columns(std::span<const Bytes> keys, const Bytes& select) override {
      auto values = get(keys);
      auto selector = batch::Selector::open(select);
      if (!selector) return fail(Code::usage, selector.error().message);
      for (size_t i = 0; values && i < keys.size(); ++i) {
        if (!(*values)[i]) continue;
        const auto wanted = selector->take(keys[i], *(*values)[i]);
        if (!wanted) return std::unexpected(wanted.error());
        (*values)[i] = Bytes{wanted->value()};
      }
      return values;
    }

    Result<std::optional<Bytes>> get_for_update(const Bytes& key) override {
      auto values = lock({&key, 1}, env::LockMode::no_key_update);
      if (!values) return std::unexpected(values.error());
      return std::move(values->front());
    }

    /// Nobody waits here: a lock that others have is lost to them, unless the caller asks whether it is busy.
    Result<std::vector<std::optional<Bytes>>> lock(std::span<const Bytes> keys, env::Lock how) override {
      const env::LockMode mode = std::max(how.mode, how.absent);
      {
        const std::lock_guard lock{kv_.mutex_};
        for (const Bytes& key : keys) {
          auto& held = kv_.locked_[key];
          const bool busy = std::ranges::any_of(
              held, [&](const auto& one) { return one.first != this && static_cast<int>(one.second) + static_cast<int>(mode) > 4; });
          if (busy && most_ == Duration{}) return fail(Code::busy, "others have locked the row", {}, key);
          held[this] = std::max(held[this], mode);
        }
        kv_.counters_.updates += mode >= env::LockMode::no_key_update ? 1 : 0;
      }
      return get(keys);
    }
    void lock_timeout(std::optional<Duration> most) override { most_ = most; }
    void read_anew() override {
      const std::lock_guard lock{kv_.mutex_};
      const auto changed = [&](const Read& read) { return kv_.newer_than(read.span, read.at); };
      if (!given_ && std::ranges::none_of(read_spans_, changed)) read_ts_ = Timestamp{kv_.clock_};  // else its commit fails
    }
    ~Txn() override {
      const std::lock_guard lock{kv_.mutex_};
      for (auto at = kv_.locked_.begin(); at != kv_.locked_.end();) {
        at->second.erase(this);
        at = at->second.empty() ? kv_.locked_.erase(at) : std::next(at);
      }
    }

    Result<std::optional<Bytes>> get_now(const Bytes& key) override {
      auto value = KvTxn::get_now(key);
      const std::lock_guard lock{kv_.mutex_};
      ++kv_.counters_.nows;
      return value;
    }

    Result<env::ScanPage> scan(const env::ScanRequest& request) override {
      if (request.rows_max == 0) return fail(Code::usage, "rows_max is zero");
      if (auto gate = enter("scan"); !gate) return std::unexpected(gate.error());
      const std::lock_guard lock{kv_.mutex_};
      ++kv_.counters_.scans;
      kv_.counters_.ahead += request.ahead;
      Given given{request};
      auto program = batch::ScanAnswer::open(request.select);
      if (!request.select.empty() && !program) {
        auto selector = batch::Selector::open(request.select);
        if (!selector) return fail(Code::usage, selector.error().message);
        given.selector = *std::move(selector);
      }
      request.reverse ? kv_.scan_down(request, read_ts_, given) : kv_.scan_up(request, read_ts_, given);
      env::ScanPage page = given.take();
      if (program) {
        program->add(page.rows);
        page.rows = program->take();
      }
      kv_.counters_.rows += page.rows.size();
      if (is_validated()) read_spans_.push_back({env::covered(request.span, request.reverse, page.rest), read_ts_});
      count(request.span.start, page.rows.size(), given.examined);
      return page;
    }

    Result<env::BatchPage> read_batch(const env::BatchRequest& request) override {
      if (request.rows_max == 0 || request.spans.size() > env::batch_spans_max) return fail(Code::usage, "a bad batch");
      if (auto gate = enter("batch"); !gate) return std::unexpected(gate.error());
      const std::lock_guard lock{kv_.mutex_};
      ++kv_.counters_.batches;
      const uint64_t rows_before = kv_.counters_.rows;
      uint64_t examined = 0;
      env::BatchPage batch;
      for (const env::KeySpan& span : request.spans) {
        const auto page = read_in_batch({.span = span, .reverse = request.reverse, .rows_max = request.rows_max, .select = request.select}, examined);
        batch.spans.push_back(page ? env::SpanResult{true, static_cast<uint32_t>(page->rows.size()), page->rest} : env::SpanResult{});
        if (page) batch.rows.insert(batch.rows.end(), page->rows.begin(), page->rows.end());
      }
      for (size_t i = 0; request.follow && i < batch.rows.size(); ++i) {
        const Bytes parts{codec::row_parts_of_entry(codec::logical_key(batch.rows[i].key), batch.rows[i].value, request.follow->index_columns)};
        const auto row = read_in_batch({.span = env::point_span(codec::stored_key(request.follow->row_prefix + parts)), .select = request.follow->select}, examined);
        batch.followed.push_back(row && !row->rows.empty() ? std::optional{row->rows.front().value} : std::nullopt);
      }
      count(request.spans.front().start, kv_.counters_.rows - rows_before, examined);
      return batch;
    }
    env::ReadSet read_set() override {
      env::ReadSet all;
      for (const auto& [span, at] : read_spans_) all.spans.push_back(span);
      return all;
    }
    void note_read(env::KeySpan span) override {
      if (is_validated()) read_spans_.push_back({std::move(span), read_ts_});
    }

    Result<bool> get_together(std::span<env::KeyGroup> groups) override {
      const auto most = std::exchange(most_, Duration{});
      const bool validates = validates_;
      Result<std::vector<std::optional<Bytes>>> values;
      for (env::KeyGroup& group : groups) {
        if (group.keys.empty() || !values) continue;
        validates_ = group.validated;
        values = group.lock.mode == env::LockMode::none ? get(group.keys) : lock(group.keys, group.lock);
        if (values) group.values = *values;
        in_round_trip_ = true;
      }
      most_ = most;
      validates_ = validates;
      in_round_trip_ = false;
      if (!values && values.error().code != Code::busy) return std::unexpected(values.error());
      return values.has_value();
    }

    void validate_reads(bool on) override { validates_ = on; }

    /// P13.
    void next_statement(bool again) override {
      if (isolation_ != env::Isolation::read_committed || given_) return;
      if (again) std::erase_if(read_spans_, [&](const Read& read) { return read.at == read_ts_; });
      const std::lock_guard lock{kv_.mutex_};
      read_before_ = std::exchange(read_ts_, Timestamp{kv_.clock_});
    }
    void choose_snapshot(env::Snapshot source) override {
      if (source == env::Snapshot::shared && read_before_) read_ts_ = read_before_;
    }
    void keep(std::span<const Bytes> keys, bool alone) override {
      for (const Bytes& key : keys) {
        const Bytes lock = alone ? env::lock_of(key) : env::shared_lock_of(key);
        read_spans_.push_back({{key, alone ? env::shared_lock_of(key) + '\0' : lock}, read_ts_});
        locks_.emplace(lock, alone ? read_ts_ : Timestamp{});
      }
    }

    void leave(const env::KeySpan&) override {
      const std::lock_guard lock{kv_.mutex_};
      ++kv_.counters_.left;
    }

    void trace(std::vector<env::ReadTrace>* to) override { trace_ = to; }

    Result<Timestamp> commit(std::vector<env::Write> writes) override {
      for (const auto& [lock, since] : locks_) writes.push_back({env::WriteKind::erase, lock, {}, since});
      if (writes.empty()) return read_ts_;
      if (auto gate = enter("commit"); !gate) return std::unexpected(gate.error());
      if (lease_ != nullptr && lease_->left() == Duration{})
        return fail(Code::conflict, "the lease has run out");  // its timestamp is taken here
      const std::lock_guard lock{kv_.mutex_};
      over_ = true;
      ++kv_.counters_.commits;
      for (const auto& [span, at] : read_spans_)
        if (kv_.newer_than(span, at)) return fail(Code::conflict, "another transaction wrote what this one read");
      for (const auto& write : writes)
        if (auto may = check(write); !may) return std::unexpected(may.error());
      const Timestamp commit_ts{++kv_.clock_};
      for (auto& write : writes)
        kv_.data_[std::move(write.key)].emplace_back(
            commit_ts, write.kind == env::WriteKind::erase ? std::nullopt : std::optional{std::move(write.value)});
      return commit_ts;
    }

   private:
    void count(const Bytes& key, uint64_t rows, uint64_t examined) {
      if (trace_ != nullptr) trace_->push_back({.key = key, .range = RangeId{1}, .rows = rows, .examined = examined});
      if (counts_ != nullptr) counts_->rows_examined += examined;
    }
    /// Nullopt: it stays unread.
    std::optional<env::ScanPage> read_in_batch(const env::ScanRequest& request, uint64_t& examined) const {
      if (kv_.leaves_unread && kv_.leaves_unread(request.span.start)) return std::nullopt;
      Given given{request};
      if (!request.select.empty()) given.selector = batch::Selector::open(request.select).value();
      request.reverse ? kv_.scan_down(request, read_ts_, given) : kv_.scan_up(request, read_ts_, given);
      examined += given.examined;
      kv_.counters_.rows += given.page.rows.size();
      return given.take();
    }
    Result<void> enter(const char* request) {
      if (over_) return fail(Code::internal, "the transaction is over");
      if (counts_ != nullptr) ++counts_->requests, counts_->round_trips += in_round_trip_ ? 0 : 1;
      auto may = kv_.on_request ? kv_.on_request(request) : Result<void>{};
      const std::lock_guard lock{kv_.mutex_};
      if (!read_ts_) read_ts_ = Timestamp{kv_.clock_};
      return may;
    }
    Result<void> check(const env::Write& write) const {
      if (write.key.empty() || write.key.size() > env::user_key_bytes_max) return fail(Code::too_long, "a key is too long");
      const auto at = kv_.data_.find(write.key);
      if (at == kv_.data_.end() || at->second.empty()) return {};
      if (write.kind == env::WriteKind::insert && at->second.back().second)
        return fail(Code::exists, "the key exists", {}, write.key);
      const bool rests = isolation_ != env::Isolation::read_committed || write.since;
      const Timestamp since = isolation_ == env::Isolation::read_committed ? write.since : read_ts_;
      if (rests && at->second.back().first > since) return fail(Code::conflict, "another transaction wrote the key");
      return {};
    }
    bool is_validated() const { return isolation_ == env::Isolation::serializable || validates_; }
    struct Read {
      env::KeySpan span;
      Timestamp at;
    };

    MemoryKv& kv_;
    Timestamp read_ts_;  // zero: fresh at the first request
    Timestamp read_before_{};
    const bool given_;
    const env::Isolation isolation_;
    const env::Lease* const lease_;
    env::ReadCounts* const counts_;
    bool in_round_trip_ = false;  // of get_together()
    bool validates_ = false;
    std::vector<Read> read_spans_;
    std::map<Bytes, Timestamp> locks_;
    std::optional<Duration> most_;
    std::vector<env::ReadTrace>* trace_ = nullptr;
    bool over_ = false;
  };

  static const Bytes* visible(const Versions& versions, Timestamp at) {
    for (auto version = versions.rbegin(); version != versions.rend(); ++version)
      if (version->first <= at) return version->second ? &*version->second : nullptr;
    return nullptr;
  }
  Data::const_iterator end_of(const env::KeySpan& span) const {
    if (span.end.empty()) return data_.end();
    return data_.lower_bound(std::max(span.end, span.start));
  }
  bool newer_than(const env::KeySpan& span, Timestamp at) const {
    if (at >= Timestamp{clock_}) return false;
    for (auto row = data_.lower_bound(span.start), end = end_of(span); row != end; ++row)
      if (!row->second.empty() && row->second.back().first > at && codec::is_of_member(row->first, span.member)) return true;
    return false;
  }
  /// A page in the making.
  struct Given {
    const env::ScanRequest& request;
    std::optional<batch::Selector> selector = {};
    env::ScanPage page = {};
    size_t bytes = 0;
    size_t examined = 0;

    bool totals() const { return selector && selector->gathers(); }
    bool full() const {
      return (totals() ? selector->gathered() : page.rows.size()) >= request.rows_max || bytes >= request.bytes_max;
    }
    void give(const Bytes& key, BytesView value) {
      if (!codec::is_of_member(key, request.span.member)) return;
      ++examined;
      if (selector) {
        const auto wanted = selector->take(key, value);
        if (!wanted || !*wanted) return;
        value = **wanted;
      }
      bytes += key.size() + value.size();
      page.rows.push_back({key, Bytes{value}});
    }
    env::ScanPage take() {
      if (totals()) page.rows = selector->take_gathered();
      return std::move(page);
    }
  };
  void scan_up(const env::ScanRequest& request, Timestamp at, Given& given) const {
    const auto end = end_of(request.span);
    for (auto row = data_.lower_bound(request.span.start); row != end; ++row) {
      const Bytes* value = visible(row->second, at);
      if (value == nullptr) continue;
      if (given.full()) {
        given.page.rest = env::KeySpan{row->first, request.span.end};
        break;
      }
      given.give(row->first, *value);
    }
  }
  void scan_down(const env::ScanRequest& request, Timestamp at, Given& given) const {
    auto row = end_of(request.span);
    const auto start = data_.lower_bound(request.span.start);
    while (row != start) {
      --row;
      const Bytes* value = visible(row->second, at);
      if (value == nullptr) continue;
      if (given.full()) {
        Bytes after = row->first;
        after.push_back('\0');
        given.page.rest = env::KeySpan{request.span.start, after};
        break;
      }
      given.give(row->first, *value);
    }
  }

  mutable std::mutex mutex_;
  Data data_;
  std::map<Bytes, std::map<const env::KvTxn*, env::LockMode>, KeyOrder> locked_;
  uint64_t clock_ = 1;
  Counters counters_;
};

}  // namespace ddb::test
