// Translates a trigger whose body is in SQLite's dialect. Errors are thrown, as text.hpp says.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "pg/define/text.hpp"

namespace ddb::pg::define {

/// nullopt: it has no BEGIN and END.
std::optional<std::string> trigger_text(const Text& text);
/// Returns the stored names of the relations that the statements of a CREATE TRIGGER in SQLite's words change.
std::vector<std::string> relations_changed_by(std::string_view trigger);

}  // namespace ddb::pg::define
