#include "roll_out.hpp"

#include <signal.h>
#include <unistd.h>

#include <algorithm>
#include <charconv>
#include <chrono>
#include <cstdlib>
#include <ctime>
#include <optional>

#include "cli/text.hpp"
#include "codec/archive.hpp"
#include "gateway/gateway.hpp"
#include "migrate/comparison.hpp"
#include "migrate/phases.hpp"
#include "read_files.hpp"
#include "sql/catalog/schema_use.hpp"
#include "sql/schema/sides.hpp"
#include "worker.hpp"

namespace ddb::migration {

namespace {

constexpr Duration watch_patience = std::chrono::minutes{1};
constexpr Duration watch_pause = std::chrono::seconds{1};

std::string user_and_host() {
  char host[256] = "";
  gethostname(host, sizeof host - 1);
  const char* user = std::getenv("USER");
  return std::string{user == nullptr ? std::to_string(getuid()) : user} + "@" + host;
}

/// "10%", or "10".
Result<uint32_t> percent_of(std::string_view share) {
  if (share.ends_with('%')) share.remove_suffix(1);
  uint32_t percent = 0;
  const auto [end, error] = std::from_chars(share.data(), share.data() + share.size(), percent);
  if (error == std::errc{} && end == share.data() + share.size() && percent <= 100) return percent;
  return fail(Code::usage, std::string{share} + " is no share of the gateways", "say 0% to 100%");
}

/// What a command reads once, however many databases it works in.
struct Inputs {
  std::vector<migrate::Migration> migrations{};
  Worker::Bounds bounds{};
};

Result<Inputs> read_inputs(cli::Context& context, const RollOut& order) {
  using Verb = RollOut::Verb;
  const uint64_t jobs = order.fleet.pattern.empty() ? 1 : order.fleet.jobs;
  Inputs inputs{.bounds = {.rate = order.rate == 0 ? 0 : std::max<uint64_t>(order.rate / jobs, 1), .condition = order.condition}};
  if (!order.until.empty()) {
    const auto until = time_of_day(order.until, std::time(nullptr));
    if (!until) return std::unexpected(until.error());
    inputs.bounds.until = *until;
  }
  if (order.verb != Verb::start && order.verb != Verb::revert && order.verb != Verb::baseline) return inputs;
  auto migrations = read_migrations(context, order.files, order.dialect);
  if (!migrations) return std::unexpected(migrations.error());
  inputs.migrations = *std::move(migrations);
  return inputs;
}

/// Whether the command has work left in one of many databases.
bool is_due(const RollOut& order, const Inputs& inputs, const Fleet::Records& records) {
  const bool has_open = std::ranges::any_of(records, [](const auto& entry) { return entry.second.done_ms == 0; });
  switch (order.verb) {
    case RollOut::Verb::status: return false;
    case RollOut::Verb::baseline: return true;
    case RollOut::Verb::revert: return records.contains(order.name);
    case RollOut::Verb::start: {
      const auto pending = migrate::pending(inputs.migrations, records);
      return has_open || !pending || !pending->migrations.empty();
    }
    default: return has_open;
  }
}

/// The command in one database. In one of many it prints nothing: Fleet does.
class Run {
 public:
  Run(cli::Context& context, const RollOut& order, const Inputs& inputs, Database& database)
      : context_{context},
        order_{order},
        inputs_{inputs},
        database_{database},
        gateway_{database.gateway()},
        prints_{order.fleet.pattern.empty()} {}

  Result<void> work(client::ClusterClient& tools) {
    using Verb = RollOut::Verb;
    migrate::Phases phases{world()};
    Worker worker{tools.loop(), database_, tools, user_and_host(), inputs_.bounds};
    if (auto may = worker.may_work(); !may) return may;
    if (order_.verb == Verb::start) return start(phases, worker);
    if (order_.verb == Verb::revert) return revert(phases, worker);
    const auto name = order_.name.empty() ? phases.open() : Result<std::string>{order_.name};
    const bool asks = order_.verb == Verb::status || order_.verb == Verb::run || order_.verb == Verb::wait;
    if (!name && name.error().code == Code::not_found && asks) return status();
    if (!name) return std::unexpected(name.error());
    if (order_.verb == Verb::run) return started(phases.start({}, false), worker);
    const auto done = act(phases, *name);
    if (!done) return done;
    if (order_.verb == Verb::finish || order_.verb == Verb::abort) {
      tell(*name, order_.verb == Verb::finish ? "done" : "aborted");
      return {};
    }
    return status();
  }

