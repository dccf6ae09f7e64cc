#include "run.hpp"

#include <map>

#include "caretaker.hpp"
#include "cell.hpp"
#include "codec/archive.hpp"
#include "foresight.hpp"
#include "gray_faults.hpp"
#include "guesses.hpp"
#include "guest.hpp"
#include "images.hpp"
#include "leftovers.hpp"
#include "liveness.hpp"
#include "lock_pairs.hpp"
#include "lone_queries.hpp"
#include "loss.hpp"
#include "member_changer.hpp"
#include "merges.hpp"
#include "misfortune.hpp"
#include "mover.hpp"
#include "oracle_loss.hpp"
#include "oracle/machine.hpp"
#include "proto/collect.hpp"
#include "process.hpp"
#include "proto/held_ids.hpp"
#include "proto/meta_keys.hpp"
#include "proto/replicas.hpp"
#include "proto/schema_head.hpp"
#include "range/data_machine.hpp"
#include "prices.hpp"
#include "splitter.hpp"
#include "wall_clocks.hpp"
#include "workloads.hpp"

namespace sim {

namespace {

constexpr uint32_t replica_count = 3;
const std::vector<std::string> regions{"eu", "us", "apac"};  // in which nodes stand in turn, where they do
constexpr size_t spare_oracles = 2;  // that wait to be added
constexpr uint64_t last_range_by_hand = 200;  // ranges above it were cut by upkeep
constexpr Duration care_rest = 12s;      // 20 minutes as upkeep counts
constexpr Duration care_patience = 300s;
constexpr Duration rest = 60s;  // after healing: long enough for every time-out there is
// Less than in programs, so that regional clocks soon begin again after a change of the oracle's leader.
constexpr std::chrono::milliseconds regional_slack = 300ms;
constexpr Duration regional_window = 1200ms;
// Where ranges may meet: within the keys of each workload.
constexpr const char* boundaries[] = {"a2", "d02", "k1", "k1b", "l2", "r1", "r4", "s3", "s7"};

class Run {
 public:
  explicit Run(const RunOptions& options) : options_{options}, world_{options.seed} {}

  RunResult go() {
    RunResult result;
    try {
      build();
      if (options_.busy) await_load_split();
      const bool spares_oracle = clocks_ && world_.chance(0.6);
      if (spares_oracle) misfortune_->spare_oracle();
      if (clocks_) world_.run_until(world_.now() + 3s);  // until they have begun
      if (!options_.images) misfortune_->begin();
      if (options_.gray) begin_gray_faults();
      if (clocks_) clocks_->begin(make_probes());
      if (world_.chance(0.6)) splitter_->begin();
      if (world_.chance(0.6) && !spares_oracle && !options_.images) changer_->begin();
      if (world_.chance(0.6)) mover_->begin();
      if (has_prices() || (options_.ahead && world_.chance(0.7))) foresight_->begin();
      if (has_prices()) splitter_->keep_split(Prices::key);
      if (options_.shared_rows && options_.seed % 4 != 0)
        for (const char* const row : {"l1", "l2", "l3"}) splitter_->keep_split(row);
      for (size_t i = 0; options_.riders && i < Ledger::cuts.size(); ++i) splitter_->keep_split(Ledger::cuts[i]);
      for (auto& one : merges_) one->begin();
      for (size_t i = 0; !options_.busy && i < caretakers_.size(); ++i) caretakers_[i]->begin();
      if (guest_) guest_->begin();
      if (oracle_loss_) oracle_loss_->begin();
      const std::chrono::seconds length{options_.seconds};
      if (options_.images) result.tally[faults] = Images{world_, network_, processes_, options_.trace}.run(length);
      else world_.run_until(world_.now() + length);
      misfortune_->end();
      if (clocks_) clocks_->end();
      if (oracle_loss_) outlive_oracle();
      splitter_->end();
      changer_->end();
      mover_->end();
      foresight_->end();
      for (auto& one : merges_) one->end();
      for (auto& one : caretakers_) one->end();
      if (guest_) guest_->end();
      if (steady_ && !caretakers_.empty()) stay_steady();
      if (!guest_ && world_.chance(0.04)) lose_nodes();
      finish();
    } catch (const Violation& violation) {
      result.violation = violation.what;
      if (options_.trace) tell_replicas(processes_);
    }
    result.digest = world_.digest();
    result.tally[steps] = world_.steps();
    result.tally[faults] += misfortune_->count();
    for (const auto& one : merges_) result.tally[merges] += one->merged();
    result.tally[upkeep] = care_.actions;
    result.tally[regional_timestamps] = clocks_ ? clocks_->real_time().regional() : 0;
    result.tally[transactions] = succeeded(transactions_);
    result.tally[timestamps] = succeeded(timestamps_);
    result.tally[meta_writes] = succeeded(writers_);
    return result;
  }

 private:
  using Workloads = std::vector<std::unique_ptr<Workload>>;

  static uint64_t succeeded(const Workloads& clients) {
    uint64_t sum = 0;
    for (const auto& client : clients) sum += client->succeeded();
    return sum;
  }

