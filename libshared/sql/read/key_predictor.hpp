// Predicts the keys that SQLite will look up in the inner table of a join or subquery.
//
// SQLite does not tell where the values of a look-up come from. The predictor compares them with the current rows of the other
// cursors. If a value keeps equalling a column, perhaps plus a constant, the following rows of that cursor give the following keys.
// In a recursive query, the values come from rows that earlier look-ups have returned.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <optional>
#include <span>
#include <vector>

#include "sql/read/key_ranges.hpp"
#include "sql/read/lookahead.hpp"
#include "sql/row/rows.hpp"

namespace ddb::sql {

/// For the look-ups of one loop. A wrong prediction only wastes a read. Not thread-safe.
class KeyPredictor {
 public:
  /// Gets a predicted span. False: it wants no more.
  using Sink = std::function<bool(env::KeySpan span)>;

  /// The plan must outlive it.
  explicit KeyPredictor(const ReadPlan& plan) : plan_{plan} {}

  /// Learns from a look-up of these pieces, and predicts those after it, in their order. `outer`: the outermost loop first.
  /// Returns how many rows it has looked at. `lookahead` is asked first, and may be null.
  size_t predict(std::span<const KeyPiece> pieces, std::vector<OuterRows> outer, Lookahead* lookahead, const Sink& sink);
  /// True if this look-up has other bounds than the last one that predict() has seen. Its guesses would then have none.
  bool has_other_bounds(const KeyPiece& piece) const;
  /// The last predict() knew where the values come from.
  bool has_source() const { return has_source_; }

  /// The loop may be that of a recursive query, so add_results() should get the rows of each look-up.
  bool wants_results() const { return may_recurse_; }
  void add_results(const OuterRows& rows);

 private:
  /// A piece, cut after each part that the plan compares for equality.
  struct Pattern {
    Bytes prefix;
    std::vector<Bytes> parts;
    Bytes start_tail;
    Bytes end_tail;  // empty: the span ends after all keys with these parts
    bool is_point = false;
  };
  struct Source {
    uint64_t loop = 0;  // zero: earlier results
    uint32_t column = 0;
    int64_t offset = 0;  // added to the column's integer, as in a.id + 1
    bool operator==(const Source&) const = default;
  };
  struct Part {
    Bytes value;  // in the last look-up
    std::vector<Source> sources{};
    bool varies = false;
    bool is_confirmed = false;  // the sources have explained two different values
  };

  std::optional<Pattern> pattern_of(const KeyPiece& piece) const;
  std::optional<OuterRows> earlier_results(const Pattern& pattern);
  std::vector<Source> sources_of(size_t part, const Bytes& value, const std::vector<OuterRows>& outer) const;
  bool has_current_source(const Pattern& pattern, const std::vector<OuterRows>& outer) const;
  void rewind(OuterRows& rows, const Pattern& pattern) const;
  void learn(const Pattern& pattern, const std::vector<OuterRows>& outer);
  const Source* source_in(const Part& part, uint64_t loop) const;
  int score(uint64_t loop) const;
  static bool give_spans(const std::vector<Pattern>& patterns, const Lookahead::Parts& parts, const Sink& sink);
  bool predict_from(const OuterRows& rows, const Lookahead::Sink& sink, size_t& examined) const;

  const ReadPlan& plan_;
  std::vector<Part> parts_;
  Bytes bounds_;  // the tails of the last look-up
  bool bounds_vary_ = false;
  bool has_source_ = false;
  bool may_recurse_ = true;
  int unexplained_ = 0;  // look-ups in a row whose values were not among the results
  std::vector<uint32_t> result_columns_;
  std::deque<OuterRows::Cells> results_;
};

}  // namespace ddb::sql
