// ddb-route: run SQL against a cluster. See ddb-route(1).
#include <csignal>
#include <filesystem>

#include "cli/memory_option.hpp"
#include "cli/ready.hpp"
#include "filter.hpp"
#include "gateway/transaction_limit.hpp"
#include "gateway/user_option.hpp"
#include "import.hpp"
#include "job_commands.hpp"
#include "jobs/load_notice.hpp"
#include "outcome.hpp"
#include "pg/routine/library.hpp"
#include "serve.hpp"
#include "server/cluster.hpp"
#include "sessions.hpp"
#include "sql/row/memory_guard.hpp"
#include "status.hpp"

namespace {

using ddb::gateway::Workplace;

struct Where {
  std::string directory;        // a database there
  ddb::net::Address gateway{};  // or one that serves; without a host: a cluster
  std::optional<std::string> user{};  // there
  std::string locality{};
  std::chrono::microseconds timeout = std::chrono::seconds{10};
};

/// The cluster for as long as `body` works for it. Its warnings go to `log`, if there is one.
template <class Body>
ddb::Result<void> with_cluster(ddb::cli::Context& context, const Where& where, Body body, ddb::cli::Log* log = nullptr) {
  const auto warning = [&](const std::string& line) { log != nullptr ? log->warning(ddb::cli::as_event("trouble", line)) : context.note(line); };
  auto cluster = ddb::server::Cluster::open({.directory = where.directory, .oracles = [&] { return context.oracles(); }, .timeout = where.timeout,
                                             .warning = warning, .locality = where.locality});
  if (!cluster) return std::unexpected(cluster.error());
  return (*cluster)->close(body(**cluster));
}

/// The same for SQL alone: then a gateway that serves will do as well. `loads`: `body` may create and fill tables in several transactions.
template <class Body>
ddb::Result<void> with_source(ddb::cli::Context& context, const Where& where, bool loads, Body body) {
  if (where.gateway.host.empty()) {
    return with_cluster(context, where, [&](ddb::server::Cluster& cluster) {
      std::optional<ddb::jobs::LoadNotice> notice;
      if (loads) notice.emplace(cluster.loop(), cluster.options());
      const auto source = ddb::gateway::own_gateway(cluster.loop(), cluster.options());
      return body(Workplace{cluster.loop(), *source, cluster.name()});
    });
  }
  ddb::net::Loop loop;
  const std::string user = where.user.value_or(ddb::gateway::system_user());
  const auto source = ddb::gateway::served_gateway(loop, {.gateway = where.gateway, .user = user,
                                                          .password = [&] { return ddb::gateway::find_password(where.gateway, "ddb", user); }, .timeout = where.timeout});
  return body(Workplace{loop, *source, ddb::net::to_string(where.gateway)});
}

/// Where SQL runs.
ddb::cli::Command& with_place(ddb::cli::Command& command, Where& where) {
  return command.with_oracle_or_data(where.directory)
      .option("-r,--remote", where.gateway, "connect to the gateway at this address (ddb-route --listen) instead of a cluster, as the user of -U")
      .option("-U,--user", where.user, "user name for --remote; default: your login name. Passwords are read from PGPASSWORD and ~/.pgpass, as in psql");
}

/// What sqlite3 has in its command line and ddb-route has not, or not by this name. None is in the way of an option of its own.
ddb::cli::Command& with_options_of_sqlite(ddb::cli::Command& command, ddb::route::FilterOptions& filter, bool& bail) {
  return command.with_output_as_sqlite()
      .option("--cmd", filter.before, "").hidden()
      .option("--init", filter.init, "").hidden()
      .flag("--echo", filter.echo, "").hidden()
      .flag("--readonly", filter.read_only, "").hidden()
      .flag("--bail", bail, "").hidden()
      .flag("--no-prompt", filter.no_prompt, "").hidden()
      .alias("batch", "--no-prompt")  // --batch N is another one
      .without({"append", "deserialize", "interactive", "lookaside", "maxsize", "memtrace", "mmap", "nofollow", "nonce", "pagecache", "safe", "stats",
                "unsafe-testing", "utf8", "vfs", "zip"}, "sqlite3's");
}

/// "ddb-route DIR SQL", as "sqlite3 FILE SQL": a database in front, where no text can be.
void take_database(Where& where, ddb::route::FilterOptions& filter) {
  std::error_code none;
  if (filter.files.empty() || !std::filesystem::is_directory(filter.files.front() + "/oracle-1", none)) return;
  where.directory = filter.files.front();
  filter.files.erase(filter.files.begin());
  const auto is_sql = [&](const std::string& word) { return word != "-" && !std::filesystem::exists(word, none); };
  std::ranges::copy_if(filter.files, std::back_inserter(filter.commands), is_sql);
  std::erase_if(filter.files, is_sql);
}

ddb::Result<void> check_node(const ddb::server::NodeServerOptions& node, const Where& where, bool serves) {
  using ddb::Code;
  const ddb::server::NodeServerOptions none;
  const bool is_described = to_string(node.listen) != to_string(none.listen) || !node.advertise.empty() || !node.metrics.listen.host.empty();
  if (node.directory.empty() && is_described)
    return ddb::fail(Code::usage, "--node-listen, --node-advertise and --node-metrics are for --node", "add --node DIR");
  if (node.directory.empty()) return {};
  if (!serves) return ddb::fail(Code::usage, "--node is for servers", "add --listen, --pg or --http");
  if (!where.directory.empty()) return ddb::fail(Code::usage, "--data has a node already", "leave out --node");
  return {};
}

}  // namespace