  void build() {
    if (options_.clocks || options_.false_clocks) add_clocks();
    const size_t oracles = world_.chance(0.8) ? 3 : 1;
    for (size_t i = 1; i <= oracles; ++i) oracle_names_.push_back("oracle-" + std::to_string(i));
    for (const auto& name : oracle_names_) add_process(oracle_options(name, oracle_names_), oracle_observer_);
    for (size_t i = 1; i <= spare_oracles; ++i) {
      add_process(oracle_options("oracle-" + std::to_string(oracles + i), {}), oracle_observer_);
    }
    const size_t nodes = replica_count + world_.random().below(3);
    for (size_t i = 1; i <= nodes; ++i) add_process(node_options("node-" + std::to_string(i)), observer_);
    lay_out();
    for (auto& process : processes_) process->start();
    add_clients();
    misfortune_ = std::make_unique<Misfortune>(world_, network_, directory_, processes_, options_.bad_disk, options_.trace);
    splitter_ = std::make_unique<Splitter>(world_, network_, next_endpoint_++, processes_);
    if (options_.columns) splitter_->cut_within("cccb");
    changer_ = std::make_unique<MemberChanger>(world_, network_, next_endpoint_++, directory_, processes_, options_.trace);
    mover_ = std::make_unique<Mover>(world_, network_, next_endpoint_++, processes_);
    Router::asks_anybody = options_.ahead;
    foresight_ = std::make_unique<Foresight>(world_, network_, next_endpoint_++, processes_);
    for (uint64_t n = world_.random().below(4); n > 0; --n) {
      merges_.push_back(std::make_unique<Merges>(world_, network_, next_endpoint_++, directory_, processes_));
    }
    add_caretakers();
    if (options_.alone) {
      oracle_loss_ = std::make_unique<OracleLoss>(world_, network_, directory_, processes_, oracle_observer_, [this] { begin_anew(); }, options_.trace);
    }
    if (make_guest) guest_ = make_guest({world_, [this] { return make_client(); }, options_.trace, options_.alone});
  }

  void begin_gray_faults() {
    hosts_ = hosts_of(processes_);
    hosts_.insert(hosts_.end(), {Host{"gateway-1"}, Host{"gateway-2"}});
    for (const Endpoint client : directory_.clients) hosts_[processes_.size() + client % 2].endpoints.push_back(client);
    gray_faults_.come_and_go(world_.now() + std::chrono::seconds{options_.seconds});
  }

  void add_clocks() {
    clocks_ = std::make_unique<WallClocks>(world_, network_, directory_, processes_, options_.false_clocks, options_.trace);
    record_.in_real_time = !options_.false_clocks;
    if (options_.false_clocks || world_.chance(0.5)) network_.oracle_distance = world_.between(10ms, 60ms);
  }

  /// The last one does not use its clock.
  std::vector<std::unique_ptr<Client>> make_probes() {
    std::vector<std::unique_ptr<Client>> probes;
    for (int i = 0; i < 4; ++i) {
      probes.push_back(make_silent_client());
      const ddb::regional::Source clock = clocks_->add();
      probes.back()->keep_time(i < 3 ? clock : ddb::regional::Source{}, clocks_->real_time());
    }
    return probes;
  }

  /// Under faults hardly any load lasts long enough for a split, so these begin when one is decided, and hit its moves.
  void await_load_split() {
    for (auto& one : caretakers_) one->begin();
    if (within(10s, [&] { return care_.what.starts_with("load"); })) world_.run_until(world_.now() + world_.between(0ms, 1s));
  }

  void add_caretakers() {
    for (uint64_t n = caretaker_count_; n > 0; --n) {
      const Endpoint self = next_endpoint_++, reader = next_endpoint_++;
      caretakers_.push_back(
          std::make_unique<Caretaker>(world_, network_, self, reader, directory_, processes_, care_, options_.trace));
      if (options_.ruled) caretakers_.back()->rule(regions);
    }
  }

  ProcessOptions process_options(std::string name) {
    ProcessOptions options;
    options.name = std::move(name);
    options.endpoint = next_endpoint_++;
    // Small, so that followers fall behind it and need snapshots.
    options.replicas = replica_count;
    options.core.truncation = {.keep_bytes = log_bytes_, .keep_bytes_max = 3 * log_bytes_};
    options.core.quiet_patience = 10s;
    if (clocks_) options.core.wall_clock = clocks_->add();
    return options;
  }

  ProcessOptions oracle_options(std::string name, std::vector<std::string> peers) {
    ProcessOptions options = process_options(std::move(name));
    directory_.oracles.push_back(options.endpoint);
    options.oracle = true;
    options.peers = std::move(peers);
    ddb::oracle::Options oracle;
    if (clocks_) {
      network_.oracles.insert(options.endpoint);
      oracle.regional = {options.core.wall_clock, regional_slack + 1ms};
      oracle.clock.window = regional_window;
    }
    options.machine = [oracle](ddb::replica::MachineHost& host) { return std::make_unique<ddb::oracle::Machine>(host, oracle); };
    options.first_rows = [this](ddb::env::WriteBatch& out) { first_rows(out); };
    return options;
  }