 private:
  Result<void> act(migrate::Phases& phases, const std::string& name) {
    using Verb = RollOut::Verb;
    switch (order_.verb) {
      case Verb::pause: return phases.pause(name, true);
      case Verb::resume: return phases.pause(name, false);
      case Verb::finish: return phases.finish(name, order_.force);
      case Verb::abort: return phases.abort(name);
      case Verb::wait: return wait(name);
      case Verb::advance: {
        const auto percent = percent_of(order_.share);
        return percent ? advance(phases, name, *percent) : std::unexpected(percent.error());
      }
      default: return {};
    }
  }

  /// And back, if that turns out to have been too early.
  Result<void> advance(migrate::Phases& phases, const std::string& name, uint32_t percent) {
    const auto attempt = phases.attempt_at(name);
    if (!attempt) return std::unexpected(attempt.error());
    const auto schema = database_.catalog().newest_schema();
    if (!schema) return std::unexpected(schema.error());
    const sql::OpenMigration* const was = (*schema)->find_open(name);
    if (const auto advanced = phases.advance(*attempt, percent); !advanced) return std::unexpected(advanced.error());
    if (order_.watch == Duration{} || was == nullptr) return {};
    migrate::Comparison comparison{std::min<Duration>(watch_patience, order_.watch / 4)};
    for (const Instant end = net::Loop::now() + order_.watch; net::Loop::now() < end;) {
      if (!gateway_.sleep(watch_pause)) return fail(Code::failed, "interrupted: the share does not change");
      const auto use = sql::SchemaUseCounter::read(database_.meta());
      if (!use) return std::unexpected(use.error());
      const auto worse = comparison.look(*use, net::Loop::now());
      if (!worse) continue;
      if (auto back = database_.catalog().serve_migration(*attempt, was->gateways, was->all); !back) return back;
      return fail(Code::failed, "the new schema is worse, so gateways give what they gave before: " + *worse);
    }
    return {};
  }

  /// Until its schema can be read, or it is not open.
  Result<void> wait(const std::string& name) {
    for (;;) {
      const auto schema = database_.catalog().newest_schema();
      if (!schema) return std::unexpected(schema.error());
      if ((*schema)->find_open(name) == nullptr || sql::can_read(**schema, sql::Side::after)) return {};
      if (!gateway_.sleep(std::chrono::milliseconds{200})) return fail(Code::failed, "interrupted");
    }
  }

  Result<void> start(migrate::Phases& phases, Worker& worker) {
    const auto records = migrate::read_records(database_.meta());
    if (!records) return std::unexpected(records.error());
    auto pending = migrate::pending(inputs_.migrations, *records);
    if (!pending) return std::unexpected(pending.error());
    for (const std::string& late : pending->late) {
      if (prints_) context_.note(late + " comes before migrations that are done: it runs now");
    }
    if (pending->migrations.empty() && !phases.open()) {
      if (prints_) context_.note("all migrations are done");
      return {};
    }
    const auto schema = database_.catalog().newest_schema();
    if (!schema) return std::unexpected(schema.error());
    auto translated = in_sqlite(order_.dialect, sql::migrated(**schema), std::move(pending->migrations));
    if (!translated) return std::unexpected(translated.error());
    pending->migrations = *std::move(translated);
    return started(phases.start(*pending, order_.finish), worker);
  }

  Result<void> revert(migrate::Phases& phases, Worker& worker) {
    Result<std::vector<migrate::Migration>> migrations = inputs_.migrations;
    const auto records = migrate::read_records(database_.meta());
    if (!records) return std::unexpected(records.error());
    const auto schema = database_.catalog().newest_schema();
    if (!schema) return std::unexpected(schema.error());
    const auto record = records->find(order_.name);
    std::erase_if(*migrations, [&](const migrate::Migration& one) {
      return record == records->end() || std::ranges::count(record->second.files, one.name, &proto::MigrationFile::name) == 0;
    });
    // If one is open, nothing of the files is run: it goes on, or this is refused.
    if ((*schema)->open.empty()) migrations = in_sqlite_backwards(order_.dialect, **schema, *std::move(migrations));
    if (!migrations) return std::unexpected(migrations.error());
    return started(phases.revert(order_.name, *migrations, order_.finish), worker);
  }

