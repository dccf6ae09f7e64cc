// ddb-move check: tries the schema and the application's statements in a scratch database.
#include <fmt/format.h>

#include <cerrno>
#include <cstring>
#include <fstream>

#include "move/move.hpp"
#include "pg/parse/scan.hpp"
#include "pg/type/types.hpp"

namespace ddb::move {

namespace {

/// Why the server has refused `action`; nullopt: it has not. Transient failures are thrown.
std::optional<Error> refusal_of(const std::function<void()>& action) {
  try {
    action();
    return std::nullopt;
  } catch (const Failure& failure) {
    if (failure.is_transient()) throw;
    return failure.error;
  }
}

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

void try_schema(Connection scratch, const std::vector<Step>& steps, std::vector<Finding>& findings) {
  prepare_for_steps(scratch);
  for (const Step& step : steps) {
    const auto error = refusal_of([&] { scratch.run(step.sql); });
    // Roles belong to the whole cluster, so only copy creates them.
    if (!error || (step.names_roles && error->detail == "42704")) continue;
    findings.push_back(failing(step.sql, *error, "change or drop it in PostgreSQL; ddb-pg-schema(7) lists what works"));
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
      findings.push_back(failing(sql, *error, "rewrite it; ddb-pg-queries(7) lists what works"));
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
  const std::vector<Step> steps = dump_schema(job);
  std::vector<Finding> findings;
  retry(job.timeout, job.note, [&] {
    Connection postgres{job.postgres};
    Move move{job, postgres};
    findings = read_findings(move.postgres);
    try {
      const Connection stream{job.postgres, "replication", "database"};
    } catch (const Failure& failure) {
      findings.push_back({"fails", "replication", failure.error.message, "give the role REPLICATION, or raise max_wal_senders"});
    }
    if (job.statements.empty()) statements = recorded_statements(move.postgres, findings);
    const std::string scratch = scratch_database(move.postgres);
    move.ddb.run("DROP DATABASE IF EXISTS " + scratch);
    move.ddb.run("CREATE DATABASE " + scratch);
    try_schema(Connection{job.ddb, "dbname", scratch.c_str()}, steps, findings);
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
