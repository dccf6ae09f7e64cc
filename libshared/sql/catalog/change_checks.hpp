// What every kind of schema change checks, or does, before it is published.
#pragma once

#include <cstdint>
#include <utility>
#include <vector>

#include "base/result.hpp"
#include "env/kv.hpp"
#include "sql/parse/schema.hpp"

namespace ddb::sql {

/// How often one change is tried against the changes of other gateways.
constexpr int change_attempts_max = 20;

/// try_again: a table whose rows are being copied to another order is changed. It may be dropped.
Result<void> none_is_moving(const Schema& before, const Schema& after);

/// Whether a backfill has failed because of the rows or the definition, so that another attempt would fail as well.
bool is_lasting_failure(const Error& error);

/// Generated columns of tables that stay, which a change drops while gateways still take a NULL in them for what they come to.
/// Returns the ids of table and column.
std::vector<std::pair<uint64_t, uint32_t>> sure_columns_dropped(const Schema& before, const Schema& after);

/// As stamp(), with a new timestamp.
Result<void> stamp_now(env::Kv& kv, const Schema& before, Schema& after);

}  // namespace ddb::sql
