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
  const Context& context() const { return context_; }
  const sql::Schema& schema() const { return context_.schema; }

  /// $number. Its type is unknown until something converts it.
  Value parameter(size_t number);
  const std::map<size_t, uint32_t>& parameters() const { return parameters_; }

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

  /// A literal becomes a constant if it is a value of the type, and otherwise stays: SQLite's dialect compares a date with ''.
  Value as_literal_of(Value value, uint32_t type);
  /// Of a literal without a type. Errors of the type's input.
  Value literal(Value value, uint32_t type) const;
  /// Of a text, or of a value that has the type already.
  Value of_string(const Value& value, uint32_t type) const;

 private:
  Value to_string(Value value, uint32_t type) const;
  Value to_number(Value value, uint32_t type) const;
  Value to_array(Value value, uint32_t type) const;
  Value first_use(Value parameter, uint32_t type);
  bool has_loose_fields(uint32_t type) const;

  const Context& context_;
  std::map<size_t, uint32_t> parameters_;
};

}  // namespace ddb::pg::queries
