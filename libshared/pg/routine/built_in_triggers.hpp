// PostgreSQL's own trigger functions, written in PL/pgSQL.
#pragma once

#include <optional>

#include "pg/translate/routine.hpp"

namespace ddb::pg::routines {

/// The function for this trigger and its arguments. nullopt: it names none of them, or gives too few arguments.
std::optional<Routine> built_in_trigger(const TriggerCommand& trigger);

}  // namespace ddb::pg::routines
