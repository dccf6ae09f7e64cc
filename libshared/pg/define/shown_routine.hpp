// A routine as pg_get_functiondef() shows it.
#pragma once

#include <string>

#include "pg/translate/routine.hpp"

namespace ddb::pg {

/// The lines behind its name, arguments and result: the language, the options and the body. Not of an aggregate.
std::string shown_implementation(const Routine& routine);

}  // namespace ddb::pg
