// ddb-node: store ranges. See ddb-node(1).
#include "cli/check_stores.hpp"
#include "dump.hpp"
#include "serve.hpp"
#include "shrink.hpp"
#include "status.hpp"

int main(int argc, char** argv) {
  using namespace ddb;
  cli::Tool tool{"ddb-node", "store ranges, replicate them, serve reads and transactions"};

  node::ServeOptions serve;
  serve.memory.add_to(tool.command("serve", "run a node until SIGTERM"))
      .with_oracle()
      .option("-d,--data", serve.server.directories, "data directory, created if it does not exist; repeat for several stores, with a thread and a port each").required()
      .option("-l,--listen", serve.server.listen, "HOST:PORT to listen on; port 0: any free port")
      .option("--advertise", serve.server.advertise, "HOST:PORT at which others reach this node; default: the one it listens on")
      .option("--locality", serve.server.locality, "location of the node, such as region=eu,zone=a")
      .option("--metrics", serve.server.metrics.listen, "HOST:PORT at which to serve /metrics, /healthz and /readyz, see ddb-metrics(7)")
      .option("--spin", serve.spin, "while requests follow each other closely, poll this long before sleeping; 0: never")
      .option("--log", serve.log, "log file, reopened on SIGHUP; default: stderr")
      .flag("--insecure", serve.server.insecure, "allow addresses that are not loopback, to listen on and to connect to, without TLS")
      .action([&](cli::Context& context) { return node::serve(context, serve); });

  std::vector<std::string> addresses;
  tool.command("status", "print a line per replica")
      .with_oracle()
      .with_output()
      .option("address", addresses, "nodes to query; default: all of the cluster")
      .action([&](cli::Context& context) { return node::status(context, addresses); });

  node::ShrinkOptions shrink;
  tool.command("shrink", "give unused space back to the file systems, one node after the other, while they serve")
      .with_oracle_or_data(shrink.data)
      .with_output()
      .flag("-n,--dry-run", shrink.dry_run, "print what it would do, and how much room that needs")
      .option("--gain", shrink.gain_percent, "shrink only stores that would lose this many percent; 0: all").between(0, 100)
      .flag("-q,--quiet", shrink.quiet, "print nothing but failures")
      .option("node", shrink.nodes, "node ids; default: all")
      .action([&](cli::Context& context) { return node::shrink(context, shrink); });

  std::vector<std::string> directories;
  tool.command("check", "look for damage in the data directories of stopped nodes")
      .with_output()
      .option("dir", directories, "data directory; with several, their replicas are compared as well").required()
      .action([&](cli::Context& context) { return cli::check_stores(context, directories); });

  node::DumpOptions dump;
  tool.command("dump", "print the contents of the data directory of a stopped node")
      .with_output()
      .option("dir", dump.directory, "data directory").required()
      .option("part", dump.part, "part to print; default: ranges").one_of(node::dump_parts)
      .option("--range", dump.range, "only the range with this id")
      .action([&](cli::Context& context) { return node::dump(context, dump); });

  return tool.run(argc, argv);
}