  ProcessOptions node_options(std::string name) {
    ProcessOptions options = process_options(std::move(name));
    directory_.nodes.push_back(options.endpoint);
    if (options_.ruled) options.locality = "region=" + regions[directory_.nodes.size() % regions.size()];
    if (options_.slow_reads) options.cold_share = world_.chance(0.5) ? 0.02 : 0.2;
    ddb::range::DataOptions data;
    data.row_locks.copies = proves_locks();
    if (options_.riders || (make_guest && options_.seed % 2 == 0)) data.rider_patience = 50ms;
    if (options_.locks && options_.seed % 2 == 1) data.row_locks.silence = 200ms;  // as if gateways paused
    if (options_.slow_reads) data.upkeep = options.upkeep = std::make_shared<RandomAdmission>(world_);
    if (clocks_) data.timestamp_slack = regional_slack;
    // Collection cuts into what clients still read; few remembered writes make validation walk.
    if (collects_) {
      options.core.collect_age = collect_age_;
      data.collect.piece_max = 7;
    }
    options.core.load_step = ddb::replica::Load::step_length / upkeep_speed;
    options.turn_time = turn_time_ * upkeep_speed;
    options.core.check_interval = std::chrono::milliseconds{500 + world_.random().below(3000)};
    options.core.closed_lag = closed_lag_;
    // V4: coordinators at work are swept, or taken for lost, only if they are very slow.
    data.pending_patience = patience_;
    data.calm_before_promise = calm_;  // E4: with so much load there is hardly ever more
    data.sweep = {.piece_max = 20, .round_min = 200ms, .patience = patience_};
    if (world_.chance(0.7)) data.tentative = {.keys_min = 1 + world_.random().below(2), .attempts_max = size_t{4} << world_.random().below(8)};
    data.latched_many = 1 + world_.random().below(4);
    if (data.latched_many == 1) options.core.cache_bytes_max = 8 << 10;  // OV13
    if (world_.chance(0.3)) data.recent_writes_max = 1 + world_.random().below(20);
    if (options_.columns) {
      data.columns = std::make_shared<ddb::mvcc::ColumnCache>(ddb::mvcc::ColumnCache::Options{
          .bytes_max = size_t{2048} << world_.random().below(6), .segment_work = 8U << world_.random().below(5)});
      data.read.selected_max = 16U << world_.random().below(4);
    }
    options.machine = [data](ddb::replica::MachineHost& host) { return std::make_unique<ddb::range::DataMachine>(host, data); };
    options.layout = [this] { return std::vector(layout_.begin() + !layout_.empty(), layout_.end()); };
    return options;
  }

  void add_process(ProcessOptions options, Observer& observer) {
    processes_.push_back(std::make_unique<Process>(world_, network_, directory_, observer, std::move(options)));
    directory_.stores[processes_.back()->store()] = processes_.back()->endpoint();
  }

  /// Half of the runs begin with nothing: the nodes found the first range. The others with several ranges.
  void lay_out() {
    // Who looks after ranges goes by nodes' numbers, which nobody has yet.
    if (caretaker_count_ > 0 || world_.chance(0.4)) return;
    ddb::Bytes start;
    for (const char* boundary : boundaries) {
      if (world_.chance(0.6)) continue;
      add_range(start, boundary);
      start = boundary;
    }
    add_range(start, {});
  }

  void add_range(ddb::Bytes start, ddb::Bytes end) {
    ddb::proto::RangeDescriptor range;
    range.id = ddb::RangeId{layout_.size() + 1};
    range.span = {std::move(start), std::move(end)};
    range.epoch = {1, 1};
    for (const auto& process : processes_) {
      if (process->is_oracle() || range.replicas.size() == replica_count) continue;
      range.next_replica = range.next_replica.next();
      range.replicas.push_back({range.next_replica, process->store(), {}, ddb::proto::ReplicaRole::voter});
    }
    range.next_replica = range.next_replica.next();
    layout_.push_back(std::move(range));
  }

  /// C5, done: the first range of several. The others are where their stores say, until their leaders report.
  void first_rows(ddb::env::WriteBatch& out) const {
    const auto put = [&](const char* key, ddb::Bytes value) {
      const ddb::Revision first{1};
      ddb::oracle::put_row(out, ddb::env::Table::data, ddb::Bytes{key}, ddb::env::MetaEntry{{}, std::move(value), first, first, 1, {}});
    };
    if (!layout_.empty()) put(ddb::proto::first_range_key, ddb::codec::encode(layout_.front()));
    put(ddb::proto::last_range_key, std::to_string(last_range_by_hand));
    for (const auto& [key, value] : thresholds_) put(key, std::to_string(value));
    if (clocks_) put(ddb::proto::config_regional_clocks, "on");
    if (!options_.alone) return;
    const ddb::proto::SchemaHead head{.version = 1, .next_id = (uint64_t{1} << ddb::proto::object_ids_log2) + 1};
    put(("database/" + ddb::proto::meta_id(1) + "/" + ddb::proto::schema_head_key).c_str(), ddb::codec::encode(head));
  }

