#include "sql/session/row_checker.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <sqlite3.h>

#include <charconv>

#include "sql/change/add_primary_key.hpp"
#include "sql/parse/sql_error.hpp"
#include "sql/schema/foreign_key.hpp"
#include "sql/schema_text/partition_text.hpp"
#include "sql/schema_text/table_descriptor.hpp"
#include "sql/session/integrity.hpp"

namespace ddb::sql {

namespace {

/// Those of PRAGMA foreign_key_check; `only`: nullptr for all tables. One query cannot have the SELECTs of hundreds of keys.
Result<std::vector<std::string>> check_queries(const Schema& schema, const Table* only) {
  constexpr size_t keys_max = 150;
  std::vector<const Table*> tables{only};
  if (only == nullptr && foreign_keys(schema).size() > keys_max) {
    tables.clear();
    for (const auto& [id, table] : schema.tables) tables.push_back(&table);
  }
  std::vector<std::string> queries;
  size_t keys = 0;  // of the last one
  for (const Table* table : tables) {
    const size_t more = table != nullptr ? foreign_keys(schema, *table).size() : 0;
    if (more == 0 && !queries.empty()) continue;
    const auto query = foreign_key_check_query(schema, table);
    if (!query) return std::unexpected(query.error());
    if (queries.empty() || keys + more > keys_max) queries.push_back(*query), keys = 0;
    else queries.back() += " UNION ALL " + *query;
    keys += more;
  }
  return queries;
}

SqlError duplicate_error(const AlterTable& unique) {
  ErrorFacts key{.table = unique.table};
  const ParsedStatement names = parse_statement(unique.text);
  for (const TokenSpan term : split_row(names, names.all())) key.columns.push_back(names.name(term.first));
  return to_sql_error(duplicate_key_error(std::move(key), "two rows have the same values"));
}

/// The terms of the parent's key that a foreign key refers to, with their collations. That key may wait for the commit.
std::vector<std::string> parent_terms(const TableDescriptor::ForeignKey& key, const Table& parent,
                                      const PostponedList& postponed) {
  std::vector<std::string> terms;
  for (const std::string& name : key.parent_columns) terms.push_back(quote_name(name));
  const auto take = [&](const std::string& column, std::string term) {
    if (key.parent_columns.empty()) terms.push_back(term);
    for (size_t i = 0; i < key.parent_columns.size(); ++i)
      if (same_name(key.parent_columns[i], column)) terms[i] = term;
  };
  for (const Index& index : parent.indexes)
    for (const KeyColumn& part : index.columns)
      if (const Column* const column = parent.column(part.column);
          column != nullptr && index.unique && !key.parent_columns.empty() && part.equality() == Collation::of_type)
        take(column->name, quote_name(column->name) + collate_clause(part));
  for (const KeyColumn& part : parent.primary_key)
    take(parent.column(part.column)->name, quote_name(parent.column(part.column)->name) + collate_clause(part));
  for (const PostponedWork& work : postponed.all()) {
    if (!same_name(work.table, parent.name) || !parse_add_primary_key(work.ddl)) continue;
    const std::string list = key_terms(parse_statement(work.ddl));
    const ParsedStatement s = parse_statement(list);
    for (const TokenSpan term : split_row(s, s.all())) take(s.name(term.first), std::string{s.cut(term)});
  }
  return terms;
}

/// Finds a row without a parent, for a foreign key that waits for the commit: PRAGMA foreign_key_check does not know it yet.
/// Empty: it is another constraint, or the key does not fit its parent, which its definition will report.
std::string orphans_query(const AlterTable& added, const Schema& schema, const PostponedList& postponed) {
  const Table* const child = added.change == AlterTable::Change::add_foreign_key ? schema.find_table(added.table) : nullptr;
  // The key of a partition holds for only some rows, under a condition that its text lacks.
  if (child == nullptr || added.name.ends_with(partial_key_suffix)) return {};
  const TableDescriptor::ForeignKey key = decode_foreign_key(added.text);
  const bool waits = postponed.concerns(child->name) || postponed.concerns(key.parent);
  const Table* const parent = key.valid && waits ? schema.find_table(key.parent) : nullptr;
  if (parent == nullptr) return {};
  const std::vector<std::string> terms = parent_terms(key, *parent, postponed);
  if (terms.size() != key.columns.size()) return {};
  std::string values, equal, filled;
  for (size_t i = 0; i < terms.size(); ++i) {
    values += fmt::format(", {} AS k{}", terms[i], i);
    equal += fmt::format(" AND p.k{} = c.{}", i, quote_name(key.columns[i]));
    filled += fmt::format(" AND c.{} IS NOT NULL", quote_name(key.columns[i]));
  }
  return fmt::format(
      "WITH p AS MATERIALIZED (SELECT 1 AS found{} FROM main.{}) SELECT 1 FROM main.{} AS c LEFT JOIN p ON 1{} "
      "WHERE p.found IS NULL{} LIMIT 1",
      values, quote_name(parent->name), quote_name(child->name), equal, filled);
}

/// The same for any other foreign key. Its table's other keys are no concern of it, and those that are NOT VALID may have violations.
std::string orphans_of_one_key(const AlterTable& added, const Schema& schema) {
  const Table* const child = added.change == AlterTable::Change::add_foreign_key ? schema.find_table(added.table) : nullptr;
  if (child == nullptr || !decode_foreign_key(added.text).valid) return {};
  const auto& keys = descriptor_of(*child).foreign_keys;
  const auto is_added = [&](const auto& key) { return !added.name.empty() && same_name(key.name, added.name); };
  const bool is_named = std::ranges::any_of(keys, is_added);
  std::vector<size_t> others;  // the key that was declared last has number 0
  for (size_t i = 0; i < keys.size(); ++i)
    if (!is_added(keys[i]) && (is_named || !keys[i].valid)) others.push_back(keys.size() - 1 - i);
  const auto all = others.empty() ? "" : foreign_key_check_query(schema, child).value_or("");
  return all.empty() ? "" : fmt::format("SELECT 1 FROM ({}) WHERE fkid NOT IN ({}) LIMIT 1", all, fmt::join(others, ", "));
}

}  // namespace

SqlError violation_of(const AlterTable& constraint) {
  const std::string hint = "the table has such rows: change them first";
  const auto named = [&](SqlState state, Cause cause, const char* words) {
    return to_sql_error(
        Error{state, words + constraint.name, hint}.with(cause, {.name = constraint.name, .table = constraint.table}));
  };
  switch (constraint.change) {
    case AlterTable::Change::add_unique: return duplicate_error(constraint);
    case AlterTable::Change::add_exclusion:
      return named(SqlState::exclusion_violation, Cause::excluded_key, "EXCLUDE constraint failed: ");
    case AlterTable::Change::add_check: return named(SqlState::check_violation, Cause::failed_check, "CHECK constraint failed: ");
    case AlterTable::Change::set_not_null: return to_sql_error(null_value_error(constraint.table, constraint.name, hint));
    default: return to_sql_error({SqlState::foreign_key_violation, "FOREIGN KEY constraint failed", hint});
  }
}

std::optional<AlterTable> constraint_added_by(std::string_view ddl) {
  if (const auto key = parse_add_primary_key(ddl)) {
    std::string columns = key_terms(parse_statement(ddl));
    return AlterTable{.table = key->table, .name = {}, .change = AlterTable::Change::add_unique, .text = std::move(columns)};
  }
  auto altered = parse_alter_table(ddl);
  return altered && !unfit_rows(*altered).empty() ? std::move(altered) : std::nullopt;
}

SqlResult<bool> RowChecker::finds_violation(const AlterTable& constraint, StatementOptions options) {
  std::string query = orphans_query(constraint, *txn_.present_schema(), block_.postponed());
  if (query.empty()) query = orphans_of_one_key(constraint, *txn_.present_schema());
  if (query.empty()) query = unfit_rows(constraint);
  const ParsedStatement s = parse_statement(query);
  if (s.tokens.empty()) return false;
  // A lock for each parent would take a request each. The commit validates these reads without them.
  if (constraint.change == AlterTable::Change::add_foreign_key) options.locks = env::LockMode::none;
  Delivery counter;
  Executed ran;
  privileges_.without_force([&] {
    ran = s.head.kind == StatementKind::pragma ? foreign_key_check(s, counter, options)
                                               : runner_.run({query, {}, &s, options}, counter);
  });
  return ran ? SqlResult<bool>{counter.rows() > 0} : std::unexpected(ran.error());
}

SqlResult<void> RowChecker::check(const AlterTable& constraint, StatementOptions options) {
  const auto found = finds_violation(constraint, options);
  return found && !*found ? SqlResult<void>{} : std::unexpected(found ? violation_of(constraint) : found.error());
}

StatementOptions RowChecker::hold_reads() {
  txn_.validate_all_reads();
  return {.locks = settings_.is_read_committed() ? env::LockMode::none : env::LockMode::update};
}

Executed RowChecker::foreign_key_check(const ParsedStatement& s, Delivery& delivery, StatementOptions options) {
  const auto schema = txn_.present_schema();
  const PragmaHead& pragma = s.head.pragma;
  const Table* const table = pragma.assigns ? schema->find_table(pragma.value) : nullptr;
  if (pragma.assigns && table == nullptr) return refuse(no_such_table(pragma.value));
  const auto queries = check_queries(*schema, table);
  if (!queries) return std::unexpected(to_sql_error(queries.error()));
  const bool opens = !block_.is_open() && queries->size() > 1;
  if (opens) {
    const auto at = time_.resolve(time_.setting());
    if (!at) return std::unexpected(at.error());
    block_.open(TransactionBlock::Origin::internal, *at);
  }
  Executed ran;
  for (size_t i = 0; ran && i < queries->size(); ++i) ran = runner_.run({.sql = (*queries)[i], .options = options}, delivery);
  if (opens) block_.close();
  return ran ? result_of(s) : ran;
}

/// Its argument is a table, or the most findings that are wanted.
SqlResult<Outcome> RowChecker::integrity_check(const ParsedStatement& s) {
  const PragmaHead& pragma = s.head.pragma;
  size_t findings_max = 0;
  const char* const end = pragma.value.data() + pragma.value.size();
  const bool names_table = pragma.assigns && std::from_chars(pragma.value.data(), end, findings_max).ptr != end;
  const auto at = block_.is_open() ? block_.as_of() : time_.resolve(time_.setting());
  if (!at) return std::unexpected(at.error());
  if (auto begun = control_.begin(*at); !begun) return std::unexpected(to_sql_error(begun.error()));
  auto rows = integrity_findings(names_table ? pragma.value : "", findings_max == 0 ? usual_findings_max : findings_max);
  if (!block_.is_open()) control_.rollback();
  if (!rows) return std::unexpected(rows.error());
  if (rows->empty()) rows->push_back({Value{"ok"}});
  return Outcome{result_of(s), {{pragma.name, ""}}, *std::move(rows)};
}

/// An empty name means all tables.
SqlResult<OwnedRows> RowChecker::integrity_findings(const std::string& name, size_t findings_max) {
  const Schema& schema = *work_.schema();
  if (!name.empty() && schema.find_table(name) == nullptr) return refuse(no_such_table(name));
  OwnedRows rows;
  for (const auto& [id, table] : schema.tables) {
    if (!name.empty() && !same_name(table.name, name)) continue;
    const auto found = check_integrity(txn_->reader(), table, findings_max - rows.size());
    if (!found) return std::unexpected(to_sql_error(found.error()));
    for (const std::string& finding : *found) rows.push_back({Value{finding}});
    if (rows.size() >= findings_max) break;
  }
  return rows;
}

}  // namespace ddb::sql
