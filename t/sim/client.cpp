#include "client.hpp"

#include <array>

#include "base/assert.hpp"
#include "env/span.hpp"

namespace sim {

namespace {
constexpr Duration unknown_delay = 15ms;
constexpr Duration renew_interval = 400ms;  // V4: below what the ranges' patience is
constexpr Duration keep_interval = 2s;       // K10: the same of locks
constexpr Duration postpone_interval = 50ms;
constexpr uint32_t page_rows_max = 5;
}  // namespace

Client::Client(World& world, Network& network, Endpoint self, const Directory& directory)
    : world_{world}, oracle_{world, network, self, directory.oracles}, router_{world, network, self, directory, oracle_} {
  network.attach(self, [this](Endpoint from, const Packet& packet) {
    const auto* reply = std::get_if<ddb::proto::ClientReply>(packet.get());
    if (reply != nullptr && !router_.received(*reply)) oracle_.received(from, *reply);
  });
}

void Client::begin(Duration limit, const ddb::env::Past& past) {
  vanish();
  must_pass_ = world_.acknowledged;
  reads_past_ = static_cast<bool>(past);
  ddb::txn::Options options{.read_ts = past.at, .newest = past.newest, .isolation = isolation_, .ranges = &router_.map(), .cache = cache_.get()};
  options.leases_locks = options.proves_locks = proves_locks_;
  options.sends_riders = true;  // if ranges take them
  if (world_.chance(0.2)) {  // P2: some are too large to be staged, or for one request
    options.staging_keys_max = 1;
    if (world_.chance(0.7)) options.whole_keys_max = options.step_rows = options.whole_steps_max = 1;
    options.pieces = {.keys = 1 + world_.random().below(8), .bytes = 1 << 20, .per_range = 2, .in_all = 4};
  }
  if (dawdles_) {
    options.staging_keys_max = options.whole_keys_max = 1;
    options.pieces = {.keys = 1 + world_.random().below(3), .bytes = 1 << 20, .per_range = 1, .in_all = 2};
  }
  coordinator_ = std::make_unique<ddb::txn::Coordinator>(options);
  later(limit, [this] {
    coordinator_->give_up();
    pump();
  });
  keep_locks_later();
}

/// K10.
void Client::keep_locks_later() {
  later(keep_interval, [this] {
    coordinator_->keep_locks();
    pump();
    keep_locks_later();
  });
}

/// Nearly always it says so to those who wait for its locks.
void Client::vanish() {
  if (coordinator_ && world_.chance(0.9)) {
    coordinator_->leave();
    for (const auto& wanted : coordinator_->take().sends) send_now(wanted);
  }
  ++transaction_;
  read_at_.clear();
  coordinator_.reset();
  reads_.clear();
  commit_ = nullptr;
}

void Client::later(Duration delay, std::function<void()> f) {
  world_.after(delay, [this, alive = alive_, transaction = transaction_, f = std::move(f)] {
    if (*alive && transaction == transaction_ && coordinator_) f();
  });
}

/// Each read is one.
void Client::next_statement() {
  if (isolation_ != ddb::env::Isolation::read_committed || !reads_.empty()) return;
  coordinator_->next_statement(false);
  if (!reads_past_ && world_.chance(0.8)) coordinator_->choose_snapshot(ddb::env::Snapshot::reused);
}

void Client::note_read(const ddb::Bytes& key) {
  if (isolation_ == ddb::env::Isolation::read_committed) read_at_.emplace(key, coordinator_->read_ts());
}

void Client::read_piece(ddb::Bytes key, ddb::proto::ReadRequest request, PieceDone done) {
  reads_[coordinator_->read(std::move(key), std::move(request))] = std::move(done);
}

/// `locks`: in some mode (K5), whether an update follows or not. Now and then without a timestamp, whether more is read or not.
void Client::read_key(const ddb::Bytes& key, bool locks, PieceDone done) {
  if (locks) {
    constexpr std::array modes{ddb::env::LockMode::share, ddb::env::LockMode::no_key_update, ddb::env::LockMode::update};
    const ddb::env::LockMode mode = modes[world_.random().below(modes.size())];
    reads_[coordinator_->lock({key}, {mode, world_.chance(0.5) ? ddb::env::LockMode::update : ddb::env::LockMode::none}, true)] = std::move(done);
    return;
  }
  if (isolation_ != ddb::env::Isolation::read_committed && world_.chance(0.4)) {
    reads_[coordinator_->read_now(key)] = std::move(done);
    return;
  }
  ddb::proto::ReadRequest request;
  request.keys = {key};
  read_piece(key, std::move(request), std::move(done));
}

void Client::lock(const ddb::Bytes& key, ddb::env::Lock mode, std::optional<Duration> most, ReadDone done) {
  const uint64_t id = coordinator_->lock({key}, mode, true);
  reads_[id] = [this, key, done = std::move(done)](ddb::Result<ddb::proto::ReadReply> reply) {
    if (reply) note_read(key);
    done(reply ? ddb::Result<Values>{std::move(reply->values)} : std::unexpected(reply.error()));
  };
  const auto stop = [this, id] {
    if (reads_.contains(id)) coordinator_->stop_waiting({ddb::Code::busy, {}, {}, {}});
    pump();
  };
  if (most) later(*most, stop);
  pump();
}

void Client::unlock_since(ddb::env::LockMark mark) {
  coordinator_->unlock_since(mark);
  pump();
}

/// Each key by itself: whatever range it is in.
void Client::read(const std::vector<ddb::Bytes>& keys, ReadDone done) {
  if (keys.empty()) return done(Values{});
  next_statement();
  ddb::Timestamp must_see;
  if (coordinator_->reuses_snapshot() && is_in_real_time())
    for (const ddb::Bytes& key : keys) must_see = std::max(must_see, world_.acknowledged_by_key[key]);
  const auto gather = std::make_shared<Gather>();
  gather->values.resize(keys.size());
  gather->left = keys.size();
  gather->done = std::move(done);
  const size_t locked = world_.chance(0.5) ? world_.random().below(keys.size()) : keys.size();  // K11: it waits at one place at a time
  for (size_t i = 0; i < keys.size(); ++i) {
    read_key(keys[i], i == locked, [this, keys, gather, i, must_see](ddb::Result<ddb::proto::ReadReply> reply) {
      if (gather->failed) return;
      gather->failed = !reply;
      if (!reply) return gather->done(std::unexpected(reply.error()));
      gather->values[i] = std::move(reply->values.at(0));
      if (gather->values[i]) note_seen(keys[i], *gather->values[i]);
      if (--gather->left > 0) return;
      require(coordinator_->read_ts() >= must_see, "a statement has missed a commit that had ended before it began (P16)");
      for (const ddb::Bytes& key : keys) note_read(key);
      for (size_t n = 0; real_time_ != nullptr && n < keys.size(); ++n)
        if (gather->values[n]) real_time_->read(keys[n], *gather->values[n], coordinator_->read_ts());
      gather->done(std::move(gather->values));
    });
  }
  pump();
}

void Client::scan(ddb::env::KeySpan span, ScanDone done, ddb::Bytes select) {
  next_statement();
  if (real_time_ != nullptr && span == ddb::env::KeySpan{"s", "t"}) {
    done = [this, then = std::move(done)](const ddb::Result<std::vector<ddb::env::KeyValue>>& rows) {
      if (rows) real_time_->scanned_set(coordinator_->read_ts());
      then(rows);
    };
  }
  scan_piece(std::make_shared<Scan>(std::move(span), std::vector<ddb::env::KeyValue>{}, std::move(done), std::move(select)));
}

void Client::read_in_parallel(const std::function<void(const ddb::txn::ReadRunner&)>& start) {
  start({*coordinator_, router_.map(), [this](uint64_t id, const ddb::Bytes&, PieceDone done) { reads_[id] = std::move(done); }});
  pump();
}

/// A page, of one range.
void Client::scan_piece(std::shared_ptr<Scan> scan) {
  const auto* route = router_.map().find(scan->rest.start);
  if (route == nullptr) {
    router_.refresh();
    return later(unknown_delay, [this, scan] { scan_piece(scan); });
  }
  ddb::proto::ReadRequest request;
  request.scan = ddb::env::intersect(scan->rest, route->descriptor.span);
  request.rows_max = 1 + static_cast<uint32_t>(world_.random().below(page_rows_max));
  request.bytes_max = 1 << 20;
  request.select = scan->select;
  request.parts = scan->select.empty() && lone_query_ != transaction_ ? request.rows_max % 3 : 0;  // F15
  const ddb::Bytes end = request.scan->end;
  read_piece(scan->rest.start, std::move(request), [this, scan, end](ddb::Result<ddb::proto::ReadReply> reply) {
    if (!reply && reply.error().code == ddb::Code::wrong_range) return scan_piece(scan);
    if (!reply) return scan->done(std::unexpected(reply.error()));
    for (const ddb::Bytes& cut : reply->cuts) DDB_ASSERT(cut > reply->rest->start && ddb::env::bounds(*reply->rest).contains(cut));
    for (const auto& row : reply->rows) note_seen(row.key, row.value);
    scan->rows.insert(scan->rows.end(), reply->rows.begin(), reply->rows.end());
    scan->rest.start = reply->rest ? reply->rest->start : end;
    if (!reply->rest && end == scan->rest.end) return scan->done(std::move(scan->rows));
    scan_piece(scan);
  });
  pump();
}

void Client::commit(std::vector<ddb::env::Write> writes, CommitDone done) {
  for (ddb::env::Write& write : writes)
    if (const auto read = read_at_.find(write.key); read != read_at_.end()) write.since = read->second;
  const bool adds_element = real_time_ != nullptr && !writes.empty() && writes.front().key.starts_with('s');
  const ddb::Timestamp scanned = adds_element ? real_time_->set_scanned_at() : ddb::Timestamp{};
  commit_ = [this, scanned, written = writes, done = std::move(done)](ddb::Result<ddb::Timestamp> outcome) {
    if (outcome && !written.empty()) {
      if (clock_->is_watched() && !OracleStub::hides_bounds) clock_->committed(*outcome, world_.now());
      require(*outcome > must_pass_ || !is_in_real_time(), "a transaction has committed below one that had ended before it began");
      require(*outcome > scanned, "an element was added to the set below a scan that had ended");
      world_.acknowledged = std::max(world_.acknowledged, *outcome);
      for (const ddb::env::Write& write : written) {
        ddb::Timestamp& highest = world_.acknowledged_by_key[write.key];
        highest = std::max(highest, *outcome);
      }
      if (real_time_ != nullptr) real_time_->committed(written, *outcome);
    }
    done(std::move(outcome));
  };
  coordinator_->commit(std::move(writes));
  pump();
  renew_later();
  if (dawdles_) postpone_later();
}

/// J3. Also when it is too late for that: the coordinator has to know.
void Client::postpone_later() {
  later(postpone_interval, [this] {
    if (!commit_) return;
    oracle_.call(ddb::proto::TimestampRequest{1}, 2s, [this, transaction = transaction_](ddb::Result<ddb::proto::OracleReply> reply) {
      const auto* got = reply ? std::get_if<ddb::proto::TimestampReply>(&*reply) : nullptr;
      if (got == nullptr || transaction != transaction_ || !coordinator_) return;
      coordinator_->postpone(got->first);
      coordinator_->renew();
      pump();
    });
    postpone_later();
  });
}

/// V4.
void Client::renew_later() {
  later(renew_interval, [this] {
    if (!commit_) return;
    coordinator_->renew();
    pump();
    renew_later();
  });
}

void Client::note_seen(const ddb::Bytes& key, const ddb::Bytes& value) {
  if (real_time_ != nullptr) real_time_->seen(key, value);
}

void Client::keep_time(ddb::regional::Source source, RealTime& real_time) {
  clock_ = std::make_shared<ddb::regional::Clock>(std::move(source), world_.fresh_id());
  real_time_ = &real_time;
  renew_grant();
}

void Client::probe() {
  timestamp_above(clock_->highest(), true, [this, asked = world_.now(), known = world_.acknowledged](ddb::Result<ddb::Timestamp> ts) {
    if (ts) real_time_->given(*ts, asked, known);
  });
}

void Client::renew_grant() {
  require(!real_time_->is_kept() || clock_->counts().contradictions == 0, "clocks within their bounds contradict each other");
  if (world_.now() >= clock_->renewal_due()) ask_oracle(1, [](const ddb::Result<ddb::Timestamp>&) {});
  world_.after(world_.between(50ms, 150ms), [this, alive = alive_] {
    if (*alive) renew_grant();
  });
}

/// `done` gets the first.
void Client::ask_oracle(uint32_t count, TimestampDone done) {
  const auto question = clock_->ask(count, world_.now());
  oracle_.call(question.request, world_.timeout(2s, 10s), [this, clock = clock_, question, done = std::move(done)](ddb::Result<ddb::proto::OracleReply> reply) {
    const auto* got = reply ? std::get_if<ddb::proto::TimestampReply>(&*reply) : nullptr;
    if (got == nullptr) return done(ddb::fail(ddb::Code::unavailable, "no timestamp"));
    clock->hear(question, *got, world_.now());
    done(got->first);
  });
}

void Client::timestamp_above(ddb::Timestamp above, bool regional, TimestampDone done) {
  using Next = ddb::regional::Clock::Next;
  const Next next = regional ? clock_->next(above, world_.now()) : Next{.wait = clock_->oracle_delay(above, world_.now())};
  if (next.ts) return done(next.ts);
  if (next.wait > Duration{}) {
    return world_.after(next.wait, [=, this, alive = alive_] {
      if (*alive) timestamp_above(above, regional, done);
    });
  }
  // As client::OracleClient has them: a spare one, the one that was asked for, and one to commit at.
  ask_oracle(3, [=, this](ddb::Result<ddb::Timestamp> first) {
    if (!first) return done(std::move(first));
    spare_ = *first;
    *given_ = std::max(*given_, first->next().next());
    clock_->will_do(first->next(), above) ? done(first->next()) : timestamp_above(above, regional, done);
  });
}

/// As client::Txn has it.
void Client::want_timestamp(ddb::Timestamp known_above) {
  const ddb::Timestamp above = coordinator_->highest_used();
  if (known_above && *given_ > known_above && !clock_->has_grant(world_.now())) return coordinator_->timestamp(*given_);
  const auto is_pumping = std::make_shared<bool>(true);
  const auto done = [this, is_pumping, transaction = transaction_, asked = world_.now(), known = world_.acknowledged](auto ts) {
    if (ts && real_time_ != nullptr) real_time_->given(*ts, asked, known);
    if (transaction != transaction_ || !coordinator_) return;
    give_timestamp(std::move(ts));
    if (!*is_pumping) pump();
  };
  timestamp_above(std::max(above, clock_->highest()), true, done);
  *is_pumping = false;
}

/// P14: as client::Txn has it.
bool Client::give_spare() {
  if (!spare_ || clock_->has_grant(world_.now()) || (lease_ != nullptr && lease_->left() <= Duration{})) return false;
  const ddb::Timestamp spare = std::exchange(spare_, {});
  coordinator_->spare_timestamp(spare, lease_ != nullptr ? ddb::env::last_before_end(spare, lease_->left()) : ddb::Timestamp{});
  return true;
}

/// SC5: as client::Txn has it.
void Client::give_timestamp(ddb::Result<ddb::Timestamp> ts) {
  if (!ts || !commit_ || lease_ == nullptr) return coordinator_->timestamp(std::move(ts));
  const Duration left = clock_->usable(lease_->left());
  if (left > Duration{}) return coordinator_->timestamp(*ts, ddb::env::last_before_end(*ts, left));
  coordinator_->timestamp(ddb::fail(ddb::Code::conflict, "the lease has run out"));
}

void Client::pump() {
  while (coordinator_ && coordinator_->has_effects()) {
    auto effects = coordinator_->take();
    const uint64_t transaction = transaction_;
    if (effects.want_timestamp && !(effects.spare_will_do && give_spare())) want_timestamp(effects.known_above);
    for (const auto& wanted : effects.sends) send(wanted);
    for (auto& read : effects.reads) {
      const auto done = reads_.extract(read.id);
      if (done) done.mapped()(std::move(read.reply));
      if (transaction != transaction_) return;
    }
    if (effects.outcome && commit_) {
      // The coordinator goes on to clear up, until the client begins anew.
      const auto done = std::exchange(commit_, nullptr);
      done(std::move(*effects.outcome));
      if (transaction != transaction_) return;
    }
  }
}

/// Who dawdles does so most between its C and its decision: readers come in between.
void Client::send(const ddb::txn::Send& wanted) {
  if (watcher_) watcher_(*wanted.body);
  // P19: a recovery comes between the early resolves and the decision.
  const auto* decision = std::get_if<ddb::proto::DecideRequest>(wanted.body.get());
  if (decision != nullptr && decision->may_ride && world_.chance(0.05)) return later(400ms, [this, wanted] { send_now(wanted); });
  if (!dawdles_) return send_now(wanted);
  const bool decides = std::holds_alternative<ddb::proto::DecideRequest>(*wanted.body);
  later(world_.between(0ms, decides ? 800ms : 100ms), [this, wanted] { send_now(wanted); });
}

void Client::send_now(const ddb::txn::Send& wanted) {
  router_.send(wanted, [this, transaction = transaction_, token = wanted.token](ddb::Result<ddb::proto::RangeReply> reply) {
    if (transaction != transaction_ || !coordinator_) return;
    deliver(*coordinator_, token, std::move(reply));
    pump();
  });
}

}  // namespace sim