  /// It sends nothing by itself.
  std::unique_ptr<Client> make_silent_client() {
    directory_.clients.push_back(next_endpoint_);
    return std::make_unique<Client>(world_, network_, next_endpoint_++, directory_);
  }

  std::unique_ptr<Client> make_client() {
    auto client = make_silent_client();
    client->isolate(record_.isolation);
    if (proves_locks()) client->prove_locks();
    if (clocks_) client->keep_time(clocks_->add(), clocks_->real_time());
    if (clocks_ && asker_ && shared_timestamps_ && !make_guest && world_.chance(0.5)) client->share_clock(*asker_);
    if (shared_timestamps_) client->share(given_);
    if (shared_timestamps_) client->share(read_cache_);
    return client;
  }

  bool proves_locks() const { return options_.locks || options_.guesses || make_guest; }

  /// E5: other workloads leave no range alone for long.
  bool has_prices() const { return options_.ahead && !make_guest && options_.seed % 4 == 1; }

  void add_clients() {
    if (options_.seed % 16 == 10) record_.isolation = ddb::env::Isolation::snapshot;  // P12
    if (options_.seed % 16 == 11) record_.isolation = ddb::env::Isolation::read_committed;  // P13
    asker_ = make_client();
    if (make_guest) return start_clients();
    if (options_.shared_rows) {
      for (int i = 0; i < 5; ++i) transactions_.push_back(make_cell_list_client(make_client(), record_, seen_lists_));
      transactions_.push_back(make_set_client(make_client(), {.pause_max = 400ms}, record_, set_size_));  // it waits for no row
      return start_clients();
    }
    for (int i = 0; options_.riders && i < 6; ++i) transactions_.push_back(make_ledger_client(make_client(), ledger_, i % 2 == 0));
    if (options_.riders && options_.seed % 2 == 1 && !has_prices()) return start_clients();
    if (has_prices()) {
      for (int i = 0; i < 5; ++i) transactions_.push_back(make_price_client(make_client(), prices_, i == 0));
      return start_clients();
    }
    Habits habits;
    // In a quiet run ranges are mostly left alone: so their leaders promise that they stay so (E1).
    habits.pause_max = quiet_ ? 800ms : world_.chance(0.5) ? 30ms : 150ms;
    if (options_.false_clocks && !quiet_) habits.pause_max = 30ms;
    habits.think = world_.chance(0.5) ? 0.3 : 0.02;
    const size_t registers = 2 + world_.random().below(9);
    for (int i = 0; i < 3; ++i) transactions_.push_back(make_register_client(make_client(), habits, record_, registers));
    for (int i = 0; i < 3; ++i) transactions_.push_back(make_list_client(make_client(), habits, record_));
    for (int i = 0; i < 2; ++i) transactions_.push_back(make_set_client(make_client(), habits, record_, set_size_));
    for (int i = 0; i < 2; ++i) transactions_.push_back(make_bank_client(make_client(), habits));
    for (int i = 0; i < 2; ++i) transactions_.push_back(make_skew_client(make_client(), habits));
    for (int i = 0; i < 2; ++i) transactions_.push_back(make_block_client(make_client(), habits));
    if (options_.alone) return add_clients_without_metadata(habits);
    if (options_.feeds) add_feeds(habits);
    for (int i = 0; options_.guesses && i < 4; ++i) transactions_.push_back(make_guessing_client(make_client(), guessed_counters_));
    for (int i = 0; options_.columns && i < 4; ++i) transactions_.push_back(make_column_client(make_client(), habits));
    for (size_t i = 0; options_.locks && !options_.ahead && !options_.false_clocks && i < lock_pair_clients; ++i) {
      auto first = make_client();
      transactions_.push_back(make_lock_pair_client(std::move(first), make_client(), i, next_lock_pair_));
    }
    transactions_.push_back(make_old_reader(make_client(), habits, tables_));
    for (int i = 0; i < 3; ++i) transactions_.push_back(make_past_reader(make_client(), habits));
    for (uint64_t i = 1; i <= 2; ++i) transactions_.push_back(make_table_client(make_client(), habits, tables_, i));
    writers_.push_back(make_dropper(make_client(), tables_));
    Habits greedy;
    if (world_.chance(0.3) && !clocks_) greedy = {.pause_max = 20ms, .greed = 0.8};
    for (int i = 0; i < 3; ++i) timestamps_.push_back(make_timestamp_client(make_client(), greedy, history_));
    for (int i = 0; i < 2; ++i) writers_.push_back(make_meta_writer(make_client(), {}, meta_));
    if (world_.chance(0.25)) writers_.push_back(make_hot_reader(make_client(), "r" + std::to_string(world_.random().below(5))));
    for (int i = 0; options_.busy && i < 15; ++i) writers_.push_back(make_hot_reader(make_client(), "alr"[i % 3] + std::to_string(i % 5)));
    if (!steady_ && world_.chance(0.3)) writers_.push_back(make_drainer(make_client(), directory_));
    start_clients();
  }

