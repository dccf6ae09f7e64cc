// ddb-move check: tries the schema, sample rows and the application's statements in a scratch database.
#include <fmt/format.h>

#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <fstream>

#include "move/locale.hpp"
#include "move/move.hpp"
#include "move/roles.hpp"
#include "move/samples.hpp"
#include "move/selection.hpp"
#include "move/settings.hpp"
#include "move/slot.hpp"
#include "pg/parse/scan.hpp"
#include "pg/type/types.hpp"

namespace ddb::move {

namespace {

Finding failing(std::string_view sql, const Error& error, const char* remedy) {
  return {"fails", headline(sql), error.message, error.hint.empty() ? remedy : error.hint};
}

std::vector<std::string> statements_of_file(const std::string& path) {
  std::ifstream file{path == "-" ? "/dev/stdin" : path};
  std::string script;
  std::getline(file, script, '\0');
  if (!file.is_open() || file.bad()) stop(Code::not_found, fmt::format("cannot read {}: {}", path, std::strerror(errno)));
  if (!file.eof()) stop(Code::bad_data, path + " is not text", "give a file of SQL in UTF-8");
  const auto statements = pg::split(script);
  return {statements.begin(), statements.end()};
}

/// Queries and changes, but those of tools such as pg_dump and this one, which read the catalogs.
std::vector<std::string> recorded_statements(Connection& postgres, std::vector<Finding>& findings) {
  const std::string schema =
      postgres.value("SELECT extnamespace::regnamespace FROM pg_extension WHERE extname = 'pg_stat_statements'");
  Answer recorded;
  const auto read = [&] {
    recorded = postgres.query(fmt::format(R"(
      SELECT query FROM {}.pg_stat_statements JOIN pg_database d ON d.oid = dbid
      WHERE datname = current_database() AND query !~* '(from|join)\s+pg_|pg_catalog[.]|ddb_move'
      GROUP BY query ORDER BY sum(calls) DESC)",
                                          schema));
  };
  if (schema.empty() || refusal_of(read))
    findings.push_back(
        {"note", "pg_stat_statements", "is not installed, so no statement was tried", "install it, or use --statements"});
  std::vector<std::string> statements;
  for (const auto& row : recorded) {
    if (pg::scan(row[0]).is_any(0, {"SELECT", "INSERT", "UPDATE", "DELETE", "MERGE", "WITH", "VALUES", "TABLE", "CALL", "("}))
      statements.push_back(row[0]);
  }
  return statements;
}

void try_steps(Connection& scratch, std::span<const Step> steps, std::vector<Finding>& findings) {
  for (const Step& step : steps) {
    const auto error = refusal_of([&] { scratch.run(step.sql); });
    // Roles belong to the whole cluster, so only copy creates them. A sample lacks the parents of its rows.
    if (!error || (step.names_roles && error->detail == "42704") || error->detail == "23503") continue;
    findings.push_back(failing(step.sql, *error, "change or drop it in PostgreSQL; ddb-pg-schema(7) lists what ddb refuses"));
  }
}

/// In the order of copy, and then as the application would write.
void try_database(Move& move, Connection scratch, std::span<const Step> steps, std::vector<Finding>& findings) {
  give_locale(move.job.keep_locale ? move.ddb : move.postgres, scratch, findings);
  try_settings(read_settings(move.job, findings), scratch, findings);
  prepare_for_steps(scratch);
  const auto before_rows = static_cast<size_t>(std::ranges::count(steps, Stage::tables, &Step::stage));
  try_steps(scratch, steps.first(before_rows), findings);
  std::vector<Table> tables = read_tables(move.postgres, move.selection);
  std::erase_if(tables, [&](const Table& table) {
    return table.columns.empty() ||
           scratch.value(fmt::format("SELECT pg_catalog.to_regclass({})", quote_text(table.name))).empty();
  });
  scratch.run("SET session_replication_role = replica");
  for (const Table& table : tables) try_sample(table, move.job.sample_rows, move.postgres, scratch, findings);
  scratch.run("RESET session_replication_role");
  try_steps(scratch, steps.subspan(before_rows), findings);
  // A trigger may rely on the search_path of any role.
  scratch.run("SET ddb.strict = on; SET search_path = " + move.postgres.value(R"(
    SELECT string_agg(quote_ident(nspname), ', ' ORDER BY nspname <> 'public', nspname = 'information_schema', nspname)
    FROM pg_namespace WHERE nspname !~ '^pg_')"));
  for (const Table& table : tables) try_writes(table, move.postgres, scratch, findings);
}

void try_feed(const Job& job, const std::string& database, std::vector<Finding>& findings) {
  const char* const remedy = "give the cluster's --oracle and --certs";
  if (job.cluster.empty() && std::getenv("DDB_ORACLE") == nullptr)
    return findings.push_back({"note", "the way back", "needs ddb's changes, which were not tried", remedy});
  Connection scratch{job.ddb, "dbname", database.c_str()};
  const State state{new_name(), Phase::back};
  create_state(scratch, state);
  try {
    const Feed feed{job.cluster, database, state.name};
  } catch (const Failure& failure) {
    findings.push_back({"note", "the way back", "cannot read ddb's changes: " + failure.error.message, remedy});
  }
}

void try_statements(Connection postgres, Connection scratch, const std::vector<std::string>& statements,
                    std::vector<Finding>& findings) {
  scratch.run("SELECT set_config('search_path', " + quote_text(postgres.value("SHOW search_path")) + ", false)");
  for (const std::string& sql : statements) {
    std::vector<uint32_t> expected, types;
    if (const auto invalid = refusal_of([&] { expected = postgres.describe(sql); })) {
      findings.push_back(
          {"note", headline(sql), "was not tried: " + invalid->message, "give it with its constants in --statements"});
    } else if (const auto error = refusal_of([&] { types = scratch.describe(sql); })) {
      findings.push_back(failing(sql, *error, "rewrite it; ddb-pg-queries(7) lists what ddb refuses"));
    }
    for (size_t i = 0; i < std::min(expected.size(), types.size()); ++i) {
      if (types[i] == expected[i] || pg::type_of(expected[i]).oid != expected[i]) continue;  // other types have no fixed oid
      findings.push_back(
          {"differs", headline(sql),
           fmt::format("column {} is {} instead of {}", i + 1, pg::type_of(types[i]).words, pg::type_of(expected[i]).words),
           "cast it, if the application minds"});
    }
  }
}

}  // namespace

void check(const Job& job, cli::Output& out) {
  if (job.from_ddb) stop(Code::usage, "FROM is ddb", "name PostgreSQL first");
  std::vector<std::string> statements;
  if (!job.statements.empty()) statements = statements_of_file(job.statements);
  std::vector<Step> steps;
  std::vector<Finding> findings;
  retry(job.timeout, job.note, [&] {
    Connection postgres{job.postgres};
    Move move{job, postgres};
    move.selection = select_tables(job, postgres);  // not that of a move which has begun
    steps = dump_schema(move);
    findings = read_findings(postgres, move.selection);
    std::ranges::move(read_way_back_findings(postgres, move.selection), std::back_inserter(findings));
    role_steps(postgres, move.ddb, findings);
    try {
      const Connection stream{job.postgres, "replication", "database"};
    } catch (const Failure& failure) {
      findings.push_back({"fails", "replication", failure.error.message, "give the role REPLICATION, or raise max_wal_senders"});
    }
    if (job.statements.empty()) statements = recorded_statements(move.postgres, findings);
    const std::string scratch = scratch_database(move.postgres);
    move.ddb.run("DROP DATABASE IF EXISTS " + scratch);
    move.ddb.run("CREATE DATABASE " + scratch);
    move.ddb.run("REVOKE CONNECT ON DATABASE " + scratch + " FROM PUBLIC");  // it gets real rows
    try_database(move, Connection{job.ddb, "dbname", scratch.c_str()}, steps, findings);
    try_feed(job, scratch, findings);
    try_statements(Connection{job.postgres}, Connection{job.ddb, "dbname", scratch.c_str()}, statements, findings);
    // The gateway may not have noticed yet that those sessions have ended.
    retry(job.timeout, [](std::string_view) {}, [&] { Connection{job.ddb}.run("DROP DATABASE IF EXISTS " + scratch); });
  });
  out.columns({"level", "object", "problem", "remedy"});
  for (const Finding& finding : findings) out.row(finding.level, finding.object, finding.problem, finding.remedy);
  out.end();
  const auto failures = std::ranges::count(findings, "fails", &Finding::level);
  const std::string summary =
      fmt::format("definitions tried: {}, statements: {}, failures: {}", steps.size(), statements.size(), failures);
  if (failures > 0) stop(Code::failed, summary);
  job.note(summary);
}

}  // namespace ddb::move
