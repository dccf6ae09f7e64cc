// ddb-bench: generate load, measure, record histories. See ddb-bench(1).
#include "check.hpp"
#include "check/check.hpp"
#include "kv.hpp"
#include "slt.hpp"
#include "sql.hpp"
#include "tpcc.hpp"
#include "tso.hpp"
#include "ycsb.hpp"

namespace {

constexpr const char* database_help = "database created by CREATE DATABASE; default: the main one";

void add_load(ddb::cli::Command& command, ddb::bench::LoadOptions& load, ddb::Duration& timeout) {
  command.with_output()
      .option("-c,--clients", load.clients, "number of logical clients, each with one operation in progress").between(1, 1'000'000)
      .option("-d,--duration", load.duration, "duration, such as 10s")
      .option("-n,--operations", load.operations, "number of operations instead of a duration; 0: no limit")
      .option("--pause", load.pause, "pause of each client between two operations, such as 10ms")
      .option("--plot", load.plot.file, "SVG file to write, with throughput and latency over time")
      .option("--events", load.plot.events, "file with events to mark there: lines with a time in UTC, as written by ddb-split auto")
      .option("--spin", load.spin, "poll this long before sleeping, such as 50us; uses a CPU core to reduce latency")
      .option("--timeout", timeout, "timeout of an operation over all its attempts, such as 10s");
}

void add_pg(ddb::cli::Command& command, ddb::bench::PgOptions& pg) {
  add_load(command, pg.load, pg.timeout);
  command.option("--pg", pg.servers, "server, as postgresql://USER@HOST:PORT/DATABASE; repeat it for several; default: $DDB_PG")
      .option("--seed", pg.seed, "seed of rows and operations");
}

}  // namespace

