// PostgreSQL's rules for making a value of one type from one of another (PostgreSQL 15, chapter 10). Literals become constants,
// parameters get their types, and other values get a node of Op::conversion.
#pragma once

#include <functional>
#include <vector>

#include "pg/query/bind/binder.hpp"

namespace ddb::pg::queries {

/// Of the typmods of a TypeName, if it has any.
int32_t modifier_of_interval(const Node& modifiers);
/// Resolves a TypeName that is no domain. 42704.
Kind named_type(const Context& context, const Node& type);
/// The value that is being bound depends on the time zone or the date. 42P17 where it may not.
void note_mutable(const Binder& binder, size_t offset);

/// $number. Its type is unknown until something converts it.
Value bind_parameter(const Binder& binder, size_t number);
/// Converts by any cast that there is. 42846; errors of a literal.
Value convert(Binder& binder, Value value, uint32_t type);
/// value::type, which also cuts it to the modifier.
Value cast(Binder& binder, Value value, const Kind& type);
/// For a place that asks for no type: a literal or NULL becomes a text.
Value resolved(Binder& binder, Value value);
/// For WHERE and AND. 42804.
Value as_condition(Binder& binder, Value value);
/// Converts for a column of this kind. 42804.
Value stored(Binder& binder, Value value, const Kind& kind, const sql::Column& column);
/// A literal becomes a constant if it is a value of the type, and otherwise stays: SQLite's dialect compares a date with ''.
Value as_literal_of(Binder& binder, Value value, uint32_t type);
/// For the body of an inlined function, of a value that has the type of the argument.
Value as_argument(Value value);
/// Makes a row one value, which is compared as a record and not field by field. Other values stay.
Value as_one_value(Value value);

/// If the value is a parameter, perhaps converted, has each run of the statement find out whether its value needs the leniency.
void watch_parameter(const Binder& binder, sql::Leniency leniency, const Value& value);

/// Binds an expression that has to be boolean.
Value bind_condition(Binder& binder, const Node& node, Scope& scope);
/// Binds an expression, and converts it to the type.
Value bind_as(Binder& binder, uint32_t type, const Node& node, Scope& scope);
/// Binds each item of the list.
std::vector<Value> bind_list(Binder& binder, const Node& list, Scope& scope);
/// Returns what `body` makes of the value. It may name its argument several times: a volatile one is still computed once.
Value once(Binder& binder, const Value& value, const std::function<Value(const Value&)>& body);

}  // namespace ddb::pg::queries
