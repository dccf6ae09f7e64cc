// Fills and mends indexes.
#include <algorithm>
#include <memory>
#include <optional>
#include <span>
#include <utility>

#include "sql/change/backfill.hpp"
#include "sql/change/index_fragments.hpp"
#include "sql/change/missing_writes.hpp"
#include "sql/change/pipelined_commits.hpp"
#include "sql/change/small_txns.hpp"
#include "sql/row/entry_maker.hpp"
#include "sql/row/index_entries.hpp"
#include "sql/row/sorter.hpp"
#include "sql/row/spans.hpp"

namespace ddb::sql {

namespace {

/// What the rows that these entries lead to have under these keys by now; nullopt: nothing, or there is no such row.
Result<std::vector<std::optional<IndexEntry>>> entries_by_now(env::KvTxn& txn, const Table& table, const Index& index,
                                                              EntryMaker& maker, std::span<const env::KeyValue> entries) {
  std::vector<Bytes> keys;
  for (const auto& entry : entries) {
    auto key = row_key_of_entry(table, index, entry.key, entry.value);
    keys.push_back(key ? *std::move(key) : row_prefix(table));  // a damaged entry is nobody's
  }
  auto rows = txn.get(keys);
  if (!rows) return std::unexpected(rows.error());
  std::vector<std::optional<IndexEntry>> now(entries.size());
  for (size_t i = 0; i < entries.size(); ++i) {
    if (!(*rows)[i]) continue;
    auto all = maker.entries({std::move(keys[i]), *std::move((*rows)[i])});
    if (!all) return std::unexpected(all.error());
    const auto same = std::ranges::find(*all, entries[i].key, &IndexEntry::key);
    if (same != all->end()) now[i] = std::move(*same);
  }
  return now;
}

// An index is filled in the order of its keys: a store that gets them as rows have them writes most of the index anew with each flush.
// So the entries of a large section of the table are worked out first, from rows as they were at one timestamp T, and sorted; then
// they are written, many at a time. A checkpoint follows each section (JB6).
//
// By then a row may have changed, and an entry must not be written whose row has it no more. But whoever has changed a row since T
// knows the index (SC1), and so has written the key of each entry that the row got or lost: a put or insert, or an erase, which leaves
// a version (data_state.cpp) even where there was nothing. While somebody reads at T none of these is collected (F3). So:
//
// - Keys that have not been written since T are as rows had them at T, and have them still. A transaction that reads at T, writes
//   them and commits has proven just that (P3). Other keys between them may change, so that new rows do not disturb it.
// - Where it fails, for whatever reason, these entries are gone through with care: by their rows as they are now, read in the same
//   transaction that writes. That needs no T, and any number of copies, or of gateways at the same index, do no harm.
// - What a row has got since T its writer has written.
//
// Two rows with one key in a unique index are a violation if both have it in one transaction, and that is looked for with care, too.
class IndexFiller {
 public:
  IndexFiller(env::Kv& kv, const Schema& schema, const Table& table, const Index& index, EntryMaker& maker, uint32_t rows_per_txn,
              const WorkWatch& watch)
      : kv_{kv},
        schema_{schema},
        table_{table},
        index_{index},
        maker_{maker},
        rows_per_txn_{rows_per_txn},
        watch_{watch},
        control_{watch} {}

  /// A unique index may hide duplicates while it is filled, and whoever deletes one of them erases the entry of the other. So
  /// unless all entries were written as of one timestamp, they are counted at the end.
  Result<void> run() {
    BackfillCheckpoint from = watch_.from;
    for (int pass = 0; pass < passes_max; ++pass, from.rows = 0) {
      if (auto filled = fill(from); !filled) return filled;
      if (!index_.unique || index_.state == IndexState::public_ || is_of_one_timestamp_) return {};
      const auto complete = has_all_entries();
      if (!complete) return std::unexpected(complete.error());
      if (*complete) return {};
    }
    return fail(Code::try_again, "duplicates keep appearing in index " + index_.name, "stop writing them, and try again");
  }

 private:
  using Entries = std::span<const env::KeyValue>;
  using TakeRows = std::function<Result<void>(const std::vector<env::KeyValue>&)>;
  static constexpr int passes_max = 5;
  static constexpr uint64_t page_rows = 4096;
  static constexpr uint64_t unshared_rows = 4 * page_rows;
  static constexpr uint32_t batch_growth = 16;  // without a look at rows, so many times rows_per_txn are written
  static constexpr size_t batch_bytes = 1 << 20;

  /// A million rows at 500 a transaction. Each section may touch all that the index has so far, so later ones grow with it.
  uint64_t section_rows(uint64_t done) const {
    return watch_.save ? std::max(uint64_t{4} * rows_per_txn_ * rows_per_txn_, done / 4) : UINT64_MAX;
  }

