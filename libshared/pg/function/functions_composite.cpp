// Values of composite types, which are records as text, and of domains.
#include <algorithm>
#include <array>

#include "pg/function/call.hpp"
#include "pg/type/array.hpp"
#include "pg/type/composite.hpp"
#include "pg/type/record.hpp"

namespace ddb::pg {

namespace {

/// pg_composite(record, type) and pg__composite(array, type of the array)
void composite(const Call& call) {
  const auto schema = call.environment().schema();
  const auto type = Composite::find(*schema, static_cast<uint32_t>(call.integer(1)));
  const auto value = type ? type->value(*schema, call.text(0)) : refuse("42704", "this type does not exist any more");
  value ? call.give(*value) : call.fail(value.error().error.message);
}
void composite_array(const Call& call) {
  const auto schema = call.environment().schema();
  const auto type = Composite::find(*schema, static_cast<uint32_t>(call.integer(1)) + composite_arrays);
  Array all = array_of(call.text(0));
  for (auto& one : all) {
    if (!one) continue;
    const auto value = type ? type->value(*schema, *one) : refuse("42704", "this type does not exist any more");
    if (!value) return call.fail(value.error().error.message);
    one = *value;
  }
  call.give(array_text(all));
}
/// pg_field(record, place)
void field(const Call& call) {
  const auto fields = fields_of(call.text(0));
  const auto place = static_cast<size_t>(call.integer(1));
  if (fields && place < fields->size() && (*fields)[place]) call.give(*(*fields)[place]);
}

/// pg_record_is(record, 0 or 1): whether each of its fields is NULL, or none is.
void record_is(const Call& call) {
  const auto fields = call.null(0) ? std::nullopt : fields_of(call.text(0));
  const bool filled = call.integer(1) != 0;
  const auto is = [filled](const auto& field) { return field.has_value() == filled; };
  call.give(int64_t{fields ? std::ranges::all_of(*fields, is) : !filled});
}

/// pg_domain(value, whether it is one, domain [, 1: it has to be there])
void domain(const Call& call) {
  if (call.count() > 3 && call.null(0)) return call.fail("domain " + call.text(2) + " does not allow null values");
  if (!call.null(1) && call.integer(1) == 0)
    return call.fail("value for domain " + call.text(2) + " violates check constraint \"" + call.text(2) + "_check\"");
  call.give_value(call.view(0));
}

void trigger_depth(const Call& call) { call.give(call.environment().trigger_depth()); }

constexpr std::array of_composites{
    Function{"pg_trigger_depth", entry<trigger_depth>}.needing(Needs::session),
    Function{"pg_domain", entry<domain>},
    Function{"pg_composite", 2, strict<composite>}.needing(Needs::session),
    Function{"pg__composite", 2, strict<composite_array>}.needing(Needs::session),
    Function{"pg_field", 2, strict<field>},
    Function{"pg_record_is", 2, entry<record_is>},
};

}  // namespace

std::span<const Function> composite_functions() { return of_composites; }

}  // namespace ddb::pg
