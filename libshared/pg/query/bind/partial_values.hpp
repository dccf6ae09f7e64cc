// Assignment to a part of a value: SET a[1][2] = x, a[2:3] = x, r.f = x, j['k'] = x, and chains of these.
#pragma once

#include "pg/query/bind/binder.hpp"

namespace ddb::pg::queries {

/// Returns `whole` as the assignment leaves it. `steps`: the subscripts and fields behind its name. 42804, 42703.
Value with_part(Binder& binder, const Node& steps, const Value& whole, Value part, Scope& scope);

}  // namespace ddb::pg::queries
