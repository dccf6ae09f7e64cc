#include "sql/change/backfill.hpp"

#include <algorithm>
#include <iterator>
#include <optional>
#include <utility>

#include "codec/archive.hpp"
#include "codec/selection.hpp"
#include "sql/change/missing_writes.hpp"
#include "sql/change/pipelined_commits.hpp"
#include "sql/change/small_txns.hpp"
#include "sql/row/index_entries.hpp"
#include "sql/row/row_decoder.hpp"
#include "sql/row/spans.hpp"

namespace ddb::sql {

namespace {

env::KeySpan rows_span(const Table& table) { return span_of_prefix(row_prefix(table)); }

}  // namespace

bool have_same_keys(const Table& one, const Table& other) {
  const auto same = [](const KeyColumn& a, const KeyColumn& b) { return a.column == b.column && a.order() == b.order(); };
  return !one.group && !other.group && one.clustering == other.clustering &&
         std::ranges::equal(one.key_columns(), other.key_columns(), same);
}

Result<BackfillCheckpoint> begin_backfill(env::Kv& kv, const Table& table, BackfillCheckpoint from) {
  if (from.rows > 0 && from.rest.start.starts_with(row_prefix(table))) return from;
  from.rows = 0;
  from.rest = rows_span(table);
  const auto txn = kv.begin({});
  if (!txn) return std::unexpected(txn.error());
  const auto last = (*txn)->scan({.span = from.rest, .reverse = true, .rows_max = 1});
  if (!last) return std::unexpected(last.error());
  if (!last->rows.empty()) from.rest.end = last->rows.front().key + '\0';
  else from.rest.end = last->rest ? last->rest->end : from.rest.start + '\0';  // a page of deleted rows may be empty
  return from;
}

Result<std::optional<Row>> sample_row(env::Kv& kv, const Table& table) {
  auto txn = kv.begin({});
  if (!txn) return std::unexpected(txn.error());
  const auto page = (*txn)->scan({.span = rows_span(table), .reverse = false, .rows_max = 1});
  if (!page) return std::unexpected(page.error());
  if (page->rows.empty()) return std::optional<Row>{};
  auto row = decode_row(table, page->rows.front().key, page->rows.front().value);
  if (!row) return std::unexpected(row.error());
  return std::optional{std::move(*row)};
}

namespace {

/// How many rows with their entries are written at once at most. Over several ranges a commit of up to 1000 keys is decided by its locks: if
/// its gateway is lost, whoever meets these finds out at once. That of more keys would hold others up for ten seconds.
uint32_t rows_at_once(env::Kv& kv, const Table& target, uint32_t rows_max) {
  constexpr size_t keys_max = 1000;
  const auto ranges = kv.places(table_span(target));
  if (!target.group && (!ranges || ranges->size() < 2)) return rows_max;
  const auto entries = static_cast<size_t>(std::ranges::count_if(target.indexes, &Index::has_entries));
  return std::min(rows_max, std::max(static_cast<uint32_t>(keys_max / (1 + entries)), 1u));
}

/// Most rows have nothing there yet: they are inserted without a look, many at a time. Where some do, or writers come in between, the
/// same rows are gone through again with care, and fewer with each time.
struct Pace {
  static constexpr uint32_t growth_max = 16;

  uint32_t rows;
  const uint32_t rows_max;

  Pace(env::Kv& kv, const Table& target, uint32_t first, bool one_range)
      : rows{one_range ? first : rows_at_once(kv, target, first)},
        rows_max{one_range ? first * growth_max : rows_at_once(kv, target, first * growth_max)} {}
  void passed() { rows = std::min(2 * rows, rows_max); }
  void refused() { rows = std::max(rows / 4, 1u); }
};

bool has_doubles(std::vector<IndexEntry>& entries) {
  std::ranges::sort(entries, {}, &IndexEntry::key);
  return std::ranges::adjacent_find(entries, {}, &IndexEntry::key) != entries.end();
}

/// Gives rows what they are to have in another table: see backfill_rows().
class RowFiller {
 public:
  RowFiller(env::Kv& kv, const Schema& schema, const Table& table, const Table& target, uint32_t rows_per_txn,
            const WorkWatch& watch, const WantedRows& wanted, bool alike)
      : kv_{kv},
        schema_{schema},
        table_{table},
        target_{target},
        alike_{alike},
        pace_{kv, target, rows_per_txn, alike},
        watch_{watch},
        control_{watch},
        wanted_{wanted} {}

