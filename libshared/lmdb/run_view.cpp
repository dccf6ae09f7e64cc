#include "lmdb/run_view.hpp"

#include <algorithm>

#include "lmdb/residency.hpp"

namespace ddb::lmdb {

namespace {

class MemtableSource final : public runs::Source {
 public:
  explicit MemtableSource(const Memtable& memtable) : memtable_{memtable}, entries_{memtable.table(env::Table::data)} {}

  void seek(BytesView key) override { move_to(entries_.lower_bound(Memtable::Probe{key})); }
  void seek_before(BytesView key) override {
    seek(key);
    prev();
  }
  void next() override { move_to(std::next(at_)); }
  void prev() override { move_to(at_ == entries_.begin() ? entries_.end() : std::prev(at_)); }
  bool may_hold(const runs::Probe& probe) override { return memtable_.may_hold(env::Table::data, probe.key); }

 private:
  void move_to(Memtable::Entries::const_iterator at) {
    at_ = at;
    if (at == entries_.end()) stand_at({});
    else stand_at({at->key(), at->erased() ? BytesView{} : at->value(), at->erased()});
  }

  const Memtable& memtable_;
  const Memtable::Entries& entries_;
  Memtable::Entries::const_iterator at_;
};

class TreeSource final : public runs::Source {
 public:
  explicit TreeSource(const ReadTxn& txn) : at_{txn.rows(env::Table::data)} {}

  void seek(BytesView key) override { moved(at_.seek(key)); }
  void seek_before(BytesView key) override { moved(at_.seek_before(key)); }
  void next() override { moved(at_.next()); }
  void prev() override { moved(at_.prev()); }

 private:
  void moved(bool is_valid) {
    if (is_valid) stand_at({at_.key(), at_.value()});
    else if (at_.damaged() != 0) fail_with(damaged_page(at_.damaged()).error());
    else stand_at({});
  }

  RowCursor at_;
};

std::unexpected<Error> not_in_memory() { return fail(Code::try_again, "not in memory"); }

}  // namespace

std::unique_ptr<runs::Source> source_of(const Memtable& memtable) { return std::make_unique<MemtableSource>(memtable); }

void RunView::follow(const ReadTxn& txn, std::shared_ptr<const runs::Manifest> manifest) {
  txn_ = &txn;
  manifest_ = std::move(manifest);
  located_ = {};
}

void RunView::open(runs::MergeCursor& cursor, std::span<const Memtable* const> memtables) {
  for (const Memtable* memtable : memtables) {
    if (memtable == nullptr) continue;
    cursor.add(source_of(*memtable));
    cursor.hide(memtable->erased_spans());
  }
  cursor.add(reader_, manifest_->layers);
}

Result<std::optional<Bytes>> RunView::get(std::span<const Memtable* const> memtables, BytesView key) {
  // Most calls ask for a version that is about to be written, and is newer than all runs.
  const auto has_key = [&](const Memtable* memtable) { return memtable != nullptr && memtable->holds(env::Table::data, key); };
  if (std::ranges::none_of(memtables, has_key) && !manifest_->may_hold(key)) return std::nullopt;
  runs::MergeCursor cursor{{}};
  open(cursor, memtables);
  if (cursor.find(key)) return Bytes{cursor.value()};
  if (!cursor.status()) return std::unexpected(cursor.status().error());
  return std::nullopt;
}

std::unique_ptr<runs::Source> RunView::tree() { return std::make_unique<TreeSource>(*txn_); }

/// The mapped bytes, none of which it touches.
Result<BytesView> RunView::locate(runs::PieceId piece) {
  auto& [known, bytes] = located_[(piece.run * 17 + piece.number) % located_.size()];
  if (known == piece) return bytes;
  const Bytes key = runs::piece_key(piece);
  PageCursor at = txn_->cursor(Environment::piece_table());
  at.verify(LongValues::nothing);
  if (!at.seek(key) || at.key() != key) return at.damaged() != 0 ? damaged_page(at.damaged()) : runs::damaged_run(piece.run);
  bytes = at.value();
  known = piece;
  return bytes;
}

Result<void> RunView::read(runs::PieceId piece, size_t offset, size_t size, Bytes& out) {
  const auto whole = locate(piece);
  if (!whole) return std::unexpected(whole.error());
  if (offset + size > whole->size()) return runs::damaged_run(piece.run);
  const BytesView part = whole->substr(offset, size);
  ResidencyCheck* const check = ResidencyCheck::current();
  if (check == nullptr) prefetch(part);  // otherwise each of its pages would be a read of its own
  else if (!check->admits(part)) return not_in_memory();
  out.append(part);
  return {};
}

void RunView::read_ahead(runs::PieceId piece) {
  if (const auto whole = locate(piece)) prefetch(*whole);
}

}  // namespace ddb::lmdb
