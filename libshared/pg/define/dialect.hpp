// Translates DDL that mixes both dialects. Errors are thrown, as text.hpp says.
#pragma once

#include <optional>

#include "pg/define/command.hpp"
#include "pg/define/text.hpp"

namespace ddb::pg::define {

/// Of a statement that the grammar refuses; nullopt: SQLite has to take it as it is.
std::optional<Command> in_dialect(const Text& text);

}  // namespace ddb::pg::define