int main(int argc, char** argv) {
  using namespace ddb;
  cli::Tool tool{"ddb-bench", "generate load, measure performance, and check answers"};

  bench::KvOptions kv;
  auto& kv_command = tool.command("kv", "write and read rows directly on the nodes");
  add_load(kv_command, kv.load, kv.timeout);
  kv_command.with_oracle()
      .option("-r,--read-percent", kv.read_percent, "percentage of reads").between(0, 100)
      .option("--cas-percent", kv.cas_percent, "percentage of compare-and-set transactions").between(0, 100)
      .option("--transfer-percent", kv.transfer_percent, "percentage of transactions that read rows and write them").between(0, 100)
      .option("--transaction-size", kv.transaction_size, "number of rows in each of these").between(1, 100'000)
      .option("-s,--value-bytes", kv.value_bytes, "size of a value").between(1, 1 << 20)
      .option("-k,--keys", kv.keys, "number of different keys").between(1, 1e9)
      .option("--distribution", kv.distribution, "distribution of keys").one_of({"uniform", "zipf", "sequential"})
      .option("--theta", kv.theta, "skew of zipf").between(0.01, 0.999)
      .option("--seed", kv.seed, "seed of random keys and operations")
      .flag("--no-preload", kv.no_preload, "do not write every key once before reading")
      .option("--history", kv.history, "record every operation in this file; see ddb-history(5)")
      .action([&](cli::Context& context) { return bench::run_kv(context, kv); });

  bench::TsoOptions tso;
  auto& tso_command = tool.command("tso", "get timestamps from the oracle");
  add_load(tso_command, tso.load, tso.timeout);
  tso_command.with_oracle()
      .flag("--single", tso.single, "send a request for every timestamp, instead of one for all waiting clients")
      .action([&](cli::Context& context) { return bench::run_tso(context, tso); });

  bench::SqlOptions sql;
  auto& sql_command = tool.command("sql", "run a file of statements at a gateway, again and again");
  add_load(sql_command, sql.load, sql.timeout);
  sql_command.option("file", sql.file, "statements, which may use :n, :client and :random; -: the standard input").required()
      .option("--rpc", sql.gateways, "HOST:PORT[,HOST:PORT...] of gateways; default: $DDB_RPC")
      .option("--database", sql.database, database_help)
      .option("-k,--keys", sql.keys, "upper limit of :random").between(1, 1e18)
      .option("--seed", sql.seed, "seed of :random")
      .action([&](cli::Context& context) { return bench::run_sql(context, sql); });

  bench::TpccOptions tpcc;
  auto& tpcc_command = tool.command("tpcc", "load, run or check TPC-C, on ddb or PostgreSQL");
  add_pg(tpcc_command, tpcc.pg);
  tpcc_command.option("step", tpcc.step, "replace the tables, run transactions, or check consistency").required().one_of({"load", "run", "check"})
      .option("-w,--warehouses", tpcc.warehouses, "number of warehouses to load").between(1, 100'000)
      .option("--shrink", tpcc.shrink, "load this many times fewer items, customers and orders").between(1, 100)
      .option("--isolation", tpcc.isolation, "isolation level of transactions").one_of({"serializable", "snapshot", "read-committed"})
      .action([&](cli::Context& context) { return bench::run_tpcc(context, tpcc); });

  bench::YcsbOptions ycsb;
  auto& ycsb_command = tool.command("ycsb", "load or run YCSB, on ddb or PostgreSQL");
  add_pg(ycsb_command, ycsb.pg);
  ycsb_command.option("step", ycsb.step, "replace the table, or run this workload").required().one_of({"load", "a", "b", "c", "d", "e", "f"})
      .option("-k,--keys", ycsb.records, "number of records to load").between(1, 1e9)
      .option("--distribution", ycsb.distribution, "distribution of records, instead of the workload's").one_of({"uniform", "zipf", "latest"})
      .action([&](cli::Context& context) { return bench::run_ycsb(context, ycsb); });

  bench::CheckOptions check;
  auto& check_command = tool.command("check", "run workloads and check that the answers are consistent");
  check_command.with_output()
      .option("workload", check.workloads, "workloads to run; default: all").one_of(check::workload_names())
      .option("--file", check.file, "check a recorded history instead; -: the standard input")
      .option("--isolation", check.isolation, "isolation level of transactions, at which their history is checked").one_of({"serializable", "snapshot", "read-committed"})
      .option("--via", check.via, "use gateways, or the nodes directly").one_of({"sql", "kv"})
      .flag("--shared-rows", check.shared_rows, "keep three registers or lists in the columns of each row")
      .flag("--search", check.search, "keep the sets in a full-text table, and read them through its index")
      .flag("--joins", check.joins, "read by joins over a secondary index, whose look-ups are batched")
      .with_oracle()
      .option("--rpc", check.gateways, "HOST:PORT[,HOST:PORT...] of gateways; default: $DDB_RPC")
      .option("--database", check.database, database_help)
      .option("-c,--clients", check.clients, "number of logical clients for each workload").between(1, 1'000)
      .option("-d,--duration", check.duration, "duration, such as 10s")
      .option("--pause", check.pause, "pause of each client between two operations, such as 100ms")
      .option("--timeout", check.timeout, "timeout of a statement over all its attempts, such as 10s")
      .option("--history", check.history, "record every operation in this file; see ddb-history(5)")
      .option("--seed", check.seed, "seed of random keys and operations")
      .action([&](cli::Context& context) { return bench::run_check(context, check); });

  bench::SltOptions slt;
  auto& slt_command = tool.command("slt", "run sqllogictest files at a gateway, each in an empty database");
  slt_command.with_output()
      .option("file", slt.files, "sqllogictest file; -: the standard input").required()
      .option("--rpc", slt.gateways, "HOST:PORT of the gateway; default: $DDB_RPC")
      .option("--database", slt.database, database_help)
      .flag("--drop", slt.drop, "drop all tables and views of the database first")
      .option("--timeout", slt.timeout, "timeout of a statement, such as 10s")
      .action([&](cli::Context& context) { return bench::run_slt(context, slt); });

  return tool.run(argc, argv);
}
