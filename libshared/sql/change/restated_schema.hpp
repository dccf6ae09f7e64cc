// Applies restatements to a schema.
#pragma once

#include <span>

#include "base/result.hpp"
#include "sql/parse/restatement.hpp"
#include "sql/parse/schema.hpp"
#include "sql/schema_text/stated_identities.hpp"

namespace ddb::sql {

/// The next version. No row or entry is looked at: the caller knows that the new definitions hold for them.
/// New records take ids from `next_id` on.
/// Errors: failed if a name is taken, or a table would have other columns or keys; SQLite's word on a text.
Result<Schema> restated_schema(const Schema& schema, std::span<const Restatement> restatements, uint64_t next_id,
                               const StatedIdentities& stated = {});

}  // namespace ddb::sql
