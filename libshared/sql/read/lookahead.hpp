// Runs key queries ahead of a loop, for keys that KeyPredictor cannot find among the columns of other cursors.
#pragma once

#include <deque>
#include <optional>
#include <span>

#include "sql/read/key_query.hpp"
#include "sql/read/read_plan.hpp"

namespace ddb::sql {

/// The rows that a cursor has in memory. Valid until it moves.
struct OuterRows {
  using Cells = std::vector<std::optional<Value>>;  // nullopt: not in memory

  uint64_t loop = 0;              // not zero; stays the same when SQLite opens the cursor again
  std::vector<uint32_t> columns;  // ids
  size_t position = 0;            // of the current row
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

 private:
  struct Candidate {
    std::shared_ptr<const KeyQuery> source;
    std::vector<int> results;      // for each part, its place in the query's row; -1: none
    std::deque<Parts> ahead = {};  // of a query without inputs
    int runs = 0;
  };

  std::optional<Parts> parts_of_row(const Candidate& candidate) const;
  size_t predict_from_rows(const Candidate& candidate, const Parts& current, const OuterRows& rows, const Sink& sink) const;
  size_t predict_from_list(Candidate& candidate, const Parts& current, const Sink& sink) const;
  void refill(Candidate& candidate, const Parts& current) const;

  const Table& table_;
  const ReadPlan& plan_;
  std::vector<Candidate> candidates_;
  KeyQueries::List filters_;
  bool allows_costly_ = false;
};

}  // namespace ddb::sql
