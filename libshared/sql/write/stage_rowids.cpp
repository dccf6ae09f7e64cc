#include "sql/write/stage_rowids.hpp"

#include <algorithm>

#include "sql/numbering/taken_keys.hpp"
#include "sql/schema_text/table_descriptor.hpp"

namespace ddb::sql {

IndexEntry rowid_claim(const Table& table, int64_t rowid) {
  const Index* const index = table.key_index();
  IndexEntry claim{.index = index, .key = index != nullptr ? index_prefix(table, *index) : row_prefix(table), .value = {}};
  codec::append_key_part(claim.key, rowid);
  return claim;
}

StageRowids::OfTable::OfTable(const Table* of)
    : table{of},
      course{.last = static_cast<uint64_t>(last_drawn_rowid(*of))},
      is_strict{has_key_sequence(*of) && key_sequence_of(*of).is_strict} {}

Result<int64_t> StageRowids::OfTable::next(RowIds& ids, const DrawnNumbers& numbers) {
  if (course.last == Course{}.last) return ids.next(table->id, table->autoincrement);
  const auto given = ids.next(table->id, course, table->autoincrement);
  if (given && *given) return **given;
  const auto goes_on = given ? may_outgrow_type(ids, *table, numbers.is_strict) : std::unexpected(given.error());
  if (!goes_on || !*goes_on) return std::unexpected(goes_on ? rowids_used_up(*table) : goes_on.error());
  course = {};
  return ids.next(table->id, table->autoincrement);
}

StageRowids::OfTable& StageRowids::of(const Table& table) { return tables_.try_emplace(table.id, &table).first->second; }

void StageRowids::begin_statement() {
  for (auto& [id, own] : tables_) {
    own.fresh.clear();
    own.run = nullptr;
  }
  drawn_.clear();
}

void StageRowids::end_run() {
  for (auto& [id, own] : tables_) own.reserved.clear();
}

Result<std::vector<int64_t>> StageRowids::reserve(const Table& table, size_t count) {
  OfTable& own = of(table);
  if (auto filled = fill(own, count); !filled) return std::unexpected(filled.error());
  std::vector<int64_t> rowids;
  std::ranges::transform(own.reserved, std::back_inserter(rowids), &Reserved::rowid);
  return rowids;
}

bool StageRowids::pass_over(const Table& table, int64_t taken, int64_t skip) {
  if (!passes_over_taken_key(&table, Strictness::of(numbers_.is_strict))) return false;
  OfTable& own = of(table);
  own.sole.reset();
  if (taken < INT64_MAX / 2) own.brought = taken + skip;
  return true;
}

bool StageRowids::has_drawn(const Table& table, int64_t rowid) {
  const auto& runs = of(table).fresh;
  return std::any_of(runs.rbegin(), runs.rend(), [&](const auto& one) { return one.first <= rowid && rowid <= one.second; });
}

Result<void> StageRowids::end_statement() {
  for (auto& [id, own] : tables_) {
    const auto brought = std::exchange(own.brought, std::nullopt);
    if (!brought) continue;
    if (auto told = used_.observe(*own.table, *brought); !told) return told;
  }
  return {};
}

void StageRowids::begin_row(bool alone) {
  alone_ = alone;
  for (auto& [id, own] : tables_) own.sole.reset();
}

/// Until the table has so many reserved.
Result<void> StageRowids::fill(OfTable& own, size_t count) {
  if (own.brought) {  // the next one is above what this statement's rows have brought
    if (auto told = used_.observe(*own.table, *own.brought); !told) return told;
    while (!own.reserved.empty() && own.reserved.front().rowid <= *own.brought) own.reserved.pop_front();
    own.brought.reset();
  }
  const bool has_other_key = own.table->clustering == Clustering::primary_key;
  if (has_other_key && own.fresh.empty()) {
    if (auto may = used_.before_drawing(*own.table); !may) return std::unexpected(may.error());
  }
  const auto fresh = [&] { return own.next(row_ids_, numbers_); };
  while (own.reserved.size() < count) {
    const auto earlier = watcher_ != nullptr ? watcher_->earlier_rowid(own.table->id) : std::nullopt;
    // A watcher remembers rowids itself, and two records of them would give one twice.
    const auto drawn = earlier ? Result<int64_t>{*earlier} : watcher_ != nullptr ? fresh() : numbers_.draw(own.table->id, fresh);
    if (!drawn) return std::unexpected(drawn.error());
    if (watcher_ != nullptr && !earlier) watcher_->drew_rowid(own.table->id, *drawn);
    own.reserved.push_back({*drawn, earlier.has_value()});
  }
  return {};
}

Result<int64_t> StageRowids::draw(const Table& table) {
  OfTable& own = of(table);
  if (alone_ && own.sole) return *own.sole;
  if (auto reserved = fill(own, 1); !reserved) return std::unexpected(reserved.error());
  const auto [drawn, is_earlier] = own.reserved.front();
  own.reserved.pop_front();
  if (own.table->clustering == Clustering::primary_key) {
    if (own.fresh.empty() || own.fresh.back().second != drawn - 1) own.fresh.emplace_back(drawn, drawn);
    own.fresh.back().second = drawn;
    used_.drew(*own.table, drawn);
  }
  own.sole = drawn;
  own.drawn = is_earlier ? std::nullopt : own.sole;  // an earlier one is looked up: it may be why that attempt failed
  numbers_.note(own.table->id, drawn);
  return drawn;
}

void StageRowids::note_brought(OfTable& own, int64_t rowid) const {
  if (own.is_strict && !own.brought && !Strictness::of(numbers_.is_strict).allows(Leniency::explicit_key)) return;
  own.brought = std::max(own.brought.value_or(rowid), rowid);
}

/// Rowids that follow each other have no other key of the table between them, so a load leaves a few runs here, and not a key for each row.
void StageRowids::note_drawn(OfTable& own, const RowView& row) {
  constexpr size_t drawn_max = 65'536;  // further keys are looked up like those that rows bring
  if (drawn_.size() >= drawn_max) return;
  const auto note_singly = [&](const Table& table) {
    if (table.rowid_alias == 0 && !table.primary_key.empty()) return;  // this copy is stored by another key
    if (const auto key = row_key(table, row)) drawn_[*key] = *key;
    if (table.rowid_alias == 0) return;
    const Bytes claim = rowid_claim(table, row.rowid).key;
    drawn_[claim] = claim;
  };
  std::ranges::for_each(own.table->second, note_singly);
  if (own.table->prepends_tenant()) return note_singly(*own.table);
  auto key = row_key(*own.table, row);
  if (!key) return;
  const bool follows = own.run != nullptr && own.run_end == row.rowid - 1;
  if (!follows) own.run = &drawn_[*key];
  *own.run = *std::move(key);
  own.run_end = row.rowid;
}

bool StageRowids::is_drawn(BytesView key) const {
  const auto next = drawn_.upper_bound(key);
  return next != drawn_.begin() && key <= std::prev(next)->second;
}

void StageRowids::note_row(const Table& table, const RowView* before, const RowView& after) {
  if (!table.has_rowid()) return;
  OfTable& own = of(table);
  const int64_t new_rowid = after.rowid;
  const bool lowers =
      before != nullptr && new_rowid < before->rowid && table.clustering == Clustering::primary_key;  // for UsedRowids
  if (before != nullptr && (new_rowid > before->rowid || lowers)) note_brought(own, new_rowid);
  if (before != nullptr) return;
  own.sole.reset();
  if (table.clustering == Clustering::primary_key) used_.add(table, new_rowid);
  if (own.drawn != new_rowid) {
    note_brought(own, new_rowid);
  } else if (table.clustering == Clustering::rowid || table.primary_key.empty()) {
    note_drawn(own, after);
    own.drawn.reset();  // who brings the same one later is no longer next to certain of it
  }
}

}  // namespace ddb::sql
