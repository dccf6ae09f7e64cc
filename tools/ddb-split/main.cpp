// ddb-split: split, merge, move, show and compare ranges. See ddb-split(1).
#include "advise.hpp"
#include "at.hpp"
#include "auto.hpp"
#include "check.hpp"
#include "heatmap.hpp"
#include "hot.hpp"
#include "list.hpp"
#include "merge.hpp"
#include "pg/routine/library.hpp"
#include "place.hpp"
#include "policy/placement.hpp"
#include "recover.hpp"
#include "replicas.hpp"
#include "top.hpp"
#include "why.hpp"

int main(int argc, char** argv) {
  using namespace ddb;
  pg::share_functions();
  cli::Tool tool{"ddb-split", "split, merge, move, show and compare ranges"};

  std::chrono::microseconds timeout = std::chrono::seconds{10};
  const auto verb = [&](const char* name, const char* summary) -> cli::Command& {
    return tool.command(name, summary).with_oracle().with_output()
        .option("--timeout", timeout, "timeout of a request to the cluster, such as 500ms or 10s");
  };
  std::string database;
  const auto in_database = [&](const char* name, const char* summary) -> cli::Command& {
    return verb(name, summary).option("--database", database, "database created by CREATE DATABASE; default: tables of the main one, ranges of all");
  };
  cli::Log log;
  bool logs = false;  // it is a daemon
  const auto with_cluster = [&](auto act) -> cli::Action {
    return [&, act](cli::Context& context) -> Result<void> {
      auto oracles = context.oracles();
      if (!oracles) return std::unexpected(oracles.error());
      split::Session session{context, {.oracles = *std::move(oracles),
                                       .timeout = timeout,
                                       .warning = [&](const std::string& line) { logs ? log.warning(cli::as_event("trouble", line)) : context.note(line); }}};
      if (auto selected = session.schemas.select(database); !selected) return selected;
      return act(session);
    };
  };

  split::AtOptions at;
  in_database("at", "split at these keys")
      .option("table_name", at.table, "table, or TABLE.INDEX; -: read lines with a table and a key from the standard input")
      .option("key_values", at.keys, "SQL literals, such as 17, \"'text'\" or \"(17, 'text')\"; -: read them from the standard input")
      .option("--key", at.hex, "stored key in hexadecimal, instead; can be repeated")
      .action(with_cluster([&](split::Session& session) { return split::at(session, at); }));

  split::EvenOptions even;
  in_database("even", "split a table into ranges with about equal numbers of rows")
      .option("table_name", even.table, "table, or TABLE.INDEX").required()
      .option("ranges", even.ranges, "number of ranges").required().between(1, 100'000)
      .action(with_cluster([&](split::Session& session) { return split::even(session, even); }));

  split::MergeOptions merge;
  verb("merge", "merge neighbouring ranges")
      .option("range", merge.ranges, "range ids; a single one is merged with its right neighbour").required()
      .action(with_cluster([&](split::Session& session) { return split::merge(session, merge); }));

  split::PlaceOptions place;
  in_database("place", "set or print placement rules for a table, an index or rows")
      .option("table_name", place.table, "table, or TABLE.INDEX; default: print all rules")
      .option("key_values", place.key, "SQL literals: only rows whose keys begin with these")
      .option("--region", place.regions, "region of the leader; with --survive followed by others, the nearest first, such as eu,us,apac")
      .option("--by", place.by, "store each row in the region named by the first column of its key").one_of({"region"})
      .option("--survive", place.survive, "survive the loss of any region, at the cost of one trip to another region for each write").one_of({"region"})
      .option("--readers", place.readers, "regions with a replica for reads of the past, such as us,apac")
      .flag("--global", place.global, "a replica in each region that answers reads of the present; each write takes at least two trips to other regions")
      .flag("--cached", place.cached, "gateways cache the rows, for small tables that are rarely written; a write waits up to 1.2 s")
      .option("--lead", place.lead, "with --global: region of the leader")
      .option("--replicas", place.replicas, "number of voting replicas; default: 3, or 5 with --survive").between(1, policy::replicas_max)
      .flag("--drop", place.drop, "remove the rule; replicas stay where they are")
      .flag("--dry-run", place.dry_run, "print the cost of the rule, and do not set it")
      .action(with_cluster([&](split::Session& session) { return split::place(session, place); }));

  split::PresentOptions present;
  verb("present", "set which replicas of a range answer reads of the present")
      .option("range", present.range, "range id").required()
      .option("who", present.who, "only the leader, replicas everywhere, or the caches of gateways").required().one_of({"leader", "everywhere", "gateways"})
      .action(with_cluster([&](split::Session& session) { return split::present(session, present); }));

  in_database("list", "print a line per range, ordered by key")
      .action(with_cluster([&](split::Session& session) { return split::list(session); }));

  split::AutoOptions look_after;
  verb("auto", "split, merge, move and repair ranges automatically")
      .option("--every", look_after.every, "interval between two checks of all ranges, such as 10s")
      .flag("--dry-run", look_after.dry_run, "print what it would do, and do nothing")
      .flag("--once", look_after.once, "check once, do what is due, and exit")
      .action(with_cluster([&](split::Session& session) {
        logs = look_after.is_daemon();
        return split::look_after(session, look_after, log);
      }));

  uint64_t asked = 0;
  verb("why", "print what auto does for a range, or why it does nothing")
      .option("range", asked, "range id").required()
      .action(with_cluster([&](split::Session& session) { return split::why(session, asked); }));

  in_database("advise", "propose table groups, from keys and observed commits")
      .action(with_cluster([&](split::Session& session) { return split::advise(session); }));

  split::CheckOptions check;
  verb("check", "compare the replicas of ranges")
      .option("range", check.ranges, "range ids; default: all")
      .option("--wait", check.wait, "how long to wait for all answers, such as 30s or 5m")
      .action(with_cluster([&](split::Session& session) { return split::check(session, check); }));

  split::WhereOptions where;
  in_database("where", "print the range that contains a key")
      .option("table_name", where.table, "table, or TABLE.INDEX").required()
      .option("key_values", where.key, "SQL literals").required()
      .action(with_cluster([&](split::Session& session) { return split::where(session, where); }));

  split::HotOptions hot;
  in_database("hot", "print the ranges that exceed a threshold, and for how long")
      .flag("--all", hot.all, "all ranges, ordered by key")
      .option("--every", hot.every, "repeat at this interval, such as 10s, for heatmap")
      .action(with_cluster([&](split::Session& session) { return split::hot(session, hot); }));

  std::chrono::microseconds refresh = std::chrono::seconds{2};
  in_database("top", "watch nodes and the busiest ranges; q exits")
      .option("--every", refresh, "update interval, such as 2s")
      .action(with_cluster([&](split::Session& session) { return split::top(session, refresh); }));

  split::HeatmapOptions heatmap;
  tool.command("heatmap", "draw the load by key and time as an SVG")
      .option("file", heatmap.file, "output of hot --all --every 10s; -: the standard input").required()
      .option("--of", heatmap.of, "column to draw").one_of({"requests/s", "rows/s", "cpu", "in/s", "out/s", "size"})
      .action([&](cli::Context& context) { return split::heatmap(context, heatmap); });

  split::ReplicasOptions replicas;
  const auto change = [&](const char* name, const char* summary) -> cli::Command& {
    return verb(name, summary).option("--wait", replicas.wait, "how long to work on one range, such as 30s or 10m");
  };
  const auto with_replicas = [&](auto act) { return with_cluster([&replicas, act](split::Session& session) { return act(session, replicas); }); };
  change("move", "move a replica of a range from one node to another")
      .option("range", replicas.range, "range id").required()
      .option("from", replicas.node, "node id").required()
      .option("to", replicas.to, "node id").required()
      .action(with_replicas(split::move));
  change("replicas", "set the number of replicas of a range")
      .option("range", replicas.range, "range id").required()
      .option("count", replicas.count, "number of replicas").between(1, policy::replicas_max)
      .flag("--default", replicas.by_default, "instead of a count: follow config/replicas again")
      .action(with_replicas(split::set_count));
  change("readers", "set which nodes have additional replicas of a range for reads of the past")
      .option("range", replicas.range, "range id").required()
      .option("node", replicas.nodes, "node ids; default: none")
      .action(with_replicas(split::set_readers));
  change("lead", "transfer the leadership of a range to a node with a replica")
      .option("range", replicas.range, "range id").required()
      .option("node", replicas.node, "node id").required()
      .action(with_replicas(split::lead));
  change("drain", "move all replicas off a node, and put no new ones there")
      .option("node", replicas.node, "node id").required()
      .flag("--partly", replicas.partly, "move what fits elsewhere, and leave the rest")
      .action(with_replicas(split::drain));
  verb("undrain", "allow replicas on a node again")
      .option("node", replicas.node, "node id").required()
      .action(with_replicas(split::undrain));
  verb("forget", "remove a drained and stopped node from the cluster for good")
      .option("node", replicas.node, "node id").required()
      .action(with_replicas(split::forget));

  bool yes = false;
  verb("recover-quorum", "recover ranges that have lost most of their replicas for ever")
      .flag("--yes", yes, "do it; default: print what would be done")
      .action(with_cluster([&](split::Session& session) { return split::recover_quorum(session, yes); }));

  return tool.run(argc, argv);
}
