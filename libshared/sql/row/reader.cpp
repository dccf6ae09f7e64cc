#include "sql/row/reader.hpp"

#include <algorithm>
#include <array>
#include <iterator>
#include <utility>

#include "sql/row/spans.hpp"

namespace ddb::sql {

namespace {

constexpr size_t claimed_max = 10'000;       // locked keys that a transaction is about to insert
constexpr size_t rows_together_max = 2'048;  // rows and their parents in one round trip

/// Merges own writes within `span` into a page of the snapshot. A page takes a bounded number of them: the rest of the span is for
/// the next one, snapshot rows included.
void overlay(const env::ScanRequest& request, const env::KeySpan& span, const WriteBuffer& own, env::ScanPage& page) {
  size_t writes_left = std::max<size_t>(request.rows_max, 256);
  size_t bytes_left = std::max<size_t>(request.bytes_max, 4 << 20);
  std::vector<env::KeyValue> merged;
  merged.reserve(page.rows.size());
  auto row = page.rows.begin();
  Bytes last;  // the own write that has filled the page
  const auto add = [&](BytesView key, const WriteBuffer::Entry& entry) {
    const bool is_full = writes_left == 0 || bytes_left == 0;
    while (row != page.rows.end() && (request.reverse ? !is_full && row->key > key : row->key < key))
      merged.push_back(std::move(*row++));
    if (is_full) {
      page.rest = request.reverse ? env::KeySpan{request.span.start, last} : env::KeySpan{Bytes{key}, request.span.end};
      row = page.rows.end();
      return false;
    }
    if (row != page.rows.end() && row->key == key) ++row;
    if (entry.kind != env::WriteKind::erase) merged.push_back({Bytes{key}, entry.value});
    bytes_left -= std::min(bytes_left, entry.value.size());
    if (--writes_left == 0 || bytes_left == 0) last = key;
    return true;
  };
  own.visit(env::bounds(span), request.reverse, std::cref(add));
  std::move(row, page.rows.end(), std::back_inserter(merged));
  page.rows = std::move(merged);
}

/// A page that stays out of the read set, unless the range refuses a batch (R7).
Result<env::ScanPage> peek(env::KvTxn& txn, const env::ScanRequest& request) {
  auto batch = txn.read_batch({{request.span}, request.reverse, request.rows_max, request.bytes_max, request.select});
  if (!batch && batch.error().code != Code::usage) return std::unexpected(batch.error());
  if (!batch || !batch->spans.front().is_read)
    return txn.scan({request.span, request.reverse, request.rows_max, request.bytes_max, 0, request.select});
  return env::ScanPage{std::move(batch->rows), std::move(batch->spans.front().rest)};
}

}  // namespace

Result<std::vector<std::optional<Bytes>>> Reader::get(std::span<const Bytes> keys, const Bytes& select) {
  std::vector<std::optional<Bytes>> values(keys.size());
  std::vector<Bytes> unknown;
  std::vector<size_t> where;
  for (size_t i = 0; i < keys.size(); ++i) {
    if (const auto* own = own_.find(keys[i])) {
      if (own->kind != env::WriteKind::erase) values[i] = own->value;
    } else {
      unknown.push_back(keys[i]);
      where.push_back(i);
    }
  }
  if (auto read = own_.status(); !read) return std::unexpected(read.error());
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

Result<std::optional<Bytes>> Reader::get_cells(const Bytes& key, env::Cells cells) {
  txn_.read_cells(cells);
  auto value = get(key);
  txn_.read_cells(env::all_cells);
  return value;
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
    if (own == nullptr) values.push_back((*locked)[static_cast<size_t>(std::ranges::lower_bound(others, key) - others.begin())]);
    else values.push_back(own->kind == env::WriteKind::erase ? std::nullopt : std::optional{own->value});
  }
  return values;
}

Result<std::vector<std::optional<Bytes>>> Reader::get_locked(std::span<const Bytes> keys, env::Lock how,
                                                             std::vector<Bytes> parents) {
  const auto distinct = [](std::vector<Bytes> some) {
    std::ranges::sort(some);
    some.erase(std::ranges::unique(some).begin(), some.end());
    return some;
  };
  const auto is_own = [&](const Bytes& key) { return knows(key); };
  if (parents.empty() || keys.size() + parents.size() > rows_together_max || claimed_ + keys.size() > claimed_max ||
      std::ranges::any_of(keys, is_own))
    return get_locked(keys, how);
  std::array<env::KeyGroup, 2> groups{
      {{.keys = distinct({keys.begin(), keys.end()}), .lock = how},
       {.keys = distinct(std::move(parents)), .lock = env::LockMode::key_share, .validated = true}}};
  auto& [rows, referred] = groups;
  std::erase_if(referred.keys, [&](const Bytes& key) { return knows(key) || std::ranges::binary_search(rows.keys, key); });
  const env::LockMark mark = txn_.lock_mark();
  ++requests_;
  const auto is_read = txn_.get_together(groups);
  if (!is_read || !*is_read) txn_.unlock_since(mark);
  if (!is_read) return std::unexpected(is_read.error());
  if (!*is_read) return get_locked(keys, how);
  claimed_ += rows.keys.size();
  for (size_t i = 0; i < referred.keys.size(); ++i)
    if (referred.values[i]) parents_.insert(std::move(referred.keys[i]));
  std::vector<std::optional<Bytes>> values;
  for (const Bytes& key : keys)
    values.push_back(rows.values[static_cast<size_t>(std::ranges::lower_bound(rows.keys, key) - rows.keys.begin())]);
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
    forget_parents();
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
  constexpr size_t exactly_locked_max = 256;
  std::vector<Bytes> free;
  for (const Bytes& key : keys) {
    const auto known = locked_.find(key);
    const bool has = (!written && own_.find(key) != nullptr) || (known != locked_.end() && known->second >= mode);
    if (!has && locked_.size() + free.size() < locked_max) free.push_back(key);
  }
  if (free.empty()) return {};
  ++requests_;
  std::ranges::sort(free);  // so that those who want several of them seldom wait in a circle
  // K20: these rows were just found. To skip those that were deleted since, a node would read all of them twice more.
  const env::Lock how{mode, free.size() > exactly_locked_max && !written ? mode : env::LockMode::none};
  if (auto locked = txn_.lock(free, how); !locked) return std::unexpected(locked.error());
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
  if (!has_own(request.span)) return scan_stored(request);
  request.ahead = 0;  // own writes may end a page early
  auto page = scan_stored(request);
  if (page) add_own_writes(request, *page);
  if (auto read = own_.status(); !read) return std::unexpected(read.error());
  return page;
}

bool Reader::has_own(const env::KeySpan& span) const { return own_.has_any(env::bounds(span)); }

void Reader::add_own_writes(const env::ScanRequest& request, env::ScanPage& page) {
  const env::KeySpan span = env::covered(request.span, request.reverse, page.rest);
  if (!has_own(span)) return;
  overlay(request, span, own_, page);
}

Result<env::BatchPage> Reader::read_batch(const env::BatchRequest& request) {
  ++requests_;
  return txn_.read_batch(request);
}

Result<env::ScanPage> Reader::scan_speculatively(const env::ScanRequest& request) {
  if (locks_scans_) return scan(request);
  auto batch = read_batch({{request.span}, request.reverse, request.rows_max, request.bytes_max, request.select});
  if (!batch) return std::unexpected(batch.error());
  if (!batch->spans.front().is_read) return scan(request);
  env::ScanPage page{std::move(batch->rows), std::move(batch->spans.front().rest)};
  add_own_writes(request, page);
  return page;
}

Result<std::vector<std::optional<Bytes>>> Reader::fetch(std::span<const Bytes> keys, const Bytes& select) {
  ++requests_;
  auto values = refers_          ? txn_.lock(keys, env::LockMode::key_share)
                : select.empty() ? txn_.get(keys)
                                 : txn_.get_columns(keys, select);
  if (values && values->size() != keys.size()) return fail(Code::internal, "a multi-get gave too few answers");
  return values;
}

Result<env::ScanPage> Reader::scan_stored(const env::ScanRequest& request) {
  if (locks_scans_) {
    const auto page = peek(txn_, request);
    const auto locked = page ? lock_span(env::covered(request.span, request.reverse, page->rest)) : std::unexpected(page.error());
    if (!locked) return std::unexpected(locked.error());
  }
  ++requests_;
  return txn_.scan(request);
}

/// Before the span is in the read set: then a wait for one of its rows does not end the attempt (K6).
Result<void> Reader::lock_span(env::KeySpan span) {
  std::vector<Bytes> keys;
  for (std::optional rest{std::move(span)}; rest && locked_.size() + keys.size() < locked_max;) {
    auto page = peek(txn_, {.span = *std::move(rest)});
    if (!page) return std::unexpected(page.error());
    for (env::KeyValue& row : page->rows) keys.push_back(std::move(row.key));
    rest = std::move(page->rest);
  }
  return lock(keys, env::LockMode::no_key_update);
}

Result<uint64_t> Reader::count_stored(const env::KeySpan& span) {
  ++requests_;
  return count_keys(txn_, span);
}

}  // namespace ddb::sql
