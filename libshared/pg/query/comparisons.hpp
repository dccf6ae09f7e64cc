// Values that meet: in a comparison, or as the results of a CASE or a UNION. Failures are thrown: see refusal.hpp.
#pragma once

#include <span>

#include "pg/query/conversions.hpp"

namespace ddb::pg::queries {

/// Borrows the conversions of its statement.
class Comparisons {
 public:
  explicit Comparisons(Conversions& conversions) : conversions_{conversions}, context_{conversions.context()} {}

  /// Prepares both sides for one of SQLite's comparisons. `equality`: their order does not matter. 42883.
  void compare(Value& left, Value& right, bool equality);
  /// A column in the form that today's values have, for comparing or sorting.
  Value in_one_form(Value value) const;
  /// It is a column of type citext, whose index ignores the case of ASCII letters.
  bool has_index_without_case(const Value& value) const;
  /// What all of these can become, as the results of a CASE. `strictly`: a literal has to fit the type of the others, where releases
  /// have required that (TY3). 42804.
  Kind common(std::span<const Value> values, bool strictly = false) const;
  /// Makes one of them that.
  Value conform(Value value, const Kind& common);
  /// Both for all.
  Kind unify(std::span<Value> values, bool strictly = false);

 private:
  bool compare_as_sqlite(Value& left, Value& right, bool equality);
  void compare_numbers(Value& left, Value& right, bool equality) const;
  const sql::Column* column_of(const Value& value) const;
  bool is_indexed(const Value& value) const;

  Conversions& conversions_;
  const Context& context_;
};

}  // namespace ddb::pg::queries
