// The simulator: whole clusters from one seed. `sim --seeds 100` runs seeds 1 to 100; `sim --seed 42 --trace` replays one.
#include <CLI/CLI.hpp>
#include <cstdio>

#include "drop_rule.hpp"
#include "seeds.hpp"

namespace {

int run_one(const sim::RunOptions& options) {
  const auto result = sim::run(options);
  if (!result.violation.empty()) std::printf("seed %lu: %s\n", options.seed, result.violation.c_str());
  if (!result.figures.empty()) std::printf("%s\n", result.figures.c_str());
  std::printf("digest %016lx\n", result.digest);
  return result.violation.empty() ? 0 : 1;
}

int run_many(const sim::SeedsOptions& options) {
  const auto result = sim::run_seeds(options);
  const auto& tally = result.tally;
  std::printf("%lu seeds: %lu steps, %lu faults, %lu transactions, %lu timestamp requests, %lu metadata writes, %lu merges, %lu acts of upkeep; %lu failed\n",
              result.seeds, tally[sim::steps], tally[sim::faults], tally[sim::transactions], tally[sim::timestamps],
              tally[sim::meta_writes], tally[sim::merges], tally[sim::upkeep], result.failed);
  if (options.run.clocks || options.run.false_clocks) std::printf("%lu timestamps of regional clocks\n", tally[sim::regional_timestamps]);
  return result.failed == 0 ? 0 : 1;
}

/// Without the rule a seed should fail. 0: one did.
int mutate(sim::SeedsOptions options, const std::string& rule) {
  ddb::drop_rule(rule.c_str());
  options.until_found = true;
  options.run.ahead |= rule.starts_with('E') || rule == "RC4.promise";
  options.run.slow_reads |= rule.starts_with("OV") || rule == "CC5";
  options.run.columns |= rule.starts_with("CC");
  options.run.locks |= rule.starts_with("K21") || rule.starts_with("K22") || rule == "K23";
  options.run.shared_rows |= rule.starts_with("CV");
  options.run.guesses |= rule.starts_with("PF") || rule == "P23";
  options.run.riders |= rule.starts_with("P18") || rule.starts_with("P19") || rule.starts_with("P20") || rule.starts_with("P22");
  options.run.images |= (rule.starts_with("L6") && rule != "L6.round") || rule.starts_with("L7") || rule.starts_with("N8");
  options.run.clocks |= rule.starts_with("RC");
  options.run.false_clocks |= rule == "RC1.ceiling" || rule.starts_with("RC2") || rule.starts_with("RC6") || rule == "RC10";
  const auto result = sim::run_seeds(options);
  if (result.failed > 0) {
    std::printf("%s: found by seed %lu\n", rule.c_str(), result.first_failed);
    return 0;
  }
  std::printf("%s: not found by %lu seeds, in which it would have mattered %lu times\n", rule.c_str(), result.seeds,
              result.reached);
  return 1;
}

}  // namespace

int main(int argc, char** argv) {
  sim::RunOptions one;
  sim::SeedsOptions many;
  std::string rule;
  many.count = 0;
  CLI::App app{"simulates whole clusters, each from one seed"};
  app.add_option("--seed", one.seed, "run this one seed");
  app.add_option("--first", many.first, "first of several seeds")->capture_default_str();
  app.add_option("--seeds", many.count, "run so many seeds")->excludes("--seed");
  app.add_option("--jobs", many.jobs, "seeds at a time, each in a process of its own")->capture_default_str()->check(CLI::Range(1, 64));
  app.add_option("--seconds", one.seconds, "simulated seconds under faults")->capture_default_str();
  app.add_option("--mutate", rule, "drop this rule (see t/sim/mutants.txt), and end at the first seed that notices");
  app.add_flag("--bad-disk", one.bad_disk, "one node's disk loses rows now and then");
  app.add_flag("--slow-reads", one.slow_reads, "some rows of nodes are not in memory, and take their time");
  app.add_flag("--ahead", one.ahead, "replicas tell the present by promises ahead of time, now and then");
  app.add_flag("--feeds", one.feeds, "feeds read while large commits take their time");
  app.add_flag("--columns", one.columns, "clients scan through small column caches, and compare with the rows");
  app.add_flag("--ruled", one.ruled, "nodes stand in regions, and rules for where ranges are come and go");
  app.add_flag("--alone", one.alone, "the oracle loses most of its members now and then, and the last one goes on alone");
  app.add_flag("--busy", one.busy, "rows are read so often that upkeep splits for load, and moves the parts");
  app.add_flag("--clocks", one.clocks, "regional clocks give timestamps, and are anywhere within their bounds");
  app.add_flag("--false-clocks", one.false_clocks, "the same outside of their bounds: order in real time is not required");
  app.add_flag("--locks", one.locks, "commits prove their row locks, and all pairs of conflicting locks meet while locks get lost");
  app.add_flag("--shared-rows", one.shared_rows, "transactions read and write different columns of the same rows");
  app.add_flag("--guesses", one.guesses, "some transactions prefetch and lock rows, mostly the wrong ones");
  app.add_flag("--riders", one.riders, "commits are finished in later entries, and queries do not ask the oracle");
  app.add_flag("--gray", one.gray, "broken links, slow disks, starved processes and false dates come and go as well");
  app.add_flag("--images", one.images, "in place of the usual faults, servers return to images of their running machines");
  app.add_flag("--liveness", one.liveness, "such faults stay for good but spare a majority, and all clients must make progress");
  app.add_option("--cell", one.cell, "run this cell of t/gray-failures.txt, such as cut:gateway:range-leader")->excludes("--liveness");
  app.add_flag("--restful", one.restful, "count it as a violation if upkeep does not come to rest");
  app.add_flag("--trace", one.trace, "tell each fault on stderr");
  CLI11_PARSE(app, argc, argv);

  many.run = one;
  if (!rule.empty()) return mutate(many, rule);
  return many.count == 0 ? run_one(one) : run_many(many);
}