  Result<void> fill(const BackfillCheckpoint& from) {
    auto at = begin_backfill(kv_, table_, from);
    for (int attempts = 1; !at && at.error().code == Code::try_again && attempts < small_txn_attempts_max; ++attempts)
      at = begin_backfill(kv_, table_, from);
    if (!at) return std::unexpected(at.error());
    for (;;) {
      is_of_one_timestamp_ = at->rows == 0;
      auto rest = fill_section(at->rest, at->rows);
      if (!rest) return std::unexpected(rest.error());
      if (!*rest) return {};
      at->rest = **std::move(rest);
      watch_.save(*at);
    }
  }

  /// Adds the section's rows to `done`.
  Result<Rest> fill_section(const env::KeySpan& span, uint64_t& done) {
    const auto snapshot = kv_.begin({.isolation = env::Isolation::snapshot});  // keeps the versions since T to the end
    if (!snapshot) return std::unexpected(snapshot.error());
    Sorter sorted;
    const auto take = [&](const auto& rows) {
      done += rows.size();
      const auto added = maker_.add(rows, sorted);
      return added ? control_.went_on(rows.size()) : added;
    };
    // The first rows give the timestamp, and spare a small table the search for workers.
    const uint64_t before = done, wanted = section_rows(done);
    auto rest = read_rows(**snapshot, span, std::min(wanted, unshared_rows), take);
    const auto left = [&] { return rest && *rest ? wanted - std::min(wanted, done - before) : 0; };
    const auto shared = left() > 0 ? share(*rest, (*snapshot)->read_ts(), left(), done) : nullptr;
    if (!shared) return std::unexpected(shared.error());
    if (*shared == nullptr && left() > 0) rest = read_rows(**snapshot, *rest, left(), take);
    if (!rest) return rest;
    MergedEntries entries{sorted, shared->get()};
    const auto written = write_all(entries, (*snapshot)->read_ts());
    return written ? rest : std::unexpected(written.error());
  }

  /// Has other gateways read about so many rows, and moves `rest` and `done` on. nullptr: this one has to (FR5).
  Result<std::unique_ptr<FragmentOutput>> share(Rest& rest, Timestamp at, uint64_t rows, uint64_t& done) {
    const size_t workers = watch_.workers != nullptr ? watch_.workers->count(true) : 0;
    const auto statistics = workers > 1 ? watch_.statistics() : nullptr;
    if (statistics == nullptr) return nullptr;
    const auto fragments = cut_index_fragments(kv_, {table_, index_.id, *rest}, at, *statistics, rows, workers);
    if (!fragments || fragments->empty()) return nullptr;
    auto output = std::make_unique<FragmentOutput>(fragments->size());
    Result<void> goes_on;
    if (!watch_.workers->run(*fragments, *output, [&] { return goes_on = control_.went_on(0); })) output.reset();
    for (size_t i = 0; output != nullptr && goes_on && i < fragments->size(); ++i) {
      done += output->parts()[i].summary.rows_examined;
      goes_on = control_.went_on(output->parts()[i].summary.rows_examined);
      rest->start = std::get<IndexFragment>((*fragments)[i].work).rows.end;
    }
    if (!goes_on) return std::unexpected(goes_on.error());
    if (rest->start == rest->end) rest.reset();
    return output;
  }

  /// Ends with the page that reaches `rows_max`.
  Result<Rest> read_rows(env::KvTxn& snapshot, Rest rest, uint64_t rows_max, const TakeRows& take) {
    const auto page_max = static_cast<uint32_t>(std::min(page_rows, rows_max));
    int attempts = 0;
    for (uint64_t rows = 0; rest && rows < rows_max;) {
      auto page = snapshot.scan({.span = *rest, .reverse = false, .rows_max = page_max, .ahead = 1, .select = maker_.select()});
      if (!page && page.error().code == Code::try_again && ++attempts < small_txn_attempts_max) continue;
      if (!page) return std::unexpected(page.error());
      attempts = 0;
      if (auto taken = take(page->rows); !taken) return std::unexpected(taken.error());
      rows += page->rows.size();
      rest = std::move(page->rest);
    }
    return rest;
  }

  /// Every entry has its row, so it is enough to count them.
  Result<bool> has_all_entries() {
    const auto snapshot = kv_.begin({.isolation = env::Isolation::snapshot});
    if (!snapshot) return std::unexpected(snapshot.error());
    const auto wanted = count_wanted(**snapshot);
    const auto stored = wanted ? count_keys(**snapshot, index_span(table_, index_)) : wanted;
    if (!stored) return std::unexpected(stored.error());
    return *stored >= *wanted;
  }

