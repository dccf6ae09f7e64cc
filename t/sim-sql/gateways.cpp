// SQL gateways that lag, sleep and are killed, while tables change under them: the real catalog and its sessions.
#include <sqlite3.h>

#include <array>
#include <cstdio>
#include <optional>
#include <set>

#include "codec/archive.hpp"
#include "sim-sql/fiber_kv.hpp"
#include "sim-sql/joins.hpp"
#include "sim-sql/numbers.hpp"
#include "sim-sql/texts.hpp"
#include "sim/guest.hpp"
#include "sql/catalog/catalog.hpp"
#include "sql/catalog/databases.hpp"
#include "sql/catalog/find_database.hpp"
#include "sql/catalog/open_writers.hpp"
#include "sql/catalog/stored_access.hpp"
#include "sql/session.hpp"

namespace sim {

namespace {

using ddb::codec::ValueView;

/// Answers as text: values with commas, rows with semicolons.
class Text final : public ddb::sql::RowSink {
 public:
  ddb::Result<void> columns(std::span<const ddb::sql::ColumnInfo>) override { return {}; }
  ddb::Result<void> row(std::span<const ValueView> values) override {
    for (const auto& value : values) {
      const auto* number = std::get_if<int64_t>(&value);
      text += (number != nullptr ? std::to_string(*number) : std::string{"-"}) + ",";
    }
    text += ";";
    return {};
  }
  std::string text;
};

constexpr int columns_max = 3;
constexpr int pairs_max = 12;

class Gateway {
 public:
  Gateway(const GuestOptions& options, size_t number, GivenNumbers& given, RestartedSequence* restarted)
      : options_{options}, world_{options.world}, number_{number}, given_{given}, restarted_{restarted} {}
  ~Gateway() { leave(); }

  void live() {
    begin();
    suffer();
  }
  void begin() {
    fibers_ = std::make_unique<Fibers>(world_);
    kv_ = std::make_unique<FiberKv>(*fibers_, idle_, options_.make_client);
    fibers_->spawn([this] { serve(); });
  }
  void begin_anew() {
    if (!fibers_) return;  // it is about to be
    tell("is started anew");
    leave();
    begin();
  }
  void end() {
    ended_ = true;
    if (fibers_) fibers_->sleep_until({});
    if (!fibers_) live();
  }
  void leave() {
    if (fibers_) fibers_->stop();
    catalog_.reset();
    other_thread_.reset();
    shop_.reset();
    kv_.reset();
    fibers_.reset();
  }

  /// Both ways to the same rows agree, on every index that there is, and no pair is torn.
  std::string check() {
    if (trouble_.empty() && looked_at_the_end_ && !torn_.empty()) return "SC4: " + torn_;
    if (trouble_.empty() && looked_at_the_end_) return {};
    return trouble_.empty() ? "a gateway does not come to answer" : trouble_;
  }

 private:
  void pause(Duration length) {
    (void)fibers_->await<bool>([&](const std::function<void(bool)>& done) { world_.after(length, [done] { done(true); }); });
  }

  void serve() {
    ddb::sql::CatalogOptions options;
    options.lease_ttl = 3s;
    options.drain_max = 500ms;
    options.change_wait_max = 20s;
    options.backfill_rows = 5;
    options.shared_row_ids = &row_ids_;
    options.now = [this] { return world_.now() + 1h; };
    options.sleep = [this](Duration length) { pause(length); };
    options.park = [this](std::function<void()>& wake, ddb::sql::Interruptible) {
      wake = [] {};
      const auto woken = fibers_->await<bool>(
          [&](const std::function<void(bool)>& done) { wake = [this, done] { world_.after({}, [done] { done(true); }); }; });
      return woken ? ddb::Result<void>{} : ddb::fail(ddb::Code::unknown_outcome, "the program is stopping");
    };
    while (!fibers_->stopping()) {
      auto opened = ddb::sql::Catalog::open(*kv_, *kv_, options);
      if (opened) {
        catalog_ = std::move(*opened);
        break;
      }
      pause(100ms);
    }
    if (!catalog_) return;
    for (int i = 0; i < 2; ++i) fibers_->spawn([this] { work(); });
    if (!options_.alone) fibers_->spawn([this] { join(); });
    if (restarted_ != nullptr) fibers_->spawn([this, options] { serve_other_thread(options); });
    if (restarted_ != nullptr) fibers_->spawn([this] { take_turns(); });
    if (creates_roles_) fibers_->spawn([this, options] { serve_shop(options); });
    keep_up(*catalog_);
  }

