#include "pg/query/bind/relation_operands.hpp"

#include "pg/query/bind/conversions.hpp"
#include "pg/query/bind/relation_columns.hpp"
#include "pg/query/tree/build.hpp"

namespace ddb::pg::queries {

namespace {

/// The relation that a client means by a name, or else the name.
Value found_by_path(Binder& binder, Value name) {
  return once(binder, convert(binder, std::move(name), oid::text),
              [](const Value& text) { return call("coalesce", regclass, {call("to_regclass", regclass, {text}), text}); });
}

}  // namespace

void compare_as_relations(Binder& binder, Value& one, Value& other) {
  if (binder.context.is_stored() || binder.context.is_loose()) return;
  if (one.type() == regclass && is_string(other.type())) other = found_by_path(binder, std::move(other));
  if (one.type() != dynamic) return;
  if (other.type() == regclass) return void(one = once(binder, one, as_relation));
  if (!is_relation_column(binder, one)) return;
  const bool is_name = other.type() == oid::unknown && other.form != Form::null && follows_path(binder.context);
  if (is_name) other = found_by_path(binder, std::move(other));
  else if (is_relation_column(binder, other) && follows_path(binder.context)) other = as_relation(other);
  else if (other.type() != oid::oid) return;
  one = as_relation(one);
}

Value as_stored_relation(Binder& binder, Value value) {
  if (value.type() == dynamic || value.form == Form::null || binder.context.is_stored() || binder.context.is_loose())
    return value;
  const bool is_name = value.type() == oid::unknown || is_string(value.type());
  return call("pg_relation_name", dynamic, {is_name ? found_by_path(binder, value) : convert(binder, value, regclass)});
}

}  // namespace ddb::pg::queries
