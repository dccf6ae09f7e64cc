// Tells when SQL that was translated for one schema must not run on a later one (K13).
#pragma once

#include <cstdint>
#include <string_view>

#include "sql/parse/answer.hpp"

namespace ddb::sql {

struct Schema;
struct StatementOptions;

/// A translation holds the types of columns, the conditions of partitions and views, and the bodies of functions.
/// The `options` name the partition and the views that it has replaced by their tables.
bool is_outdated(std::string_view sql, const StatementOptions& options, const Schema& before, const Schema& now);

/// The 40001 of such a statement. It has done nothing and has not ended its block, so the caller may translate it again.
SqlError outdated_statement();
bool is_outdated(const SqlError& error);

}  // namespace ddb::sql
