// Recognizes dumps of other database systems, and dumps whose writer failed.
#pragma once

#include <optional>
#include <string_view>

#include "base/result.hpp"

namespace ddb::shell {

/// The beginning of a text that cannot run here: the first statements of such a dump drop tables, and others fail. nullopt: it may.
std::optional<Error> foreign_dump(std::string_view beginning);

/// The first statement of sqlite3's dumps, or a part of it.
bool begins_dump(std::string_view statement);

/// `comment` stands behind a ROLLBACK: sqlite3 could not read all of a database, and ends its dump so that nothing of it is loaded.
bool gives_up(std::string_view comment);

/// What that means to whoever loads it.
Error given_up(bool in_batches);

}  // namespace ddb::shell
