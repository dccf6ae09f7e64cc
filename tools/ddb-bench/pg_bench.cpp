#include "pg_bench.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <cmath>
#include <utility>

#include "bench/history.hpp"
#include "bench/measure.hpp"
#include "cli/progress.hpp"
#include "cli/settings.hpp"
#include "report.hpp"

namespace ddb::bench {

namespace {

constexpr uint64_t copy_parts = 10;  // in one COPY, and so in one transaction: a warehouse, or 10 000 records

bool may_be_repeated(const Error& error) { return error.code == Code::conflict || error.code == Code::deadlock; }

/// Of one kind of operation.
struct Tally {
  Measure measure;
  uint64_t retries = 0;

  void add(int64_t begin_ns, int64_t end_ns, const Result<void>& outcome, uint64_t more_retries) {
    if (outcome) measure.success(begin_ns, end_ns);
    else measure.failure(outcome.error(), end_ns);
    retries += more_retries;
  }
};

}  // namespace

Result<void> PgBench::connect() {
  std::vector<std::string> servers = options_.servers;
  if (servers.empty()) {
    const auto variable = cli::setting("DDB_PG");
    if (!variable) return fail(Code::usage, "no server given", "use --pg postgresql://USER@HOST:PORT/DATABASE or set DDB_PG");
    servers.push_back(*variable);
  }
  for (uint32_t number = 0; number < options_.load.clients; ++number)
    clients_.push_back(std::make_unique<PgClient>(loop_, fibers_, servers[number % servers.size()]));
  return together(clients_.size(), [this](PgClient& client) {
    client.limit(options_.timeout);
    client.connect();
  });
}

Result<void> PgBench::together(size_t clients, const std::function<void(PgClient&)>& statements) {
  Result<void> first_error;
  for (size_t number = 0; number < clients; ++number)
    fibers_.spawn([&, number] {
      clients_[number]->limit({});
      statements(*clients_[number]);
      const auto outcome = clients_[number]->finish();
      if (first_error) first_error = outcome;
    });
  loop_.run_until([this] { return fibers_.count() == 0; });
  return first_error;
}

Result<void> PgBench::once(const std::function<void(PgClient&)>& statements) {
  auto outcome = together(1, statements);
  if (!outcome && outcome.error().code == Code::not_found) outcome.error().hint = "run the step load first";
  return outcome;
}

Result<void> PgBench::load(const std::vector<TableSource>& tables) {
  auto created = together(1, [&](PgClient& client) {
    for (const auto& table : tables) client.query("DROP TABLE IF EXISTS " + table.name);
    for (const auto& table : tables) client.query(fmt::format("CREATE TABLE {} ({})", table.name, table.columns));
  });
  if (!created) return created;
  context_.out().columns({"table", "rows", "seconds"});
  for (const auto& table : tables) {
    const int64_t begin_ns = now_ns();
    const auto rows = fill(table);
    if (!rows) return std::unexpected(rows.error());
    context_.out().row(table.name, *rows, std::round(static_cast<double>(now_ns() - begin_ns) * 1e-6) / 1000);
  }
  return {};
}

Result<uint64_t> PgBench::fill(const TableSource& table) {
  cli::Progress progress{"ddb-bench", "rows of " + table.name};
  uint64_t rows = 0, next_part = 0;
  auto outcome = together(clients_.size(), [&](PgClient& client) {
    while (next_part < table.parts) {
      const uint64_t first = std::exchange(next_part, std::min(next_part + copy_parts, table.parts));
      const uint64_t copied = client.copy(table, first, next_part);
      progress.update(rows += copied);
      if (client.failed()) next_part = table.parts;
    }
  });
  if (outcome)
    outcome = together(1, [&](PgClient& client) {
      if (!table.index.empty()) client.query(fmt::format("CREATE INDEX {0}_index ON {0} ({1})", table.name, table.index));
      client.query("VACUUM ANALYZE " + table.name);
    });
  if (!outcome) return std::unexpected(outcome.error());
  return rows;
}

Result<void> PgBench::attempt(PgClient& client, const PgOperation& operation, uint64_t& retries) const {
  client.limit(options_.timeout);
  for (;; ++retries) {
    operation.run(client);
    auto outcome = client.finish();
    if (outcome || !may_be_repeated(outcome.error())) return outcome;
  }
}

Result<void> PgBench::measure(const std::string& workload, const std::vector<std::string>& kinds,
                              const std::function<PgOperation(uint32_t, Random&)>& next) {
  auto plot = Plot::open(options_.load.plot);
  if (!plot) return std::unexpected(plot.error());
  Random seeds{options_.seed};
  std::vector<Random> randoms;
  for (size_t i = 0; i < clients_.size(); ++i) randoms.emplace_back(seeds.next());
  std::vector<Tally> tallies;  // of each kind, then of all

  std::function<void(uint32_t)> operate;
  ClosedLoop run{loop_, options_.load, [&](uint32_t client) { fibers_.spawn([&operate, client] { operate(client); }); }};
  operate = [&](uint32_t client) {
    const PgOperation operation = next(client, randoms[client]);
    const int64_t begin_ns = now_ns();
    uint64_t retries = 0;
    const auto outcome = attempt(*clients_[client], operation, retries);
    const int64_t end_ns = now_ns();
    if (operation.ended) operation.ended(outcome);
    if (run.measuring())
      for (const size_t kind : {operation.kind, kinds.size()}) tallies[kind].add(begin_ns, end_ns, outcome, retries);
    run.ended(client, outcome.has_value());
  };
  tallies.assign(kinds.size(), {Measure{run.begin_ns()}});
  tallies.push_back({Measure{run.begin_ns(), plot->begin(run.begin_ns())}});
  run.run();

  std::vector<Reported> reported;
  for (size_t kind = 0; kind < tallies.size(); ++kind) {
    const bool part = kind < kinds.size();
    tallies[kind].measure.close(run.end_ns());
    reported.push_back({part ? kinds[kind] : "all", &tallies[kind].measure, part, tallies[kind].retries});
  }
  auto result = report(context_.out(), workload, options_.load.clients, run, reported);
  // A count alone would hide a statement that the server refuses, or answers wrongly.
  for (const auto& kind : reported)
    if (result && kind.part && kind.measure->errors() > 0)
      context_.note(kind.operation + ": " + to_string(kind.measure->last_error()));
  auto drawn = plot->draw(title_of(workload, options_.load), run.end_ns());
  return result ? drawn : result;
}

}  // namespace ddb::bench
