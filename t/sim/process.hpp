// A simulated ddb-node or ddb-oracle: the real store core on a simulated disk, clock and network.
#pragma once

#include <memory>

#include "cleaner.hpp"
#include "directory.hpp"
#include "disk.hpp"
#include "network.hpp"
#include "observer.hpp"
#include "oracle/succession.hpp"
#include "oracle_stub.hpp"
#include "random_admission.hpp"
#include "unit/support/cold_state.hpp"

namespace sim {

struct ProcessOptions {
  std::string name;
  Endpoint endpoint = 0;
  bool oracle = false;
  std::string locality{};
  ddb::replica::StoreOptions core;
  ddb::replica::MachineFactory machine;
  Duration flush_interval = 400ms;
  double cold_share = 0;  // of the rows, which are not in memory (OV6)
  std::shared_ptr<RandomAdmission> upkeep{};  // that of `machine`; may be null
  Duration turn_time{};  // that one turn computes, as it is counted (U1)
  /// Of an oracle: all founders' names, and the rows it starts from beside its own (Z2). Empty: it waits to be added (N1).
  std::vector<std::string> peers;
  uint32_t replicas = 3;  // of a new range
  std::function<void(ddb::env::WriteBatch&)> first_rows;
  /// Of a node: ranges that it is to have a replica of from the beginning, as if they had split long ago.
  std::function<std::vector<ddb::proto::RangeDescriptor>()> layout;
};

/// One data directory and whatever process runs on it. A process that dies leaves its Disk.
class Process final : private ddb::env::SnapshotFiles {
 public:
  Process(World& world, Network& network, const Directory& directory, Observer& observer, ProcessOptions options);
  ~Process() override;

  void start();
  /// Ends the process. A power loss also takes what was written and not synced; a kill leaves it to chance.
  void crash(bool power_loss);
  /// It never comes back.
  void lose() { crash(lost_ = true); }
  bool is_lost() const { return lost_; }
  bool running() const { return running_; }
  bool serving() const { return core_ != nullptr; }

  void pause(Duration length) { paused_until_ = world_.now() + length; }
  /// Nothing wakes it for so long but what others send.
  void delay_timers(Duration length) { timers_late_until_ = world_.now() + length; }
  /// Calls `input` with the core and the local time after `delay`, or after a pause that lasts longer. A crash cancels the call.
  void feed(Duration delay, std::function<void(ddb::replica::Store&, Instant)> input);
  void hand_over();  // every leadership
  /// Replaces the data directory: by an empty one, or, for a while, by a copy that was taken in an earlier life.
  void lose_directory();
  /// As server/mend_store.cpp leaves a state with damaged pages. False: there is nothing that can be lost.
  bool lose_rows();
  /// The oracle has heard of a later start than the copy's next one.
  bool has_old_copy() const { return old_copy_ && old_copy_->incarnation < registered_; }
  bool is_swapped() const { return swapped_; }  // the old copy is in use
  void swap_in_old_copy();
  /// The oracle may have lost its last start, and could not tell an older copy then (N5). The right directory is in use afterwards.
  void forget_old_copy() {
    if (swapped_) swap_in_old_copy();
    old_copy_.reset();
    registered_ = {};
  }
  /// N8: copies the disk of the running process.
  void take_image() { image_ = disk_; }
  /// Ends the process, and sets its disk back to the image, which must be of this life.
  void return_to_image();
  void stall_disk(Duration length) { disk_.stalled = world_.now() + length; }
  void slow_disk(Duration delay) { disk_.delay = delay; }
  void fill_disk(bool full) { disk_.full = full; }
  /// A7: how much room the disk has.
  void crowd_disk(ddb::replica::Space left);
  /// What it says of its load is wrong for so long.
  void lie(Duration length) { lies_until_ = world_.now() + length; }
  void jump_wall_clock(int64_t millis) { wall_offset_millis_ += millis; }

  // Of an oracle, once most of its members are lost for ever.
  /// It is a member, and knows that.
  bool may_go_alone() const;
  /// Nobody reaches it, as while ddb-oracle recover runs.
  void stand_alone(bool alone) { stands_alone_ = alone; }
  /// As server/oracle_host.cpp has it: to be called until it has, then true.
  bool go_alone(const ddb::oracle::Succession& next);
  uint64_t wall_millis() const;

