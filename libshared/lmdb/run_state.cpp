#include "lmdb/run_state.hpp"

#include <cstdlib>

#include "env/span.hpp"
#include "lmdb/residency.hpp"
#include "runs/extent.hpp"

namespace ddb::lmdb {

/// Returns only after a miss.
void RunState::give_up(const Error& error) const {
  if (error.code == Code::try_again) return ResidencyCheck::current()->count_miss();
  fatal_(error);
  std::abort();
}

std::optional<BytesView> RunState::get(std::span<const Memtable* const> memtables, BytesView key) {
  return unless_missed([&]() -> std::optional<BytesView> {
    auto value = view_.get(memtables, key);
    if (!value) give_up(value.error());
    if (!value || !*value) return std::nullopt;
    return values_.emplace_front(**std::move(value));
  });
}

std::unique_ptr<env::Cursor> RunState::cursor(std::span<const Memtable* const> memtables, BytesView end) {
  auto cursor = std::make_unique<MissableCursor<runs::MergeCursor>>(
      std::in_place, runs::MergeCursor::Options{.end = Bytes{end}, .failed = [this](const Error& error) { give_up(error); }});
  view_.open(cursor->inner(), memtables);
  return cursor;
}

std::optional<env::Extent> RunState::first_extent(std::span<const Memtable* const> memtables, const env::KeySpan& span,
                                                  uint64_t bytes_max) {
  auto extent = unless_missed([&] {
    auto found = runs::first_extent(view_.reader(), view_.manifest(), span, bytes_max);
    if (!found) give_up(found.error());
    return std::move(found).value_or(std::nullopt);
  });
  for (const Memtable* memtable : memtables) {
    if (!extent || memtable == nullptr) continue;
    const env::Bounds bounds{span.start, extent->end};
    const auto rows = source_of(*memtable);
    for (rows->seek(span.start); rows->valid() && bounds.contains(rows->entry().key); rows->next()) {
      if (rows->entry().is_tombstone) continue;
      extent->rows += 1;
      extent->bytes += rows->entry().bytes();
    }
  }
  return extent;
}

}  // namespace ddb::lmdb
