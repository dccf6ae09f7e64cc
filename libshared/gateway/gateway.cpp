#include "gateway/gateway.hpp"

#include <algorithm>
#include <optional>
#include <random>
#include <utility>

#include "cli/program_audit.hpp"
#include "client/admin_client.hpp"
#include "client/cluster_level.hpp"
#include "client/row_locks.hpp"
#include "codec/database_keys.hpp"
#include "gateway/audit_line.hpp"
#include "gateway/fiber_park.hpp"
#include "gateway/fragment_client.hpp"
#include "gateway/reference_time.hpp"
#include "gateway/transaction_limit.hpp"
#include "gateway/writer_turn.hpp"
#include "keeper/space.hpp"
#include "policy/locality.hpp"
#include "sql/catalog/deadlock_detector.hpp"
#include "sql/catalog/find_database.hpp"
#include "sql/catalog/schema_store.hpp"
#include "sql/region.hpp"
#include "sql/row/time_slice.hpp"

namespace ddb::gateway {

namespace {

/// Of one session: what the deepest statements that the limits of SQL allow take, and as much again. The kernel gives memory
/// only to what was used.
constexpr size_t stack_bytes = 3 << 20;
constexpr Duration poll = std::chrono::milliseconds{1};
constexpr Duration clear_up_max = std::chrono::seconds{1};
/// Between looks for a schema change that a watch has missed. A server may have hundreds of such programs, most of them idle.
constexpr Duration embedded_refresh_interval = std::chrono::seconds{5};
constexpr Duration look_interval = std::chrono::seconds{1};

/// TL4 knows sessions by their numbers. Servers give their clients other ones.
Result<std::unique_ptr<sql::Session>> numbered(Result<std::unique_ptr<sql::Session>> session) {
  thread_local std::minstd_rand random{std::random_device{}()};
  if (session) (*session)->identify(sql::first_unlisted_session | random());
  return session;
}

/// SE12. Empty: this machine keeps no audit log of its programs.
decltype(sql::SessionOptions::audit) audit_of_program(const OpenDatabase& database) {
  if (!cli::has_program_audit()) return {};
  return [name = database.shown_name()](std::string_view tag, std::string_view object, const Error* error) {
    cli::audit_program("statement", audited_statement(name, tag, object, error));
  };
}

}  // namespace

Gateway::Gateway(net::Loop& loop, const client::ClusterOptions& options, std::function<void(const Error&)> trouble)
    : loop_{loop},
      trouble_{std::move(trouble)},
      cluster_{loop, options},
      fibers_{loop, stack_bytes},
      size_limits_{cluster_, fibers_, [this](uint64_t database) { return size_limit_of(database); }},
      kv_{cluster_, fibers_, &size_limits_},
      oracle_meta_{cluster_.oracle(), fibers_},
      meta_{oracle_meta_, kv_},
      others_{{cluster_, fibers_, kv_, meta_, [this] { return catalog_options(); }, trouble_}},
      opening_roles_{park_in(fibers_)},
      looker_{loop} {}

Gateway::~Gateway() = default;

void Gateway::use_fragments() { workers_ = std::make_unique<FragmentClient>(cluster_, fibers_); }

Result<void> Gateway::run(std::function<Result<void>()> body) {
  std::optional<Result<void>> done;
  fibers_.spawn([&] { done = body(); });
  loop_.run_until([&] { return done.has_value(); });
  if (!done) return fail(Code::unknown_outcome, "the program is stopping");
  return std::move(*done);
}

sql::CatalogOptions Gateway::catalog_options() {
  sql::CatalogOptions options;
  options.address = address_;
  if (is_embedded_) options.refresh_interval = embedded_refresh_interval;
  options.now = net::Loop::now;
  options.sleep = [this](Duration time) { sleep(time); };
  options.warning = cluster_.options().warning;
  options.park = park_in(fibers_);
  options.shared_row_ids = shared_row_ids_;
  options.journal = &meta_;
  options.cluster_level = [this] { return client::ask_cluster_level(cluster_.oracle(), fibers_); };
  options.workers = workers_.get();
  options.batch_counts = &batch_counts_;
  options.spawn = [this](std::function<void()> job) {
    fibers_.spawn([this, run = std::move(job)] {
      sql::TimeSlice slice{[this] { return yield(), true; }};  // a sample computes the expressions of indexes
      const env::YieldScope slices{&slice};
      run();
    });
  };
  return options;
}

Result<std::unique_ptr<OpenDatabase>> Gateway::find(const std::string& database) {
  const auto number = sql::find_database_number(meta_, database);
  if (!number) return std::unexpected(number.error());
  if (*number != 0) {
    auto meta = std::make_unique<sql::DatabaseMeta>(meta_, *number);
    const Bytes version_key = meta->outside(sql::SchemaStore::version_key);
    return std::make_unique<OpenDatabase>(cluster_, fibers_, std::move(meta), version_key, trouble_, database);
  }
  return std::make_unique<OpenDatabase>(cluster_, fibers_, std::make_unique<sql::JournaledMeta>(oracle_meta_, kv_),
                                        sql::SchemaStore::version_key, trouble_);
}

Result<void> Gateway::open(const std::string& address, const std::string& database) {
  address_ = address;
  refresh_reference_time(oracle());
  auto main = find(database);
  if (!main) return std::unexpected(main.error());
  if (auto opened = (*main)->open(kv_, catalog_options()); !opened) return opened;
  main_ = *std::move(main);
  if (const auto access = schema()->access; access && !access->roles.empty() && !main_->name().empty() && cluster_.options().warning)
    cluster_.options().warning("database " + database + " has a second list of roles, whose rights reach other roles: PRAGMA stray_roles lists them");
  look_after_others();
  return {};
}

Result<std::shared_ptr<OpenDatabase>> Gateway::open_other(const std::string& database) {
  is_embedded_ = true;
  if (!cluster_.ranges().loaded()) {
    cluster_.ranges().load([](const Result<void>&) {});  // the first read meets the error
    oracle_meta_.grant_ahead(static_cast<uint64_t>(sql::CatalogOptions{}.lease_ttl / std::chrono::milliseconds{1}));
  }
  bool is_new = false;
  auto found = others_.find(database, is_new);
  if (!looking_ && !looker_.pending()) look_after_others();
  return found;
}

/// Most programs that work in another database never name a role, and so take no lease on the main one.
Result<sql::Catalog*> Gateway::role_catalog() {
  if (main_ && main_->name().empty()) return &catalog();
  const auto open_roles = [this]() -> Result<void> {
    if (roles_) return {};
    auto main = find({});
    auto opened = main ? (*main)->open(kv_, catalog_options()) : std::unexpected(main.error());
    if (opened) roles_ = *std::move(main);
    return opened;
  };
  if (auto opened = roles_ ? Result<void>{} : opening_roles_.run(open_roles); !opened) return std::unexpected(opened.error());
  return &roles_->catalog();
}

/// Only in the main database does a name that was never created mean that one.
Result<std::shared_ptr<sql::Catalog>> Gateway::catalog_named(const std::string& name, OpenDatabase& from) {
  const std::shared_ptr<OpenDatabase> stays_open;
  if (name == from.name()) return std::shared_ptr<sql::Catalog>{stays_open, &from.catalog()};
  bool is_new = false;
  const auto other = from.name().empty() ? others_.find(name, is_new, sql::UnknownName::borrow) : others_.find_listed(name);
  if (!other) return std::unexpected(other.error());
  if (*other) return std::shared_ptr<sql::Catalog>{*other, &(*other)->catalog()};
  const auto main = role_catalog();
  if (!main) return std::unexpected(main.error());
  return std::shared_ptr<sql::Catalog>{stays_open, *main};
}

uint64_t Gateway::size_limit_of(uint64_t database) {
  OpenDatabase* const other = others_.if_open(database);
  OpenDatabase* const opened = other != nullptr ? other : main_.get();
  const auto newest = opened != nullptr && opened->is_open() ? opened->catalog().schema() : nullptr;
  return newest && newest->access && newest->next_id >> codec::database_id_bits == database ? newest->access->size_limit : 0;
}

void Gateway::look_after_others() {
  looker_.after(look_interval, [this] {
    if (!is_embedded_) refresh_reference_time(oracle());
    looking_ = true;
    fibers_.spawn([this] {
      others_.look_after();
      looking_ = false;
      look_after_others();
    });
  });
}

void Gateway::close() {
  while (looking_) sleep(poll);
  looker_.cancel();
  others_.close();
  if (main_) main_->close();
  main_.reset();
  if (roles_) roles_->close();
  roles_.reset();
  const Instant until = net::Loop::now() + clear_up_max;
  while (cluster_.router().under_way() > 0 && net::Loop::now() < until && sleep(poll)) {
  }
}

Result<std::unique_ptr<sql::Session>> Gateway::session(sql::SessionOptions options) { return session(main_->kv(), std::move(options)); }

Result<std::unique_ptr<sql::Session>> Gateway::session(env::Kv& kv, sql::SessionOptions options) {
  return with_turns(*main_, session_without_turns(*main_, kv, std::move(options)));
}

Result<std::unique_ptr<sql::Session>> Gateway::session_in(OpenDatabase& database, sql::SessionOptions options) {
  return with_turns(database, session_without_turns(database, database.kv(), std::move(options)));
}

Result<std::unique_ptr<sql::Session>> Gateway::with_turns(OpenDatabase& database, Result<std::unique_ptr<sql::Session>> session) {
  if (session && !database.name().empty()) (*session)->take_turns(std::make_unique<WriterTurn>(cluster_, fibers_, database));
  return session;
}

Result<std::unique_ptr<sql::Session>> Gateway::session_without_turns(OpenDatabase& database, env::Kv& kv, sql::SessionOptions options) {
  if (!database.name().empty()) options.open_roles = [this] { return role_catalog(); };
  if (!database.name().empty() && main_ && main_->name().empty()) options.roles = &catalog();
  options.open_database = [this, &database](const std::string& name) { return catalog_named(name, database); };
  options.is_adopted = database.is_adopted();
  if (!transaction_limit()) return std::unexpected(transaction_limit().error());
  options.transaction_bytes_max = *transaction_limit();
  if (programs_ && !options.audit) options.audit = audit_of_program(database);
  auto session = sql::Session::open(kv, database.catalog(), completed(std::move(options)));
  if (!session || !programs_) return numbered(std::move(session));
  programs_->add(**session, database);
  return session;
}

/// With what this gateway gives all of its sessions.
sql::SessionOptions Gateway::completed(sql::SessionOptions options) {
  options.yield = [this, more = std::move(options.yield), resumed = Instant{}]() mutable {
    constexpr std::chrono::microseconds turn_min{500};
    if (more) more();
    if (net::Loop::now() - resumed < turn_min) return;
    yield();
    resumed = net::Loop::now();
  };
  options.extend = [region = policy::region_of(cluster_.options().locality), more = std::move(options.extend)](sqlite3* db) {
    sql::add_region(db, region);
    return more ? more(db) : Result<void>{};
  };
  return options;
}

void Gateway::yield() {
  const auto parking = std::make_shared<client::Scheduler::Parking>();
  loop_.post([parking] { parking->wake(); });
  (void)fibers_.park_for(&Pauses::turn, parking);
}

bool Gateway::sleep(Duration time) {
  if (fibers_.statement) fibers_.statement->was_blocked = true;
  const auto parking = std::make_shared<client::Scheduler::Parking>();
  net::Timer timer{loop_};
  timer.after(time, [parking] { parking->wake(); });
  return fibers_.park_for(&Pauses::sleep, parking);
}

Result<std::vector<proto::RowLock>> Gateway::row_locks(uint32_t most, bool awaited) {
  return client::row_locks(cluster_, fibers_, {}, most, awaited);
}

Result<std::shared_ptr<const keeper::MeasuredSpace>> Gateway::space(const std::string& database) {
  const auto found = sql::find_database_number(meta_, database);
  if (!found && found.error().code != Code::not_found) return std::unexpected(found.error());
  const uint64_t number = found.value_or(0);
  const env::KeySpan span{codec::database_start(number), codec::database_start(number + 1)};
  client::AdminClient admin{cluster_, fibers_};
  auto measured = keeper::measure_space(admin, {database.empty() ? env::KeySpan{} : span});
  if (!measured) return std::unexpected(measured.error());
  return std::make_shared<const keeper::MeasuredSpace>(*std::move(measured));
}

}  // namespace ddb::gateway
