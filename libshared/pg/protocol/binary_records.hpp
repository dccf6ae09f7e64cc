// Records in the binary format. Each field has the number of its type, which clients take from the catalogs: it may be a domain's.
#pragma once

#include <vector>

#include "pg/query/tree/type_rules.hpp"
#include "pg/type/values.hpp"
#include "sql/parse/schema.hpp"

namespace ddb::pg {

/// Whether values of the type are named records, or arrays of them.
inline bool has_records(uint32_t type) { return is_composite(type) || is_composite_array(type); }

/// For Field::parts. A field whose type clients do not know is sent as a text.
std::vector<Field> record_parts(const Kind& kind, const sql::Schema& schema);
/// As take_value() in the binary format, for a type that has_records().
SqlResult<codec::Value> take_records(BytesView bytes, uint32_t type, const sql::Schema& schema);

}  // namespace ddb::pg
