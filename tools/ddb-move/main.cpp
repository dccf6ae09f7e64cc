// ddb-move: moves a running application from PostgreSQL to ddb, and back. See ddb-move(1).
#include "cli/tool.hpp"
#include "move/commands.hpp"

int main(int argc, char** argv) {
  using namespace ddb;
  cli::Tool tool{"ddb-move", "move a running application from PostgreSQL to ddb, and back"};
  move::Job job;
  std::string from, to, oracle, certs;

  const auto command = [&](const char* name, void (*run)(const move::Job&, cli::Output&), const char* summary) -> cli::Command& {
    cli::Command& added = tool.command(name, summary);
    added.option("from", from, "connection string of the database that the application uses").required();
    added.option("to", to, "connection string of the database that it moves to");
    added.option("--timeout", job.timeout, "how long to try again after a server is lost").with_output();
    if (run == move::check || run == move::copy) {
      added.option("--pg-dump", job.pg_dump, "the program that reads the schema; no older than the server")
          .option("--exclude", job.excluded, "leave this table or view out; can be repeated")
          .option("--exclude-rows", job.excluded_rows, "create this table without its rows; can be repeated")
          .option("--at-finish", job.at_finish, "let finish copy this table, which then needs no key; can be repeated")
          .flag("--rest-at-finish", job.rest_at_finish, "the same for every table whose changes PostgreSQL cannot send")
          .flag("--keep-locale", job.keep_locale, "do not give the database in ddb the locale of PostgreSQL's");
    }
    if (run != move::copy) {
      added.option("-o,--oracle", oracle, "for the way back: the cluster's oracles; default: DDB_ORACLE")
          .option("--certs", certs, "for the way back: the directory with the keys; default: DDB_CERTS");
    }
    return added.action([&, run](cli::Context& context) -> Result<void> {
      if (to.empty() && run != move::clean) return fail(Code::usage, "TO is missing", "give two connection strings");
      job.note = [&context](std::string_view line) { context.note(line); };
      for (const auto& [option, value] : {std::pair{"--oracle", oracle}, {"--certs", certs}})
        if (!value.empty()) job.cluster.insert(job.cluster.end(), {option, value});
      try {
        move::find_sides(job, from, to);
        run(job, context.out());
        return {};
      } catch (const move::Failure& failure) {
        return std::unexpected(failure.error);
      }
    });
  };

  const char* const slot_help = "warn when PostgreSQL keeps so many megabytes of WAL for the move";
  command("check", move::check, "list what would fail or differ; changes nothing in PostgreSQL")
      .option("--sample-rows", job.sample_rows, "rows to try of each table")
      .between(0, 100'000)
      .option("--statements", job.statements, "try the statements of this file instead of those of pg_stat_statements");
  command("copy", move::copy, "copy roles, schema and rows; goes on where it was stopped")
      .option("-j,--jobs", job.jobs, "tables at a time")
      .between(1, 64)
      .option("--slot-warning", job.slot_warning_mb, slot_help);
  command("follow", move::follow, "apply the changes since the copy, and show the lag")
      .option("--every", job.every, "time between two lines")
      .flag("--once", job.once, "end after the changes up to now")
      .flag("--accept-schema", job.accept_schema, "go on after an index, function or the like was changed on both sides")
      .option("--slot-warning", job.slot_warning_mb, slot_help);
  command("verify", move::verify, "compare all values, and name rows that differ")
      .option("--rows-max", job.rows_max, "rows to name of each table")
      .between(1, 50'000);
  command("finish", move::finish, "apply the last changes, set the sequences, and remove the slot")
      .option("--back", job.back, "let ddb's changes flow back from now on, with their cursor in this new file")
      .option("--quiet-for", job.quiet, "how long nobody must have written");
  command("clean", move::clean, "remove all that a move has made in PostgreSQL, and its state in ddb if TO is given");
  return tool.run(argc, argv);
}
