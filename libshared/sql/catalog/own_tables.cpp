#include "sql/catalog/own_tables.hpp"

#include <algorithm>
#include <utility>

#include "codec/key.hpp"
#include "env/span.hpp"

namespace ddb::sql {

uint64_t OwnTables::table_of(BytesView key) {
  uint64_t table = 0;
  uint64_t index = 0;
  return codec::take_key_prefix(key, table, index) ? table : 0;
}

bool OwnTables::owns(BytesView key) const { return ticket_ != nullptr && ticket_->owns(table_of(key)); }

std::set<uint64_t> OwnTables::used() const {
  std::set<uint64_t> used = touched_;
  for (const uint64_t table : only_sampled_) used.erase(table);
  return used;
}

void OwnTables::touch(uint64_t table) {
  if (samples_ && !touched_.contains(table)) only_sampled_.insert(table);
  if (!samples_ && !only_sampled_.empty()) only_sampled_.erase(table);
  if (std::exchange(last_touched_, table) == table || !touched_.insert(table).second) return;
  if (on_touch_) on_touch_(table);
}

Result<void> OwnTables::place(std::vector<env::Write> writes) {
  if (writes.empty()) return {};
  own_.reset();
  if (!load_) load_ = std::make_unique<SortingLoad>(kv_.load());
  return load_->write(std::move(writes));
}

Result<void> OwnTables::finish() {
  if (!load_) return {};
  if (load_->holds({})) own_.reset();
  return load_->finish();
}

Result<env::KvTxn*> OwnTables::own(bool with_held) {
  if (own_ && !(with_held && load_->holds({}))) return own_.get();
  if (auto done = with_held ? finish() : load_->finish_others(); !done) return std::unexpected(done.error());
  auto txn = kv_.begin({.read_ts = {}, .isolation = env::Isolation::snapshot});
  if (!txn) return std::unexpected(txn.error());
  own_ = *std::move(txn);
  return own_.get();
}

Result<std::vector<std::optional<Bytes>>> OwnTables::get(std::span<const Bytes> keys) {
  for (const Bytes& key : keys) touch(key);
  if (ticket_ == nullptr || std::ranges::none_of(keys, [&](const Bytes& key) { return owns(key); })) return shared_.get(keys);
  std::vector<std::optional<Bytes>> values(keys.size());
  for (const bool own_ones : {false, true}) {
    std::vector<Bytes> wanted;
    std::vector<size_t> where;
    for (size_t i = 0; i < keys.size(); ++i) {
      if (owns(keys[i]) != own_ones) continue;
      wanted.push_back(keys[i]);
      where.push_back(i);
    }
    if (wanted.empty() || (own_ones && !placed())) continue;  // nothing of an own table is stored yet
    const auto is_held = [&](const Bytes& key) { return load_->holds(env::point_span(key)); };
    const auto from = own_ones ? own(std::ranges::any_of(wanted, is_held)) : Result<env::KvTxn*>{&shared_};
    if (!from) return std::unexpected(from.error());
    auto found = (*from)->get(wanted);
    if (!found) return found;
    for (size_t i = 0; i < where.size(); ++i) values[where[i]] = std::move((*found)[i]);
  }
  return values;
}

Result<std::vector<std::optional<Bytes>>> OwnTables::get_columns(std::span<const Bytes> keys, const Bytes& select) {
  if (ticket_ != nullptr) return get(keys);
  for (const Bytes& key : keys) touch(key);
  return shared_.get_columns(keys, select);
}

/// Nobody else knows of an own table.
void OwnTables::keep(std::span<const Bytes> keys, bool alone) {
  std::vector<Bytes> known;
  std::ranges::copy_if(keys, std::back_inserter(known), [&](const Bytes& key) { return !owns(key); });
  if (!known.empty()) shared_.keep(known, alone);
}

Result<std::optional<Bytes>> OwnTables::get_for_update(const Bytes& key) {
  touch(key);
  return owns(key) ? KvTxn::get_for_update(key) : shared_.get_for_update(key);
}

/// All of one table.
Result<std::vector<std::optional<Bytes>>> OwnTables::lock(std::span<const Bytes> keys, env::Lock mode) {
  for (const Bytes& key : keys) touch(key);
  return !keys.empty() && owns(keys.front()) ? get(keys) : shared_.lock(keys, mode);
}

Result<std::optional<Bytes>> OwnTables::get_now(const Bytes& key) {
  touch(key);
  return owns(key) ? KvTxn::get_now(key) : shared_.get_now(key);
}

Result<env::ScanPage> OwnTables::scan(const env::ScanRequest& request) {
  const uint64_t table = table_of(request.span.start);
  touch(table);
  if (!owns(request.span.start)) {
    auto page = shared_.scan(request);
    if (page && !samples_ && shared_.read_ts()) scanned_.try_emplace(table, shared_.read_ts());
    return page;
  }
  if (!placed()) return env::ScanPage{};
  const auto from = own(load_->holds(request.span));
  return from ? (*from)->scan(request) : std::unexpected(from.error());
}

Result<env::BatchPage> OwnTables::read_batch(const env::BatchRequest& request) {
  const Bytes& first = request.spans.front().start;
  touch(first);
  if (!owns(first)) {
    auto page = shared_.read_batch(request);
    const bool scans = !samples_ && !std::ranges::all_of(request.spans, env::is_point);
    if (page && scans && shared_.read_ts()) scanned_.try_emplace(table_of(first), shared_.read_ts());
    return page;
  }
  if (!placed()) return env::BatchPage{std::vector(request.spans.size(), env::SpanResult{.is_read = true})};
  const auto from = own();
  return from ? (*from)->read_batch(request) : std::unexpected(from.error());
}

void OwnTables::note_read(env::KeySpan span) {
  if (!owns(span.start)) shared_.note_read(std::move(span));
}

Result<bool> OwnTables::get_together(std::span<env::KeyGroup> groups) {
  for (const env::KeyGroup& group : groups) {
    for (const Bytes& key : group.keys) {
      if (owns(key)) return false;
      touch(key);
    }
  }
  return shared_.get_together(groups);
}

void OwnTables::leave(const env::KeySpan& rest) {
  if (!owns(rest.start)) return shared_.leave(rest);
  if (own_) own_->leave(rest);
}

}  // namespace ddb::sql
