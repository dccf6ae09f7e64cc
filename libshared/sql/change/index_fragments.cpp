#include "sql/change/index_fragments.hpp"

#include <algorithm>

#include "sql/fragment/column_cuts.hpp"
#include "sql/row/entry_maker.hpp"
#include "sql/row/time_slice.hpp"

namespace ddb::sql {

Result<FragmentSummary> run_index_fragment(env::Kv& kv, const IndexFragment& fragment, Timestamp read_ts, FragmentSink& sink) {
  const Index* const index = fragment.table.index(fragment.index);
  if (index == nullptr) return fail(Code::usage, "the table of the fragment lacks its index");
  const auto maker = EntryMaker::open(fragment.table, *index);
  const auto snapshot = maker ? kv.begin({.read_ts = read_ts}) : std::unexpected(maker.error());
  if (!snapshot) return std::unexpected(snapshot.error());
  TimeSlice slice{[&] { return sink.yield().has_value(); }};
  const env::YieldScope slices{&slice};
  Sorter sorted;
  FragmentSummary summary;
  for (std::optional rest = fragment.rows; rest;) {
    auto page = (*snapshot)->scan({.span = *rest, .rows_max = 4096, .ahead = 1, .select = (*maker)->select()});
    auto added = page ? (*maker)->add(page->rows, sorted) : std::unexpected(page.error());
    if (added) added = sink.yield();
    if (!added) return std::unexpected(added.error());
    summary.rows_examined += page->rows.size();
    rest = std::move(page->rest);
  }
  for (;;) {
    const auto pair = sorted.next();
    if (pair && !*pair) return summary;
    if (auto sent = pair ? sink.add((*pair)->key, (*pair)->value) : std::unexpected(pair.error()); !sent)
      return std::unexpected(sent.error());
  }
}

Result<std::vector<Fragment>> cut_index_fragments(env::Kv& kv, const IndexFragment& whole, Timestamp read_ts,
                                                  const TableStatistics& statistics, uint64_t rows_max, size_t workers) {
  constexpr size_t fragments_max = 64;  // the merge holds a block of each
  const CutColumn column{&whole.table, whole.table.key_columns().front(), row_prefix(whole.table)};
  const uint64_t rows_each =
      std::max(std::min(rows_max, statistics.rows) / std::min(workers, fragments_max), FragmentWorkers::rows_min);
  const size_t intervals = statistics.rows / rows_each;
  std::vector<Fragment> fragments;
  if (!column.is_usable() || intervals < 2) return fragments;
  const auto cuts = cut_column(kv, column, statistics, {.intervals = intervals, .ranges_max = intervals});
  if (!cuts) return std::unexpected(cuts.error());
  std::vector<Bytes> ends{whole.rows.end};
  for (const codec::Value& cut : *cuts)
    if (Bytes key = column.key_of(cut); key > whole.rows.start && key < whole.rows.end) ends.push_back(std::move(key));
  if (ends.size() < 2) return fragments;
  std::ranges::sort(ends);
  ends.resize(std::min({ends.size(), fragments_max, rows_max < statistics.rows ? workers : SIZE_MAX}));
  for (IndexFragment part = whole; Bytes & end : ends) {
    part.rows.end = std::move(end);
    fragments.push_back({read_ts, part, first_place(kv, part.rows)});
    part.rows.start = part.rows.end;
  }
  return fragments;
}

MergedEntries::MergedEntries(Sorter& own, FragmentOutput* shared) : own_{own} {
  for (size_t i = 0; shared != nullptr && i < shared->parts().size(); ++i) readers_.emplace_back(*shared, i);
  for (size_t source = 0; source <= readers_.size(); ++source) to_advance_.push_back(source);
}

Result<std::optional<SpillPair>> MergedEntries::next() {
  if (readers_.empty()) return own_.next();
  const auto is_later = [](const Head& a, const Head& b) { return a.pair.key > b.pair.key; };
  for (; !to_advance_.empty(); to_advance_.pop_back()) {
    const size_t source = to_advance_.back();
    auto pair = source < readers_.size() ? readers_[source].next() : own_.next();
    if (!pair) return pair;
    if (!*pair) continue;
    heap_.push_back({**pair, source});
    std::ranges::push_heap(heap_, is_later);
  }
  if (heap_.empty()) return std::nullopt;
  std::ranges::pop_heap(heap_, is_later);
  const Head first = heap_.back();
  heap_.pop_back();
  to_advance_.push_back(first.source);
  return first.pair;
}

}  // namespace ddb::sql
