// Translates a trigger whose body is in SQLite's dialect. Errors are thrown, as text.hpp says.
#pragma once

#include <optional>
#include <string>

#include "pg/define/text.hpp"

namespace ddb::pg::define {

/// nullopt: it has no BEGIN and END.
std::optional<std::string> trigger_text(const Text& text);

}  // namespace ddb::pg::define
