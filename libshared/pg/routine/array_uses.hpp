// Finds the expressions that need only a part of an array variable, and gives their statement that part:
//
//   s + a[i]        $1 + $4[$3]      with '[7:7]={x}' for $4 if i is 7, and NULL for the whole array in $2
//   a := a || x     $1 || $2         with '{}' for $1; the variable then takes the result's element
//
// So SQL still computes each subscript and converts each element. A subscript that cannot be foreseen gets the whole array.
#pragma once

#include <map>
#include <optional>

#include "pg/routine/scope.hpp"

namespace ddb::pg::routines {

/// For the binding of one statement.
class ArrayUseFinder {
 public:
  explicit ArrayUseFinder(Compiled& compiled) : compiled_{compiled} {}

  /// The text names the variable that has this parameter.
  void note_name(const queries::Value& parameter) { ++whole_uses_[place_of_parameter(parameter)]; }
  /// As queries::Variables::simplified().
  queries::Value simplified(queries::Value value);
  /// Call it after the binding. `target`: the variable that gets the value of the last expression; nullopt: none does.
  void finish(std::optional<size_t> target);

 private:
  static size_t place_of_parameter(const queries::Value& parameter) { return static_cast<size_t>(parameter.number) - 1; }
  bool is_array_variable(const queries::Value& value) const;
  queries::Value part_of(const queries::Value& array, ArrayUse use, Kind kind);

  Compiled& compiled_;
  std::map<size_t, size_t> whole_uses_;  // by the place of the parameter
  queries::Value last_;
};

/// The value of a parameter. `earlier`: those before it.
Value value_for_use(const ArrayUse& use, const Scope& scope, size_t variable, std::span<const sql::Parameter> earlier);
/// The place from 0 that an ArrayUse::Part::changed sets; nullopt: the expression needs the whole array this time.
std::optional<size_t> changed_place(const ArrayUse& use, const Array* elements, std::span<const sql::Parameter> parameters);

}  // namespace ddb::pg::routines
