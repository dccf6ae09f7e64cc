// What a statement does, as far as its kind and its effects tell.
#pragma once

#include "pg/define/statement.hpp"

namespace ddb::pg {

/// INSERT, UPDATE or DELETE.
inline bool changes_rows(const Statement& statement) {
  return statement.kind >= sql::StatementKind::insert && statement.kind <= sql::StatementKind::erase;
}
/// CALL of a procedure without output parameters. Its query has a row all the same.
inline bool is_silent_call(const Statement& statement) { return statement.written.is_call && statement.written.columns.empty(); }
/// SAVEPOINT, RELEASE or ROLLBACK TO.
inline bool is_savepoint(const Statement& statement) {
  return statement.kind >= sql::StatementKind::savepoint && statement.kind <= sql::StatementKind::rollback_to;
}
/// The number that ends a tag such as "INSERT 0 3"; zero: there is none.
uint64_t rows_in_tag(std::string_view tag);
/// Also by a sequence, a PRAGMA, or EXPLAIN ANALYZE of a statement that does.
bool writes(const Statement& statement);
/// SET, RESET, SHOW or DISCARD.
bool is_setting(const Command& command);
/// A rollback undoes it.
bool is_transactional(const Command& command);
/// What it runs may read and change rows for its own ends.
bool is_definition(const Statement& statement);
/// A cursor that has yet to compute its first row may see what there is behind it.
bool leaves_rows(const Statement& statement);

}  // namespace ddb::pg