  /// A line for each step that took work, and one for where that has led.
  Result<void> started(const Result<std::string>& name, Worker& worker) {
    if (!name) return std::unexpected(name.error());
    if (!prints_) return {};
    context_.out().columns({"migration", "phase", "step", "rows", "seconds"});
    for (const auto& step : worker.steps()) context_.out().row(*name, "backfill", step.step, step.total, step.seconds);
    context_.out().row(*name, order_.finish ? "done" : "read new", "", std::optional<uint64_t>{}, std::optional<uint64_t>{});
    return {};
  }

  void tell(const std::string& name, const char* phase) {
    if (!prints_) return;
    context_.out().columns({"migration", "phase"});
    context_.out().row(name, phase);
  }

  /// Who gives the new schema to clients that do not say, and how far whoever fills it is.
  Result<void> status() {
    if (!prints_) return {};
    const auto schema = database_.catalog().newest_schema();
    if (!schema) return std::unexpected(schema.error());
    const auto work = database_.meta().range(proto::migration_work_prefix, prefix_end(BytesView{proto::migration_work_prefix}));
    if (!work) return std::unexpected(work.error());
    context_.out().columns({"migration", "phase", "gateways", "step", "rows", "total", "seconds", "who"});
    for (const sql::OpenMigration& open : (*schema)->open) {
      std::string gateways = open.all ? "all" : "";
      for (const std::string& gateway : open.gateways)
        gateways += (gateways.empty() ? "" : " ") + gateway.substr(0, gateway.rfind('/'));
      const auto at = std::ranges::find(work->entries, proto::migration_work_prefix + open.name, &env::MetaEntry::key);
      const auto now = at == work->entries.end()
                           ? proto::MigrationWork{}
                           : codec::decode<proto::MigrationWork>(at->value).value_or(proto::MigrationWork{});
      const auto known = [&](uint64_t number) { return now.step.empty() ? std::nullopt : std::optional{number}; };
      context_.out().row(open.name, phase_of(open), gateways.empty() ? "none" : gateways, now.step, known(now.done),
                         known(now.total), known(now.seconds), now.who);
    }
    return {};
  }

  migrate::Phases::World world() {
    const auto now = std::chrono::system_clock::now().time_since_epoch();
    const auto millis = static_cast<uint64_t>(std::chrono::duration_cast<std::chrono::milliseconds>(now).count());
    std::string now_in_sql = cli::utc(millis);
    now_in_sql.pop_back();  // Z
    now_in_sql[now_in_sql.find('T')] = ' ';
    return {.catalog = database_.catalog(),
            .kv = database_.kv(),
            .meta = database_.meta(),
            .session = [this] { return database_.session(); },
            .who = user_and_host(),
            .now_ms = millis,
            .now = std::move(now_in_sql)};
  }

  cli::Context& context_;
  const RollOut& order_;
  const Inputs& inputs_;
  Database& database_;
  gateway::Gateway& gateway_;
  const bool prints_;
};

}  // namespace

Result<void> roll_out(cli::Context& context, server::Cluster& cluster, const RollOut& order) {
  const bool many = !order.fleet.pattern.empty();
  const auto inputs = read_inputs(context, order);
  if (!inputs) return std::unexpected(inputs.error());
  gateway::Gateway gateway{cluster.loop(), cluster.options()};
  gateway.list_sessions();
  client::ClusterClient tools{cluster.loop(), cluster.options()};
  Report report{context, many};
  const auto work = [&](Database& database) {
    if (order.verb != RollOut::Verb::baseline) return Run{context, order, *inputs, database}.work(tools);
    Report* const out = !many || order.baseline.dry_run ? &report : nullptr;
    return baseline(out, database, inputs->migrations, order.dialect, order.baseline, user_and_host());
  };
  const Fleet::Task task{.is_due = [&](const Fleet::Records& records) { return is_due(order, *inputs, records); },
                         .work = work,
                         .only_looks = order.baseline.dry_run};
  int caught = 0;
  cluster.loop().on_signal({SIGINT, SIGTERM}, [&](int signal) {
    caught = signal;
    gateway.fibers().stop();
  });
  auto done = gateway.run([&] {
    if (auto opened = gateway.open({}, order.database); !opened) return opened;
    Database one{gateway};
    auto worked = many ? Fleet{context, gateway, order.fleet, task}.run() : task.work(one);
    gateway.close();
    return worked;
  });
  if (caught != 0) context.die_of(caught);
  return done;
}

}  // namespace ddb::migration
