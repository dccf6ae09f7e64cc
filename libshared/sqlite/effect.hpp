// What a statement does to the database, as far as the write lock and the commit hook depend on it.
#pragma once

#include <cstdint>
#include <string_view>

#include "sql/parse/head.hpp"
#include "sql/session.hpp"

namespace ddb::sqlite {

enum class Effect : uint8_t {
  none,        // SAVEPOINT, most PRAGMAs, and a CREATE IF NOT EXISTS of what exists
  queries,     // SELECT
  rolls_back,  // also to a savepoint
  temporary,   // changes or defines a temporary object
  changes,     // rows of the cluster, or a number such as user_version
  defines,
  grants,  // roles and rights
  locks,   // BEGIN IMMEDIATE or EXCLUSIVE
};

/// The statement may change the database.
bool may_write(sql::StatementKind kind);
/// The same, with the PRAGMAs that do.
bool may_write(const sql::Head& head);
bool changes_rows(sql::StatementKind kind);

inline bool needs_write_lock(Effect effect) { return effect >= Effect::changes; }
inline bool is_write(Effect effect) { return effect >= Effect::temporary; }

/// Needs the loop lock. `inner`: the session's connection.
Effect effect_of(std::string_view sql, const sql::Session& session, sqlite3* inner);

bool begins_with_lock(const sql::ParsedStatement& statement);

}  // namespace ddb::sqlite