  Result<uint64_t> count_wanted(env::KvTxn& snapshot) {
    const env::KeySpan span = span_of_prefix(row_prefix(table_));
    if (index_.where.empty()) return count_keys(snapshot, span);
    uint64_t count = 0;
    const auto read = read_rows(snapshot, span, UINT64_MAX, [&](const auto& rows) -> Result<void> {
      for (const env::KeyValue& row : rows) {
        const auto entries = maker_.entries(row);
        if (!entries) return std::unexpected(entries.error());
        count += entries->size();
      }
      return control_.went_on(0);
    });
    return read ? Result<uint64_t>{count} : std::unexpected(read.error());
  }

  Result<void> write_all(MergedEntries& sorted, Timestamp at) {
    for (;;) {
      auto batch = next_batch(sorted);
      if (!batch) return std::unexpected(batch.error());
      if (batch->empty()) return pipeline_.land_all();
      if (auto done = write(std::make_shared<const std::vector<env::KeyValue>>(*std::move(batch)), at); !done) return done;
    }
  }

  Result<std::vector<env::KeyValue>> next_batch(MergedEntries& sorted) const {
    std::vector<env::KeyValue> batch;
    batch.reserve(std::min<size_t>(size_t{rows_per_txn_} * batch_growth, batch_bytes / sizeof(env::KeyValue)));
    for (size_t bytes = 0; batch.size() < size_t{rows_per_txn_} * batch_growth && bytes < batch_bytes;) {
      const auto pair = sorted.next();
      if (!pair) return std::unexpected(pair.error());
      if (!*pair) break;
      batch.push_back({Bytes{(*pair)->key}, Bytes{(*pair)->value}});
      bytes += batch.back().key.size() + batch.back().value.size();
    }
    return batch;
  }

  using Batch = std::shared_ptr<const std::vector<env::KeyValue>>;

  Result<void> write(const Batch& batch, Timestamp at) {
    const auto landed = [this, batch, at](const Result<void>& done) -> Result<void> {
      if (done) return control_.went_on(batch->size());
      if (!control_.repeats(done.error()) && done.error().code != Code::too_old) return done;
      if (auto written = write_in_parts(*batch, at); !written) return written;
      return control_.went_on(batch->size());
    };
    auto txn = kv_.begin({.read_ts = at, .isolation = env::Isolation::snapshot});
    if (!txn) return std::unexpected(txn.error());
    auto missing = writes_as_of(**txn, *batch);
    if (!missing) return landed(std::unexpected(missing.error()));
    if (auto may = control_.guard(); !may) return may;
    return pipeline_.add(*std::move(txn), *std::move(missing),
                         [landed](const Result<Timestamp>& outcome) { return landed(without_exists(outcome)); });
  }

  /// After a conflict. Mostly few rows have changed, and reading all rows of the batch might cost a read of the disk for each.
  Result<void> write_in_parts(Entries batch, Timestamp at) {
    is_of_one_timestamp_ = false;
    while (!batch.empty()) {
      const Entries part = batch.first(std::min<size_t>(rows_per_txn_, batch.size()));
      batch = batch.subspan(part.size());
      auto done = write_as_of(part, at);
      if (!done && (control_.repeats(done.error()) || done.error().code == Code::too_old)) done = write_by_rows(part);
      if (!done) return done;
    }
    return {};
  }

  Result<void> write_as_of(Entries part, Timestamp at) {
    const auto txn = kv_.begin({.read_ts = at, .isolation = env::Isolation::snapshot});
    if (!txn) return std::unexpected(txn.error());
    auto writes = writes_as_of(**txn, part);
    if (!writes) return std::unexpected(writes.error());
    if (auto may = control_.guard(); !may) return may;
    return commit_small(**txn, *std::move(writes));
  }

  Result<void> write_by_rows(Entries batch) {
    size_t step = rows_per_txn_;
    for (int attempts = 0; !batch.empty();) {
      const Entries some = batch.first(std::min(step, batch.size()));
      if (const auto written = write_with_care(some)) {
        batch = batch.subspan(some.size());
        attempts = 0;
      } else if (!control_.repeats(written.error()) || ++attempts == small_txn_attempts_max) {
        return written;
      } else {
        step = std::max<size_t>(step / 4, 1);
      }
    }
    return {};
  }

  /// The entries of earlier sections lie between those of the batch, so overwriting a few is cheaper than looking for them.
  Result<std::vector<env::Write>> writes_as_of(env::KvTxn& txn, Entries batch) const {
    if (index_.unique || !watch_.save || has_equal_keys(batch)) return missing_as_of(txn, batch);
    // A transaction that has read nothing is blind (P14), and would overlook the versions since T.
    if (const auto read = txn.get({&batch.front().key, 1}); !read) return std::unexpected(read.error());
    std::vector<env::Write> writes;
    writes.reserve(batch.size());
    for (const env::KeyValue& entry : batch) writes.push_back({env::WriteKind::put, entry.key, entry.value});
    return writes;
  }

