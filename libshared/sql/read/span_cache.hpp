// Keeps the results of batches (R7) until look-ups ask for them.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>

#include "sql/read/read_page.hpp"
#include "sql/read/read_plan.hpp"

namespace ddb::sql {

/// Holds spans of one path as the snapshot has them. A span joins the read set, and gets the transaction's own writes, when it is taken.
/// The rows of a batch stay in one page, in the order of its spans, so that the next table of a join can see what will follow.
/// Memory is bounded: a full cache starts anew. Not thread-safe.
class SpanCache {
 public:
  /// The first page of a look-up.
  struct Slice {
    std::shared_ptr<ReadPage> page;
    size_t begin = 0;
    size_t end = 0;
    std::optional<env::KeySpan> rest{};
    bool is_shared = true;      // the page has rows of other look-ups too
    bool is_first_use = false;  // of these rows
  };
  struct Fetched {
    size_t spans = 0;
    size_t rows = 0;  // including index entries
  };

  /// Requests must agree in `reverse`, `select` and `follow` until clear(). Rows that ranges could not follow cost a further request.
  Result<Fetched> fetch(Reader& reader, env::BatchRequest request, const ReadPlan& plan);
  /// `rows_max`: the page size that is wanted. A span that was cut at half of that or less counts as missing.
  std::optional<Slice> take(Reader& reader, const KeyPiece& piece, uint32_t rows_max);
  /// Whether take() would succeed. Only after a take() or fetch() with no other read since.
  bool holds(const env::KeySpan& span, uint32_t rows_max) { return find(span, rows_max) != entries_.end(); }
  /// Clears the cache if it is full.
  void make_room();
  void clear();

  /// Gives the slice a page of its own.
  static void unshare(Slice& slice);

 private:
  struct Entry {
    Bytes end;  // of the span
    Slice slice;
    uint32_t rows_max = 0;  // of its request
    bool is_noted = false;  // all of it is in the read set
  };
  using Entries = std::map<Bytes, Entry>;  // by the start of the span

  Entries::iterator find(const env::KeySpan& span, uint32_t rows_max);
  void drop_if_stale(const Reader& reader);
  Bytes row_key(const env::KeyValue& entry) const;
  Result<size_t> fetch_rows(Reader& reader, ReadPage& page) const;
  void narrow(Slice& slice, const env::KeySpan& span) const;
  void add_own_writes(Reader& reader, const env::ScanRequest& request, Slice& slice) const;

  Entries entries_;
  size_t bytes_ = 0;
  bool reverse_ = false;
  std::optional<env::Follow> follow_;
  env::Cells span_cells_ = env::all_cells;  // CV3: what counts as read of the spans, and of the rows behind their entries
  env::Cells row_cells_ = env::all_cells;
  uint64_t era_ = 0;  // of the reader
  Timestamp read_ts_;
};

}  // namespace ddb::sql
