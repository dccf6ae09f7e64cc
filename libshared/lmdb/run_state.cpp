#include "lmdb/run_state.hpp"

#include <cstdlib>

#include "lmdb/residency.hpp"

namespace ddb::lmdb {

void RunState::give_up(const Error& error) const {
  if (error.code == Code::try_again) throw NotResident{};
  fatal_(error);
  std::abort();
}

std::optional<BytesView> RunState::get(std::span<const Memtable* const> memtables, BytesView key) {
  return unless_missed([&]() -> std::optional<BytesView> {
    auto value = view_.get(memtables, key);
    if (!value) give_up(value.error());
    if (!*value) return std::nullopt;
    return values_.emplace_front(**std::move(value));
  });
}

std::unique_ptr<env::Cursor> RunState::cursor(std::span<const Memtable* const> memtables, BytesView end) {
  auto cursor = std::make_unique<MissableCursor<runs::MergeCursor>>(
      std::in_place, runs::MergeCursor::Options{.end = Bytes{end}, .failed = [this](const Error& error) { give_up(error); }});
  view_.open(cursor->inner(), memtables);
  return cursor;
}

}  // namespace ddb::lmdb
