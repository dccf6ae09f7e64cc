// PostgreSQL's rules for making a value of one type from one of another (PostgreSQL 15, chapter 10). Failures are thrown: see refusal.hpp.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <span>

#include "pg/parse/tree.hpp"
#include "pg/query/context.hpp"
#include "pg/query/value.hpp"

namespace ddb::pg::queries {

/// Of the typmods of a TypeName, if it has any.
int32_t modifier_of_interval(const Node& modifiers);
/// An operator or a function converts its arguments so without being told.
bool is_implicit(uint32_t from, uint32_t to);
/// It wins among those of its category.
bool is_preferred(uint32_t type);
/// That both can become; an unknown one takes the other's. nullopt: there is none.
std::optional<uint32_t> shared_type(uint32_t a, uint32_t b);

/// What is computed from it may depend on the session's time zone.
constexpr bool is_zoned(uint32_t type) {
  return type == oid::timestamptz || type == oid::timetz || type == oid::timestamptz_array;
}

/// SQL that converts a value of one column for another, as an assignment does. It stays as it is if PostgreSQL has no such cast.
std::string assigned_column(const std::string& value, const sql::Column& from, const sql::Column& to);

/// For one statement, whose parameters get their types on the way.
class Conversions {
 public:
  explicit Conversions(const Context& context);
  const sql::Schema& schema() const { return context_.schema; }

  /// $number. Its type is unknown until something converts it.
  Value parameter(size_t number);
  const std::map<size_t, uint32_t>& parameters() const { return parameters_; }

  // casts.cpp
  /// The value that is being written depends on the time zone or the date. 42P17 where it may not.
  void note_mutable(size_t offset) const;
  bool refuses_mutable() const { return context_.stored == Stored::immutably; }
  /// Of a TypeName. 42704.
  Kind named(const Node& type) const;
  /// By any cast that there is. 42846; errors of a literal.
  Value convert(Value value, uint32_t type);
  /// value::type, which also cuts it to the modifier.
  Value cast(Value value, const Kind& type);
  /// Where nothing asks for a type: a literal is a text then.
  Value resolved(Value value);
  /// Of WHERE and AND. 42804.
  Value condition(Value value);
  /// For a column, whose own declaration is `declared`. 42804, 22001, 22003.
  Value stored(Value value, const Kind& kind, const sql::Column& column);

  // comparisons.cpp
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

  // records.cpp
  /// Of a record, or of those in an array; nullptr: it is none, or they are not known. `outer`: the types that it is a field of.
  std::shared_ptr<const std::vector<NamedKind>> fields(const Kind& kind, std::vector<uint32_t> outer = {}) const;
  /// 42703 if there is no such field.
  Value field(const Value& record, std::string_view name) const;
  Value field(const Value& record, size_t place) const;
  /// What to_json() makes of it, and 'null' of NULL.
  Value as_json(Value value);

 private:
  Value as_literal_of(Value value, uint32_t type);  // portable.cpp
  Value literal(Value value, uint32_t type) const;
  Value of_string(const Value& value, uint32_t type) const;
  Value to_string(Value value, uint32_t type) const;
  Value to_number(Value value, uint32_t type) const;
  Value to_array(Value value, uint32_t type) const;
  Value first_use(Value parameter, uint32_t type);
  bool compare_as_sqlite(Value& left, Value& right, bool equality);
  void compare_numbers(Value& left, Value& right, bool equality) const;
  const sql::Column* column_of(const Value& value) const;
  bool is_indexed(const Value& value) const;
  bool has_loose_fields(uint32_t type) const {
    return has_several_texts({.type = oid::record, .fields = fields({.type = type})});
  }
  std::string shape_of(const Kind& kind) const;

  const Context& context_;
  std::map<size_t, uint32_t> parameters_;
};

}  // namespace ddb::pg::queries
