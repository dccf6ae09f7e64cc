// Runs key queries ahead of a loop, for keys that KeyPredictor cannot find among the columns of other cursors.
#pragma once

#include <deque>
#include <optional>
#include <span>

#include "sql/read/key_query.hpp"
#include "sql/read/key_ranges.hpp"
#include "sql/read/read_plan.hpp"

namespace ddb::sql {

/// The rows that a cursor has in memory. Valid until it moves.
struct OuterRows {
  using Cells = std::vector<std::optional<Value>>;  // nullopt: not in memory

  uint64_t loop = 0;              // not zero; stays the same when SQLite opens the cursor again
  std::vector<uint32_t> columns;  // ids
  size_t position = 0;            // of the current row
  size_t first = 0;               // of the look-up that this row belongs to
  size_t size = 0;
  std::function<Cells(size_t row, const std::vector<uint32_t>& columns)> peek;
  uint64_t table = 0;
  const KeyQuery* filter = nullptr;

  /// False: the statement's conditions will probably drop the row.
  bool passes(size_t row) const;
};

/// A query counts only if it reproduces the current look-up, so it does not matter if it is meant for another loop. Not thread-safe.
class Lookahead {
 public:
  /// The encoded values that the plan compares for equality. An empty one is the same as in the current look-up.
  using Parts = std::vector<Bytes>;
  /// False: it wants no more.
  using Sink = std::function<bool(const Parts&)>;

  /// The table and the plan must outlive it.
  Lookahead(const Table& table, const ReadPlan& plan, const KeyQueries::List& queries);

  void allow_costly() { allows_costly_ = true; }
  /// Gives each cursor a filter that its current row passes, if there is one.
  void add_filters(std::span<OuterRows> outer) const;
  /// Predicts the look-ups after the current one. Returns how many rows it has looked at; zero: no query fits.
  size_t predict(const Parts& current, std::span<const OuterRows> outer, const Sink& sink);
  /// The same for a plan whose bounds come from other rows. `arguments`: those of xFilter, which have given `pieces`.
  size_t predict_spans(const RangeContext& ranges, std::span<sqlite3_value*> arguments, std::span<const KeyPiece> pieces,
                       std::span<const OuterRows> outer, const std::function<bool(env::KeySpan)>& sink);

 private:
  struct Candidate {
    std::shared_ptr<const KeyQuery> source;
    std::vector<int> results;      // for each part, or with bounds for each argument: its place in the query's row; -1: none
    bool has_bounds = false;       // then its Parts are the starts and ends of spans
    std::deque<Parts> ahead = {};  // of a query without inputs
    int runs = 0;
  };

  void add_bounds(const std::shared_ptr<const KeyQuery>& source);
  size_t predict_by(bool has_bounds, const Parts& current, std::span<const OuterRows> outer, const Sink& sink);
  std::optional<Parts> spans_of_row(const Candidate& candidate) const;
  std::optional<Parts> parts_of_row(const Candidate& candidate) const;
  size_t predict_from_rows(const Candidate& candidate, const Parts& current, const OuterRows& rows, const Sink& sink) const;
  size_t predict_from_list(Candidate& candidate, const Parts& current, const Sink& sink) const;
  void refill(Candidate& candidate, const Parts& current) const;

  const Table& table_;
  const ReadPlan& plan_;
  std::vector<Candidate> candidates_;
  KeyQueries::List filters_;
  bool allows_costly_ = false;
  const RangeContext* ranges_ = nullptr;  // this and the next are those of predict_spans(), while it runs
  std::span<sqlite3_value*> arguments_;
};

}  // namespace ddb::sql
