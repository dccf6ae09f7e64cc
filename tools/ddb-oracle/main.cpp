// ddb-oracle: agree on time and on metadata. See ddb-oracle(1).
#include "cli/check_stores.hpp"
#include "clocks.hpp"
#include "lock.hpp"
#include "members.hpp"
#include "metadata.hpp"
#include "recover.hpp"
#include "serve.hpp"
#include "status.hpp"
#include "upgrade.hpp"

int main(int argc, char** argv) {
  using namespace ddb;
  cli::Tool tool{"ddb-oracle", "provide timestamps and store metadata"};

  oracle::ServeOptions serve;
  serve.memory.add_to(tool.command("serve", "run a member of the oracle until SIGTERM"))
      .with_certs()
      .option("-d,--data", serve.server.directory, "data directory; created if it does not exist").required()
      .option("-l,--listen", serve.server.listen, "HOST:PORT to listen on; port 0: any free port")
      .option("--peers", serve.server.peers, "HOST:PORT,HOST:PORT... of all members, the same list on each; default: this one alone")
      .option("--join", serve.server.join, "HOST:PORT,HOST:PORT... of existing members: wait until ddb-oracle add adds this one")
      .flag("--replace", serve.server.replace, "with an empty directory, take the place of the member that had this address")
      .option("--advertise", serve.server.advertise, "HOST:PORT at which others reach this member; default: the one it listens on")
      .option("--locality", serve.server.locality, "location of the member, such as region=eu,zone=a")
      .option("--replicas", serve.server.replicas, "number of replicas of a new range, set when the oracle is founded").between(1, 9)
      .option("--metrics", serve.server.metrics.listen, "HOST:PORT at which to serve /metrics, /healthz and /readyz, see ddb-metrics(7)")
      .option("--spin", serve.spin, "while requests follow each other closely, poll this long before sleeping; 0: never")
      .option("--log", serve.log, "log file, reopened on SIGHUP; default: stderr")
      .flag("--insecure", serve.server.insecure, "allow addresses that are not loopback, to listen on and to connect to, without TLS")
      .action([&](cli::Context&) { return oracle::serve(serve); });

  oracle::ClientOptions client;
  const auto verb = [&](const char* name, const char* summary) -> cli::Command& {
    return tool.command(name, summary).with_oracle().option("--timeout", client.timeout, "timeout, such as 500ms or 10s");
  };
  oracle::KeyOptions keys;
  const auto with_keys = [&](cli::Command& command, oracle::KeyOptions& into) -> cli::Command& {
    return command.option("key", into.key, "key").required()
        .flag("--prefix", into.prefix, "all keys that begin with this one")
        .option("--end", into.end, "all keys from the key up to this one, exclusive");
  };
  std::optional<uint64_t> if_revision;
  bool yes = false;  // whatever may be lost

  uint32_t count = 1;
  verb("time", "print new timestamps").with_output()
      .option("-n,--count", count, "number of timestamps").between(1, 65'536)
      .action([&](cli::Context& context) { return oracle::time(context, client, count); });

  with_keys(verb("get", "print keys of the metadata store"), keys).with_output()
      .action([&](cli::Context& context) { return oracle::get(context, client, keys); });

  oracle::PutOptions put;
  verb("put", "write a key").with_output()
      .option("key", put.key, "key").required()
      .option("value", put.value, "value; -: the standard input").required()
      .option("--if-revision", if_revision, "only if the last change of the key was at this revision; 0: only if it does not exist")
      .option("--lease", put.lease, "delete the key when this lease ends")
      .flag("--yes", put.yes, "allow keys that ddb itself uses, and unknown settings")
      .action([&](cli::Context& context) { return oracle::put(context, client, put, if_revision); });

  with_keys(verb("del", "delete keys"), keys).with_output()
      .option("--if-revision", if_revision, "only if the last change of the key was at this revision")
      .flag("--yes", yes, "allow keys that ddb itself uses")
      .action([&](cli::Context& context) { return oracle::del(context, client, keys, if_revision, yes); });

  oracle::WatchOptions watch;
  with_keys(verb("watch", "print changes as they happen"), watch.keys).with_output()
      .option("--from", watch.from, "start with the changes of this revision; default: new changes")
      .option("-n,--count", watch.count, "exit after this number of changes")
      .action([&](cli::Context& context) { return oracle::watch(context, client, watch); });

  std::chrono::microseconds ttl{};
  verb("grant", "create a lease").with_output()
      .option("ttl", ttl, "time to live, unless keep renews it, such as 10s").required()
      .action([&](cli::Context& context) { return oracle::grant(context, client, ttl); });

  uint64_t lease = 0;
  verb("keep", "renew a lease").with_output()
      .option("lease", lease, "lease id").required()
      .action([&](cli::Context& context) { return oracle::keep(context, client, lease); });
  verb("revoke", "end a lease, and delete its keys")
      .option("lease", lease, "lease id").required()
      .action([&](cli::Context& context) { return oracle::revoke(context, client, lease); });

  oracle::LockOptions lock;
  verb("lock", "run a command while holding a lock")
      .option("--ttl", lock.ttl, "time after which another process can get the lock if this one dies")
      .flag("--no-wait", lock.no_wait, "give up at once if another process has the lock")
      .option("key", lock.key, "key of the lock").required()
      .command_line(lock.command, "command and its arguments; options of ddb-oracle come before the key").required()
      .action([&](cli::Context& context) { return oracle::lock(context, client, lock); });

  verb("status", "print a line per member of the oracle").with_output()
      .action([&](cli::Context& context) { return oracle::status(context, client); });
  verb("members", "print the members, and the progress of those that join or leave").with_output()
      .action([&](cli::Context& context) { return oracle::members(context, client); });
  net::Address address;
  verb("add", "add a member that was started with --join")
      .option("address", address, "HOST:PORT of the new member").required()
      .action([&](cli::Context& context) { return oracle::add(context, client, address); });
  uint64_t member = 0;
  verb("remove", "remove a member for good")
      .option("member", member, "number of the member").required()
      .flag("--yes", yes, "even if the member is up")
      .action([&](cli::Context& context) { return oracle::remove(context, client, member, yes); });
  verb("stores", "print a line per registered store of a node").with_output()
      .action([&](cli::Context& context) { return oracle::stores(context, client); });

  bool only_check = false;
  verb("upgrade", "allow the cluster to use the formats of this release, when all programs run it").with_output()
      .flag("--check", only_check, "only list what each program supports")
      .action([&](cli::Context& context) { return oracle::upgrade(context, client, only_check); });

  std::string setting;
  verb("clocks", "turn regional clocks on or off, or print their state; see ddb-regions(7)").with_output()
      .option("setting", setting, "on or off").one_of({"on", "off"})
      .action([&](cli::Context& context) { return oracle::clocks(context, client, setting); });

  verb("leap", "advance the cluster's time to this machine's clock, if the servers' clocks have no majority")
      .flag("--yes", yes, "do it; default: print what would be done")
      .action([&](cli::Context& context) { return oracle::leap(context, client, yes); });

  std::vector<std::string> directories;
  tool.command("check", "look for damage in the data directories of stopped members").with_output()
      .option("dir", directories, "data directory; can be repeated").required()
      .action([&](cli::Context& context) { return cli::check_stores(context, directories); });

  std::string survivor;
  tool.command("recover", "continue with one stopped member, after the loss of most others").with_oracle().with_output()
      .option("dir", survivor, "its data directory").required()
      .flag("--yes", yes, "do it; default: print what would be done")
      .action([&](cli::Context& context) { return oracle::recover(context, survivor, yes); });

  return tool.run(argc, argv);
}
