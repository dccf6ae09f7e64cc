#include "move/samples.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "move/locale.hpp"
#include "move/verify.hpp"

namespace ddb::move {

namespace {

constexpr size_t sample_bytes_max = 16 << 20;  // of one table; the last row of each partition may exceed it

/// What follows FROM in a query of about so many rows, from pages all over the relation.
std::string sample_of(Connection& postgres, const std::string& relation, size_t rows) {
  const std::string percent = postgres.value(fmt::format(R"(
    SELECT least(100, 100.0 * greatest({0} / greatest(sum(reltuples), 1), 10.0 / greatest(sum(relpages), 1))) FROM pg_class
    WHERE relkind = 'r' AND oid IN (SELECT {1}::regclass UNION SELECT relid FROM pg_partition_tree({1})))",
                                                         rows, quote_text(relation)));
  return fmt::format("{} TABLESAMPLE SYSTEM ({}) REPEATABLE (0) LIMIT {}", relation, percent, rows);
}

/// The first fields of a line of COPY, without a newline.
std::string_view leading_fields(std::string_view line, size_t count) {
  size_t end = 0;
  for (size_t i = 0; i < count; ++i) end = line.find_first_of("\t\n", end) + 1;
  return line.substr(0, end - 1);
}

std::string copy_into(const Table& table) { return fmt::format("COPY {} ({}) FROM STDIN", table.name, table.column_list()); }

void copy_sample(const Table& table, uint32_t rows, Connection& postgres, Connection& scratch, std::vector<Finding>& findings) {
  const std::string columns = ComparedTable{table, scratch}.columns;
  std::vector<std::string> lines;
  for (const Leaf& leaf : table.leaves) {
    std::string input;
    const std::string sample = sample_of(postgres, leaf.name, std::max<size_t>(rows / table.leaves.size(), std::min(rows, 10U)));
    postgres.copy_out(fmt::format("COPY (SELECT {} FROM {}) TO STDOUT", columns, sample), [&](std::string_view line) {
      if (input.size() > sample_bytes_max / table.leaves.size()) return;
      lines.emplace_back(line);
      input.append(leading_fields(line, table.columns.size())) += '\n';
    });
    if (!input.empty()) scratch.copy_in(copy_into(table), input);
  }
  const ComparedTable compared{table, scratch};  // only rows show whether the gateway names partitions
  const Scan sent = [&](const auto& take) {
    for (const std::string& line : lines)
      take(fmt::format("{}\n", leading_fields(line, table.columns.size() + compared.table.generated.size())));
  };
  for (const auto& [row, how] : compare(compared.table, sent, compared.scan(scratch), 1).differences)
    findings.push_back({"differs", "table " + table.name, fmt::format("has a row that changes in ddb ({}: {})", row, how),
                        "see ddb-pg-types(7); ddb-move verify names all such rows"});
}

struct TrialWrites {
  std::string insert;       // of made-up values for the columns that need one
  std::string assignments;  // of each column to itself; empty: none can be updated
};

TrialWrites read_trial_writes(const Table& table, Connection& postgres) {
  const auto row = postgres
                       .query(R"(
    SELECT coalesce('(' || string_agg(name, ', ') FILTER (WHERE is_needed) || ') VALUES ('
        || string_agg(quote_nullable(value), ', ') FILTER (WHERE is_needed) || ')', 'DEFAULT VALUES'),
      string_agg(name || ' = ' || name, ', ') FILTER (WHERE attidentity <> 'a')
    FROM pg_attribute JOIN pg_type t ON t.oid = atttypid, LATERAL (
      SELECT quote_ident(attname), (attnotnull OR typnotnull) AND NOT atthasdef AND attidentity = '', CASE
        WHEN typcategory = 'E' THEN (SELECT min(enumlabel::text) FROM pg_enum WHERE enumtypid IN (t.oid, typbasetype))
        WHEN typcategory = 'D' THEN now()::text WHEN typcategory = 'I' THEN '192.0.2.1' WHEN typcategory = 'R' THEN 'empty'
        WHEN typcategory = 'A' OR typname IN ('json', 'jsonb') THEN '{}' WHEN typname = 'uuid' THEN repeat('1', 32) ELSE '1' END
      ) made_up (name, is_needed, value)
    WHERE attnum > 0 AND attgenerated = '' AND attrelid = )" +
                              quote_text(table.name) + "::regclass")
                       .at(0);
  return {fmt::format("INSERT INTO {} {}", table.name, row[0]), row[1]};
}

