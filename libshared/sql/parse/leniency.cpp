#include "sql/parse/leniency.hpp"

#include <array>
#include <atomic>
#include <utility>

namespace ddb::sql {

namespace {

constexpr std::array<LeniencyRow, leniency_count> leniency_rows{{
    {Leniency::ungrouped_column, "ungrouped_column",
     "A column that is neither grouped nor aggregated comes from some row of its group."},
    {Leniency::sorted_subquery, "sorted_subquery",
     "A sorted subquery without LIMIT that is used as a value gives its first row."},
    {Leniency::negative_limit, "negative_limit", "A negative constant or parameter in LIMIT is ignored."},
    {Leniency::negative_offset, "negative_offset", "A negative constant or parameter in OFFSET is ignored."},
    {Leniency::sqlite_meaning, "sqlite_meaning",
     "A statement with a naming error that SQLite tolerates runs entirely as in SQLite, where LIKE ignores case."},
    {Leniency::conflict_index, "conflict_index", "ON CONFLICT ON CONSTRAINT may name an index."},
    {Leniency::conflict_target, "conflict_target",
     "A conflict target matches an index on another expression of the same columns."},
    {Leniency::unpopulated_view, "unpopulated_view", "A materialized view WITH NO DATA is read as empty."},
    {Leniency::copy_columns, "copy_columns", "COPY may repeat a column, and COPY TO may name a generated one."},
    {Leniency::text_beside_number, "text_beside_number",
     "A text can be compared with a number, or stand beside one in CASE, VALUES or UNION."},
    {Leniency::text_in_arithmetic, "text_in_arithmetic", "A text can be an operand of arithmetic."},
    {Leniency::condition_type, "condition_type", "A number, a text or a date can be a condition."},
    {Leniency::assigned_type, "assigned_type",
     "A text is stored in a column of another type without a cast, as are a boolean as a number and an integer as a boolean."},
    {Leniency::json_for_jsonb, "json_for_jsonb", "Functions and operators take json for jsonb, and jsonb for json."},
    {Leniency::json_key_as_path, "json_key_as_path", "A JSON key that begins with $ is read as a path if the object lacks it."},
    {Leniency::parameter_type, "parameter_type",
     "A parameter without a type is an amount if it is subtracted from a time, and a position in substring()."},
    {Leniency::misplaced_collation, "misplaced_collation",
     "A type without collations takes COLLATE, and the first of two explicit collations counts."},
    {Leniency::ragged_array, "ragged_array", "The literal of a ragged array is accepted."},
    {Leniency::null_in_domain, "null_in_domain", "A %TYPE or %ROWTYPE variable of a NOT NULL domain takes NULL."},
    {Leniency::setting_value, "setting_value", "An ignored setting takes an invalid value."},
    {Leniency::inexact_name, "inexact_name",
     "A name finds an object whose name differs in case, or one in public although search_path lacks public."},
    {Leniency::column_case, "column_case", "A name finds a column whose name differs in case."},
    {Leniency::keyword_column, "keyword_column", "The keywords user, current_date and their like find a column of that name."},
    {Leniency::function_schema, "function_schema",
     "The body of a function finds objects in the schema of that function, whatever search_path says."},
    {Leniency::empty_search_path, "empty_search_path", "With an empty search_path, objects are created in public."},
    {Leniency::long_name, "long_name", "Names and values of the type name keep more than 63 bytes."},
    {Leniency::taken_name, "taken_name", "A new relation can take the name of the sequence of a serial key."},
    {Leniency::unknown_database, "unknown_database",
     "A connection to an unknown database makes an alias, and GRANT ON DATABASE takes any name."},
    {Leniency::schema_privilege, "schema_privilege",
     "A role needs no USAGE on a schema unless it was revoked, and CREATE on the database is enough for public."},
    {Leniency::view_privilege, "view_privilege", "Privileges on a table are enough to change it through a view or a partition."},
    {Leniency::session_authorization, "session_authorization",
     "A role that is no superuser can SET SESSION AUTHORIZATION to a role that it is a member of."},
    {Leniency::unknown_owner, "unknown_owner", "OWNER TO an unknown role or to pg_database_owner is ignored."},
    {Leniency::discarded_comment, "discarded_comment",
     "A COMMENT on a missing object, or by a role that does not own the object, is discarded."},
    {Leniency::dropped_role, "dropped_role", "DROP ROLE passes over what the role owns or was granted in other databases."},
    {Leniency::integer_key, "integer_key",
     "A column that is declared integer PRIMARY KEY, or copied from a serial key by LIKE, becomes a serial key."},
    {Leniency::null_key, "null_key", "An explicit NULL for a serial key draws a number."},
    {Leniency::explicit_key, "explicit_key", "An explicit value for a serial key advances its sequence."},
    {Leniency::taken_key, "taken_key", "A serial key passes over a number that a row has already."},
    {Leniency::outgrown_key, "outgrown_key", "The sequence of a serial key goes on beyond the range of its type."},
    {Leniency::kept_numbering, "kept_numbering", "A serial key goes on numbering rows after DROP DEFAULT or DROP IDENTITY."},
    {Leniency::unknown_type, "unknown_type", "A column of an unknown type is text."},
    {Leniency::unlimited_char, "unlimited_char", "A column of the type char without a length takes any number of characters."},
    {Leniency::column_clauses, "column_clauses", "Of conflicting clauses for a column, only one takes effect."},
    {Leniency::default_type, "default_type", "A DEFAULT need not fit the type of its column."},
    {Leniency::mutable_expression, "mutable_expression",
     "An index or a generated column may depend on the time zone, and is computed in UTC."},
    {Leniency::sequence_limits, "sequence_limits",
     "A sequence may have any type and exceed it, and START WITH lowers its MINVALUE."},
    {Leniency::missing_table, "missing_table", "A view or a foreign key may name a table that does not exist yet."},
    {Leniency::replaced_result, "replaced_result",
     "CREATE OR REPLACE may change the columns of a view, or the kind, result type, parameter names and defaults of a routine."},
    {Leniency::retyped_column, "retyped_column",
     "A column that a view, a trigger or a generated column uses may get another type."},
    {Leniency::dropped_dependency, "dropped_dependency",
     "DROP without CASCADE passes over functions, rules, defaults, foreign keys and temporary views that need the object."},
    {Leniency::dropped_kind, "dropped_kind", "DROP INDEX drops the index of a constraint, and DROP FUNCTION drops a procedure."},
    {Leniency::template_locale, "template_locale", "CREATE DATABASE only warns if it names a locale and its template has none."},
    {Leniency::recomputed_column, "recomputed_column", "A generated column is computed anew when its function gets a new body."},
    {Leniency::nested_domain, "nested_domain", "A new constraint of a domain is checked within arrays and records."},
    {Leniency::kept_setting, "kept_setting",
     "A SET at the start of a query string stays in effect if a later statement of that string fails."},
    {Leniency::chain_outside_block, "chain_outside_block", "AND CHAIN outside a transaction block gives only a warning."},
    {Leniency::read_only_locks, "read_only_locks", "A READ ONLY transaction reads a view with FOR UPDATE, without locks."},
    {Leniency::copy_freeze, "copy_freeze", "COPY FREEZE commits in batches."},
    {Leniency::row_version, "row_version", "The xmin of a row is a hash of its values."},
    {Leniency::locale_setting, "locale_setting",
     "Values of lc_monetary, lc_numeric and lc_time other than C and en_US are ignored."},
    {Leniency::negative_zero, "negative_zero", "A floating-point column stores -0 as 0."},
    {Leniency::awaited_lock, "awaited_lock", "A view or CREATE TABLE AS with SKIP LOCKED or NOWAIT waits for locks."},
    {Leniency::repeated_condition, "repeated_condition",
     "A join with SKIP LOCKED or NOWAIT evaluates a volatile condition more than once."},
    {Leniency::generated_key, "generated_key", "A generated column in a PRIMARY KEY makes that key a UNIQUE constraint."},
    {Leniency::attribute_collation, "attribute_collation", "The collation of an attribute of a composite type is ignored."},
}};

consteval bool follows_enumerators() {
  for (size_t i = 0; i < leniency_count; ++i)
    if (static_cast<size_t>(leniency_rows[i].leniency) != i) return false;
  return true;
}
static_assert(follows_enumerators());

std::array<std::atomic<uint64_t>, leniency_count> leniency_counters;

}  // namespace

std::span<const LeniencyRow> leniency_table() { return leniency_rows; }

uint64_t uses_of(Leniency leniency) { return leniency_counters[static_cast<size_t>(leniency)].load(std::memory_order_relaxed); }

void count_use(Leniency leniency) { leniency_counters[static_cast<size_t>(leniency)].fetch_add(1, std::memory_order_relaxed); }

void Strictness::note(Leniency leniency) const {
  if (!is_of_client_ || is_on_) return;
  if (uses_ != nullptr) uses_->add(leniency);
  else count_use(leniency);
}

Strictness Strictness::collecting(LeniencyUses& uses) const {
  Strictness out = *this;
  if (is_of_client_) out.uses_ = &uses;
  return out;
}

void Strictness::watch_parameter(Leniency leniency, size_t number) const {
  if (uses_ != nullptr) uses_->of_parameters.push_back({leniency, number});
}

void Strictness::add_notice(std::string text) const {
  if (uses_ != nullptr) uses_->notice = std::move(text);
}

}  // namespace ddb::sql
