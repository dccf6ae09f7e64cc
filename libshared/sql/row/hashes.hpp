// PostgreSQL's hash functions, for indexes and generated columns: md5(), which returns hexadecimal digits, and sha224() to sha512() and
// digest(value, 'sha256'), which return bytes.
#pragma once

#include <string_view>

struct sqlite3;

namespace ddb::sql {

struct ExpressionUses;

void add_hashes(sqlite3* db);
/// Whether these expressions call one of them.
bool calls_hash(const ExpressionUses& uses);

}  // namespace ddb::sql
