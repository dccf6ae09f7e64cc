// Descriptors read back from real tables, by SQLite's own PRAGMAs.
#pragma once

#include "base/result.hpp"
#include "sql/parse/schema.hpp"

struct sqlite3;

namespace ddb::sql {

/// The main schema of `db` after one statement changed it, `before` being what it was. Objects that are still there keep
/// their ids (one name gone and one new, in one statement, is a rename), new ones take new ids.
/// The version is one higher when anything differs. failed: what this database does not support.
/// `made`: the only table that the statement can have changed, as of CREATE TABLE and CREATE INDEX; the others are not looked at, so that
/// hundreds of definitions do not each read them all.
/// New and renamed objects are left to identify_objects(), because `before` may be a part that lacks their schemas.
Result<Schema> read_schema(sqlite3* db, const Schema& before, std::string_view made = {});

/// SC7: what rows of `table` have to say, and to leave out, as long as others have it as it was `before`.
Result<void> bridge_columns(Table& table, const Table& before);

}  // namespace ddb::sql