  void serve_shop(const ddb::sql::CatalogOptions& options) {
    (void)ddb::sql::Databases{*kv_}.create("shop");
    const auto number = ddb::sql::find_database_number(*kv_, "shop");
    if (!number) return;
    shop_ = ddb::sql::Catalog::open(shop_meta_.emplace(*kv_, *number), *kv_, options).value_or(nullptr);
    if (!shop_) return;
    fibers_->spawn([this] { create_roles(); });
    for (; !fibers_->stopping(); pause(100ms)) (void)shop_->tick();
  }

  /// SC23: a role in the main database and a row in another come in one transaction, so whoever has seen one finds the other.
  void create_roles() {
    const auto session = ddb::sql::Session::open(*kv_, *shop_, {.roles = catalog_.get()}).value();
    const auto roles = [](const ddb::sql::Schema& main) { return ddb::sql::access_of(main)->roles.size(); };
    for (; !fibers_->stopping() && !ended_; pause(world_.between(10ms, 1s))) {
      const std::string id = std::to_string(world_.fresh_id());
      (void)(does(*session, "CREATE TABLE IF NOT EXISTS staff (id INTEGER PRIMARY KEY)") && does(*session, "BEGIN") &&
             does(*session, "CREATE ROLE r" + id) && does(*session, "INSERT INTO staff VALUES (" + id + ")") &&
             does(*session, "COMMIT"));
      session->rollback();
      const size_t before = roles(*catalog_->schema());
      Text rows;
      if (!session->execute("SELECT count(*) FROM staff", {}, rows)) continue;
      const auto after = catalog_->newest_schema();
      require(before <= std::stoul(rows.text), "SC23: a role has committed without its row");
      require(!after || std::stoul(rows.text) <= roles(**after), "SC23: a row has committed without its role");
    }
  }

  void serve_other_thread(const ddb::sql::CatalogOptions& options) {
    other_thread_ = ddb::sql::Catalog::open(*kv_, *kv_, options).value_or(nullptr);
    if (other_thread_) keep_up(*other_thread_);
  }

  void keep_up(ddb::sql::Catalog& catalog) {
    if (restarted_ != nullptr) fibers_->spawn([this, &catalog] { use_sequence(catalog); });
    while (!fibers_->stopping()) {
      if (restarted_ != nullptr && world_.chance(0.3)) {  // in place of a watch
        catalog.open_writers().hear(ddb::codec::encode(std::vector<uint64_t>{}));
        catalog.open_writers().look_soon();
      }
      (void)catalog.tick();
      pause(100ms);
    }
  }

  void take_turns() {
    ddb::sql::RowIds ids{catalog_->meta(), *kv_, number_};
    for (; !fibers_->stopping() && !ended_; pause(world_.between(1ms, 200ms))) draw_in_turn(world_, ids, given_);
  }

  void use_sequence(ddb::sql::Catalog& catalog) {
    for (; !fibers_->stopping() && !ended_; pause(world_.between(1ms, 100ms))) {
      if (number_ == 1 && &catalog == catalog_.get() && world_.chance(0.1)) restarted_->restart(catalog);
      else restarted_->draw(catalog);
    }
  }

  void work() {
    auto session = ddb::sql::Session::open(*kv_, *catalog_);
    require(session.has_value(), "a session cannot be opened");
    if (options_.alone) return draw(**session);
    while (!fibers_->stopping()) {
      const std::string torn = ended_ ? torn_pairs(**session) : torn_;
      if (fibers_->stopping()) return;
      torn_ = torn;
      if (ended_ && looked_at_the_end_ && torn_.empty()) return;
      if (!ended_ && world_.chance(0.2)) work_on_texts(world_, **session);
      else statement(**session);
      pause(world_.between(1ms, 60ms));
    }
  }

  void join() {
    auto session = ddb::sql::Session::open(*kv_, *catalog_);
    require(session.has_value(), "a session cannot be opened");
    while (!fibers_->stopping() && !ended_) {
      work_on_joins(world_, **session);
      pause(world_.between(1ms, 60ms));
    }
  }

  void draw(ddb::sql::Session& session) {
    torn_.clear();
    while (!fibers_->stopping() && !looked_at_the_end_) {
      const bool was_ended = ended_;
      if (draw_numbers(world_, *catalog_, session, given_)) looked_at_the_end_ = was_ended;
      pause(world_.between(1ms, 60ms));
    }
  }