  /// J3: of the blocks alone, and of these with the accounts, while blocks and accounts are written slowly.
  void add_feeds(const Habits& habits) {
    for (const auto make : {make_block_client, make_bank_client}) {
      auto client = make_client();
      client->dawdle();
      writers_.push_back(make(std::move(client), habits));
    }
    for (const auto& span : {ddb::env::KeySpan{"b", "c"}, ddb::env::KeySpan{"a", "c"}})
      writers_.push_back(make_feed_reader(make_client(), habits, span));
  }

  /// What they know of the metadata would be gone with the oracle, now and then.
  void add_clients_without_metadata(const Habits& habits) {
    for (int i = 0; i < 3; ++i) timestamps_.push_back(make_timestamp_client(make_client(), habits, history_));
    for (int i = 0; i < 3; ++i) writers_.push_back(make_id_taker(make_client(), habits, given_ids_));
    start_clients();
  }

  void start_clients() {
    each_client([](Workload& client) { client.start(); });
    network_.keep_order(next_endpoint_);
    watcher_ = std::make_unique<Watcher>(make_silent_client(), directory_.oracles);
    watcher_->start();
  }

  void each_client(const std::function<void(Workload&)>& visit) {
    for (auto* kind : {&transactions_, &timestamps_, &writers_}) {
      for (auto& client : *kind) visit(*client);
    }
  }

  // The end.

  bool within(Duration limit, const std::function<bool()>& holds) { return world_.within(limit, holds); }

  void finish() {
    // The clients go on for a while: a cluster that has healed must serve.
    std::string unfinished;
    const uint64_t before = succeeded(transactions_);
    require(all_idle() || within(20s, [&] { return succeeded(transactions_) > before + 50; }), "the healed cluster commits nothing");
    if (guest_) require(within(rest, [&] { return (unfinished = guest_->unfinished()).empty(); }), unfinished);
    if (!guest_ && !lost_) crowd_one();
    stop_clients();
    std::string frozen;
    require(within(rest, [&] { return (frozen = frozen_left()).empty(); }), frozen);
    check_care();
    std::string apart;
    const bool together = within(rest, [&] { return (apart = replicas_apart()).empty(); }) &&
                          within(rest, [&] { return (apart = changer_->unfinished()).empty(); });
    require(together, apart);
    if (!lost_) record_.check();
    if (!lost_ && clocks_) check_elements();
    if (!options_.alone) check_watch();
    check_leftovers();
  }

  /// No write is lost, whatever the clocks did.
  void check_elements() {
    std::optional<ddb::Result<std::vector<ddb::env::KeyValue>>> rows;
    for (int i = 0; i < 5 && !(rows && *rows); ++i) {
      rows.reset();
      world_.run_until(world_.now() + 1s);
      asker_->begin(30s);
      asker_->scan({"s", "t"}, [&](const auto& read) { rows = read; });
      require(within(40s, [&] { return rows.has_value(); }), "a scan does not end");
    }
    require(rows->has_value(), "the healed cluster answers no scan");
    clocks_->real_time().require_kept(**rows);
    clocks_->real_time().require_serial_order();
  }

  void begin_anew() {
    for (auto& one : caretakers_) one->begin_anew();
    if (guest_) guest_->oracle_recovered();
  }

  /// N5: ids are given again once all stores have told, and those that are gone are written off.
  void outlive_oracle() {
    oracle_loss_->end();
    require(within(rest, [&] { return oracle_loss_->over(); }), "the last member of the oracle does not go on alone");
    if (oracle_loss_->count() == 0) return;
    for (auto& process : processes_) process->start();
    const auto all_told = [&] {
      const auto left = ask<ddb::env::MetaRange>(ddb::proto::MetaRangeRequest{ddb::proto::awaited_key, {}});
      const auto gone = oracle_loss_->gone(left);
      if (!gone.empty()) ask<ddb::env::MetaTxnResult>(write_off(gone));
      return left.entries.empty() || gone.size() == ddb::codec::decode<ddb::proto::AwaitedStores>(left.entries.front().value)->stores.size();
    };
    require(within(rest, all_told), "a store does not tell the new oracle which ids it holds (N5)");
    const uint64_t before = succeeded(writers_);
    require(writers_.empty() || within(rest, [&] { return succeeded(writers_) > before; }), "ids are not given again (N5)");
  }

  /// Every member of every range is up, and nearly has what the others have.
  bool all_near() const {
    constexpr uint64_t near = 20;
    std::map<std::pair<ddb::RangeId, ddb::StoreId>, ddb::LogIndex> applied;
    for (const auto& process : processes_) {
      if (process->is_oracle()) continue;
      if (!process->serving()) return false;
      for (const auto& replica : process->core()->status().replicas)
        if (!replica.installing) applied[{replica.descriptor.id, process->store()}] = replica.applied;
    }
    return std::ranges::all_of(processes_, [&](const auto& process) {
      if (process->is_oracle()) return true;
      const auto status = process->core()->status();
      return std::ranges::all_of(status.replicas, [&](const auto& replica) {
        return std::ranges::all_of(replica.descriptor.replicas, [&](const auto& member) {
          const auto found = applied.find({replica.descriptor.id, member.store});
          return found != applied.end() && found->second.plus(near) >= replica.applied;
        });
      });
    });
  }

