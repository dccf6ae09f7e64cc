// Turns the look-ups of one loop into few requests.
//
// A look-up that misses the cache takes along the rest of its IN list, and the spans that are predicted to follow. If nothing can be
// predicted but the keys keep rising, it reads on beyond its own span. Guesses are paid from a budget, which grows with each
// request that they have saved; so a statement never wastes much more than single look-ups would have cost.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include "sql/read/key_predictor.hpp"
#include "sql/read/span_cache.hpp"

namespace ddb::sql {

/// Not thread-safe.
class LookupBatcher {
 public:
  struct Lookup {
    std::span<const KeyPiece> pieces;  // that are still to be read, the next one last
    uint32_t rows_max = 0;             // the page size of an ordinary read
    const Bytes& select;               // of an ordinary read
    bool locks_row = false;            // an ordinary read of a single row would lock it
    std::function<std::vector<OuterRows>()> outer;
    std::function<KeyQueries::List()> key_queries;
    uint64_t work = 0;                         // as in CacheResources
    std::span<sqlite3_value*> arguments = {};  // of xFilter; empty once that has returned
    bool columns_meet = false;                 // as in ReadContext
  };

  /// Both must outlive it.
  LookupBatcher(const Table& table, const ReadPlan& plan);

  void begin_lookup();
  /// SQLite has looked at so many rows of the look-up. `to_end`: these were all.
  void end_lookup(size_t rows, bool to_end);
  /// The piece's first page, if it is in memory.
  std::optional<SpanCache::Slice> take(Reader& reader, const KeyPiece& piece);
  /// The first page of the next piece. Nullopt: it needs an ordinary read.
  Result<std::optional<SpanCache::Slice>> read(Reader& reader, const Lookup& lookup);

  /// SQLite has wanted a row, and not only its index entry.
  void expect_rows();
  bool expects_rows() const { return follows_; }
  KeyPredictor& predictor() { return predictor_; }
  /// Rows and index entries that were fetched since the last call.
  size_t take_fetched() { return std::exchange(fetched_, 0); }

 private:
  uint32_t page_rows(const Lookup& lookup) const;
  void add_list(const Lookup& lookup, env::BatchRequest& request);
  void consider_lookahead(const Lookup& lookup);
  void start_lookahead(const Lookup& lookup);
  size_t predict(const Lookup& lookup, std::vector<OuterRows> outer, const KeyPredictor::Sink& sink);
  bool add_guesses(const Lookup& lookup, env::BatchRequest& request);
  bool read_on(const Lookup& lookup, env::BatchRequest& request);
  void add_selection(const Lookup& lookup, env::BatchRequest& request);

  const Table& table_;
  const ReadPlan& plan_;
  const Index* const index_;  // null: the path is that of the rows
  bool follows_;              // R8
  KeyPredictor predictor_;
  std::optional<Lookahead> lookahead_;  // once the predictor alone has done badly
  SpanCache cache_;
  bool is_filtered_ = false;  // the cache lacks rows that fail the conditions of the current look-up
  size_t fetched_ = 0;

  uint64_t lookups_ = 0;
  bool has_bounds_ahead_ = false;  // a key query has given the last guesses with their bounds
  bool has_predicted_ = false;     // in the current look-up
  size_t deepest_ = 0;             // the most rows that SQLite has taken from a look-up
  bool stops_early_ = false;       // it has left some, as for EXISTS or LIMIT
  uint32_t rows_max_ = 0;          // for each span

  int64_t budget_;               // in rows
  size_t guesses_max_;           // of the next batch
  size_t listed_max_;            // pieces of an IN list in the next batch
  size_t rows_per_span_ = 1;     // in the last batch, plus one
  size_t hits_ = 0;              // since the last batch
  size_t guessed_ = 0;           // spans of the last batch
  uint64_t last_predicted_ = 0;  // the number of that look-up
  uint64_t unpredicted_ = 0;     // look-ups that have missed right after another one
  Bytes last_miss_;
  uint32_t rising_ = 0;        // misses in a row with rising keys
  uint32_t read_on_rows_ = 0;  // of the last batch, if it has read on
  uint32_t failed_reads_on_ = 0;
  uint32_t refusals_ = 0;  // batches in a row that have left their first span unread
  uint32_t pause_ = 0;     // misses until the next batch
};

}  // namespace ddb::sql
