// Moves an index up and down the ladder delete_only, write_only, public, by one version of the schema for each rung.
#pragma once

#include <cstdint>

#include "base/result.hpp"
#include "sql/catalog/index_ref.hpp"
#include "sql/catalog/schema_publisher.hpp"

namespace ddb::sql {

/// One rung, from where it stands. Others may have moved it meanwhile: two rungs in one version would have a neighbour read an index that
/// nobody adds to any more. Returns the version since which it is `to`; zero: it was not at `from`.
Result<uint64_t> step_index(SchemaPublisher& publisher, IndexRef ref, IndexState from, IndexState to);
/// Makes the index public, if its state has been the same since version `filled`: while it is on its way out, rows get no entries.
Result<void> open_index(SchemaPublisher& publisher, IndexRef ref, uint64_t filled);
/// Down the ladder, so that writers a version behind leave no entry that nobody removes.
Result<void> retire_index(SchemaPublisher& publisher, GatewaySchema& gateway, IndexRef ref);

/// The error of a build whose index has gone down the ladder.
std::unexpected<Error> index_dropped_meanwhile();

}  // namespace ddb::sql
