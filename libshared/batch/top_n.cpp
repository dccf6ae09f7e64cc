#include "batch/top_n.hpp"

#include <algorithm>
#include <utility>

#include "batch/row_order.hpp"

namespace ddb::batch {

namespace {

/// Returns -1, 0 or 1 by the key's direction and its place for NULLs. `ascending` compares two values that are not NULL.
template <class Compare>
int order_by_key(const SortKey& key, bool a_is_null, bool b_is_null, Compare ascending) {
  if (a_is_null || b_is_null) return (int{a_is_null} - int{b_is_null}) * (key.nulls_last ? 1 : -1);
  return ascending() * (key.descending ? -1 : 1);
}

/// The order of one chunk's rows.
class ChunkOrder {
 public:
  ChunkOrder(const Chunk& chunk, std::span<const SortKey> keys) {
    for (const SortKey& key : keys)
      terms_.push_back({key, chunk.columns[key.column].nulls.get(), {chunk.columns[key.column], key.collation}});
    if (keys.empty() || terms_[0].nulls != nullptr) return;
    leading_ = terms_[0].values.integers();
    descends_ = keys[0].descending;
  }

  bool is_before(uint32_t a, uint32_t b) const {
    return leading_ != nullptr && leading_[a] != leading_[b] ? (leading_[a] < leading_[b]) != descends_
                                                             : is_before_by_terms(a, b);
  }

 private:
  [[gnu::noinline]] bool is_before_by_terms(uint32_t a, uint32_t b) const {
    for (const Term& term : terms_) {
      const auto is_null = [&](uint32_t row) { return term.nulls != nullptr && term.nulls[row] != 0; };
      if (const int order = order_by_key(term.key, is_null(a), is_null(b), [&] { return term.values(a, b); })) return order < 0;
    }
    return a < b;
  }

  struct Term {
    SortKey key;
    const uint8_t* nulls;
    RowOrder values;
  };
  std::vector<Term> terms_;
  const int64_t* leading_ = nullptr;  // the first key, if it is that simple
  bool descends_ = false;
};

}  // namespace

void keep_first_rows(const Chunk& chunk, std::span<const SortKey> keys, uint64_t limit, Rows& rows) {
  const ChunkOrder order{chunk, keys};
  const auto is_before = [&](uint32_t a, uint32_t b) { return order.is_before(a, b); };
  if (limit < rows.size()) {
    std::nth_element(rows.begin(), rows.begin() + static_cast<ptrdiff_t>(limit), rows.end(), is_before);
    rows.resize(limit);
  }
  if (!std::is_sorted(rows.begin(), rows.end(), is_before)) std::sort(rows.begin(), rows.end(), is_before);
}

TopN::TopN(size_t columns, std::vector<SortKey> order, uint64_t limit)
    : order_{std::move(order)}, limit_{limit}, kept_{columns} {}

void TopN::add(const Chunk& chunk) {
  if (limit_ == 0 || chunk.size == 0) return;
  Rows rows = cutoff_.size == 0 ? all_rows(chunk.size) : rows_before_cutoff(chunk);
  if (rows.empty()) return;
  if (rows.size() > limit_) keep_first_rows(chunk, order_, limit_, rows);
  kept_.append(gather(chunk, rows));
  if (kept_.size() / (cutoff_.size == 0 ? 1 : 2) < limit_) return;
  const Chunk first = take_sorted();
  cutoff_ = gather(first, Rows{first.size - 1});
  kept_.append(first);
}

/// The cutoff has other encodings, so a comparison with it is slow. Its neighbours among the rows so far decide most rows instead.
Rows TopN::rows_before_cutoff(const Chunk& chunk) const {
  const auto is_before_cutoff = [&](uint32_t row) {
    for (const SortKey& key : order_) {
      const Cell a = chunk.columns[key.column].cell(row), b = cutoff_.columns[key.column].cell(0);
      if (const int sign = order_by_key(key, a.is_null(), b.is_null(), [&] { return compare(a, b, key.collation); }))
        return sign < 0;
    }
    return false;
  };
  const ChunkOrder order{chunk, order_};
  Rows rows;
  uint32_t best_loser = no_row, worst_winner = no_row;
  for (uint32_t row = 0, size = chunk.size; row < size; ++row) {
    if (best_loser != no_row && !order.is_before(row, best_loser)) continue;
    if (worst_winner == no_row || !order.is_before(row, worst_winner)) (is_before_cutoff(row) ? worst_winner : best_loser) = row;
    if (best_loser != row) rows.push_back(uint32_t{row});
  }
  return rows;
}

Chunk TopN::take_sorted() {
  const Chunk all = kept_.take();
  Rows rows = all_rows(all.size);
  keep_first_rows(all, order_, limit_, rows);
  return gather(all, rows);
}

std::vector<Chunk> TopN::finish() { return split(take_sorted()); }

}  // namespace ddb::batch
