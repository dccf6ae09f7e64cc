#include "backup/connection.hpp"

#include <optional>
#include <utility>

#include "client/cluster_level.hpp"
#include "proto/schema_head.hpp"
#include "sql/catalog/databases.hpp"
#include "sql/session.hpp"

namespace ddb::backup {

namespace {

constexpr size_t job_stack_bytes = 8 << 20;  // SQLite runs on it
constexpr int failures_max = 6;              // each after the timeout of a request
constexpr Duration pause_after_failure = std::chrono::milliseconds{250};

}  // namespace

bool may_pass(Code code) {
  return code == Code::unavailable || code == Code::try_again || code == Code::conflict || code == Code::busy ||
         code == Code::unknown_outcome || code == Code::wrong_range || code == Code::not_leader;
}

Connection::Connection(net::Loop& loop, const client::ClusterOptions& options)
    : client_{loop, options},
      fibers_{loop, job_stack_bytes},
      kv_{client_, fibers_},
      oracle_meta_{client_.oracle(), fibers_},
      meta_{oracle_meta_, kv_} {}

Result<void> Connection::run(const std::function<Result<void>()>& job) {
  std::optional<Result<void>> done;
  fibers_.spawn([&] {
    const auto reached = reach_cluster();
    done = reached ? job() : reached;
  });
  client_.loop().run_until([&] { return done.has_value() && fibers_.count() == 0; });
  if (!done) return fail(Code::unknown_outcome, "the program is stopping");
  return std::move(*done);
}

/// A program that was started with its cluster may have been greeted before that had an id. Its backups and cursors would
/// then count as another cluster's at its next start.
Result<void> Connection::reach_cluster() {
  if (const auto now = kv_.now(); !now) return std::unexpected(now.error());
  if (cluster() != 0) return {};
  client::ClusterClient fresh{client_.loop(), client_.options()};
  if (const auto now = client::KvClient{fresh, fibers_}.now(); !now) return std::unexpected(now.error());
  client_.oracle().set_cluster(fresh.oracle().identity().cluster);
  return {};
}

Result<void> Connection::load_ranges() {
  if (client_.ranges().loaded()) return {};
  return client::await<void>(fibers_, [&](client::Done<void> done) { client_.ranges().load(std::move(done)); });
}

Result<std::unique_ptr<gateway::OpenDatabase>> Connection::open_database(uint64_t number) {
  auto own = std::make_unique<sql::DatabaseMeta>(meta_, number);
  Bytes version_key = number == 0 ? proto::schema_head_key : own->outside(proto::schema_head_key);
  std::unique_ptr<env::Meta> meta = std::move(own);
  if (number == 0) meta = std::make_unique<sql::JournaledMeta>(oracle_meta_, kv_);
  auto database = std::make_unique<gateway::OpenDatabase>(client_, fibers_, std::move(meta), std::move(version_key), nullptr);
  const auto opened = database->open(kv_, catalog_options());
  if (!opened) return std::unexpected(opened.error());
  return database;
}

Result<void> Connection::with_session(uint64_t number, const std::function<Result<void>(sql::Session&)>& work, bool is_strict) {
  const auto database = open_database(number);
  if (!database) return std::unexpected(database.error());
  sql::SessionOptions options{.yield = [this] { sleep({}); }};
  if (is_strict) options.is_strict = [] { return true; };
  std::unique_ptr<gateway::OpenDatabase> with_roles;  // the main one, once a statement names a role
  if (number != 0)
    options.open_roles = [&]() -> Result<sql::Catalog*> {
      if (with_roles) return &with_roles->catalog();
      auto opened = open_database(0);
      if (!opened) return std::unexpected(opened.error());
      with_roles = *std::move(opened);
      return &with_roles->catalog();
    };
  auto session = sql::Session::open((*database)->kv(), (*database)->catalog(), options);
  auto done = session ? work(**session) : std::unexpected(session.error());
  if (session) session->reset();
  (*database)->close();
  if (with_roles) with_roles->close();
  return done;
}

sql::CatalogOptions Connection::catalog_options() {
  sql::CatalogOptions options;
  options.now = net::Loop::now;
  options.sleep = [this](Duration time) { sleep(time); };
  options.warning = [this](const std::string& line) { note(line); };
  options.journal = &meta_;
  options.cluster_level = [this] { return client::ask_cluster_level(client_.oracle(), fibers_); };
  return options;
}

void Connection::note(const std::string& line) const {
  if (client_.options().warning) client_.options().warning(line);
}

void Connection::sleep(Duration time) {
  const auto parking = std::make_shared<client::Scheduler::Parking>();
  net::Timer timer{client_.loop()};
  timer.after(time, [parking] { parking->wake(); });
  fibers_.park(parking);
}

Result<void> Connection::aside(const std::function<Result<void>()>& blocking) {
  Aside thread{*this};
  const auto started = thread.start(blocking);
  return started ? thread.wait() : started;
}

bool Connection::pause_after(const Error& error, int failures) {
  if (!may_pass(error.code) || client_.loop().stopped() || (!patient_ && failures >= failures_max)) return false;
  if (failures == 2) note("still trying: " + error.message);
  sleep(pause_after_failure);
  return true;
}

Result<void> Aside::start(std::function<Result<void>()> blocking) {
  if (auto before = wait(); !before) return before;
  over_ = std::make_shared<client::Scheduler::Parking>();
  thread_.start([this, over = over_, blocking = std::move(blocking)] {
    result_ = blocking();
    connection_.client_.loop().post([over] { over->wake(); });
  });
  return {};
}

Result<void> Aside::wait() {
  if (!over_) return {};
  const auto over = std::exchange(over_, nullptr);
  if (!over->woken && !connection_.fibers_.park(over)) {
    thread_.stop();
    return fail(Code::unknown_outcome, "the program is stopping");
  }
  return std::exchange(result_, {});
}

}  // namespace ddb::backup
