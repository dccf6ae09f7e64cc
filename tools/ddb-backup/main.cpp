// ddb-backup: takes, checks, prunes and restores backups. See ddb-backup(1).
#include <fmt/format.h>
#include <signal.h>

#include <functional>
#include <optional>
#include <string>

#include "backup/background.hpp"
#include "backup/history_rows.hpp"
#include "backup/program.hpp"
#include "backup/rehearsal.hpp"
#include "backup/restore.hpp"
#include "backup/save.hpp"
#include "backup/scratch_directory.hpp"
#include "backup/times.hpp"
#include "pg/routine/library.hpp"
#include "shell/temporary_file.hpp"

namespace {

using namespace ddb;
using backup::Kind;

struct Arguments {
  backup::ClusterArguments cluster;
  std::string path;
  std::optional<std::string> hold;
  std::string every = "2s";
  uint32_t rate = 120;  // J16
  uint32_t load_rate = 0;
  std::string keep;
  std::string to;
  std::string scratch;
  backup::Wanted wanted;
};

Result<void> save(cli::Context& context, const Arguments& arguments, Kind kind) {
  const auto every = backup::parse_span("--every", arguments.every),
             hold = backup::parse_span("--hold", arguments.hold.value_or("0"));
  if (!every || !hold) return std::unexpected(every ? hold.error() : every.error());
  const backup::SaveOptions options{.path = arguments.path,
                                    .hold = arguments.hold ? std::optional{*hold} : std::nullopt,
                                    .rate = uint64_t{arguments.rate} * 1'000'000,
                                    .every = *every};
  // The increments of `follow` are small, and must not be late.
  if (kind != Kind::follow && arguments.rate > 0) backup::run_in_background();
  return arguments.cluster.run(context, false,
                               [&](backup::Connection& connection) { return backup::save(connection, kind, options); });
}

/// The files that `follow` has written one after the other are one row.
void print(cli::Output& out, const backup::Parts& parts) {
  out.columns({"kind", "from", "to", "files", "bytes", "timestamp"});
  for (size_t next = 0; next < parts.size();) {
    backup::Part row = parts[next];
    uint64_t files = 1;
    for (++next; next < parts.size() && row.kind == Kind::follow && parts[next].kind == row.kind && parts[next].from <= row.to;
         ++next, ++files) {
      row.to = parts[next].to;
      row.bytes += parts[next].bytes;
    }
    const auto from = row.from ? std::optional{backup::shown(row.from)} : std::nullopt;
    out.row(name_of(row.kind), from, backup::shown(row.to), files, row.bytes, row.to);
  }
}

/// J22: a suspect full backup is an error if its moment is `vital`, and otherwise a warning.
Result<void> report_suspects(cli::Context& context, const backup::Archive& archive, Timestamp vital = {}) {
  for (const auto& [moment, why] : archive.suspects()) {
    if (moment == vital) return std::unexpected(why);
    context.note(to_string(why));
  }
  return {};
}

Result<void> show(cli::Context& context, const Arguments& arguments,
                  const std::function<Result<backup::Parts>(backup::Archive&)>& work) {
  auto archive = backup::Archive::open(arguments.path);
  const auto parts = archive ? work(*archive) : std::unexpected(archive.error());
  if (!parts) return std::unexpected(parts.error());
  print(context.out(), *parts);
  return report_suspects(context, *archive);
}

Result<void> verify(cli::Context& context, const Arguments& arguments) {
  auto archive = backup::Archive::open(arguments.path);
  const auto parts = archive ? archive->verify() : std::unexpected(archive.error());
  if (!parts) return std::unexpected(parts.error());
  print(context.out(), *parts);
  const backup::Part* const newest = backup::full_before(*parts, Timestamp{UINT64_MAX});
  return report_suspects(context, *archive, newest != nullptr ? newest->to : Timestamp{});
}

Result<void> prune(cli::Context& context, const Arguments& arguments) {
  const auto keep = backup::parse_span("--keep", arguments.keep);
  if (!keep) return std::unexpected(keep.error());
  return show(context, arguments, [&](backup::Archive& archive) { return archive.prune(*keep); });
}

Result<void> restore(cli::Context& context, const Arguments& arguments) {
  backup::Wanted wanted = arguments.wanted;
  if (!wanted.as.empty() && (wanted.tables.size() > 1 || (wanted.tables.empty() && wanted.database.empty())))
    return fail(Code::usage, "--as is the new name of one table or database", "name it with --table or --database");
  if (wanted.missing && (wanted.tables.empty() || !wanted.as.empty()))
    return fail(Code::usage, "--missing adds rows to tables under their own names", "name them with --table, and leave --as out");
  auto archive = backup::Archive::open(arguments.path);
  if (!archive) return std::unexpected(archive.error());
  return arguments.cluster.run(context, true, [&](backup::Connection& connection) -> Result<void> {
    const auto at = backup::read_moment(connection, "--to", arguments.to);
    if (!at) return std::unexpected(at.error());
    wanted.at = *at;
    const backup::RestoreOptions options{.rate = uint64_t{arguments.load_rate} * 1'000'000,
                                         .splits = !arguments.cluster.is_embedded()};
    const auto restored = backup::restore(connection, *archive, wanted, options);
    if (!restored) return std::unexpected(restored.error());
    if (wanted.missing) context.note(fmt::format("rows added to tables that existed: {}", restored->added_rows));
    context.out().columns({"moment", "databases", "tables", "timestamp"});
    context.out().row(backup::shown(restored->at), restored->databases, restored->tables, restored->at);
    return report_suspects(context, *archive);
  });
}

Result<void> rehearse(cli::Context& context, const Arguments& arguments) {
  auto archive = backup::Archive::open(arguments.path);
  if (!archive) return std::unexpected(archive.error());
  const auto job = [&](backup::Connection& connection) -> Result<void> {
    const auto at = backup::read_moment(connection, "--to", arguments.to);
    const auto done = at ? backup::rehearse(connection, *archive, *at) : std::unexpected(at.error());
    if (!archive->suspects().empty()) return std::unexpected(archive->suspects().begin()->second);
    if (!done) return std::unexpected(done.error());
    const backup::Restored& restored = done->restored;
    context.out().columns({"moment", "databases", "tables", "rows", "timestamp"});
    context.out().row(backup::shown(restored.at), restored.databases, restored.tables, done->rows, restored.at);
    return {};
  };
  const std::string parent = arguments.scratch.empty() ? shell::temporary_directory() : arguments.scratch;
  return backup::with_scratch_directory(parent, [&](const std::string& path) {
    backup::ClusterArguments scratch;
    scratch.set_directory(path + "/data");
    return scratch.run(context, true, job);
  });
}

}  // namespace