  void statement(ddb::sql::Session& session) {
    const uint64_t drawn = world_.random().below(100);
    const std::string id = std::to_string(world_.random().below(40)), value = std::to_string(world_.random().below(6));
    const std::string column = "c" + std::to_string(world_.random().below(columns_max));
    if (!ended_ && regroups_ && drawn % 5 == 0) return regroup(session);
    if (ended_ || drawn < 30) return compare(session);
    if (drawn < 50) return run(session, "INSERT INTO t (id, a) VALUES (" + id + "," + value + ")");
    if (drawn < 70) return run(session, "UPDATE t SET a = " + value + " WHERE id = " + id);
    if (drawn < 77) return run(session, "DELETE FROM t WHERE id = " + id);
    if (drawn < 82) return change_pairs(session);
    if (drawn < 88) return run(session, "CREATE TABLE IF NOT EXISTS t (id INTEGER PRIMARY KEY, a INTEGER)");
    if (drawn < 93) return run(session, "CREATE INDEX IF NOT EXISTS by_a ON t (a)");
    if (drawn < 96) return run(session, "DROP INDEX IF EXISTS by_a");
    if (drawn < 98) return run(session, "ALTER TABLE t ADD COLUMN " + column + " INTEGER DEFAULT 7");
    return run(session, "ALTER TABLE t DROP COLUMN " + column);
  }

  /// GR9: also of tables that a killed gateway has left with two copies.
  void regroup(ddb::sql::Session& session) {
    constexpr std::array pragmas{"group_tables = 'g(t.a)'",
                                 "group_tables = 'g(t.id)'",
                                 "spread_tables = t",
                                 "ungroup_tables = t",
                                 "group_tables = 'g(team.id, member.team)'",
                                 "spread_tables = member",
                                 "ungroup_tables = 'team, member'"};
    run(session, "CREATE TABLE IF NOT EXISTS t (id INTEGER PRIMARY KEY, a INTEGER)");
    if (does(session, std::string{"PRAGMA "} + pragmas[world_.random().below(pragmas.size())])) tell("has regrouped");
  }

  /// SC4: a table and a row of one that others know come in one transaction, or go.
  void change_pairs(ddb::sql::Session& session) {
    const auto ask = [&](const std::string& sql) {
      Text rows;
      return session.execute(sql, {}, rows) ? rows.text.substr(0, rows.text.find(',')) : std::string{};
    };
    const std::string count = ask("SELECT count(*) FROM pair");
    if (count.empty()) return run(session, "CREATE TABLE IF NOT EXISTS pair (id INTEGER PRIMARY KEY)");
    const bool comes = std::stoi(count) < pairs_max;
    const std::string id = comes ? std::to_string(world_.fresh_id()) : ask("SELECT min(id) FROM pair");
    const std::string defines = comes ? "CREATE TABLE d" + id + " (x)" : "DROP TABLE d" + id;
    const std::string writes = comes ? "INSERT INTO pair VALUES (" + id + ")" : "DELETE FROM pair WHERE id = " + id;
    (void)(does(session, "BEGIN") && does(session, defines) && does(session, writes) && does(session, "COMMIT"));
    session.rollback();
  }

  /// Rows without their tables, and tables without their rows; empty: there are none.
  static std::string torn_pairs(ddb::sql::Session& session) {
    Text torn;
    const auto done = session.execute(
        "SELECT id, 0 FROM pair WHERE 'd' || id NOT IN (SELECT name FROM sqlite_schema) UNION ALL SELECT 0, CAST(substr(name, 2) "
        "AS INTEGER) "
        "FROM sqlite_schema WHERE name GLOB 'd[0-9]*' AND CAST(substr(name, 2) AS INTEGER) NOT IN (SELECT id FROM pair)",
        {}, torn);
    if (done) return torn.text.empty() ? "" : "rows without their tables, and tables without their rows: " + torn.text;
    const std::string& message = done.error().error.message;
    return message.find("no such table") != std::string::npos ? "" : message;
  }

  void run(ddb::sql::Session& session, const std::string& sql) { (void)does(session, sql); }
  bool does(ddb::sql::Session& session, const std::string& sql) {
    tell(sql);
    const auto done = session.execute(sql);
    if (!done) tell(sql + ": " + done.error().error.message);
    if (!done && done.error().error.code == ddb::Code::internal) trouble_ = sql + ": " + done.error().error.message;
    return done.has_value();
  }

