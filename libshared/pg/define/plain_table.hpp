// CREATE TABLE, ALTER TABLE and CREATE INDEX in a form that SQLite reads as PostgreSQL does.
#pragma once

#include <string>
#include <string_view>

#include "pg/parse/tree.hpp"
#include "pg/translate/source.hpp"

namespace ddb::pg {

/// Within a stored condition that lists the labels of an enumeration up to some place in their order.
constexpr std::string_view label_order_mark = "/* in order */";

/// The statement, with the constraints of a table behind its columns. CHECKs and partial indexes are evaluated without a schema, so there a
/// comparison with the order of an enumeration names the labels: state < 'done' becomes state IN ('new', 'running').
/// 0A000: such a comparison is not with a literal.
SqlResult<std::string> plain_table(const Node& root, const DefinitionSource& source);

}  // namespace ddb::pg