  /// A7: of one full disk clients notice nothing, for who has room leads.
  void crowd_one() {
    if (!within(20s, [&] { return all_near() && std::ranges::any_of(processes_, [](const auto& process) { return !process->is_oracle() && process->leads(); }); })) return;
    Process& full = *std::find_if(processes_.begin(), processes_.end(), [](const auto& process) { return !process->is_oracle() && process->leads(); })->get();
    full.crowd_disk(ddb::replica::Space::none);
    const auto leads_alone = [&] {
      const auto status = full.core()->status();
      return std::ranges::none_of(status.replicas, [](const auto& replica) {  // readers cannot lead
        return replica.leader == replica.replica && std::ranges::count(replica.descriptor.replicas, ddb::proto::ReplicaRole::voter, &ddb::proto::ReplicaInfo::role) > 1;
      });
    };
    require(within(rest, leads_alone), full.name() + " has a full disk, and goes on to lead (A7)");
    const uint64_t before = succeeded(transactions_);
    require(all_idle() || within(20s, [&] { return succeeded(transactions_) > before + 50; }), "one full disk stops all writes (A7)");
    full.crowd_disk(ddb::replica::Space::ample);
  }

  /// Without load, and with all nodes there, upkeep has little to do, and then nothing.
  void check_care() {
    if (caretakers_.empty() || lost_ || !options_.restful) return;
    care_.last = world_.now();
    std::string left;
    require(within(care_patience, [&] { return (left = care_left()).empty(); }), left);
  }

  std::string care_left() {
    const ddb::Bytes prefix = ddb::policy::upkeep_prefix;
    const auto memory = ddb::policy::read_memory(ask<ddb::env::MetaRange>(ddb::proto::MetaRangeRequest{prefix, ddb::prefix_end(prefix)}));
    if (world_.now() - care_.last < care_rest) return "upkeep does not come to rest: the last it did was " + care_.what;
    for (const auto& process : processes_) {
      if (process->is_oracle() || !process->serving()) continue;
      for (const auto& replica : process->core()->status().replicas) {
        const auto& range = replica.descriptor;
        const std::string name = "range " + std::to_string(range.id.value);
        if (replica.leader != replica.replica) continue;
        for (const auto& member : range.replicas) {
          if (!directory_.stores.contains(member.store)) return name + " counts on a node that is no more (U13)";
        }
        const auto cut = memory.cuts.find(range.span.start);
        const bool by_upkeep = range.id.value > last_range_by_hand && !range.span.start.empty();
        if (by_upkeep && (cut == memory.cuts.end() || cut->second.merged))
          return name + " was cut off by upkeep, which has forgotten that: nobody would ever merge it (U8)";
      }
    }
    return {};
  }

  void stop_clients() {
    each_client([](Workload& client) { client.stop(); });
    require(within(rest, [&] { return all_idle(); }), "a client still waits for an answer");
  }

  /// U9: whatever the faults have left, an hour of the same load is enough to put all in its place. But a range has some dozens of
  /// requests in a step here, not the hundred thousand of its threshold in the world: by chance alone one that is near to it stays
  /// above for long enough now and then, and is cut. Each cut leaves less to chance, so there is an end to that, too.
  void stay_steady() {
    world_.run_until(world_.now() + 3600s / upkeep_speed);
    const Instant since = world_.now();
    const auto rested = [&] { return world_.now() - std::max(care_.last, since) >= 1200s / upkeep_speed; };
    require(within(5 * 3600s / upkeep_speed, rested) || !options_.restful, "upkeep finds something to do at steady load: " + care_.what);
  }

  /// N4: most nodes of some ranges never come back. What was acknowledged may be gone with them: from here on only what the
  /// cluster is, not what it holds, can be judged.
  void lose_nodes() {
    for (auto& one : caretakers_) one->leave();
    stop_clients();
    record_.check();
    const auto lost = draw_lost(world_, processes_);
    if (lost.empty()) return;
    lost_ = true;
    for (Process* process : lost) process->lose();
    observer_.forget();
    std::string apart;
    require(within(rest, [&] { return (apart = changer_->unfinished()).empty(); }), apart);
    ask<ddb::env::MetaTxnResult>(write_off(stores_of(lost)));
    world_.run_until(world_.now() + std::chrono::milliseconds{ddb::proto::store_lease_ms});
    require(within(rest, [&] { return recovered(); }), "a range without a quorum does not go on (N4)");
    for (const char* key : boundaries) {
      require(within(rest, [&] { return writes(key); }), "what is left of a range does not serve (N4): " + ddb::Bytes{key});
    }
  }