  bool is_oracle() const { return options_.oracle; }
  /// An oracle whose directory is empty, or nearly: it has to be added.
  bool joins() const { return running_ && options_.oracle && !founding_ && !is_member(); }
  /// An oracle that has heard so, and ended.
  bool was_removed() const { return removed_ && !running_; }
  bool leads() const;  // any range
  const std::string& name() const { return options_.name; }
  Endpoint endpoint() const { return options_.endpoint; }
  ddb::StoreId store() const { return disk_.store; }
  ddb::NodeId node() const { return disk_.node; }  // zero: the oracle does not know it yet
  const ddb::replica::Store* core() const { return core_.get(); }
  /// What it has applied; null: it does not serve.
  ddb::env::State* rows() { return state_.get(); }

 private:
  // A process in one of its lives: what it set in motion is void in the next.
  template <class F>
  World::Event alive(F f) {
    return [this, life = life_, f = std::move(f)]() mutable {
      if (life == life_ && running_) when_awake(std::move(f));
    };
  }
  // After a pause all that waits comes in any order.
  template <class F>
  void when_awake(F f) {
    if (world_.now() < paused_until_) {
      world_.after(paused_until_ - world_.now() + world_.between(0us, 2ms), alive(std::move(f)));
    } else {
      f();
    }
  }

  Instant local_now() const;
  size_t number() const;  // of an oracle, from 0
  void found();           // until all members agree (Z2)
  void apply_orders(const ddb::oracle::Founding::Effects& effects);
  void enroll();          // registers with the oracle, until that is done (A6)
  void introduce();       // to one that does not know it (N5)
  void meet();            // of an oracle that is to join one: which that is
  bool is_member() const;
  void ask_for_membership();
  void open();            // recovers the core
  void fetch(std::function<void()> done);
  void tick();
  void turn();
  void check_fences() const;
  void settle_later();
  void receive(Endpoint from, const ddb::proto::Packet& packet);
  void forward(Endpoint from, Endpoint to, const ddb::proto::Packet& packet);
  void administer(ddb::replica::RequestToken from, ddb::BytesView body);
  ddb::proto::FiguresReply tell_figures(const ddb::proto::FiguresRequest& of);
  void send(std::vector<ddb::proto::PeerBatch> batches);
  void answer(const ddb::replica::StoreReply& reply);
  void tell_disk_waiters();
  void write_next();
  void written(ddb::proto::LogBatch batch);
  void maybe_flush();
  Duration sync_time();
  Duration flush_time();
  void die_of_full_disk();

  // env::SnapshotFiles
  void make(uint64_t id, ddb::Bytes record_key, std::vector<ddb::env::TableSpan> spans) override;
  void scan(uint64_t id, std::vector<ddb::env::TableSpan> spans) override;
  ddb::Result<ddb::Bytes> read(uint64_t id, uint64_t offset, size_t size) override;
  ddb::Result<void> reserve(uint64_t id, uint64_t size) override;
  ddb::Result<void> write(uint64_t id, uint64_t offset, ddb::BytesView data) override;
  void seal(uint64_t id) override;
  void drop(uint64_t id) override;

  World& world_;
  Network& network_;
  const Directory& directory_;
  Observer& observer_;
  const ProcessOptions options_;
  Disk disk_;
  const double clock_rate_;  // within the drift that leases allow for
  int64_t wall_offset_millis_ = 0;

  uint64_t life_ = 0;
  bool running_ = false;
  bool lost_ = false;
  Instant paused_until_{};
  Instant timers_late_until_{};
  Instant lies_until_{};
  Instant settles_at_{};
  ddb::replica::Space space_ = ddb::replica::Space::ample;
  std::optional<Disk> old_copy_;
  bool swapped_ = false;
  ddb::Incarnation registered_;
  Instant led_{};  // of an oracle: when it last knew a leader
  bool stands_alone_ = false;
  ddb::ReplicaId alone_;  // what it becomes without the others
  bool removed_ = false;
  std::optional<ddb::oracle::Founding> founding_;
  std::unique_ptr<OracleStub> oracle_;
  std::unique_ptr<Router> router_;    // of a node
  std::unique_ptr<Cleaner> cleaner_;
  std::unique_ptr<State> state_;
  std::unique_ptr<ddb::test::ColdState> cold_;  // over state_; null: all rows are in memory
  std::unique_ptr<ddb::replica::Store> core_;
  std::map<ddb::replica::ConnectionId, Endpoint> connections_;
  std::map<Endpoint, ddb::replica::ConnectionId> connection_of_;
  bool writing_ = false;
  bool cover_due_ = false;
  std::optional<ddb::proto::LogBatch> in_flight_;
  bool flushing_ = false;
  std::optional<ddb::env::WriteBatch> flush_;  // under way
  Instant next_flush_{};
  std::optional<Disk> image_;
};

}  // namespace sim
