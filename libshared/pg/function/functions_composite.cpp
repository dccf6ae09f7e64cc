// Values of composite types, which are records as text, of enumerations, which are their labels, and of domains.
#include <algorithm>

#include "pg/function/call.hpp"
#include "pg/type/array.hpp"
#include "pg/type/composite.hpp"
#include "pg/type/enumeration.hpp"
#include "pg/type/styled_text.hpp"
#include "pg/type/values.hpp"

namespace ddb::pg {

namespace {

/// With a third argument, numerics keep their zeros.
SqlResult<std::string> composite(const Call& call, const std::string& record, uint32_t type) {
  const auto schema = call.schema();
  const auto found = Composite::find(*schema, type);
  return found ? found->value(*schema, with_stored_times(record, type, *schema, call.zone()),
                              call.count() > 2 ? Zeros::kept : Zeros::dropped)
               : refuse("42704", "this type does not exist any more");
}
SqlResult<Array> composite_array(const Call& call, std::string_view records, uint32_t array_type) {
  if (auto is_array = check_braces(records, array_type); !is_array) return std::unexpected(is_array.error());
  return with_each(array_of(records), [&](const auto& one) { return composite(call, one, array_type + composite_arrays); });
}
std::optional<std::string> field(std::string_view record, size_t place) {
  auto fields = fields_of(record);
  return fields && place < fields->size() ? std::move((*fields)[place]) : std::nullopt;
}

SqlResult<std::string> enumerated(const Call& call, const std::string& label, uint32_t type) {
  return Enumeration::find(*call.schema(), type).value_or(Enumeration{"of another database", {}}).value(label);
}
SqlResult<Array> enumerated_array(const Call& call, std::string_view text, uint32_t array_type) {
  if (auto is_array = check_braces(text, array_type); !is_array) return std::unexpected(is_array.error());
  Array labels = array_of(text);
  const auto type = Enumeration::find(*call.schema(), array_type + enumeration_arrays);
  return type ? with_each(std::move(labels), [&](const auto& label) { return type->value(label); }) : labels;
}

/// pg_record_is(record, 0 or 1): whether each of its fields is NULL, or none is.
void record_is(const Call& call) {
  const auto fields = call.null(0) ? std::nullopt : fields_of(call.text(0));
  const bool filled = call.integer(1) != 0;
  const auto is = [filled](const auto& field) { return field.has_value() == filled; };
  call.give(fields ? std::ranges::all_of(*fields, is) : !filled);
}

/// pg_domain(value, whether it is one or the constraint that it violates, domain [, 1: it has to be there])
void domain(const Call& call) {
  if (call.count() > 3 && call.null(0))
    return call.fail(SqlState::not_null_violation, "domain " + call.text(2) + " does not allow null values");
  const bool is_named = std::holds_alternative<std::string_view>(call.view(1));
  if (call.null(1) || (!is_named && call.integer(1) != 0)) return call.give_value(call.view(0));
  const std::string constraint = is_named ? call.text(1) : call.text(2) + "_check";
  call.fail(
      Error{SqlState::check_violation, "value for domain " + call.text(2) + " violates check constraint \"" + constraint + "\""}
          .with(Cause::none, {.name = constraint}));
}

void trigger_depth(const Call& call) { call.give(call.environment().trigger_depth()); }

}  // namespace

constinit const FunctionList composite_functions{
    Function{"pg_trigger_depth", entry<trigger_depth>}.needing(Needs::session),
    Function{"pg_domain", entry<domain>},
    Function{"pg_composite", -1, strict<composite>}.needing(Needs::session),
    Function{"pg__composite", -1, strict<composite_array>}.needing(Needs::session),
    Function{"pg_enum", 2, strict<enumerated>}.needing(Needs::session),
    Function{"pg__enum", 2, strict<enumerated_array>}.needing(Needs::session),
    Function{"pg_field", 2, strict<field>},
    Function{"pg_record_is", 2, entry<record_is>},
};

}  // namespace ddb::pg
