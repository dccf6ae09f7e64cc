#include "sql/row/reader.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

#include "sql/row/spans.hpp"

namespace ddb::sql {

namespace {

constexpr size_t prefetched_bytes_max = 16u << 20;
constexpr size_t prefetched_keys_max = 8192;  // more would not stay in the processor's cache
constexpr size_t locked_max = 100'000;  // rows of a transaction; beyond, P3 decides
constexpr size_t claimed_max = 10'000;  // the same of keys that it is about to insert

/// What the page covers of the span it was asked for.
env::KeySpan covered(const env::ScanRequest& request, const env::ScanPage& page) {
  if (!page.rest) return request.span;
  if (request.reverse) return {page.rest->end, request.span.end};
  return {request.span.start, page.rest->start};
}

bool has_any(const WriteBuffer& own, const env::KeySpan& span) {
  const auto first = own.lower_bound(span.start);
  return first != own.entries().end() && (span.end.empty() || first->first < span.end);
}

/// Merges own writes into snapshot rows, both in scan order.
template <class Iterator, class Before>
std::vector<env::KeyValue> overlay(std::vector<env::KeyValue> rows, Iterator own, Iterator end, Before before) {
  std::vector<env::KeyValue> merged;
  merged.reserve(rows.size());
  auto row = rows.begin();
  for (; own != end; ++own) {
    while (row != rows.end() && before(row->key, own->first)) merged.push_back(std::move(*row++));
    if (row != rows.end() && row->key == own->first) ++row;
    if (own->second.kind != env::WriteKind::erase) merged.push_back({own->first, own->second.value});
  }
  std::move(row, rows.end(), std::back_inserter(merged));
  return merged;
}

/// The most own writes that one page takes.
size_t own_writes_max(const env::ScanRequest& request) { return std::max<size_t>(request.rows_max, 256); }

/// A page takes so many own writes at most: the rest of the span is for the next one, snapshot rows included.
void merge_up(const env::ScanRequest& request, const env::KeySpan& span, const WriteBuffer& own, env::ScanPage& page) {
  const auto begin = own.lower_bound(span.start);
  auto end = begin;
  size_t taken = 0;
  const auto inside = [&] { return end != own.entries().end() && (span.end.empty() || end->first < span.end); };
  while (inside() && taken < own_writes_max(request)) ++end, ++taken;
  if (taken == 0) return;
  if (inside()) {
    page.rest = env::KeySpan{end->first, request.span.end};
    std::erase_if(page.rows, [&](const env::KeyValue& row) { return row.key >= end->first; });
  }
  page.rows = overlay(std::move(page.rows), begin, end, std::less<>{});
}

void merge_down(const env::ScanRequest& request, const env::KeySpan& span, const WriteBuffer& own, env::ScanPage& page) {
  const auto last = span.end.empty() ? own.entries().end() : own.lower_bound(span.end);
  auto first = last;
  size_t taken = 0;
  const auto inside = [&] { return first != own.entries().begin() && std::prev(first)->first >= span.start; };
  while (inside() && taken < own_writes_max(request)) --first, ++taken;
  if (taken == 0) return;
  if (inside()) {
    page.rest = env::KeySpan{request.span.start, first->first};
    std::erase_if(page.rows, [&](const env::KeyValue& row) { return row.key < first->first; });
  }
  page.rows = overlay(std::move(page.rows), std::make_reverse_iterator(last), std::make_reverse_iterator(first),
                      std::greater<>{});
}

}  // namespace

Result<std::vector<std::optional<Bytes>>> Reader::get(std::span<const Bytes> keys, const Bytes& select) {
  std::vector<std::optional<Bytes>> values(keys.size());
  std::vector<Bytes> unknown;
  std::vector<size_t> where;
  for (size_t i = 0; i < keys.size(); ++i) {
    if (const auto* own = own_.find(keys[i])) {
      saw_own_ = true;
      if (own->kind != env::WriteKind::erase) values[i] = own->value;
    } else if (const auto at = prefetched_.find(keys[i]); at != prefetched_.end()) {
      values[i] = at->second;
    } else {
      unknown.push_back(keys[i]);
      where.push_back(i);
    }
  }
  if (unknown.empty()) return values;
  auto fetched = fetch(unknown, select);
  if (!fetched) return std::unexpected(fetched.error());
  for (size_t i = 0; i < where.size(); ++i) values[where[i]] = std::move((*fetched)[i]);
  return values;
}

Result<std::optional<Bytes>> Reader::get(const Bytes& key) {
  auto values = get(std::span{&key, 1});
  if (!values) return std::unexpected(values.error());
  return std::move(values->front());
}

Result<std::optional<Bytes>> Reader::get_locked(const Bytes& key, env::LockMode mode) {
  if (knows(key)) return get(key);
  ++requests_;
  if (mode == env::LockMode::no_key_update) {
    auto value = txn_.get_for_update(key);
    if (value && *value) note_locked(key, mode);
    return value;
  }
  auto values = txn_.lock({&key, 1}, mode);
  if (!values) return std::unexpected(std::move(values.error()));
  if (values->front()) note_locked(key, mode);
  return std::move(values->front());
}

Result<std::vector<std::optional<Bytes>>> Reader::get_locked(std::span<const Bytes> keys, env::Lock how) {
  std::vector<Bytes> others;
  std::ranges::copy_if(keys, std::back_inserter(others), [&](const Bytes& key) { return own_.find(key) == nullptr; });
  if (others.empty() || claimed_ + others.size() > claimed_max) return get(keys);
  std::ranges::sort(others);
  others.erase(std::ranges::unique(others).begin(), others.end());
  claimed_ += others.size();
  ++requests_;
  const auto locked = txn_.lock(others, how);
  if (!locked) return std::unexpected(locked.error());
  std::vector<std::optional<Bytes>> values;
  for (const Bytes& key : keys) {
    const auto* own = own_.find(key);
    saw_own_ = saw_own_ || own != nullptr;
    if (own == nullptr) values.push_back((*locked)[static_cast<size_t>(std::ranges::lower_bound(others, key) - others.begin())]);
    else values.push_back(own->kind == env::WriteKind::erase ? std::nullopt : std::optional{own->value});
  }
  return values;
}

void Reader::note_locked(const Bytes& key, env::LockMode mode) {
  if (locked_.size() >= locked_max) return;
  const auto [at, fresh] = locked_.try_emplace(key, mode);
  if (!fresh) at->second = std::max(at->second, mode);
}

Result<void> Reader::lock_together(std::span<const Bytes> keys, env::Lock how, const std::function<Result<void>()>& take) {
  constexpr int rounds_max = 16;  // then it keeps what it gets, or others could pass it for ever
  env::LockMark mark = txn_.lock_mark();
  const size_t claimed = claimed_;
  for (int round = 0; round < rounds_max; ++round) {
    txn_.lock_timeout(Duration{});
    auto taken = take();
    txn_.lock_timeout(std::nullopt);
    if (taken || taken.error().code != Code::busy) return taken;
    txn_.unlock_since(mark);
    claimed_ = claimed;
    const Bytes& busy = taken.error().detail;
    if (busy.empty()) break;
    const bool is_holder = std::ranges::count(keys, busy) == 0;
    const env::Lock awaited = is_holder ? env::Lock{how.mode} : how;  // others may want the key of a row that goes
    ++requests_;
    if (auto waited = txn_.lock({&busy, 1}, awaited); !waited) return std::unexpected(waited.error());
    if (is_holder) mark = txn_.lock_mark();  // it keeps the row, or all who want it would get row and entry by turns
  }
  return take();
}

Result<void> Reader::lock(std::span<const Bytes> keys, env::LockMode mode, bool written) {
  std::vector<Bytes> free;
  for (const Bytes& key : keys) {
    const auto known = locked_.find(key);
    const bool has = (!written && own_.find(key) != nullptr) || (known != locked_.end() && known->second >= mode);
    if (!has && locked_.size() + free.size() < locked_max) free.push_back(key);
  }
  if (free.empty()) return {};
  ++requests_;
  std::ranges::sort(free);  // so that those who want several of them seldom wait in a circle
  if (auto locked = txn_.lock(free, mode); !locked) return std::unexpected(locked.error());
  for (const Bytes& key : free) note_locked(key, mode);
  return {};
}

void Reader::keep(std::span<const Bytes> keys, bool alone) {
  keeps_rows_ = keeps_rows_ || !keys.empty();
  txn_.keep(keys, alone);
}

Result<std::optional<Bytes>> Reader::get_now(const Bytes& key) {
  if (knows(key)) return get(key);
  ++requests_;
  return txn_.get_now(key);
}

Result<env::ScanPage> Reader::scan(env::ScanRequest request) {
  ++requests_;
  if (!has_any(own_, request.span)) return txn_.scan(request);
  request.ahead = 0;  // own writes may end a page early
  auto page = txn_.scan(request);
  if (!page) return page;
  const env::KeySpan span = covered(request, *page);
  if (!span.end.empty() && span.end <= span.start) return page;
  saw_own_ = saw_own_ || has_any(own_, span);
  if (request.reverse) {
    merge_down(request, span, own_, *page);
  } else {
    merge_up(request, span, own_, *page);
  }
  return page;
}

Result<void> Reader::prefetch(std::span<const Bytes> keys) {
  std::vector<Bytes> unknown;
  for (const auto& key : keys)
    if (own_.find(key) == nullptr && !prefetched_.contains(key)) unknown.push_back(key);
  std::ranges::sort(unknown);
  unknown.erase(std::ranges::unique(unknown).begin(), unknown.end());
  if (unknown.empty()) return {};
  auto fetched = fetch(unknown);
  if (!fetched) return std::unexpected(fetched.error());
  if (prefetched_bytes_ > prefetched_bytes_max || prefetched_.size() > prefetched_keys_max) empty_prefetched();
  for (size_t i = 0; i < unknown.size(); ++i) {
    prefetched_bytes_ += unknown[i].size() + ((*fetched)[i] ? (*fetched)[i]->size() : 0);
    prefetched_.emplace(std::move(unknown[i]), std::move((*fetched)[i]));
  }
  return {};
}

void Reader::drop_prefetched() {
  ++era_;
  empty_prefetched();
}

/// Not clear(), which would pass over all buckets of a large join at every later statement.
void Reader::empty_prefetched() {
  if (!prefetched_.empty()) decltype(prefetched_){}.swap(prefetched_);
  prefetched_bytes_ = 0;
}

Result<std::vector<std::optional<Bytes>>> Reader::fetch(std::span<const Bytes> keys, const Bytes& select) {
  ++requests_;
  auto values = refers_ ? txn_.lock(keys, env::LockMode::key_share) : select.empty() ? txn_.get(keys) : txn_.get_columns(keys, select);
  if (values && values->size() != keys.size()) return fail(Code::internal, "a multi-get gave too few answers");
  return values;
}

Result<env::ScanPage> Reader::scan_stored(const env::ScanRequest& request) {
  ++requests_;
  return txn_.scan(request);
}

Result<uint64_t> Reader::count_stored(const env::KeySpan& span) {
  ++requests_;
  return count_keys(txn_, span);
}

}  // namespace ddb::sql
