#include "sql/row/sqlite_versions.hpp"

#include <fmt/format.h>
#include <sqlite3.h>

#include <algorithm>
#include <optional>
#include <utility>

#include "sql/parse/foreign_messages.hpp"
#include "sql/parse/statement.hpp"
#include "sql/rewrite/rewriter.hpp"
#include "sql/row/query.hpp"
#include "sql/schema_text/default_text.hpp"
#include "sql/schema_text/definition_text.hpp"
#include "sql/schema_text/sqlite_features.hpp"

namespace ddb::sql {

struct UsedFeatures {
  std::vector<SqliteFeature> all;
};

namespace {

using ClauseKind = TableText::Clause::Kind;
using FeatureKind = SqliteFeature::Kind;

/// Earlier parsers have a stack of 100 entries.
constexpr SqliteVersion growing_parser_since = 3'046'000;

enum class TextUsage : uint8_t { declared, run };

SqliteVersion running_sqlite() { return static_cast<SqliteVersion>(sqlite3_libversion_number()); }
std::string minor_version_text(SqliteVersion version) { return fmt::format("{}.{}", version / 1'000'000, version / 1000 % 1000); }

/// The DEFAULTs and generated columns of a table, and then its CHECKs.
std::vector<TableText::Clause> expressions_of_table(const TableText& text) {
  std::vector<TableText::Clause> all = text.clauses();
  std::erase_if(all, [](const TableText::Clause& one) { return one.kind == ClauseKind::collation; });
  std::ranges::stable_partition(all, [](const TableText::Clause& one) { return one.kind != ClauseKind::check; });
  return all;
}

/// Of a CREATE statement or an expression. SQLite 3.46 to 3.51 cannot tell, and answers yes for any deep text.
bool overflows_old_parser(std::string_view sql) {
  constexpr size_t safe_entries = 84;     // of 100
  constexpr int limit_parser_depth = 12;  // the headers may be older than the library
  const ParsedStatement s = parse_statement(sql);
  if (parser_entries(s) <= safe_entries) return false;
  PrivateDb db;
  if (running_sqlite() >= growing_parser_since && sqlite3_limit(db.get(), limit_parser_depth, 100) < 0) return true;
  std::string probe = s.is(0, "CREATE") ? std::string{sql} : fmt::format("CREATE TABLE t(a, b CHECK ({}\n))", sql);
  if (s.head.tag == "CREATE TRIGGER")  // the parser stops at a table that is missing
    probe = fmt::format("CREATE TABLE t(a); CREATE TRIGGER g DELETE ON t {}", s.cut({s.head.on_table.last, s.tokens.size()}));
  const auto parsed = db.run(probe);
  return !parsed && parsed.error().cause == Cause::nested_too_deeply;
}

using KeptFeatures = Decoded<UsedFeatures>;

const std::vector<SqliteFeature>& features_in(std::string_view sql, const KeptFeatures& kept) {
  return kept.of(sql, [&] { return UsedFeatures{sqlite_features(sql)}; }).all;
}

/// The newest feature of the text that this process lacks. `kept`: of the index or view that has this text.
std::optional<SqliteFeature> lacking_feature(std::string_view sql, SqliteVersion recorded, TextUsage usage,
                                             const KeptFeatures& kept = {}) {
  const SqliteVersion running = running_sqlite();
  if (recorded > std::max(running, newest_listed_sqlite)) return SqliteFeature{recorded, FeatureKind::syntax, "its definition"};
  if (running >= newest_listed_sqlite) return std::nullopt;
  std::optional<SqliteFeature> newest;
  if (running < growing_parser_since && recorded >= growing_parser_since && overflows_old_parser(sql))
    newest = SqliteFeature{growing_parser_since, FeatureKind::syntax, "its deep nesting"};
  for (const SqliteFeature& one : features_in(sql, kept)) {
    const bool counts = one.kind == FeatureKind::syntax || (one.kind == FeatureKind::function && one.since <= recorded) ||
                        (one.kind == FeatureKind::argument && usage == TextUsage::run);
    if (counts && one.since > (newest ? newest->since : running)) newest = one;
  }
  return newest;
}

std::unexpected<Error> version_error(std::string message) {
  return std::unexpected(Error{SqlState::feature_not_supported, std::move(message)}.with(Cause::needs_other_sqlite));
}

std::string lack_message(std::string_view object, const SqliteFeature& feature) {
  return fmt::format("{} needs SQLite {} for {}, and this process has {}: run it with a newer SQLite, or drop the definition",
                     object, minor_version_text(feature.since), feature.name, sqlite3_libversion());
}

Result<void> check_features(std::string_view object, std::string_view sql, SqliteVersion recorded, TextUsage usage,
                            const KeptFeatures& kept = {}) {
  const auto lacking = lacking_feature(sql, recorded, usage, kept);
  return lacking ? version_error(lack_message(object, *lacking)) : Result<void>{};
}

/// Fails when it is evaluated.
std::string failing_value(const std::string& message) {
  return "(raise_error(" + quote_text(std::string{placeholder_mark} + message) + ", '0A000'))";
}
std::string marked_null() { return fmt::format("(NULL /* {}*/)", placeholder_mark); }

std::string failing_view(const View& view, const std::string& message) {
  return "CREATE VIEW " + quote_name(view.name) + " AS " + failing_query(message);
}

std::string local_view(const View& view, TextUsage usage) {
  const auto lacking = lacking_feature(view.sql, view.oldest_sqlite, usage, view.features);
  return lacking ? failing_view(view, lack_message("view " + view.name, *lacking)) : view.sql;
}

/// An UPDATE compiles the INSERT triggers of its stage, so these may fail only when they fire. In the shadow, a trigger that does
/// not compile stops the renames that would miss it (SV3).
std::string local_trigger(const Trigger& trigger, TextUsage usage) {
  const auto lacking = lacking_feature(trigger.sql, trigger.oldest_sqlite, usage);
  if (!lacking) return trigger.sql;
  const ParsedStatement s = parse_statement(trigger.sql);
  const std::string message = lack_message("trigger " + trigger.name, *lacking);
  return fmt::format("{} BEGIN {}; END", s.cut({0, s.head.on_table.last}),
                     usage == TextUsage::run ? "SELECT " + failing_value(message) : failing_query(message));
}

std::string local_table(const Table& table, std::string_view create, TextUsage usage) {
  TableText text{create};
  for (const TableText::Clause& clause : expressions_of_table(text)) {
    const auto lacking = lacking_feature(clause.value, table.oldest_sqlite, usage);
    if (!lacking) continue;
    const bool is_default = clause.kind == ClauseKind::default_value;
    text.set_value(clause,
                   is_default ? failing_value(lack_message("a DEFAULT of table " + table.name, *lacking)) : marked_null());
  }
  return text.print();
}

Result<void> check_table_features(const Table& table, std::string_view create, TextUsage usage) {
  const std::string object = "table " + table.name;
  if (table.text) return check_features(object, table.sql, table.oldest_sqlite, usage);
  for (const TableText text{create}; const TableText::Clause& clause : expressions_of_table(text)) {
    if (usage == TextUsage::run && clause.kind == ClauseKind::default_value) continue;  // it fails only where it is used
    if (auto can = check_features(object, clause.value, table.oldest_sqlite, usage); !can) return can;
  }
  return {};
}

Result<void> check_index_features(const Index& index, TextUsage usage) {
  if (!index.has_expressions()) return {};
  return check_features("index " + index.name, index.sql, index.oldest_sqlite, usage, index.features);
}

}  // namespace

SqliteVersion oldest_sqlite_for(std::string_view create) {
  const bool is_index = parse_statement(create).head.tag == "CREATE INDEX";
  const SqliteVersion running = running_sqlite();
  SqliteVersion oldest = running >= growing_parser_since && overflows_old_parser(create) ? growing_parser_since : 0;
  for (const SqliteFeature& one : sqlite_features(create)) {
    const bool counts =
        one.kind == FeatureKind::argument || (one.since <= running && (is_index || one.kind != FeatureKind::changed_result));
    if (counts) oldest = std::max(oldest, one.since);
  }
  return oldest;
}

Result<void> can_evaluate(const View& view) {
  return check_features("view " + view.name, view.sql, view.oldest_sqlite, TextUsage::run, view.features);
}

Result<void> can_evaluate(const Table& table) { return check_table_features(table, table.sql, TextUsage::run); }
Result<void> can_stage(const Table& table, std::string_view create) {
  return check_table_features(table, create, TextUsage::run);
}

Result<void> can_evaluate(const Index& index) {
  if (auto can = check_index_features(index, TextUsage::run); !can || !index.has_expressions()) return can;
  for (const SqliteFeature& one : features_in(index.sql, index.features)) {  // SV4
    const bool is_built_after = index.oldest_sqlite >= one.since;
    if (one.kind != FeatureKind::changed_result || is_built_after == (running_sqlite() >= one.since)) continue;
    if (is_built_after) return version_error(lack_message("index " + index.name, one));
    return version_error(
        fmt::format("index {} needs SQLite older than {}, which changed the results of {}, and this process has {}: "
                    "drop the index and create it again",
                    index.name, minor_version_text(one.since), one.name, sqlite3_libversion()));
  }
  return {};
}

Result<void> can_evaluate(const Table& table, std::string_view expression) {
  return check_features("an expression over table " + table.name, expression, 0, TextUsage::run);
}

Result<void> can_declare(const Table& table) {
  for (const Index& index : table.indexes)
    if (auto can = check_index_features(index, TextUsage::declared); !can) return can;
  return check_table_features(table, table.sql, TextUsage::declared);
}

Result<void> can_declare(const View& view) {
  return check_features("view " + view.name, view.sql, view.oldest_sqlite, TextUsage::declared, view.features);
}

Result<void> can_declare(const Trigger& trigger) {
  return check_features("trigger " + trigger.name, trigger.sql, trigger.oldest_sqlite, TextUsage::declared);
}

std::string runnable_sql(const View& view) { return with_postgres_calls_qualified(local_view(view, TextUsage::run)); }
std::string runnable_sql(const Trigger& trigger) { return with_postgres_calls_qualified(local_trigger(trigger, TextUsage::run)); }

std::string runnable_sql(const Table& table, std::string_view create) {
  return with_postgres_calls_qualified(local_table(table, create, TextUsage::run));
}

std::string runnable_default(const Table& table, const Column& column) {
  const auto can = check_features("a DEFAULT of table " + table.name, column.default_sql, table.oldest_sqlite, TextUsage::run);
  return can ? with_postgres_calls_qualified(default_expression(column.default_sql)) : failing_value(can.error().message);
}

std::string placeholder_for(const View& view, const Error& refusal) {
  return failing_view(view, fmt::format("view {} needs SQLite newer than {} ({}): run this process with one, or drop the view",
                                        view.name, sqlite3_libversion(), refusal.message));
}

std::string declarable_sql(const Table& table) {
  if (table.oldest_sqlite <= running_sqlite()) return table.sql;
  if (!table.text) return local_table(table, table.sql, TextUsage::declared);
  return fmt::format("CREATE VIRTUAL TABLE {} /* {}*/ USING fts5({}, content = '', columnsize = 0)", quote_name(table.name),
                     placeholder_mark, declared_columns(table));
}

std::string declarable_sql(const Table& table, const Index& index) {
  if (index.oldest_sqlite <= running_sqlite() || check_index_features(index, TextUsage::declared)) return index.sql;
  return fmt::format("CREATE {}INDEX {} ON {}{}", index.unique ? "UNIQUE " : "", quote_name(index.name), quote_name(table.name),
                     marked_null());
}

std::string declarable_sql(const View& view) { return local_view(view, TextUsage::declared); }
std::string declarable_sql(const Trigger& trigger) { return local_trigger(trigger, TextUsage::declared); }

std::vector<SchemaRow> declarable_rows(const Schema& schema) {
  std::map<std::pair<std::string_view, std::string_view>, std::string> placeholders;  // by type and name
  const auto note = [&](std::string_view type, const auto& object, std::string sql) {
    if (sql != object.sql) placeholders[{type, object.name}] = std::move(sql);
  };
  for (const auto& [id, table] : schema.tables) {
    note("table", table, declarable_sql(table));
    for (const Index& index : table.indexes) note("index", index, declarable_sql(table, index));
  }
  for (const auto& [id, view] : schema.objects()) note("view", view, declarable_sql(view));
  for (const auto& [id, trigger] : schema.triggers) note("trigger", trigger, declarable_sql(trigger));
  std::vector<SchemaRow> rows = schema_rows(schema);
  for (SchemaRow& row : rows)
    if (const auto found = placeholders.find({row.type, row.name}); found != placeholders.end()) row.sql = found->second;
  return rows;
}

std::string failing_query(const std::string& message) {
  return "SELECT * FROM " + quote_name(std::string{placeholder_mark} + message);
}

}  // namespace ddb::sql
