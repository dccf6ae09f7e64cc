// Rules of placement name a table by its id (policy/place_rules.hpp), and a table that is rebuilt gets another one.
#pragma once

#include <vector>

#include "base/result.hpp"
#include "env/meta.hpp"
#include "sql/parse/schema.hpp"

namespace ddb::sql {

/// Writes that give the rules of each table that goes to the one that takes its name in the same change. Indexes are matched by name. A rule
/// for some rows, or by region, is kept if the key begins with columns that are stored as before. Errors: of env::Meta.
Result<std::vector<env::MetaOp>> inherited_places(env::Meta& meta, const Schema& before, const Schema& after);

}  // namespace ddb::sql
