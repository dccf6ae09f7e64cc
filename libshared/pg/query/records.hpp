// Rows as values: their fields, and their JSON. Failures are thrown: see refusal.hpp.
#pragma once

#include <memory>
#include <vector>

#include "pg/query/conversions.hpp"

namespace ddb::pg::queries {

/// Of a record, or of those in an array; nullptr: it is none, or they are not known. `outer`: the types that it is a field of.
std::shared_ptr<const std::vector<NamedKind>> record_fields(const sql::Schema& schema, const Kind& kind,
                                                            std::vector<uint32_t> outer = {});
/// 42703 if there is no such field.
Value record_field(const sql::Schema& schema, const Value& record, std::string_view name);
Value record_field(const sql::Schema& schema, const Value& record, size_t place);
/// What to_json() makes of it, and 'null' of NULL.
Value as_json(Conversions& conversions, Value value);

}  // namespace ddb::pg::queries
