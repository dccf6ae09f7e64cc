// ddb-backup: takes, checks, prunes and restores backups. See ddb-backup(1).
#include <fmt/format.h>
#include <signal.h>
#include <unistd.h>

#include <cstdlib>
#include <functional>
#include <optional>
#include <string>

#include "backup/background.hpp"
#include "backup/damage.hpp"
#include "backup/history_rows.hpp"
#include "backup/ledger.hpp"
#include "backup/local_storage.hpp"
#include "backup/program.hpp"
#include "backup/rehearsal.hpp"
#include "backup/reporter.hpp"
#include "backup/restore.hpp"
#include "backup/save.hpp"
#include "backup/scratch_directory.hpp"
#include "backup/service.hpp"
#include "backup/times.hpp"
#include "bucket/bucket.hpp"
#include "cli/ready.hpp"
#include "pg/depend/fitted_definitions.hpp"
#include "pg/depend/renamed_policy.hpp"
#include "pg/depend/returned_partition.hpp"
#include "pg/routine/library.hpp"
#include "shell/temporary_file.hpp"

namespace {

using namespace ddb;
using backup::Kind;

struct Arguments {
  backup::ClusterArguments cluster;
  std::string path;
  std::string endpoint;
  uint32_t part_size = 0;
  std::vector<std::string> recipients;
  std::vector<std::string> keys;
  std::string full_every = "1d";
  std::optional<std::string> hold;
  std::string every = "2s";
  uint32_t rate = 120;  // J16
  uint32_t load_rate = 0;
  std::optional<std::string> keep;
  std::string to;
  std::string timeline;
  std::string scratch;
  backup::Wanted wanted;
  bool is_dry_run = false;
  bool is_quiet = false;
  bool as_json = false;
};

/// With a key, backups that are not encrypted are refused, so the environment's is only for the place that it names. Most commands
/// need no key, and one that was lost must not stop them.
std::vector<std::string> key_files(const Arguments& arguments) {
  const char* const place = std::getenv("DDB_BACKUPS");
  const char* const key = std::getenv("DDB_BACKUP_KEY");
  const bool applies = arguments.keys.empty() && place != nullptr && key != nullptr && arguments.path == place;
  return applies && ::access(key, F_OK) == 0 ? std::vector<std::string>{key} : arguments.keys;
}

/// Null if the path names no bucket.
Result<std::shared_ptr<backup::Storage>> open_bucket(const Arguments& arguments) {
  if (arguments.path.starts_with(backup::bucket_scheme))
    return bucket::open_storage(arguments.path, arguments.endpoint, uint64_t{arguments.part_size} << 20);
  if (arguments.endpoint.empty() && arguments.part_size == 0) return nullptr;
  return fail(Code::usage, "--endpoint and --part-size are options of a bucket", "name one as s3://bucket/prefix");
}

Result<backup::Archive> open_archive(const Arguments& arguments, const Result<backup::PrivateKeys>& keys) {
  const auto storage = keys ? open_bucket(arguments) : std::unexpected(keys.error());
  if (!storage) return std::unexpected(storage.error());
  auto archive = *storage ? backup::Archive{*storage, *keys} : backup::Archive::open(arguments.path, *keys);
  if (!archive || arguments.timeline.empty()) return archive;
  const auto timeline = backup::timeline_named(arguments.timeline);
  if (!timeline) return fail(Code::usage, arguments.timeline + " is not the name of a timeline", "ddb-backup list shows them");
  if (auto found = archive->use_timeline(*timeline); !found) return std::unexpected(found.error());
  return archive;
}

Result<backup::Archive> open_archive(const Arguments& arguments) {
  return open_archive(arguments, backup::read_private_keys(key_files(arguments)));
}

/// J31: among several timelines, takes the one that the cluster writes, or else the one that has the moment, and says so.
Result<void> settle_timeline(backup::Connection& connection, backup::Archive& archive, Timestamp at) {
  if (!archive.has_timelines() || archive.timeline()) return {};
  const auto parts = archive.list();
  if (!parts) return std::unexpected(parts.error());
  const size_t count = backup::timelines_of(*parts).size();
  if (count < 2) return {};
  const auto own = backup::find_own_timeline(connection, *parts);
  if (!own) return std::unexpected(own.error());
  const bool takes_own = *own && (!at || backup::parts_of(*parts, **own).front().to <= at);
  const auto chosen = takes_own ? **own : backup::choose_timeline(*parts, at, archive.name());
  if (!chosen) return std::unexpected(chosen.error());
  connection.note(fmt::format("{} has {} timelines: reading {}, which {}; --timeline chooses another", archive.name(), count,
                              name_of(*chosen),
                              takes_own ? "is this cluster's"
                              : at      ? "is the one for that moment"
                                        : "began after the others had ended"));
  return archive.use_timeline(*chosen);
}

Result<backup::SaveOptions> save_options(const Arguments& arguments) {
  const auto every = backup::parse_span("--every", arguments.every),
             hold = backup::parse_span("--hold", arguments.hold.value_or("0"));
  if (!every || !hold) return std::unexpected(every ? hold.error() : every.error());
  const auto recipients = backup::read_public_keys(arguments.recipients);
  auto storage = recipients ? open_bucket(arguments) : std::unexpected(recipients.error());
  if (!storage) return std::unexpected(storage.error());
  if (!*storage && arguments.path != "-") *storage = std::make_shared<backup::LocalStorage>(arguments.path);
  return backup::SaveOptions{.storage = *storage,
                             .recipients = *recipients,
                             .hold = arguments.hold ? std::optional{*hold} : std::nullopt,
                             .rate = uint64_t{arguments.rate} * 1'000'000,
                             .every = *every};
}

Result<void> save(cli::Context& context, const Arguments& arguments, Kind kind) {
  const auto options = save_options(arguments);
  if (!options) return std::unexpected(options.error());
  // The increments of `follow` are small, and must not be late.
  if (kind != Kind::follow && arguments.rate > 0) backup::run_in_background();
  return arguments.cluster.run(context, false, [&](backup::Connection& connection) {
    if (options->storage) options->storage->attach(connection);
    return backup::save(connection, kind, *options);
  });
}

Result<void> serve(cli::Context& context, const Arguments& arguments) {
  const auto full_every = backup::parse_span("--full-every", arguments.full_every),
             keep = backup::parse_span("--keep", arguments.keep.value_or("7d"));
  if (!full_every || !keep) return std::unexpected(keep ? full_every.error() : keep.error());
  if (*full_every == Duration{}) return fail(Code::usage, "--full-every cannot be 0", "ddb-backup follow renews no full backup");
  const auto options = save_options(arguments);
  if (!options) return std::unexpected(options.error());
  if (!options->storage) return fail(Code::usage, "auto needs a directory or a bucket");
  cli::ignore_hangups();  // it reads its keys whenever it connects
  return arguments.cluster.run(context, false, [&](backup::Connection& connection) {
    options->storage->attach(connection);
    return backup::run_service(connection, *options, {*full_every, *keep});
  });
}

Result<void> probe(const Arguments& arguments) {
  const auto options = save_options(arguments);
  if (!options) return std::unexpected(options.error());
  return options->storage ? options->storage->probe() : fail(Code::usage, "probe needs a directory or a bucket");
}

Result<void> keygen(cli::Context& context, const Arguments& arguments) {
  const auto key = backup::write_key_pair(arguments.path);
  if (!key) return std::unexpected(key.error());
  context.note(fmt::format(
      "key {0}: take backups with --encrypt-to {1}.pub; keep {1} safe and off the cluster, for nothing else restores them",
      key->fingerprint(), arguments.path));
  return {};
}

Result<void> history(cli::Context& context, const Arguments& arguments) {
  auto archive = open_archive(arguments);
  if (!archive) return std::unexpected(archive.error());
  std::vector<std::string> source{arguments.path};
  if (!arguments.endpoint.empty()) source.insert(source.end(), {"--endpoint", arguments.endpoint});
  for (const std::string& key : key_files(arguments)) source.insert(source.end(), {"--key", key});
  return backup::print_history(context, *archive, source);
}

/// The files that `follow` has written one after the other are one row.
void print_timeline(cli::Output& out, const backup::Parts& parts) {
  for (size_t next = 0; next < parts.size();) {
    backup::Part row = parts[next];
    uint64_t files = 1;
    for (++next; next < parts.size() && row.kind == Kind::follow && parts[next].kind == row.kind && parts[next].from <= row.to;
         ++next, ++files) {
      row.to = parts[next].to;
      row.bytes += parts[next].bytes;
    }
    const auto from = row.from ? std::optional{backup::shown(row.from)} : std::nullopt;
    out.row(name_of(row.kind), from, backup::shown(row.to), files, row.bytes, row.to, name_of(row.timeline));
  }
}

void print(cli::Output& out, const backup::Parts& parts) {
  out.columns({"kind", "from", "to", "files", "bytes", "timestamp", "timeline"});
  for (const backup::Parts& timeline : backup::timelines_of(parts)) print_timeline(out, timeline);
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
  auto archive = open_archive(arguments);
  if (archive && arguments.is_dry_run) archive->keep_files();
  const auto parts = archive ? work(*archive) : std::unexpected(archive.error());
  if (!parts) return std::unexpected(parts.error());
  print(context.out(), *parts);
  return report_suspects(context, *archive);
}

/// J42: tells the cluster if `why` is damage, and adds to its hint what has come of that. `find` gets an archive that no other
/// connection has used. Only for a directory or a bucket, and with the keys that were read, because a pipe cannot be read twice.
void tell_cluster(cli::Context& context, const Arguments& arguments, const backup::PrivateKeys& keys, Error& why,
                  const std::function<Result<std::vector<backup::DamagedChain>>(backup::Archive&)>& find) {
  if (why.code != Code::bad_data) return;
  const auto add = [&](const std::string& outcome) { why.hint += (why.hint.empty() ? "" : "; ") + outcome; };
  auto archive = open_archive(arguments, keys);
  auto storage = open_bucket(arguments).value_or(nullptr);
  if (!archive || !archive->has_timelines()) return;
  if (!storage) storage = std::make_shared<backup::LocalStorage>(arguments.path);
  backup::ClusterArguments cluster = arguments.cluster;
  const auto told = cluster.run_if_named(context, [&](backup::Connection& connection) -> Result<void> {
    Result<std::vector<backup::DamagedChain>> chains;
    const auto read = connection.aside([&] { return chains = find(*archive), Result<void>{}; });
    if (!read || !chains) return std::unexpected(read ? chains.error() : read.error());
    const auto is_own = backup::report_damage(connection, *storage, *chains);
    if (is_own.value_or(false)) add("the cluster has been told, and its next backup there is a full one");
    return is_own ? Result<void>{} : std::unexpected(is_own.error());
  });
  if (!told) add("the cluster could not be told: " + told.error().message);
}

Result<void> verify(cli::Context& context, const Arguments& arguments) {
  const auto keys = backup::read_private_keys(key_files(arguments));
  auto archive = open_archive(arguments, keys);
  if (!archive) return std::unexpected(archive.error());
  auto parts = archive->verify();
  if (!parts && archive->has_timelines()) tell_cluster(context, arguments, *keys, parts.error(), backup::find_damaged_chains);
  if (!parts) return std::unexpected(parts.error());
  if (!arguments.is_quiet) print(context.out(), *parts);
  if (archive->has_opaque() && !arguments.is_quiet)
    context.note("without --key, only the checksums and the chain of encrypted backups are checked");
  const backup::Part* const newest = backup::full_before(*parts, Timestamp{UINT64_MAX});
  return report_suspects(context, *archive, newest != nullptr ? newest->to : Timestamp{});
}

Result<void> prune(cli::Context& context, const Arguments& arguments) {
  const auto keep = backup::parse_span("--keep", *arguments.keep);
  if (!keep) return std::unexpected(keep.error());
  return show(context, arguments, [&](backup::Archive& archive) { return archive.prune(*keep); });
}

Result<void> restore(cli::Context& context, const Arguments& arguments) {
  backup::Wanted wanted = arguments.wanted;
  wanted.rename_policy = pg::depend::renamed_policy;
  wanted.plan_partition = pg::depend::returned_partition;
  wanted.fit_definitions = pg::depend::fitted_definitions;
  if (!wanted.into.empty() && wanted.tables.empty())
    return fail(Code::usage, "--into is the database that gets single tables",
                "name them with --table, or rename a database with --as");
  if (!wanted.as.empty() && (wanted.tables.size() > 1 || (wanted.tables.empty() && wanted.database.empty())))
    return fail(Code::usage, "--as is the new name of one table or database", "name it with --table or --database");
  if (wanted.missing && (wanted.tables.empty() || !wanted.as.empty()))
    return fail(Code::usage, "--missing adds rows to tables under their own names", "name them with --table, and leave --as out");
  if (wanted.exact && !wanted.tables.empty() && !wanted.as.empty())
    return fail(Code::usage, "--exact brings a table back in its own place, and --as makes a copy", "leave one of them out");
  auto archive = open_archive(arguments);
  if (!archive) return std::unexpected(archive.error());
  return arguments.cluster.run(context, true, [&](backup::Connection& connection) -> Result<void> {
    archive->attach(connection);
    const auto at = backup::read_moment(connection, "--to", arguments.to);
    if (!at) return std::unexpected(at.error());
    wanted.at = *at;
    if (auto settled = settle_timeline(connection, *archive, *at); !settled) return settled;
    const backup::RestoreOptions options{.rate = uint64_t{arguments.load_rate} * 1'000'000,
                                         .splits = !arguments.cluster.is_embedded()};
    const auto restored = backup::restore(connection, *archive, wanted, options);
    for (const auto& [moment, why] : archive->damaged())
      context.note("warning: " + why.message + ": began with an older full backup, and its increments up to the same moment");
    if (!restored) return std::unexpected(restored.error());
    if (wanted.missing) context.note(fmt::format("rows added to tables that existed: {}", restored->added_rows));
    if (arguments.as_json) context.out().use({.format = cli::Format::json});
    context.out().columns({"moment", "databases", "tables", "timestamp"});
    context.out().row(backup::shown(restored->at), restored->databases, restored->tables, restored->at);
    return report_suspects(context, *archive);
  });
}

Result<void> rehearse(cli::Context& context, const Arguments& arguments) {
  const auto keys = backup::read_private_keys(key_files(arguments));
  auto archive = open_archive(arguments, keys);
  if (!archive) return std::unexpected(archive.error());
  backup::Parts listed;
  const auto job = [&](backup::Connection& connection) -> Result<void> {
    archive->attach(connection);
    const auto at = backup::read_moment(connection, "--to", arguments.to);
    const auto settled = at ? settle_timeline(connection, *archive, *at) : std::unexpected(at.error());
    if (settled && archive->has_timelines()) listed = archive->list().value_or(backup::Parts{});
    const auto done = settled ? backup::rehearse(connection, *archive, *at) : std::unexpected(settled.error());
    if (!archive->damaged().empty()) {
      const Error& why = archive->damaged().rbegin()->second;
      return fail(why.code, why.message, done ? "take a new full backup; until then, restore uses an older one" : why.hint);
    }
    if (!archive->suspects().empty()) return std::unexpected(archive->suspects().begin()->second);
    if (!done) return std::unexpected(done.error());
    const backup::Restored& restored = done->restored;
    context.out().columns({"moment", "databases", "tables", "rows", "timestamp"});
    context.out().row(backup::shown(restored.at), restored.databases, restored.tables, done->rows, restored.at);
    return {};
  };
  const std::string parent = arguments.scratch.empty() ? shell::temporary_directory() : arguments.scratch;
  auto done = backup::with_scratch_directory(parent, [&](const std::string& path) {
    backup::ClusterArguments scratch;
    scratch.set_directory(path + "/data");
    return scratch.run(context, true, job);
  });
  if (done || !archive->has_timelines()) return done;
  tell_cluster(context, arguments, *keys, done.error(), [&](backup::Archive& fresh) -> Result<std::vector<backup::DamagedChain>> {
    // Damage before an earlier moment may lie in an older chain.
    if (!arguments.to.empty()) return backup::find_damaged_chains(fresh);
    return backup::chain_in_use(*archive, listed, done.error());
  });
  return done;
}

}  // namespace