  Result<void> run() {
    const auto rows = begin_backfill(kv_, table_, watch_.from);
    if (!rows) return std::unexpected(rows.error());
    checkpoint_ = *rows;
    int attempts = 0;
    for (Rest rest = rows->rest; rest;) {
      auto next = send(*rest);
      if (!next && !pipeline_.failed() && control_.repeats(next.error()) && ++attempts < small_txn_attempts_max) continue;
      if (!next) return std::unexpected(next.error());
      attempts = 0;
      rest = *std::move(next);
      if (!rest || !watch_.save || ++pages_ % checkpoint_pages != 0) continue;
      if (auto landed = pipeline_.land_all(); !landed) return landed;
      checkpoint_.rest = *rest;
      watch_.save(checkpoint_);
    }
    return pipeline_.land_all();
  }

 private:
  static constexpr uint64_t checkpoint_pages = 32;

  Result<void> went_on(uint64_t rows) {
    checkpoint_.rows += rows;
    return control_.went_on(rows);
  }

  /// Of the span's first rows, without a look at what they have already.
  Result<Rest> send(const env::KeySpan& span) {
    auto txn = kv_.begin({});
    if (!txn) return std::unexpected(txn.error());
    auto page = (*txn)->scan({.span = span, .reverse = false, .rows_max = pace_.rows});
    if (!page) return std::unexpected(page.error());
    auto entries = wanted_(page->rows);
    if (!entries) return std::unexpected(entries.error());
    if (alike_) return send_like(span, **txn, *std::move(page), *std::move(entries));
    const env::KeySpan seen{span.start, page->rest ? page->rest->start : span.end};
    if (has_doubles(*entries)) {
      if (auto done = with_care(seen); !done) return std::unexpected(done.error());
      return page->rest;
    }
    std::vector<env::Write> writes;
    for (IndexEntry& entry : *entries) writes.push_back({env::WriteKind::insert, std::move(entry.key), std::move(entry.value)});
    return send(*std::move(txn), std::move(writes), seen, *page);
  }

  Result<Rest> send(std::unique_ptr<env::KvTxn> txn, std::vector<env::Write> writes, const env::KeySpan& seen,
                    const env::ScanPage& page) {
    if (auto may = control_.guard(); !may) return std::unexpected(may.error());
    pace_.passed();
    auto sent =
        pipeline_.add(std::move(txn), std::move(writes), [this, seen, rows = page.rows.size()](const Result<Timestamp>& outcome) {
          const auto done = without_exists(outcome);
          if (done) return went_on(rows);
          return control_.repeats(done.error()) ? with_care(seen) : done;
        });
    return sent ? Result<Rest>{page.rest} : std::unexpected(sent.error());
  }

  /// Of rows that have the same key there. Whoever has changed one since it was read has written its like as well (SC1), so it is enough
  /// to look there, as of the same moment, and to have that validated: then a transaction is a matter of one range.
  Result<Rest> send_like(const env::KeySpan& span, const env::KvTxn& source, env::ScanPage page,
                         std::vector<IndexEntry> entries) {
    cut_at_border(page, entries);
    const env::KeySpan seen{span.start, page.rest ? page.rest->start : span.end};
    auto txn = kv_.begin({.read_ts = source.read_ts()});
    if (!txn) return std::unexpected(txn.error());
    std::vector<env::Write> missing;
    auto next = entries.begin();
    const auto miss_until = [&](const auto& end) {
      for (; next != end; ++next) missing.push_back({env::WriteKind::insert, std::move(next->key), std::move(next->value)});
    };
    for (Rest rest = entries.empty() ? Rest{} : env::KeySpan{entries.front().key, entries.back().key + '\0'}; rest;) {
      const auto there = (*txn)->scan({.span = *std::move(rest)});
      if (!there) return std::unexpected(there.error());
      for (const env::KeyValue& row : there->rows) {
        miss_until(std::ranges::lower_bound(next, entries.end(), row.key, {}, &IndexEntry::key));
        if (next != entries.end() && next->key == row.key) ++next;
      }
      rest = there->rest;
    }
    miss_until(entries.end());
    return send(*std::move(txn), std::move(missing), seen, page);
  }

  /// What goes to another range than the first entry waits for the next transaction.
  void cut_at_border(env::ScanPage& page, std::vector<IndexEntry>& entries) const {
    if (entries.empty()) return;
    const auto places = kv_.places({entries.front().key, entries.back().key + '\0'});
    if (!places || places->size() < 2) return;
    const auto beyond = std::ranges::lower_bound(entries, (*places)[1].span.start, {}, &IndexEntry::key);
    if (beyond == entries.begin() || beyond == entries.end()) return;
    const Bytes from = row_prefix(table_) + beyond->key.substr(row_prefix(target_).size());
    entries.erase(beyond, entries.end());
    page.rows.erase(std::ranges::lower_bound(page.rows, from, {}, &env::KeyValue::key), page.rows.end());
    page.rest = env::KeySpan{from, page.rest ? page.rest->end : checkpoint_.rest.end};
  }

