// Definitions in a cluster whose processes have different versions of SQLite.
//
// SV1  A definition records the oldest SQLite that evaluates it rightly. The text alone does not tell: median() may be the
//      application's function, and a later release knows features that this one does not.
// SV2  An older process never evaluates it. It gives SQLite a *placeholder* instead, which fails the statements that reach it.
//      Otherwise one view would fail all statements, and a DEFAULT would store NULL.
// SV3  A placeholder is never stored: a schema change that would have to edit the definition behind it is refused.
// SV4  An index on a result that SQLite has changed is read and written only by versions that agree with the one that built it.
//
// All errors have Cause::needs_other_sqlite, and name the object, both versions and the remedy. Any thread.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/cause.hpp"
#include "base/result.hpp"
#include "sql/parse/schema.hpp"
#include "sql/schema_text/schema_rows.hpp"

namespace ddb::sql {

/// What to record for a CREATE statement that this process has accepted.
SqliteVersion oldest_sqlite_for(std::string_view create);

/// Whether this process computes the table's CHECKs, generated columns and tokens, the index's entries, or the view's rows.
Result<void> can_evaluate(const View& view);
Result<void> can_evaluate(const Table& table);
Result<void> can_evaluate(const Index& index);
/// The same by the CREATE TABLE of its stage, from which a session may have left expressions out.
Result<void> can_stage(const Table& table, std::string_view create);
/// The same for an expression over the table that has no record, such as that of a migration.
Result<void> can_evaluate(const Table& table, std::string_view expression);
/// Whether SQLite accepts the text as it is; of a table, also those of its indexes.
Result<void> can_declare(const Table& table);
Result<void> can_declare(const View& view);
Result<void> can_declare(const Trigger& trigger);

/// Texts for connections that run them.
std::string runnable_sql(const View& view);
std::string runnable_sql(const Trigger& trigger);
/// `create`: the table's text, or one of its stage's.
std::string runnable_sql(const Table& table, std::string_view create);
/// In parentheses. The column has a DEFAULT.
std::string runnable_default(const Table& table, const Column& column);
/// For a view that SQLite has refused with this error, because of a feature that is not listed.
std::string placeholder_for(const View& view, const Error& refusal);

/// Texts for connections whose tables stay empty: only what SQLite would refuse is a placeholder.
std::string declarable_sql(const Table& table);
std::string declarable_sql(const Table& table, const Index& index);
std::string declarable_sql(const View& view);
std::string declarable_sql(const Trigger& trigger);
/// schema_rows() with these texts.
std::vector<SchemaRow> declarable_rows(const Schema& schema);

/// A placeholder that fails with this message when it is compiled.
std::string failing_query(const std::string& message);

}  // namespace ddb::sql
