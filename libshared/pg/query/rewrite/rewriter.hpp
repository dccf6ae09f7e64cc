// Rewrites turn a bound tree into one with SQLite's meaning. Their modules are functions that take a Rewriter, and follow the tree's recursion
// only through it. All may throw a Refusal.
#pragma once

#include <map>
#include <utility>
#include <vector>

#include "pg/query/tree/aliases.hpp"
#include "pg/query/tree/complexity.hpp"
#include "pg/query/tree/destination.hpp"
#include "pg/query/tree/select.hpp"

namespace ddb::pg::queries {

struct Frame;
class LockPlan;

/// For one statement. Not thread-safe.
class Rewriter {
 public:
  Rewriter(const Rewriter&) = delete;
  Rewriter& operator=(const Rewriter&) = delete;

  /// The result may still be a row, or unchecked.
  virtual Value value(const Value& bound) = 0;
  /// The same where NULL and false are alike, as in WHERE.
  virtual Value condition(const Value& bound) = 0;
  /// Any query or change, with its WITH.
  virtual Select query(const Select& bound) = 0;

  const Destination context;
  ComplexityLimits limits;
  Aliases aliases;
  LockPlan& locks;
  /// What bound columns become, by source and place. Those of other sources, and hidden ones, stay as they are.
  std::map<SourceId, std::vector<Value>> columns;
  std::vector<Common> commons;        // the visible parts of WITH as rewritten, inner ones last
  int32_t held = 0;                   // calls of once() that are under way
  std::vector<Value> each;            // what Op::each stands for
  Frame* frame = nullptr;             // of the innermost query
  bool has_changing_parts = false;    // the statement has a WITH that changes rows
  const Change* returning = nullptr;  // whose RETURNING is being rewritten

 protected:
  /// `taken`: the binder's aliases. `size`: of the statement's text, in bytes.
  Rewriter(Destination destination, Aliases taken, size_t size, LockPlan& plan)
      : context{destination}, limits{size}, aliases{std::move(taken)}, locks{plan} {}
  ~Rewriter() = default;
};

}  // namespace ddb::pg::queries
