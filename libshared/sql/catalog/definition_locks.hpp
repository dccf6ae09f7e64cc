// Definitions wait for each other by row locks on keys that are never written. As with all row locks, safety does not depend on them: two
// changes of the schema are still ordered by its compare-and-set, and a lost lock costs an error at worst.
//
// SC13. A statement that changes or drops a table or view locks its definition until the transaction ends. If the definition has changed by then,
//       the transaction continues with the newest schema, at a fresh timestamp. Otherwise, of two transactions that each add a column to
//       one table, the later one would fail at its commit.
// SC14. Gateways queue for the compare-and-set: to reserve ids always, to publish a change after losing once. Otherwise a few sessions that
//       create tables and roll back would make every slower change lose, however often it tries.
#pragma once

#include <cstdint>
#include <memory>

#include "env/kv.hpp"
#include "sql/parse/head.hpp"
#include "sql/parse/schema.hpp"

namespace ddb::sql {

/// Of a table or view, by its id. It sorts before the table's rows, and is none of them.
Bytes definition_key(uint64_t object);
bool is_definition_key(BytesView key);
inline env::Lock definition_lock(env::LockMode mode) { return {mode, mode}; }
/// A transaction locks definitions exclusively. Statements outside of one only have to wait for transactions, so a table can be dropped or
/// altered while an index of it is being built; but two that alter it take turns.
env::LockMode mode_outside_transaction(const ParsedStatement& s);

/// The id of the table or view that a CREATE, ALTER, DROP or REINDEX changes; zero: none that is in the schema.
uint64_t object_changed_by(const ParsedStatement& s, const Schema& schema);
/// The object has another definition in `now` than in `before`, or is gone.
bool is_redefined(uint64_t object, const Schema& before, const Schema& now);

/// SC14: waits for the turn, which lasts as long as the result. After five seconds, or if the range does not answer, it returns without.
std::unique_ptr<env::KvTxn> queue_for_schema(env::Kv& kv);

}  // namespace ddb::sql
