// What a program has to know to go by a schema (SC11).
//
// Release 0.1.0 looks at no levels: the oracle turns its gateways away (oracle/gateways.hpp). The level of a schema rises before its
// objects change, and then it is looked who is there: else somebody could come in between.
#pragma once

#include <cstdint>
#include <string_view>

#include "base/result.hpp"
#include "proto/schema_head.hpp"
#include "sql/parse/schema.hpp"

namespace ddb::sql {

/// Whoever has descriptors say what earlier programs would pass over, and must not, takes the next number and has level_of() ask for it.
/// Numbers are stored: never reuse.
using proto::SchemaLevel;

/// All that this program knows.
constexpr uint32_t known_level = 15;
/// No schema takes it, but a transaction with rows that changes rights: whoever knows less and settles its outcome (SC4) would lose these.
constexpr uint32_t level_of_drafted_rights = 5;
/// The same for DraftRecord::defaults. Beside an earlier program, the gateway of the transaction stores them again.
constexpr uint32_t level_of_drafted_settings = 14;

/// What this schema takes.
///   1  a migration is open: its two sides, and what one asks of those who write the other
///   2  there are roles: whoever does not know them would let everybody do everything
///   3  a UNIQUE waits for the commit: whoever does not know it would keep two rows of one key
///   4  a column or a key sorts by COLLATE decimal: whoever does not know it would look in the wrong places
///   6  there is a token index: whoever does not know it would write one entry for a row, and none for its tokens. Or a definition
///      computes a tsvector: whoever lacks the functions could change no schema
///   7  a table has row-level security: whoever does not know it would show all rows. Or an index or a generated column computes a hash, as in 6
///   8  an exclusion constraint, MATCH FULL or an identity that is ALWAYS: whoever does not know it would not enforce it. A sequence that
///      counts down, or names that differ only in case (twin_names.hpp): an earlier program would misread them. An index on a range, as in 6
///   9  a definition computes as PostgreSQL does (`is_translated()`): as in 6, and an earlier program would keep the expression when the
///      type of its column changes
///  10  a definition needs a newer SQLite than 3.40 (SV1): an earlier program would evaluate it with any, and lose the record.
///      Or a gin index has the tokens of jsonb or of arrays: an earlier program would write other entries
///  11  a table is in a group, or is joining or leaving one: an earlier program would find it empty
///  12  a table or an index calls a function of a user (write/routines.hpp), or a foreign key is partial: as in 6
///  13  a column has a collation of an application, or a key the order of a type: an earlier program would compare its bytes.
///      Or Access::needs_scopes(): an earlier program would ignore a REVOKE or security_invoker, and lose it
///  14  roles and rights have a key each (stored_access.hpp). That depends on the stored form, so SchemaStore adds it.
///      Or a table has its primary key beside its rowid (schema/rowid_layout.hpp): an earlier ALTER TABLE would lose its rows.
///      Or a view has ViewOptions, which an earlier program would ignore
///      Or the database has a size limit, or Access::restricts_owners(): an earlier program would ignore it, and lose it
///      Or a schema leaves names in public, or a name implies another kind (old_definitions.hpp): an earlier program would infer wrongly
///      Or a definition uses a function, a built-in routine or an order of arrays that 0.4.0 lacks: as in 6
///      Or partitions are nested, by hash or by an expression, or have their own triggers, policies or DEFAULTs; triggers or keys are
///      switched, or one is for the statements on a view; or ON DELETE sets some columns: an earlier program would store other rows
///      Or there is a locale, a user's collation, or a key in a language's order: an earlier program would compare bytes
///  15  a definition sums values of type real, or sorts the rows of an aggregate of floats: as in 6
///      Or an index has cells or pg_trgm's trigrams, as in 10; or it is that of a partition key, which an earlier ALTER TABLE would lose.
///      Beside an earlier gateway, new indexes keep below this level (schema/index_kinds.hpp)
SchemaLevel level_of(const Schema& schema);

/// refused: this program does not know all of it.
Result<void> can_use(const SchemaLevel& level);

}  // namespace ddb::sql