int main(int argc, char** argv) {
  using namespace ddb;
  sql::count_sqlite_memory();
  std::signal(SIGXFSZ, SIG_IGN);  // a limit on the size of files is a full disk
  pg::share_functions();
  cli::Tool tool{"ddb-route", "run SQL against a ddb cluster, from -c, files or the standard input, or serve clients with --listen, --pg and --http"};

  route::FilterOptions filter;
  route::ServeOptions serve;
  Where where;
  cli::MemoryOption memory;
  std::optional<std::string> transaction_max;
  memory.add_to(with_place(tool, where))
      .option("--transaction-max", transaction_max, "how much one transaction may write, such as 20GB, or none; default: 4GB")
      .option("-t,--timeout", where.timeout, "timeout of a request to the cluster")
      .option("--locality", where.locality, "where this program runs, such as region=eu,zone=a; the past is read from nearby nodes")
      .option("file", filter.files, "file with SQL; -: the standard input. Or the directory of a database, followed by SQL")
      .group("Client options")
      .option("-c,--command", filter.commands, "run these statements; can be repeated")
      .flag("-k,--keep-going", filter.keep_going, "continue after a failed statement")
      .option("--batch", filter.batch, "for loads: commit after every N statements, and ignore BEGIN and COMMIT; 0: off")
      .option("--txn-id", filter.txn_id, "run everything as one transaction with this name, which commits only once; see outcome")
      .option("--migration", filter.migration, "newest migration that the statements were written for, see ddb-migrate(1)")
      .option("--database", filter.database, "database created by CREATE DATABASE, see ddb-pg(7); default: the main one")
      .flag("--skip-virtual", filter.skip_virtual, "skip virtual tables, such as full-text ones, and everything that uses them")
      .flag("--progress", filter.progress, "report the progress of a load every ten seconds; on a terminal this is the default")
      .flag("--no-pager", filter.no_pager, "print long results directly, not through $PAGER")
      .with_output()
      .group("Server options")
      .option("--listen", serve.listen, "serve MessagePack-RPC clients at this address, see ddb-rpc(5); port 0: any")
      .option("--pg", serve.pg, "serve PostgreSQL clients at this address, see ddb-pg(7); port 0: any")
      .option("--http", serve.http, "serve SQL over HTTP, for libSQL's clients and curl, at this address, see ddb-http(7); port 0: any")
      .option("--http-idle", serve.http_idle, "for --http: roll a stream's transaction back after this long without a request")
      .option("--isolation", serve.isolation, "for --pg: isolation level of sessions that ask for none; default: serializable").one_of({"serializable", "repeatable read", "read committed"})
      .option("--threads", serve.threads, "for --pg and --http: number of threads that serve clients").between(1, 256)
      .option("--auth", serve.auth, "how clients authenticate; default: trust on this machine, otherwise password").one_of({"trust", "password", "certificate"})
      .option("--audit", serve.audit, "file that records logins, definitions, grants, and the use of audited tables")
      .option("--metrics", serve.metrics, "HOST:PORT at which to serve /metrics, /healthz and /readyz, see ddb-metrics(7)")
      .option("--activity-port", serve.activity_port, "port at which the cluster's tools ask for sessions and statements, one for each thread; default: any").between(0, 65000)
      .option("--slow", serve.slow, "log statements that take at least this long, such as 200ms; default: none")
      .option("--drain", serve.drain, "how long open transactions may go on after SIGTERM")
      .option("--spin", serve.spin, "while requests follow each other closely, poll this long before sleeping; 0: never")
      .option("--node", serve.node.directory, "also run a node, with this data directory, in the same process")
      .option("--node-listen", serve.node.listen, "for --node: as ddb-node serve --listen")
      .option("--node-advertise", serve.node.advertise, "for --node: as ddb-node serve --advertise")
      .option("--node-metrics", serve.node.metrics.listen, "for --node: as ddb-node serve --metrics")
      .option("--log", serve.log, "log file, reopened on SIGHUP; default: stderr")
      .flag("--insecure", serve.insecure, "allow addresses that are not loopback, to listen on and to connect to, without TLS")
      .example("ddb-route --data shop -c 'SELECT 1 + 1'      # a database in a directory")
      .example("ddb-route -o 127.0.0.1:7101 schema.sql       # a script on a cluster")
      .example("ddb-route --data shop --pg 127.0.0.1:5432    # a server for psql and drivers");
  bool bail = false;
  with_options_of_sqlite(tool, filter, bail);

  route::OutcomeOptions outcome;
  tool.command("outcome", "print the outcome of a named transaction, and make it final")
      .with_oracle()
      .with_output()
      .option("--database", outcome.database, "database of the transaction; default: any")
      .flag("--forget", outcome.forget, "remove the name, as if it had never been used")
      .option("-t,--timeout", where.timeout, "timeout of a request to the cluster")
      .option("name", outcome.name, "name given to --txn-id")
      .required()
      .action([&](cli::Context& context) { return route::outcome(context, where.timeout, outcome); });

  route::ImportArguments import;
  with_place(tool.command("import", "import a SQLite database, or the rows of a CSV, TSV or JSON file"), where)
      .flag("--csv", import.csv, "the file is CSV; default: by its extension, .csv, .tsv, .json, .jsonl or .ndjson")
      .flag("--tsv", import.tsv, "the file is tab-separated, as written by ddb-route --tsv")
      .flag("--json", import.json, "the file has JSON objects: one per line, or in an array")
      .option("--separator", import.separator, "separator of CSV fields, one character; default: comma, semicolon, tab or bar, as detected")
      .option("--decimal", import.decimal, "decimal separator of numbers; the other one is then allowed between thousands").one_of({".", ","})
      .flag("--no-header", import.no_header, "the first record is data, and fields are in the order of the table's columns")
      .flag("--create", import.create, "create the table if it does not exist, with text columns named as in the file")
      .flag("--infer-types", import.infer_types, "as --create, with INTEGER and REAL columns where these keep every value; 007 stays text")
      .option("--collation", import.collation, "for a SQLite database: use this collation in place of its program's own").one_of({"BINARY", "NOCASE", "RTRIM"})
      .option("--database", import.database, "database created by CREATE DATABASE; default: the main one")
      .option("--existing", import.existing, "what to do with a row whose key already exists: report it as bad, skip it, or replace the existing row").one_of({"bad", "skip", "replace"})
      .option("--batch", import.batch, "rows per transaction").between(1, 1'000'000)
      .option("--bad-max", import.bad_max, "maximum number of bad rows to report and skip; one more stops the import")
      .option("--from", import.from_line, "start at this line of the file, to continue after an error")
      .option("--resume", import.resume, "keep the position under this name in the database: the same command then continues after a kill")
      .flag("--progress", import.progress, "report the progress every ten seconds; on a terminal this is the default")
      .option("-t,--timeout", where.timeout, "timeout of a request to the cluster")
      .option("file", import.file, "file to import, which may be compressed by gzip or zstd; -: the standard input")
      .required()
      .option("tables", import.tables, "table for the rows; for a SQLite database: import only these tables")
      .action([&](cli::Context& context) {
        if (auto fits = gateway::check_user_option(where.user, where.gateway); !fits) return fits;
        return with_source(context, where, true, [&](const Workplace& at) { return route::import(context, at, import); });
      });

  route::ExpireOptions expire;
  tool.command("expire", "delete the rows that have expired by the rules of their tables")
      .with_oracle_or_data(where.directory)
      .with_output()
      .flag("-n,--dry-run", expire.dry_run, "count them, and the values that are no times, and delete nothing")
      .option("--rate", expire.rate, "rows per second; 0: no limit; default: config/expire_rate, or 1000")
      .option("--batch", expire.batch, "rows per transaction").between(1, 10'000)
      .option("--database", expire.database, "only this database; default: all, or the main one if tables are named")
      .flag("-q,--quiet", expire.quiet, "print nothing but failures")
      .option("-t,--timeout", where.timeout, "timeout of a request to the cluster")
      .option("tables", expire.tables, "only these tables")
      .action([&](cli::Context& context) -> Result<void> {
        if (!where.directory.empty() && !std::filesystem::is_directory(where.directory + "/oracle-1"))
          return fail(Code::not_found, "there is no database in " + where.directory);
        return with_cluster(context, where, [&](server::Cluster& cluster) { return route::expire(context, cluster, expire); });
      });

  tool.command("finish", "finish the schema changes whose gateways are gone")
      .with_oracle_or_data(where.directory)
      .option("-t,--timeout", where.timeout, "timeout of a request to the cluster")
      .action([&](cli::Context& context) -> Result<void> {
        if (!where.directory.empty() && !std::filesystem::is_directory(where.directory + "/oracle-1"))
          return fail(Code::not_found, "there is no database in " + where.directory);
        return with_cluster(context, where, [&](server::Cluster& cluster) { return route::finish(context, cluster); });
      });

  std::vector<std::string> gateways;
  tool.command("status", "print a line of counters for each gateway")
      .with_output()
      .with_certs()
      .option("address", gateways, "HOST:PORT of gateways; default: $DDB_RPC")
      .action([&](cli::Context& context) { return route::status(context, gateways); });

  const auto about_sessions = [&](const char* name, const char* summary) -> cli::Command& {
    return tool.command(name, summary).with_oracle().option("-t,--timeout", where.timeout, "timeout of a request to the cluster");
  };
  about_sessions("sessions", "print the sessions of all gateways and programs: what they run, and whom they wait for")
      .with_output()
      .action([&](cli::Context& context) {
        return with_cluster(context, where, [&](server::Cluster& cluster) { return route::sessions(context, cluster); });
      });

  route::EndOptions end;
  about_sessions("end", "end a session, and roll its transaction back")
      .flag("--cancel", end.cancel, "only cancel its running statement")
      .option("--gateway", end.gateway, "the gateway of the session, if several have one with this id")
      .option("id", end.session, "id of the session, as sessions prints it")
      .required()
      .action([&](cli::Context& context) {
        return with_cluster(context, where, [&](server::Cluster& cluster) { return route::end_session(cluster, end); });
      });

  route::TopOptions top;
  about_sessions("top", "print the statements that took most time at all gateways, summed up by shape")
      .with_output()
      .option("-n,--count", top.count, "number of lines; 0: all")
      .option("--by", top.by, "what to sort by").one_of({"total", "mean", "max", "calls", "rows", "errors"})
      .flag("--reset", top.reset, "print nothing, and start counting anew")
      .action([&](cli::Context& context) {
        return with_cluster(context, where, [&](server::Cluster& cluster) { return route::top(context, cluster, top); });
      });

  return tool.run(argc, argv, [&](cli::Context& context) -> Result<void> {
    if (auto fits = gateway::check_user_option(where.user, where.gateway); !fits) return fits;
    if (auto set = memory.apply(); !set) return set;
    if (auto set = gateway::set_transaction_limit(transaction_max); !set) return set;
    if (!where.gateway.host.empty() && !where.directory.empty())
      context.note("warning: -d and --data name a directory, and have no effect with -r; a database of the gateway is --database NAME");
    if (bail) filter.keep_going = false;
    if (!context.names_oracle() && where.directory.empty() && where.gateway.host.empty()) take_database(where, filter);
    if (filter.read_only && !where.directory.empty() && !std::filesystem::is_directory(where.directory + "/oracle-1"))
      return fail(Code::not_found, "there is no database in " + where.directory);
    const bool serves = !serve.listen.host.empty() || !serve.pg.host.empty() || !serve.http.host.empty();
    if (serves && (!filter.commands.empty() || !filter.files.empty() || filter.txn_id || !filter.database.empty()))
      return fail(Code::usage, "--listen, --pg and --http serve programs", "leave out -c, --txn-id, --database and files");
    if (!serve.isolation.empty() && serve.pg.host.empty()) return fail(Code::usage, "--isolation is for --pg", "PRAGMA transaction_isolation sets it otherwise");
    if (serve.threads > 1 && serve.pg.host.empty() && serve.http.host.empty())
      return fail(Code::usage, "--threads is for --pg and --http", "add one of them, or leave it out");
    if (serve.http_idle != hrana::default_idle_timeout && serve.http.host.empty()) return fail(Code::usage, "--http-idle is for --http", "add --http, or leave it out");
    if (serve.http_idle <= Duration::zero()) return fail(Code::usage, "--http-idle must be longer than zero", "give a time such as 10s");
    if (!serves && (!serve.metrics.host.empty() || serve.slow != Duration::zero()))
      return fail(Code::usage, "--metrics and --slow are for servers", "add --listen, --pg or --http");
    if (!serves && (!serve.auth.empty() || !serve.audit.empty()))
      context.note("warning: --auth and --audit have no effect without --listen, --pg or --http");
    if (serves && filter.read_only)
      return fail(Code::usage, "--readonly is not for servers", "leave it out, and grant the clients' roles only SELECT");
    if (serves && !where.gateway.host.empty()) return fail(Code::usage, "--listen, --pg and --http serve a cluster", "leave out -r");
    if (auto fits = check_node(serve.node, where, serves); !fits) return fits;
    if (!where.directory.empty() || !serve.node.directory.empty()) memory.warn_if_short(context, 1);
    serve.runs_jobs = !where.directory.empty();
    serve.node.locality = where.locality;
    if (serves) {
      cli::ignore_hangups();
      cli::Log log;
      return with_cluster(context, where, [&](server::Cluster& cluster) { return route::serve(cluster, serve, log); }, &log);
    }
    return with_source(context, where, filter.batch > 0, [&](const Workplace& at) { return route::filter(context, at, filter); });
  });
}