int main(int argc, char** argv) {
  pg::share_functions();
  cli::Tool tool{"ddb-backup", "take, check, prune and restore backups"};
  Arguments arguments;
  ::signal(SIGXFSZ, SIG_IGN);  // a limit on the size of files is a full disk

  const auto saves = [&](Kind kind, const std::string& summary) -> cli::Command& {
    return arguments.cluster.add_to(tool.command(std::string{name_of(kind)}, summary))
        .option("dir", arguments.path,
                kind == Kind::follow ? "the directory of the backups" : "the directory of the backups, or - for standard output")
        .required()
        .option("--hold", arguments.hold,
                "how long the cluster keeps the changes for the next increment; default: 25h once there are increments")
        .option("--rate", arguments.rate, "read at most so many megabytes a second; 0: no limit")
        .action([&, kind](cli::Context& context) { return save(context, arguments, kind); });
  };
  saves(Kind::full, "save all databases as they are now");
  saves(Kind::incr, "save the changes since the last backup");
  saves(Kind::follow, "save the changes as they happen, until it is stopped")
      .option("--every", arguments.every, "time between two increments");

  const auto reads = [&](const std::string& name, const std::string& summary) -> cli::Command& {
    return tool.command(name, summary)
        .option("dir", arguments.path, "the directory of the backups, a file, or - for standard input")
        .required();
  };
  reads("list", "print the backups").with_output().action([&](cli::Context& context) {
    return show(context, arguments, &backup::Archive::list);
  });
  reads("verify", "read the backups, and check that they are whole").with_output().action([&](cli::Context& context) {
    return verify(context, arguments);
  });
  reads("rehearse", "restore into a scratch directory, check its rows and indexes, and remove it")
      .with_output()
      .option("--to", arguments.to, "as of this time, as for restore; default: the last moment")
      .option("--scratch", arguments.scratch, "make the scratch directory in this one; default: $TMPDIR or /var/tmp")
      .action([&](cli::Context& context) { return rehearse(context, arguments); });
  reads("history", "print what can be restored, and each DROP and TRUNCATE with the command that undoes it")
      .with_output()
      .action([&](cli::Context& context) { return backup::print_history(context, arguments.path); });
  arguments.cluster.add_to(reads("restore", "load everything into a cluster without tables, or a database or tables into any"))
      .option("--to", arguments.to,
              "as of this time: an age such as -1h, a date and time in UTC, or a timestamp; default: the last moment")
      .option("-t,--table", arguments.wanted.tables, "only this table or view, with all that belongs to it; can be repeated")
      .option("--as", arguments.wanted.as, "give the table, or else the database, this name")
      .flag("--missing", arguments.wanted.missing, "add the rows that a table lacks, if it exists")
      .option("--rate", arguments.load_rate, "load at most so many megabytes a second; 0: no limit")
      .option("--database", arguments.wanted.database, "only this database, or the one of these tables")
      .action([&](cli::Context& context) { return restore(context, arguments); });

  tool.command("prune", "remove old backups")
      .with_output()
      .option("dir", arguments.path, "the directory of the backups")
      .required()
      .option("--keep", arguments.keep, "keep every moment up to so long before the last one, such as 7d")
      .required()
      .action([&](cli::Context& context) { return prune(context, arguments); });
  return tool.run(argc, argv);
}
