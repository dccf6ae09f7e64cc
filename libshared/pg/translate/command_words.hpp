// Names and the values of settings, from the nodes of a command.
#pragma once

#include <string>

#include "pg/parse/tree.hpp"

namespace ddb::pg {

/// The stored name (namespaces.hpp) that a list of names spells out, whatever the search path is.
std::string spelled_name(const Node& names);
/// What a VariableSetStmt with values sets, as SHOW would have it: "$user", public.
std::string setting_value(const Node& set);

}  // namespace ddb::pg
