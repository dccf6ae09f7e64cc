// Values as text, the way a session's settings want them.
#pragma once

#include "pg/catalog/settings.hpp"
#include "pg/type/field.hpp"
#include "sql/parse/answer.hpp"

namespace ddb::pg {

/// Appends a value as TimeZone, IntervalStyle and bytea_output ask, with the zeros and spaces of its modifier.
void put_field(Bytes& out, const Field& field, const sql::ValueView& value, const Settings& settings);

}  // namespace ddb::pg
