// Whether the rows of a table fit the schema after a migration.
#pragma once

#include <cstdint>
#include <vector>

#include "base/result.hpp"
#include "sql/change/backfill.hpp"
#include "sql/row/counterpart.hpp"
#include "sql/schema/sides.hpp"

namespace ddb::sql {

/// Looks at every row of a passage's table, and gives it its counterpart where the schema after the migration has rows of its own.
/// `rows_per_txn` and `watch`: as of backfill_index(). failed: some rows do not fit; the message counts them, names the first, and says
/// why. `number`: as of CounterpartMaker. `seeded`: the migration's new tables have their rows, so others may refer to these.
/// Other errors as of backfill_index().
Result<void> fit_rows(env::Kv& kv, const Sides& sides, const Passage& passage, bool seeded, const Numbering& number,
                      uint32_t rows_per_txn, const WorkWatch& watch);

/// The same before the migration has begun, and nothing is changed. `made`: what columns of the table are made of after it. Of parents
/// that get their key only then nothing can be said.
Result<void> would_fit(env::Kv& kv, const Schema& before, const Schema& after, uint64_t table,
                       const std::vector<MadeColumn>& made, const WorkWatch& watch);

}  // namespace ddb::sql