/// ddb lacks something. Other errors come from the rows, or from roles and settings that the application would have.
bool shows_gap(const Error& error) {
  const std::string_view sqlstate = error.detail, its_class = sqlstate.substr(0, 2);
  return its_class == "0A" || its_class == "54" || its_class == "XX" || its_class == "HY" ||
         (its_class == "42" && sqlstate != "42501" && sqlstate != "42704");
}

std::string one_row_of(const Table& table) {
  std::vector<std::string> key;
  for (size_t i = 0; i < table.key_size; ++i) key.push_back(quote_name(table.columns[i].name));
  if (key.empty()) key.emplace_back("_rowid_");
  return fmt::format("({0}) IN (SELECT {0} FROM {1} LIMIT 1)", fmt::join(key, ", "), table.name);
}

}  // namespace

void try_sample(const Table& table, uint32_t rows, Connection& postgres, Connection& scratch, std::vector<Finding>& findings) {
  postgres.run("BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY");
  const auto error = refusal_of([&] {
    compare_collations(table, sample_of(postgres, table.name, size_t{10} * rows), postgres, scratch, findings);
    copy_sample(table, rows, postgres, scratch, findings);
  });
  postgres.run("ROLLBACK");
  if (error)
    findings.push_back({"fails", "table " + table.name, "has a row that cannot be copied: " + error->message,
                        "change such rows in PostgreSQL, or use --exclude-rows"});
}

void try_writes(const Table& table, Connection& postgres, Connection& scratch, std::vector<Finding>& findings) {
  const TrialWrites writes = read_trial_writes(table, postgres);
  const auto unchecked = [&](const std::string& sql) {
    scratch.run(fmt::format("SET session_replication_role = replica; {}; RESET session_replication_role", sql));
  };
  std::optional<Error> last;
  const auto attempt = [&](const char* verb, const std::function<void()>& write) {
    scratch.run("BEGIN");
    auto error = refusal_of([&] {
      write();
      scratch.run("SET CONSTRAINTS ALL IMMEDIATE");
    });
    scratch.run("ROLLBACK");
    if (!error || !shows_gap(*error) || (last && last->message == error->message)) return;
    findings.push_back({"fails", fmt::format("{} {}", verb, table.name), error->message,
                        "change the table's trigger, default or constraint; ddb-pg-schema(7) lists what ddb refuses"});
    last = std::move(error);
  };
  attempt("INSERT INTO", [&] { scratch.run(writes.insert); });
  const std::string first_row = fmt::format("SELECT {} FROM {} LIMIT 1", table.column_list(), table.name);
  (void)refusal_of([&] {
    if (scratch.run(first_row) == 0) unchecked(writes.insert);
  });
  attempt("INSERT INTO", [&] {
    std::string row;
    scratch.copy_out(fmt::format("COPY ({}) TO STDOUT", first_row), [&](std::string_view line) { row = line; });
    unchecked("DELETE FROM " + table.name);
    scratch.copy_in(copy_into(table), row);
  });
  if (!writes.assignments.empty())
    attempt("UPDATE",
            [&] { scratch.run(fmt::format("UPDATE {} SET {} WHERE {}", table.name, writes.assignments, one_row_of(table))); });
  attempt("DELETE FROM", [&] { scratch.run(fmt::format("DELETE FROM {} WHERE {}", table.name, one_row_of(table))); });
}

}  // namespace ddb::move