int main(int argc, char** argv) {
  pg::share_functions();
  cli::Tool tool{"ddb-backup", "take, check, prune and restore backups"};
  Arguments arguments;
  ::signal(SIGXFSZ, SIG_IGN);  // a limit on the size of files is a full disk

  const auto command = [&](const std::string& name, const std::string& summary, const std::string& or_else) -> cli::Command& {
    return tool.command(name, summary)
        .option("dir", arguments.path, "the directory of the backups, or s3://bucket/prefix" + or_else)
        .required()
        .option("--endpoint", arguments.endpoint,
                "the URL of the bucket's server; default: $AWS_ENDPOINT_URL, or Amazon's in $AWS_REGION");
  };
  const auto saves = [&](const std::string& name, const std::string& summary, const std::string& or_else) -> cli::Command& {
    return arguments.cluster.add_to(command(name, summary, or_else))
        .option("--encrypt-to", arguments.recipients, "encrypt to this public key, or the one in this file; can be repeated")
        .option("--part-size", arguments.part_size, "upload parts of so many MiB, instead of a size that fits the cluster")
        .between(5, 5120)
        .option("--hold", arguments.hold,
                "how long the cluster keeps the changes for the next increment; default: 25h once there are increments")
        .option("--rate", arguments.rate, "read at most so many megabytes a second; 0: no limit");
  };
  const auto saving = [&](Kind kind) {
    return [&arguments, kind](cli::Context& context) { return save(context, arguments, kind); };
  };
  saves("full", "save all databases as they are now", ", or - for standard output").action(saving(Kind::full));
  saves("incr", "save the changes since the last backup", ", or - for standard output").action(saving(Kind::incr));
  saves("follow", "save the changes as they happen, until it is stopped", "")
      .option("--every", arguments.every, "time between two increments")
      .action(saving(Kind::follow));
  saves("auto", "follow, take full backups, check and prune; or stand by while another process does", "")
      .option("--every", arguments.every, "time between two increments")
      .option("--full-every", arguments.full_every, "time between two full backups")
      .option("--keep", arguments.keep, "keep every moment up to so long before the last one; default: 7d")
      .action([&](cli::Context& context) { return serve(context, arguments); });

  const auto reads = [&](const std::string& name, const std::string& summary) -> cli::Command& {
    return command(name, summary, ", a file, or - for standard input")
        .option("--key", arguments.keys, "decrypt with the private key in this file; can be repeated")
        .option("--timeline", arguments.timeline, "only this timeline, as list names it");
  };
  reads("list", "print the backups").with_output().action([&](cli::Context& context) {
    return show(context, arguments, &backup::Archive::list);
  });
  arguments.cluster.add_optional_to(reads("verify", "read the backups, and check that they are whole"))
      .with_output()
      .flag("-q,--quiet", arguments.is_quiet, "print nothing if they are")
      .action([&](cli::Context& context) { return verify(context, arguments); });
  arguments.cluster
      .add_optional_to(reads("rehearse", "restore into a scratch directory, check its rows and indexes, and remove it"))
      .with_output()
      .option("--to", arguments.to, "as of this time, as for restore; default: the last moment")
      .option("--scratch", arguments.scratch, "make the scratch directory in this one; default: $TMPDIR or /var/tmp")
      .action([&](cli::Context& context) { return rehearse(context, arguments); });
  reads("history", "print what can be restored, and each DROP and TRUNCATE with the command that undoes it")
      .with_output()
      .action([&](cli::Context& context) { return history(context, arguments); });
  arguments.cluster.add_to(reads("restore", "load everything into a cluster without tables, or a database or tables into any"))
      .option("--to", arguments.to,
              "as of this time: an age such as -1h, a date and time in UTC, or a timestamp; default: the last moment")
      .option("-t,--table", arguments.wanted.tables, "only this table or view, with all that belongs to it; can be repeated")
      .option("--as", arguments.wanted.as, "give the table, or else the database, this name")
      .flag("--missing", arguments.wanted.missing, "add the rows that a table lacks, if it exists")
      .flag("--exact", arguments.wanted.exact, "refuse if later changes keep the saved state from returning")
      .option("--rate", arguments.load_rate, "load at most so many megabytes a second; 0: no limit")
      .option("--database", arguments.wanted.database, "only this database, or the one of these tables")
      .option("--into", arguments.wanted.into, "put the tables into this database, such as theirs after a rename")
      .flag("--json", arguments.as_json, "print the result as a JSON object")
      .action([&](cli::Context& context) { return restore(context, arguments); });

  command("prune", "remove old backups", "")
      .with_output()
      .option("--keep", arguments.keep, "keep every moment up to so long before the last one, such as 7d")
      .required()
      .option("--timeline", arguments.timeline, "only this timeline; default: each by itself")
      .flag("-n,--dry-run", arguments.is_dry_run, "print what would be removed, and remove nothing")
      .action([&](cli::Context& context) { return prune(context, arguments); });
  command("drop", "remove all backups of one timeline", "")
      .with_output()
      .option("--timeline", arguments.timeline, "its name, as list shows it")
      .required()
      .flag("-n,--dry-run", arguments.is_dry_run, "print what would be removed, and remove nothing")
      .action([&](cli::Context& context) { return show(context, arguments, &backup::Archive::drop); });
  arguments.cluster.add_to(command("forget", "tell the cluster that no more backups go to this place", ""))
      .action([&](cli::Context& context) {
        return arguments.cluster.run(context, false, [&](backup::Connection& connection) {
          return backup::forget_destination(connection, arguments.path);
        });
      });
  command("probe", "try to write, read and remove a small file", "").action([&](cli::Context&) { return probe(arguments); });
  tool.command("keygen", "make a key pair for encrypted backups")
      .option("file", arguments.path, "the new file of the private key; the public one goes into FILE.pub")
      .required()
      .action([&](cli::Context& context) { return keygen(context, arguments); });
  return tool.run(argc, argv);
}
