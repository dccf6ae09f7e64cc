// What the text of an upsert tells about the row that it leaves.
#pragma once

#include <cstddef>
#include <vector>

#include "sql/parse/head.hpp"
#include "sql/parse/schema.hpp"

namespace ddb::sql {

/// The positions of the columns that get the proposed row's value whether it is inserted or updates another: those with
/// `SET c = excluded.c` in a single ON CONFLICT clause without a condition. Triggers are not considered.
std::vector<size_t> columns_set_as_proposed(const ParsedStatement& s, const DmlHead& head, const Table& table);

}  // namespace ddb::sql
