// SEARCH and CYCLE of a recursive part of WITH, as further columns of both its terms (PostgreSQL 15, section 7.8.2).
#pragma once

#include "pg/query/bind/binder.hpp"

namespace ddb::pg::queries {

/// Appends their columns to the part and to the results of both terms. `node`: the CommonTableExpr. 42601, 42701.
void bind_search_and_cycle(Binder& binder, const Node& node, Common& part, Select& start, Select& step);
/// Returns the part as its recursive term sees it. That has the added columns only if it names one, because * must not show them.
Common as_seen_by_step(Binder& binder, const Node& node, Common part, const Select& start);

}  // namespace ddb::pg::queries
