// What happens when a row draws a rowid that another row has brought.
#pragma once

#include "sql/parse/leniency.hpp"
#include "sql/parse/schema.hpp"

namespace ddb::sql {

/// True if the row draws another one, and false if that is a unique violation, as in PostgreSQL. It is one only for a strict client,
/// and only where explicit keys do not advance the sequence. Elsewhere the cause is that gateways draw from blocks.
/// `table` may be nullptr.
bool passes_over_taken_key(const Table* table, const Strictness& strictness);

}  // namespace ddb::sql