  /// As ddb-split recover-quorum does it: who is not lost has to answer first.
  bool recovered() {
    const bool all_answer = std::ranges::all_of(processes_, [](const auto& process) {
      return process->is_oracle() || process->is_lost() || process->serving();
    });
    if (!all_answer) return false;
    const auto read = [&](const ddb::Bytes& prefix) {
      return ask<ddb::env::MetaRange>(ddb::proto::MetaRangeRequest{prefix, ddb::prefix_end(prefix)});
    };
    const auto decisions = next_decisions(processes_, {read(ddb::proto::range_prefix), read(ddb::proto::recovered_prefix)});
    for (const auto& decision : decisions) ask<ddb::env::MetaTxnResult>(decision);
    return decisions.empty();
  }

  bool writes(const ddb::Bytes& key) {
    std::optional<bool> done;
    asker_->begin();
    asker_->commit({{ddb::env::WriteKind::put, key, "new"}}, [&](const auto& result) { done = result.has_value(); });
    return within(10s, [&] { return done.has_value(); }) && *done;
  }

  /// The gateways are gone: nothing keeps what was dropped, and nothing is left of who did not finish.
  void check_leftovers() {
    std::string left;
    require(within(rest, [&] { return (left = left_behind()).empty(); }), left);
    if (!collects_ || lost_ || options_.alone) return;
    ask<ddb::env::MetaTxnResult>(ddb::proto::MetaTxnRequest{
        {}, {{ddb::proto::gateway_prefix, std::nullopt, ddb::prefix_end(ddb::proto::gateway_prefix), {}}}, 0});
    const ddb::Bytes dropped = ddb::env::dropped_prefix;
    const auto none_listed = [&] { return ask<ddb::env::MetaRange>(ddb::proto::MetaRangeRequest{dropped, ddb::prefix_end(dropped)}).entries.empty(); };
    require(within(rest, none_listed), "a dropped table is not cleared");
    require(within(rest, [&] { return (left = replicas_apart()).empty(); }), left);
    for (auto& process : processes_) {
      const bool clear = process->is_oracle() || !is_left(*process->rows(), {Tables::span_of(0).start, Tables::span_of(tables_.last).start});
      require(clear, process->name() + ": rows of a dropped table are left, or came back");
    }
  }

  std::string left_behind() {
    for (auto& process : processes_) {
      if (process->is_oracle() || process->rows() == nullptr) continue;
      if (auto left = left_by_transactions(*process->rows()); !left.empty()) return process->name() + ": " + left;
    }
    return {};
  }

  bool all_idle() {
    bool idle = true;
    each_client([&](Workload& client) { idle = idle && client.idle(); });
    return idle;
  }

  std::string frozen_left() const {
    for (const auto& process : processes_) {
      if (process->is_oracle() || !process->serving()) continue;
      for (const auto& replica : process->core()->status().replicas) {
        if (replica.frozen) return process->name() + ": range " + std::to_string(replica.descriptor.id.value) + " stays frozen (M3)";
      }
    }
    return {};
  }

  /// The oracle has healed: it answers, if not at once, for its members may still change. Nothing is asked here that may not be asked twice.
  template <class T>
  T ask(const ddb::proto::OracleRequest& request) {
    std::optional<T> answer;
    std::string instead;
    for (int i = 0; i < 3 && !answer; ++i) {
      bool over = false;
      asker_->oracle().call(request, 10s, [&](ddb::Result<ddb::proto::OracleReply> reply) {
        over = true;
        const auto* refusal = reply ? std::get_if<ddb::Error>(&*reply) : &reply.error();
        if (refusal != nullptr) instead = ": " + refusal->message;
        if (auto* got = reply ? std::get_if<T>(&*reply) : nullptr) answer = std::move(*got);
      });
      require(within(12s, [&] { return over; }), "a call of the oracle does not end");
    }
    require(answer.has_value(), "the healed oracle does not answer" + instead);
    return *answer;
  }

  void check_watch() {
    const auto now = ask<ddb::env::MetaRange>(ddb::proto::MetaRangeRequest{"w/", ddb::prefix_end("w/")});
    ddb::Revision last{};  // other keys move the revision too
    for (const auto& entry : now.entries) last = std::max(last, entry.mod_revision);
    const auto caught_up = [&] { return watcher_->reached() >= last; };
    require(within(12s, caught_up), "a watch fell behind for good");
    watcher_->check(meta_, now);
  }

  /// N8: a store may have forgotten a range that is merged afterwards. If it has voted there meanwhile, it keeps that vote (C1).
  bool keeps_only_votes(const Process& process, const std::map<ddb::RangeId, ddb::proto::RangeDescriptor>& ranges) const {
    return world_.set_back.contains(process.store()) && std::ranges::all_of(process.core()->replicas(), [&](const auto& at) {
      return at.second->initialised() || (at.second->raft().hard_state().vote && !ranges.contains(at.first));
    });
  }

