// ddb-migrate: migrate the schema by an application's own SQL files. See ddb-migrate(1).
#include <filesystem>

#include "lint.hpp"
#include "list.hpp"
#include "pg/routine/library.hpp"
#include "plan.hpp"
#include "roll_out.hpp"

namespace {

/// The options that say where a command works; each may be empty.
struct Target {
  std::string directory{};
  std::string database{};
  std::string pattern{};
};

/// The cluster for as long as `body` works for it. `makes`: a directory that is not there.
template <class Body>
ddb::Result<void> with_cluster(ddb::cli::Context& context, const Target& target, ddb::Duration timeout, Body body,
                               bool makes = false) {
  const std::string& directory = target.directory;
  if (!target.database.empty() && !target.pattern.empty())
    return ddb::fail(ddb::Code::usage, "--database and --databases exclude each other");
  if (!makes && !directory.empty() && !std::filesystem::is_directory(directory + "/oracle-1")) {
    return ddb::fail(ddb::Code::not_found, "there is no database in " + directory);
  }
  auto cluster = ddb::server::Cluster::open({.directory = directory,
                                             .oracles = [&] { return context.oracles(); },
                                             .timeout = timeout,
                                             .warning = [&](const std::string& line) { context.note(line); }});
  if (!cluster) return std::unexpected(cluster.error());
  return (*cluster)->close(body(**cluster));
}

}  // namespace

int main(int argc, char** argv) {
  using namespace ddb;
  pg::share_functions();
  cli::Tool tool{"ddb-migrate", "migrate the schema by an application's own SQL files"};

  constexpr const char* files_help = "files or directories; -: the standard input; default: migrations";
  constexpr const char* database_help = "database created by CREATE DATABASE; default: the main one";
  constexpr const char* pattern_help = "all databases whose names match, such as 'shop_*'; repeat the command to resume";
  Target target;
  std::string &database = target.database, &pattern = target.pattern, &directory = target.directory;
  std::vector<std::string> files;
  bool rows = false;
  std::string dialect;
  const auto with_dialect = [&](cli::Command& command) -> cli::Command& {
    return command.option("--dialect", dialect, "SQL of the files; default: as Prisma or Drizzle have noted it, or else sqlite")
        .one_of({"sqlite", "postgresql"});
  };
  std::chrono::microseconds timeout = std::chrono::seconds{10};
  with_dialect(tool.command("plan", "print what the pending migrations change, their cost, and what old clients will see"))
      .with_oracle_or_data(directory)
      .option("--database", database, database_help)
      .option("--databases", pattern, pattern_help)
      .with_output()
      .option("--timeout", timeout, "timeout of a request to the cluster")
      .flag("--rows", rows, "read all rows, and print those that would not fit")
      .option("file", files, files_help)
      .action([&](cli::Context& context) {
        return with_cluster(context, target, timeout, [&](server::Cluster& cluster) {
          return migration::plan(context, cluster, database, pattern, files, migration::dialect_of(dialect, files), rows);
        });
      });

  std::vector<std::string> names;
  tool.command("list", "print a line for each recorded migration")
      .with_oracle_or_data(directory)
      .option("--database", database, database_help)
      .option("--databases", pattern, pattern_help)
      .with_output()
      .option("--timeout", timeout, "timeout of a request to the cluster")
      .option("name", names, "only these migrations")
      .action([&](cli::Context& context) {
        return with_cluster(context, target, timeout, [&](server::Cluster& cluster) {
          return migration::list(context, cluster, database, pattern, names);
        });
      });

  migration::LintOptions lint;
  with_dialect(tool.command("lint", "check migrations for risks, without a cluster"))
      .with_output()
      .option("--schema", lint.schema,
              "schema before the first file, as written by ddb-dump or sqlite3's .schema; default: empty")
      .flag("--strict", lint.strict, "exit with 1 if there is a warning")
      .option("file", lint.files, files_help)
      .action([&](cli::Context& context) {
        lint.dialect = migration::dialect_of(dialect, lint.files);
        return migration::lint(context, lint);
      });

  migration::RollOut order;
  const auto verb = [&](const char* name, const char* summary, migration::RollOut::Verb wanted) -> cli::Command& {
    return tool.command(name, summary)
        .with_oracle_or_data(directory)
        .option("--database", database, database_help)
        .option("--databases", pattern, pattern_help)
        .with_output()
        .option("--timeout", timeout, "timeout of a request to the cluster")
        .option("--jobs", order.fleet.jobs, "with --databases: how many at a time")
        .between(1, 256)
        .flag("--keep-going", order.fleet.keep_going, "with --databases: begin further ones after one has failed")
        .action([&, wanted](cli::Context& context) {
          order.verb = wanted;
          order.database = database;
          order.fleet.pattern = pattern;
          order.files = files;
          order.dialect = migration::dialect_of(dialect, files);
          return with_cluster(
              context, target, timeout, [&](server::Cluster& cluster) { return migration::roll_out(context, cluster, order); },
              wanted == migration::RollOut::Verb::start);
        });
  };
  const auto worker = [&](cli::Command& command) {
    command.option("--rate", order.rate, "maximum number of rows to copy and index per second")
        .option("--until", order.until, "stop at this time of day, such as 05:00; run continues later")
        .option("--while", order.condition, "run this command once a second, and stop when it fails");
  };
  using Verb = migration::RollOut::Verb;
  const char* const open_one = "name of the migration; default: the open one";
  cli::Command& start =
      verb("start", "start the pending migrations, and serve the old and the new schema at the same time", Verb::start)
          .flag("--finish", order.finish, "run to the end without serving two schemas; some changes need this")
          .option("file", files, files_help);
  worker(with_dialect(start));
  with_dialect(
      verb("baseline", "record the migrations that an imported schema has already, without running them", Verb::baseline))
      .option("--through", order.baseline.through,
              "this migration and all before it; default: as the application's own table says")
      .flag("--dry-run", order.baseline.dry_run, "only print what would be recorded")
      .flag("--force", order.baseline.force, "even if the database lacks tables or columns that they make")
      .option("file", files, files_help);
  verb("advance", "switch gateways to the new schema, for clients that do not select one", Verb::advance)
      .option("--watch", order.watch,
              "compare the performance of both schemas for this time, and switch back if the new one is clearly worse")
      .option("share", order.share, "share of the gateways that serve clients, such as 10%")
      .required();
  worker(verb("run", "continue the open migration", Verb::run));
  verb("pause", "pause all work on the open migration", Verb::pause).option("migration", order.name, open_one);
  verb("resume", "resume a paused migration", Verb::resume).option("migration", order.name, open_one);
  verb("wait", "wait until the new schema can be read", Verb::wait).option("migration", order.name, open_one);
  verb("finish", "close the old schema, and drop it", Verb::finish)
      .flag("--force", order.force, "even if clients still select the old schema; they get errors from then on")
      .option("migration", order.name, open_one);
  verb("abort", "drop the new schema, and keep the old one", Verb::abort).option("migration", order.name, open_one);
  with_dialect(verb("revert", "undo a finished migration, by the down sections of its files", Verb::revert))
      .flag("--finish", order.finish, "run to the end without serving two schemas; some changes need this")
      .option("migration", order.name, "name of the migration")
      .required()
      .option("file", files, files_help);
  verb("status", "print the progress of the open migration, and the gateways that use its schema", Verb::status);

  return tool.run(argc, argv);
}
