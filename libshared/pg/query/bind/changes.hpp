// INSERT, UPDATE and DELETE.
#pragma once

#include "pg/query/bind/binder.hpp"

namespace ddb::pg::queries {

/// Leaves the parts of its WITH in Binder::commons. Other modules reach it through Binder::query().
Select bind_change(Binder& binder, const Node& node, Scope* outer);

}  // namespace ddb::pg::queries
