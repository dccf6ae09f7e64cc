#include "sql/row/write_runs.hpp"

#include <ranges>

#include "codec/key.hpp"

namespace ddb::sql {

namespace {

constexpr size_t runs_per_level = 8;

using RunSpan = std::span<const std::unique_ptr<WriteRun>>;

/// The versions of several runs in the order of one.
class MergedVersions {
 public:
  MergedVersions(RunSpan runs, env::Bounds bounds, bool reverse, uint64_t end) : reverse_{reverse} {
    cursors_.reserve(runs.size());
    for (const auto& run : runs) {
      WriteRun::Cursor& cursor = cursors_.emplace_back(*run, end, bounds);
      reverse ? cursor.seek_before(bounds.end) : cursor.seek(bounds.start);
      order_.push_back(&cursor);
      reorder();
    }
  }

  bool valid() const { return !order_.empty(); }
  const WriteRun::Cursor& top() const { return *order_.back(); }

  /// Only in ascending order.
  void next_version() {
    order_.back()->next();
    reorder();
  }

  void next_key() {
    for (key_ = top().key(); valid() && top().key() == key_; reorder()) {
      WriteRun::Cursor& cursor = *order_.back();
      reverse_ ? cursor.seek_before(key_) : cursor.next();
      if (cursor.valid() && cursor.key() == key_) cursor.seek(key_ + '\0');  // a key may have very many versions
    }
  }

 private:
  /// Moves the last cursor to its place. Rows mostly come in key order, so that takes one comparison.
  void reorder() {
    if (!top().valid()) return order_.pop_back();
    for (size_t i = order_.size() - 1; i > 0 && precedes(*order_[i - 1], *order_[i]); --i) std::swap(order_[i - 1], order_[i]);
  }

  bool precedes(const WriteRun::Cursor& a, const WriteRun::Cursor& b) const {
    const int order = a.key().compare(b.key());
    return order == 0 ? a.sequence() > b.sequence() : (order < 0) != reverse_;
  }

  const bool reverse_;
  std::vector<WriteRun::Cursor> cursors_;
  std::vector<WriteRun::Cursor*> order_;  // the valid ones, the next version last
  Bytes key_;
};

bool visit_newest(MergedVersions versions, const WriteVisitor& visitor) {
  for (BufferedWrite write; versions.valid(); versions.next_key()) {
    versions.top().read(write);
    if (!visitor(versions.top().key(), write)) return false;
  }
  return true;
}

void add_table_samples(WriteRun& run, std::vector<Bytes>& keys) {
  WriteRun::Cursor at{run, UINT64_MAX};
  for (at.seek({}); at.valid(); at.seek(span_of_table(keys.back()).end)) keys.emplace_back(at.key());
}

}  // namespace

env::KeySpan span_of_table(BytesView key) {
  BytesView rest = key;
  uint64_t table = 0;
  if (!codec::take_prefix_id(rest, table)) return env::point_span(key);
  key.remove_suffix(rest.size());
  return {Bytes{key}, prefix_end(key)};
}

Result<void> WriteRuns::status() const {
  for (const auto& run : runs_)
    if (!run->status()) return run->status();
  return {};
}

Result<void> WriteRuns::compact(uint64_t oldest_needed, const SpillPolicy& policy) {
  while (runs_.size() >= runs_per_level && runs_[runs_.size() - runs_per_level]->level() <= runs_.back()->level()) {
    if (auto merged = rewrite(runs_.size() - runs_per_level, runs_per_level, oldest_needed, {}, policy); !merged) return merged;
  }
  return {};
}

/// Replaces `count` runs by one.
Result<void> WriteRuns::rewrite(size_t first, size_t count, uint64_t oldest_needed, const KeyTest& unwanted,
                                const SpillPolicy& policy) {
  const RunSpan old = RunSpan{runs_}.subspan(first, count);
  size_t keys = 0;
  for (const auto& run : old) keys += run->versions();
  auto merged = std::make_unique<WriteRun>(old.back()->level() + (count > 1 ? 1 : 0), keys);
  SpillPacer pacer{policy};
  BufferedWrite write;
  for (MergedVersions versions{old, {}, false, UINT64_MAX}; versions.valid();) {
    const BytesView key = versions.top().key();
    versions.top().read(write);
    if (auto added = unwanted && unwanted(key) ? Result<void>{} : merged->add(key, write); !added) return added;
    if (auto may = pacer.step(write.value.size()); !may) return may;
    write.sequence >= oldest_needed ? versions.next_version() : versions.next_key();
  }
  if (auto read = status(); !read) return read;
  if (auto finished = merged->finish(); !finished) return finished;
  const auto place = runs_.begin() + static_cast<ptrdiff_t>(first);
  *place = std::move(merged);
  runs_.erase(place + 1, place + static_cast<ptrdiff_t>(count));
  return {};
}

void WriteRuns::undo_to(uint64_t sequence) {
  for (const auto& run : runs_) run->undo_to(sequence);
  std::erase_if(runs_, [](const auto& run) { return run->empty(); });
}

Result<void> WriteRuns::remove(const KeyTest& unwanted, const SpillPolicy& policy) {
  for (size_t i = runs_.size(); i-- > 0;) {
    std::vector<Bytes> tables;
    add_table_samples(*runs_[i], tables);
    if (auto read = status(); !read) return read;
    if (std::ranges::all_of(tables, unwanted)) {
      runs_.erase(runs_.begin() + static_cast<ptrdiff_t>(i));
    } else if (std::ranges::any_of(tables, unwanted)) {
      if (auto rewritten = rewrite(i, 1, 0, unwanted, policy); !rewritten) return rewritten;
    }
  }
  return {};
}

const BufferedWrite* WriteRuns::find(BytesView key, uint64_t end) {
  const uint64_t hash = WriteRun::hash_of(key);
  for (const auto& run : std::views::reverse(runs_)) {
    if (!run->may_have(hash)) continue;
    if (WriteRun::Cursor at{*run, end}; at.find(key)) {
      at.read(found_);
      return &found_;
    }
  }
  return nullptr;
}

bool WriteRuns::visit(env::Bounds bounds, bool reverse, uint64_t end, const WriteVisitor& visitor) const {
  return visit_newest({runs_, bounds, reverse, end}, visitor);
}

void WriteRuns::visit_unchecked(uint64_t sequence, bool erased, const WriteVisitor& visitor) const {
  const auto first = std::ranges::find_if(runs_, [&](const auto& run) { return run->may_have_unchecked(sequence, erased); });
  visit_newest({RunSpan{first, runs_.end()}, {}, false, UINT64_MAX}, visitor);
}

std::vector<Bytes> WriteRuns::table_samples() const {
  std::vector<Bytes> keys;
  for (const auto& run : runs_) add_table_samples(*run, keys);
  return keys;
}

}  // namespace ddb::sql
