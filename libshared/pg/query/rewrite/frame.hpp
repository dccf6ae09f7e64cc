// What the expressions of a query need of it, and add to it, while it is rewritten.
#pragma once

#include <optional>
#include <vector>

#include "pg/query/rewrite/rewriter.hpp"

namespace ddb::pg::queries {

/// Functions in the select list that return rows. They advance side by side, as one more source.
struct RowFunctions {
  SourceId id;
  std::vector<Value> arrays = {};   // of their values
  std::optional<From> series = {};  // a cheaper source, if there is only one of them
};

/// A subquery that computes the groups, so that the other clauses see keys and aggregates as plain columns.
struct Groups {
  SourceId id;
  size_t keys = 0;
  std::vector<Value> columns = {};             // the keys, then whatever else is asked for
  std::vector<std::vector<size_t>> sets = {};  // as places among the keys; none: each row stays

  /// Returns a column as the query reads it.
  Value column(size_t place) const;
  /// Has the subquery compute the value, and returns its column.
  Value lift(const Value& value);
};

/// It is Rewriter::frame for as long as it lives.
struct Frame {
  /// `query`: a bound query or change, which outlives the frame.
  Frame(Rewriter& rewriter, const Select& query);
  ~Frame() { rewriter_.frame = outer; }
  Frame(const Frame&) = delete;
  Frame& operator=(const Frame&) = delete;

  bool has_source(const SourceId& id) const;
  /// True if the tree reads one of this query's sources.
  bool is_read_by(const Value& value) const;
  bool is_read_by(const Select& select) const;
  bool has_join() const { return sources.size() + (bound.change ? 1 : 0) > 1; }
  /// True while its columns have to be read from `groups`.
  bool reads_groups() const { return groups && !in_aggregate; }

  const Select& bound;
  Frame* const outer;
  const std::vector<const From*> sources;  // the leaves of its FROM
  std::vector<Value> witnesses;            // a column of each source so far
  size_t first_visible = 0;                // among those, while an ON is being rewritten
  bool in_aggregate = false;               // the arguments of one of its aggregates are being rewritten
  std::optional<Groups> groups;
  std::vector<RowFunctions> row_functions;  // later ones take values of earlier ones
  std::vector<From> once;                   // sources that compute volatile values for each row

 private:
  Rewriter& rewriter_;
};

/// Returns the frame of the query that has this source, or the innermost one for an empty id.
/// nullptr: the source lies outside of the statement, as a trigger's NEW does.
Frame* owner_of(const Rewriter& rewriter, const SourceId& id);
/// Appends to Frame::witnesses.
void add_witness(Rewriter& rewriter, const From& bound);
/// Returns what a bound column has become.
Value rewrite_column(Rewriter& rewriter, const Value& bound);

}  // namespace ddb::pg::queries
