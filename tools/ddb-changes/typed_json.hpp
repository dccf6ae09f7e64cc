// ddb-changes --typed: PostgreSQL's booleans, json, jsonb and arrays as JSON values.
#pragma once

#include "backup/lines.hpp"

namespace ddb::backup {

/// A value that is not of its column's type, as clients of SQLite can store, stays as it is. Not thread-safe.
TypedJson typed_json();

}  // namespace ddb::backup
