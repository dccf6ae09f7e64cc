// Relations that have lost a type. To SQLite a type is a view, and tools that empty a database drop those before the tables.
// The labels and attributes go with the type, so its values would compare wrongly until it is created again.
#pragma once

#include <functional>
#include <string_view>

#include "pg/query/query.hpp"
#include "pg/type/error.hpp"
#include "sql/parse/schema.hpp"

namespace ddb::pg {

/// Tells by its stored name whether a table has been dropped, and is in the schema only for reads of the past. Empty: none has.
/// Its types may have gone with it, and it must stay readable.
using IsDroppedTable = std::function<bool(std::string_view)>;

/// 42704: the translation of a statement uses such a relation, perhaps through views, rules or policies. A query may still list the
/// columns of a table, as COPY does.
SqlResult<void> check_types_used_by(std::string_view statement, const queries::Written& written, const sql::Schema& schema,
                                    const IsDroppedTable& is_dropped);
/// 42704: the relation with this stored name is one.
SqlResult<void> check_types_of(std::string_view relation, const sql::Schema& schema);

}  // namespace ddb::pg
