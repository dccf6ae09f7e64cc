// Searches, compares and copies trees of either stage. Time is linear in Effects::size.
#pragma once

#include <functional>

#include "pg/query/tree/select.hpp"

namespace ddb::pg::queries {

/// Computes `effects` from `own` and the children.
Value completed(Value value);
/// Of all its clauses and sources, as the query around it inherits them.
Effects effects_of(const Select& select);
Effects effects_of(const From& from);

/// True if both compute the same in the same way. Kinds count only for conversions, and aliases within subqueries do not.
bool same(const Value& a, const Value& b);

/// Is called for each node before its children, also within subqueries. False passes the children by. Each may be empty.
struct Visitor {
  std::function<bool(const Value&)> value = {};
  std::function<bool(const From&)> from = {};
  std::function<bool(const Select&)> select = {};
};
void walk(const Value& value, const Visitor& visitor);
void walk(const From& from, const Visitor& visitor);
void walk(const Select& select, const Visitor& visitor);

using ValueTest = std::function<bool(const Value&)>;
/// True if the test holds for some node, also within subqueries.
bool any_node(const Value& value, const ValueTest& test);
bool any_node(const Select& select, const ValueTest& test);

/// Replaces children. A function that is given decides itself whether to descend, by mapped(); an empty one descends.
struct Mapper {
  std::function<Value(const Value&)> value = {};
  std::function<From(const From&)> from = {};
  std::function<Select(const Select&)> select = {};
};
/// Returns the node with each of its direct children replaced.
Value mapped(Value value, const Mapper& mapper);
From mapped(From from, const Mapper& mapper);
Select mapped(Select select, const Mapper& mapper);

}  // namespace ddb::pg::queries