  static bool has_equal_keys(Entries batch) { return std::ranges::adjacent_find(batch, {}, &env::KeyValue::key) != batch.end(); }

  /// conflict: two rows have one key.
  static Result<std::vector<env::Write>> missing_as_of(env::KvTxn& txn, Entries batch) {
    if (has_equal_keys(batch)) return fail(Code::conflict, "two rows have one key");
    std::vector<env::Write> missing;
    missing.reserve(batch.size());
    auto next = batch.begin();
    const auto miss_until = [&](const auto& end) {
      for (; next != end; ++next) missing.push_back({env::WriteKind::insert, next->key, next->value});
    };
    for (Rest rest = env::KeySpan{batch.front().key, batch.back().key + '\0'}; rest;) {
      auto page = txn.scan({.span = *std::move(rest)});
      if (!page) return std::unexpected(page.error());
      for (const env::KeyValue& there : page->rows) {
        miss_until(std::ranges::lower_bound(next, batch.end(), there.key, {}, &env::KeyValue::key));
        if (next == batch.end() || next->key != there.key) continue;
        if (next->value != there.value) return fail(Code::conflict, "another row has the key");
        ++next;
      }
      rest = std::move(page->rest);
    }
    miss_until(batch.end());
    return missing;
  }

  Result<void> write_with_care(Entries some) {
    auto txn = kv_.begin({});
    if (!txn) return std::unexpected(txn.error());
    auto now = entries_by_now(**txn, table_, index_, maker_, some);
    if (!now) return std::unexpected(now.error());
    std::vector<IndexEntry> kept;
    for (size_t i = 0; i < some.size(); ++i) {
      auto& entry = (*now)[i];
      if (entry) kept.push_back(*std::move(entry));
    }
    auto missing = missing_writes(schema_, table_, table_, **txn, std::move(kept));
    if (!missing) return std::unexpected(missing.error());
    if (auto may = control_.guard(); !may) return may;
    return commit_small(**txn, *std::move(missing));
  }

  env::Kv& kv_;
  const Schema& schema_;
  const Table& table_;
  const Index& index_;
  EntryMaker& maker_;
  const uint32_t rows_per_txn_;
  const WorkWatch& watch_;
  WorkControl control_;
  bool is_of_one_timestamp_ = true;  // there was one section, without conflicts
  PipelinedCommits pipeline_;
};

}  // namespace

Result<void> backfill_index(env::Kv& kv, const Schema& schema, const Table& table, const Index& index, uint32_t rows_per_txn,
                            const WorkWatch& watch) {
  const auto maker = EntryMaker::open(table, index);
  if (!maker) return std::unexpected(maker.error());
  return IndexFiller{kv, schema, table, index, **maker, rows_per_txn, watch}.run();
}

namespace {

/// What a page of entries should be instead, by the rows that they lead to.
Result<std::vector<env::Write>> strays(env::KvTxn& txn, const Table& table, const Index& index, EntryMaker& maker,
                                       const std::vector<env::KeyValue>& page) {
  auto now = entries_by_now(txn, table, index, maker, page);
  if (!now) return std::unexpected(now.error());
  std::vector<env::Write> writes;
  for (size_t i = 0; i < page.size(); ++i) {
    auto& wanted = (*now)[i];
    if (!wanted) {
      writes.push_back({env::WriteKind::erase, page[i].key, {}});
    } else if (wanted->value != page[i].value) {
      writes.push_back({env::WriteKind::put, page[i].key, std::move(wanted->value)});
    }
  }
  return writes;
}

}  // namespace

Result<void> mend_index(env::Kv& kv, const Schema& schema, const Table& table, const Index& index, uint32_t rows_per_txn,
                        const WorkWatch& watch) {
  const auto maker = EntryMaker::open(table, index);
  if (!maker) return std::unexpected(maker.error());
  WorkControl control{watch};
  auto swept = walk(kv, index_span(table, index), control, [&](env::KvTxn& txn, const env::KeySpan& span) -> Result<Rest> {
    const auto page = txn.scan({.span = span, .reverse = false, .rows_max = rows_per_txn});
    if (!page) return std::unexpected(page.error());
    auto writes = strays(txn, table, index, **maker, page->rows);
    if (!writes) return std::unexpected(writes.error());
    if (auto may = control.guard(); !may) return std::unexpected(may.error());
    if (auto done = commit_small(txn, *std::move(writes)); !done) return std::unexpected(done.error());
    return page->rest;
  });
  return swept ? backfill_index(kv, schema, table, index, rows_per_txn, watch) : swept;
}

}  // namespace ddb::sql