  /// One statement, one snapshot: `+a` keeps SQLite from using the index.
  void compare(ddb::sql::Session& session) {
    const std::string value = std::to_string(world_.random().below(6));
    Text rows;
    const std::string sql = "SELECT (SELECT count(*) FROM t WHERE a = " + value +
                            "), (SELECT count(*) FROM t WHERE +a = " + value + "), (SELECT total(id) FROM t WHERE a = " + value +
                            ") = (SELECT total(id) FROM t WHERE +a = " + value + ")";
    const auto done = session.execute(sql, {}, rows);
    if (!done) {
      const bool is_gone = done.error().error.message.find("no such table") != std::string::npos;
      looked_at_the_end_ = looked_at_the_end_ || (ended_ && is_gone);
      return;
    }
    const size_t comma = rows.text.find(',');
    const std::string by_index = rows.text.substr(0, comma),
                      by_rows = rows.text.substr(comma + 1, rows.text.find(',', comma + 1) - comma - 1);
    require(by_index == by_rows && rows.text.ends_with(",1,;"), "an index and its table differ: " + sql + ": " + rows.text);
    looked_at_the_end_ = looked_at_the_end_ || ended_;
  }

  void tell(const std::string& what) {
    if (options_.trace)
      std::fprintf(stderr, "%8ld ms  gateway %zu: %s\n", static_cast<long>(world_.now().time_since_epoch() / 1ms), number_,
                   what.c_str());
  }

  void suffer() {
    world_.after(world_.between(500ms, 10s), [this, alive = std::weak_ptr{alive_}] {
      if (alive.expired() || ended_) return;
      if (world_.chance(0.6)) {
        tell("sleeps");
        fibers_->sleep_until(world_.now() + world_.between(100ms, 6s));
        return suffer();
      }
      tell("is killed");
      leave();
      world_.after(world_.between(10ms, 2s), [this, alive] {
        if (!alive.expired() && !fibers_) live();
      });
    });
  }

  const GuestOptions& options_;
  World& world_;
  const size_t number_;
  GivenNumbers& given_;
  RestartedSequence* const restarted_;  // nullptr: the run has none, and each gateway has one thread
  ddb::sql::RowIds::Shared row_ids_;
  std::vector<std::unique_ptr<Client>> idle_;
  std::unique_ptr<Fibers> fibers_;
  std::unique_ptr<FiberKv> kv_;
  std::optional<ddb::sql::DatabaseMeta> shop_meta_;
  std::unique_ptr<ddb::sql::Catalog> catalog_, other_thread_, shop_;
  const bool creates_roles_ = !options_.alone && world_.chance(0.25);
  const bool regroups_ = world_.chance(0.3);  // some runs stay without, for a table on the move refuses other changes
  bool ended_ = false;
  bool looked_at_the_end_ = false;
  std::string trouble_;
  std::string torn_ = "nobody has looked at the pairs";
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

class Gateways final : public Guest {
 public:
  explicit Gateways(const GuestOptions& options) : options_{options} {
    sqlite3_test_control(SQLITE_TESTCTRL_PRNG_SEED, 1, nullptr);  // sessions draw their slots in totals from it
    RestartedSequence* const restarted = !options.alone && options.world.chance(0.25) ? &restarted_ : nullptr;
    for (size_t i = 1; i <= 3; ++i) gateways_.push_back(std::make_unique<Gateway>(options_, i, given_, restarted));
  }
  void begin() override {
    for (auto& gateway : gateways_) gateway->live();
  }
  void oracle_recovered() override {
    for (auto& gateway : gateways_) gateway->begin_anew();
  }
  void end() override {
    for (auto& gateway : gateways_) gateway->end();
  }
  std::string unfinished() override {
    for (auto& gateway : gateways_) {
      if (auto trouble = gateway->check(); !trouble.empty()) return trouble;
    }
    for (auto& gateway : gateways_) gateway->leave();
    return {};
  }

 private:
  const GuestOptions options_;
  GivenNumbers given_;
  RestartedSequence restarted_;
  std::vector<std::unique_ptr<Gateway>> gateways_;
};

[[maybe_unused]] const bool registered = [] {
  make_guest = [](const GuestOptions& options) { return std::make_unique<Gateways>(options); };
  return true;
}();

}  // namespace

}  // namespace sim