  Result<void> with_care(const env::KeySpan& rows) {
    return walk(kv_, rows, control_, [&](env::KvTxn& txn, const env::KeySpan& span) -> Result<Rest> {
      const auto page = txn.scan({.span = span, .reverse = false, .rows_max = pace_.rows});
      if (!page) return std::unexpected(page.error());
      if (auto done = write_missing(txn, page->rows); !done) {
        pace_.refused();
        return std::unexpected(done.error());
      }
      if (auto may = went_on(page->rows.size()); !may) return std::unexpected(may.error());
      return page->rest;
    });
  }

  Result<void> write_missing(env::KvTxn& txn, const std::vector<env::KeyValue>& rows) {
    auto entries = wanted_(rows);
    if (!entries) return std::unexpected(entries.error());
    auto missing = missing_writes(schema_, table_, target_, txn, *std::move(entries));
    if (!missing) return std::unexpected(missing.error());
    if (auto may = control_.guard(); !may) return may;
    return commit_small(txn, *std::move(missing));
  }

  env::Kv& kv_;
  const Schema& schema_;
  const Table& table_;
  const Table& target_;
  const bool alike_;
  Pace pace_;
  const WorkWatch& watch_;
  WorkControl control_;
  const WantedRows& wanted_;
  BackfillCheckpoint checkpoint_;
  uint64_t pages_ = 0;
  PipelinedCommits pipeline_;
};

}  // namespace

Result<void> backfill_rows(env::Kv& kv, const Schema& schema, const Table& table, const Table& target, uint32_t rows_per_txn,
                           const WorkWatch& watch, const WantedRows& wanted, bool alike) {
  return RowFiller{kv, schema, table, target, rows_per_txn, watch, wanted, alike}.run();
}

namespace {

/// The rows of a page as the table's second one has them (index == nullptr), and their entries there.
Result<std::vector<IndexEntry>> second_of(const Table& table, RowDecoder& decoder, RowWriter& writer,
                                          const std::vector<env::KeyValue>& rows) {
  const Table& second = table.second.front();
  std::vector<IndexEntry> all;
  for (const auto& stored : rows) {
    const auto decoded = decoder.decode(stored.key, stored.value);
    if (!decoded) return std::unexpected(decoded.error());
    const auto values = views(*decoded);
    const RowView row{decoded->rowid, values};
    auto key = row_key(second, row);
    if (!key) return std::unexpected(key.error());
    auto entries = writer.entries(row);
    if (!entries) return entries;
    all.push_back({.index = nullptr, .key = *std::move(key), .value = row_value(second, row), .unique = true});
    std::ranges::move(*entries, std::back_inserter(all));
  }
  return all;
}

/// Every row of the second copy has its original, so it is enough to count them.
Result<bool> second_has_all_rows(env::Kv& kv, const Table& table) {
  const auto snapshot = kv.begin({.isolation = env::Isolation::snapshot});
  if (!snapshot) return std::unexpected(snapshot.error());
  const auto rows = count_keys(**snapshot, rows_span(table));
  const auto copies = rows ? count_keys(**snapshot, rows_span(table.second.front())) : rows;
  if (!copies) return std::unexpected(copies.error());
  return *copies >= *rows;
}

}  // namespace

Result<void> backfill_second(env::Kv& kv, const Schema& schema, const Table& table, uint32_t rows_per_txn,
                             const WorkWatch& watch) {
  const Table& second = table.second.front();
  auto writer = RowWriter::open(second);
  if (!writer) return std::unexpected(writer.error());
  RowDecoder decoder{table};
  const WantedRows wanted = [&](const auto& rows) { return second_of(table, decoder, *writer, rows); };
  // Rows may share a new primary key until both are copied. Whoever changes one of them meanwhile hits the copy of the other.
  constexpr int passes_max = 5;
  WorkWatch of_pass = watch;
  for (int pass = 0; pass < passes_max; ++pass, of_pass.from.rows = 0) {
    auto filled = backfill_rows(kv, schema, table, second, rows_per_txn, of_pass, wanted, false);
    if (!filled || second.primary_key == table.primary_key) return filled;
    const auto complete = second_has_all_rows(kv, table);
    if (!complete) return std::unexpected(complete.error());
    if (*complete) return {};
  }
  return fail(Code::try_again, "duplicates keep appearing in table " + table.name, "stop writing them, and try again");
}

}  // namespace ddb::sql