  /// Empty: every member of every range has applied the same, and who was one is gone. A store that was emptied is no member
  /// of anything.
  std::string replicas_apart() const {
    std::map<ddb::RangeId, ddb::LogIndex> applied;
    std::map<ddb::RangeId, ddb::proto::RangeDescriptor> newest;
    for (const auto& process : processes_) {
      if (process->is_oracle() || !process->serving()) continue;
      for (const auto& replica : process->core()->status().replicas) {
        auto& known = newest[replica.descriptor.id];
        if (replica.descriptor.epoch.conf >= known.epoch.conf) known = replica.descriptor;
      }
    }
    for (const auto& process : processes_) {
      if (process->is_oracle() || process->is_lost()) continue;
      if (!process->serving()) return process->name() + " does not serve";
      for (const auto& replica : process->core()->status().replicas) {
        if (!replica.descriptor.id && keeps_only_votes(*process, newest)) continue;
        if (!replica.descriptor.id) return "a replica still waits for its range";
        const auto& range = newest.at(replica.descriptor.id);
        if (!ddb::proto::is_settled(range)) return "a change of replicas is not finished";
        if (!ddb::proto::lists(range, replica.replica)) return "a replica was removed, and is still there";
        const auto [known, fresh] = applied.emplace(replica.descriptor.id, replica.applied);
        if (fresh || known->second == replica.applied) continue;
        return process->name() + ": range " + std::to_string(replica.descriptor.id.value) + " is at entry " +
               std::to_string(replica.applied.value) + ", elsewhere at " + std::to_string(known->second.value) +
               (replica.frozen ? ", frozen" : "") + (replica.leader ? "" : ", without a leader");
      }
    }
    return applied.empty() ? "there is no range" : "";
  }

  const RunOptions options_;
  World world_;
  Network network_{world_};
  Directory directory_;
  Observer observer_{world_, "range"};
  Observer oracle_observer_{world_, "oracle"};
  std::unique_ptr<WallClocks> clocks_;  // null: there are no regional clocks
  Record record_;
  const bool shared_timestamps_ = options_.seed % 2 == 0;
  const std::shared_ptr<ddb::Timestamp> given_ = std::make_shared<ddb::Timestamp>();  // to clients that share one gateway
  int set_size_ = 0;
  Tables tables_;
  TimestampHistory history_;
  MetaHistory meta_;
  std::vector<std::string> oracle_names_;
  std::vector<ddb::proto::RangeDescriptor> layout_;  // empty: the nodes found the first range
  Processes processes_;
  std::unique_ptr<Misfortune> misfortune_;
  Hosts hosts_;
  GrayFaults gray_faults_{world_, network_, hosts_, options_.trace};
  std::unique_ptr<Splitter> splitter_;
  std::unique_ptr<MemberChanger> changer_;
  std::unique_ptr<Mover> mover_;
  std::unique_ptr<Foresight> foresight_;
  Prices prices_;
  Ledger ledger_;
  SeenLists seen_lists_;
  CounterHistory guessed_counters_;
  size_t next_lock_pair_ = 97 * options_.seed;  // each seed begins elsewhere in the table
  std::shared_ptr<ddb::txn::ReadCache> read_cache_ = std::make_shared<ddb::txn::ReadCache>();
  std::vector<std::unique_ptr<Merges>> merges_;
  std::vector<std::unique_ptr<Caretaker>> caretakers_;
  Workloads transactions_;
  Workloads timestamps_;
  Workloads writers_;
  std::unique_ptr<Watcher> watcher_;
  std::unique_ptr<Client> asker_;
  std::unique_ptr<Guest> guest_;
  std::unique_ptr<OracleLoss> oracle_loss_;  // null: it does not happen
  GivenIds given_ids_;
  bool lost_ = false;  // nodes, for good
  Endpoint next_endpoint_ = 1;
  const bool collects_ = world_.chance(0.6);
  const Duration collect_age_ = std::chrono::milliseconds{1000 + world_.random().below(5000)};
  const Duration closed_lag_ = std::chrono::milliseconds{world_.random().below(300)};
  const Duration patience_ = world_.between(500ms, 4s);
  const Duration calm_ = options_.ahead ? world_.between(0ms, 10ms) : 0ms;
  const bool quiet_ = options_.ahead && world_.chance(0.3);
  const bool steady_ = world_.chance(0.1) && !options_.busy;
  const uint64_t caretaker_count_ = world_.chance(0.5) && !options_.ruled && !options_.busy ? 0 : 1 + world_.random().below(2);
  // So low that something comes of them within a run.
  const std::map<const char*, uint64_t> thresholds_ = {{"config/split_bytes", steady_ ? 1 << 30 : 10'000 + world_.random().below(30'000)},
                                                       {"config/split_requests", 1 + world_.random().below(3)},
                                                       {"config/split_cpu", 5 + world_.random().below(50)},
                                                       {"config/repair_after", 60 + world_.random().below(400)},
                                                       {"config/balance_after", 60 + world_.random().below(400)}};
  const Duration turn_time_ = world_.between(50us, 1ms);
  Care care_;
  const size_t log_bytes_ = world_.chance(0.5) ? 8 << 10 : 1 << 10;
};

}  // namespace

RunResult run(const RunOptions& options) {
  if (!options.cell.empty()) return run_cell(options);
  return options.liveness ? run_liveness(options) : Run{options}.go();
}

}  // namespace sim
