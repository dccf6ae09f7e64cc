// ddb-changes: the changes of rows in the order of their commits, as JSON lines or SQL. See ddb-changes(1).
#include <signal.h>

#include <string>

#include "backup/feed.hpp"
#include "backup/file.hpp"
#include "backup/program.hpp"
#include "backup/times.hpp"
#include "pg/routine/library.hpp"
#include "typed_json.hpp"

int main(int argc, char** argv) {
  using namespace ddb;
  pg::share_functions();
  cli::Tool tool{"ddb-changes", "print the changes of rows in commit order, as JSON lines or as SQL"};

  backup::ClusterArguments cluster;
  backup::FeedOptions options;
  std::string from, applied, hold = "25h", every = "100ms";
  bool typed = false;
  cluster.add_to(tool)
      .option("-t,--table", options.tables, "only this table; can be repeated")
      .option("--database", options.database, "database created by CREATE DATABASE; default: the main one")
      .option("--from", from, "begin after this time: an age such as -10s, a date and time in UTC, or a timestamp; default: now")
      .flag("--snapshot", options.snapshot, "begin with all rows")
      .option("--cursor", options.cursor, "keep the position in this file, and go on from there if it exists")
      .option("--applied", applied, "the consumer has the changes up to this time: refuse a cursor that has told later ones")
      .option("--hold", hold, "how long the cluster keeps the changes after the cursor once the feed has stopped")
      .flag("--sql", options.sql, "print SQL that keeps a copy in sqlite3; it begins with all rows, unless --from is given")
      .flag("--typed", typed, "print booleans, json, jsonb and arrays as JSON values")
      .option("--exec", options.command, "run this shell command for each batch, which is its standard input")
      .option("--every", every, "time between two looks for changes")
      .flag("--once", options.once, "end after the changes up to now");
  return tool.run(argc, argv, [&](cli::Context& context) -> Result<void> {
    if (options.snapshot && !from.empty()) return fail(Code::usage, "--snapshot begins now", "leave --from out");
    if (typed && options.sql) return fail(Code::usage, "--typed is for JSON lines", "leave it or --sql out");
    if (typed) options.typed = backup::typed_json();
    if (options.sql && from.empty()) options.snapshot = true;
    const auto held = backup::parse_span("--hold", hold), interval = backup::parse_span("--every", every);
    if (!held || !interval) return std::unexpected(held ? interval.error() : held.error());
    options.hold = *held;
    options.every = *interval;
    auto done = cluster.run(context, false, [&](backup::Connection& connection) -> Result<void> {
      const auto moment = backup::read_moment(connection, "--from", from);
      if (!moment) return std::unexpected(moment.error());
      options.from = *moment;
      const auto last = backup::read_moment(connection, "--applied", applied);
      if (!last) return std::unexpected(last.error());
      options.applied = *last;
      return backup::feed(connection, options);
    });
    if (!done && done.error().detail == backup::reader_gone) context.die_of(SIGPIPE);  // as any filter ends
    return done;
  });
}
