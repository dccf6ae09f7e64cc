#include "client/txn_runner.hpp"

#include <algorithm>
#include <iterator>
#include <map>
#include <utility>

#include "client/timeout_scaling.hpp"
#include "client/timeout_error.hpp"
#include "codec/group_key.hpp"
#include "env/span.hpp"
#include "txn/parallel_reads.hpp"

namespace ddb::client {

namespace {

using Values = std::vector<std::optional<Bytes>>;

constexpr uint32_t level_of_current_reads = 9;  // proto::program_level
constexpr int regroupings_max = 16;  // times that ranges may change under one read
constexpr Duration renew_interval = std::chrono::seconds{1};  // V4: well below what the ranges' patience is
constexpr Duration postpone_interval = std::chrono::milliseconds{100};  // J3: below the time that a reader waits in a range (K1)
constexpr Duration keep_interval = std::chrono::seconds{2};   // K10: the same
constexpr Duration reuse_age_max = std::chrono::seconds{2};   // P16: the older a timestamp, the more reads have to move
constexpr Duration prefetch_age_max = std::chrono::seconds{1};  // PF3
constexpr size_t locked_together_max = 1'024;  // keys of one request

struct Get {
  std::vector<Bytes> keys;
  Bytes select;
  Values values;
  Done<Values> done;  // empty once called
  std::vector<uint64_t> reads;
  size_t reads_left = 0;
  int regroupings = 0;
};

/// Keys to be locked, in their order: or two who want the same ones would wait in a circle.
struct Locking {
  std::vector<Bytes> keys;
  env::Lock mode = env::LockMode::none;
  Values values;  // of those that are locked
  Done<Values> done;
  size_t together = locked_together_max;  // keys of the next request
  int regroupings = 0;
};

Error lease_over() {
  return {Code::conflict, "the gateway's lease has run out, or the schema has changed", "restart the transaction", {}};
}

uint64_t rows_returned(const proto::ReadReply& reply) {
  const auto present = [](const Values& values) { return static_cast<size_t>(std::ranges::count_if(values, &std::optional<Bytes>::has_value)); };
  return present(reply.values) + reply.rows.size() + present(reply.followed);
}

/// OV1: the request has met a lock, or found no leader.
bool is_blocked(const Result<proto::RangeReply>& reply) {
  if (!reply) return reply.error().code == Code::unavailable;
  return std::holds_alternative<proto::GiveWay>(*reply) || std::holds_alternative<proto::Locked>(*reply) || std::holds_alternative<proto::Redirect>(*reply);
}

/// P21. `has_company`: the transaction sends other requests with it. Reads are not held, because the loop may have much to do first.
proto::Urgency urgency_of(const txn::Send& wanted, bool has_company) {
  if (wanted.repeats > 0 || std::holds_alternative<proto::ReadRequest>(*wanted.body)) return proto::Urgency::now;
  return wanted.is_lazy ? proto::Urgency::lazy : has_company ? proto::Urgency::this_turn : proto::Urgency::now;
}

txn::Options with_ranges(txn::Options options, ClusterClient& cluster) {
  options.ranges = &cluster.ranges().map();
  options.cache = &cluster.read_cache();
  options.leases_locks = options.sends_riders = cluster.options().is_server;
  return options;
}

}  // namespace

struct Txn::Impl : std::enable_shared_from_this<Impl>, LockWatch::Watched {
  using ReadCallback = Scans::Answered;

  Impl(ClusterClient& the_cluster, const txn::Options& options, const env::Lease* the_lease, const std::atomic<bool>* is_interrupted)
      : cluster{the_cluster},
        lease{the_lease},
        interrupted{is_interrupted},
        coordinator{with_ranges(options, the_cluster)},
        scans{the_cluster.ranges().map(),
              {.start = [this](const Bytes& key, proto::ReadRequest request,
                               ReadCallback callback) { return read(key, std::move(request), std::move(callback)); },
               .drop = [this](uint64_t id) { drop(id); }}} {}

  ~Impl() {
    if (watched) cluster.locks().remove(*this);
    cluster.figures().restarts += coordinator.restarts();
    cluster.figures().recoveries += coordinator.recovered();
  }

  /// Of a call that may wait for others' locks.
  void start_lock_clock() {
    start_clock();
    waits_until = lock_patience ? std::optional{net::Loop::now() + *lock_patience} : std::nullopt;
    may_lock = true;
    if (!std::exchange(watched, true)) cluster.locks().add(*this);
  }
  void look(Instant now) override;
  bool needs_watch() const { return coordinator.has_locks() || coordinator.is_waiting() || !coordinator.prefetched().empty(); }

  void start_clock() {
    deadline = net::Loop::now() + cluster.options().timeout + time_for(longest_request);
    repeated.reset();
  }
  /// OV9: nodes are at work for the call, so its timeout starts anew. Returns the deadline.
  Instant extend_clock() {
    if (interrupted == nullptr || !*interrupted) deadline = std::max(deadline, net::Loop::now() + cluster.options().timeout);
    return deadline;
  }

  // What the coordinator wants done.
  void pump();
  void count(const Result<Timestamp>& outcome);
  void renew_later();
  void want_timestamp(Timestamp known_above);
  void want_regional(Timestamp known_above);
  void await_timestamp_above();
  bool give_spare();
  void give_timestamp(Result<Timestamp> ts);
  void send(txn::Send wanted, bool has_company);
  void answered(uint64_t token, Result<proto::RangeReply>&& reply);
  uint64_t read(const Bytes& key, proto::ReadRequest request, ReadCallback callback);
  ReadCallback traced(const Bytes& key, ReadCallback callback);
  void drop(uint64_t read);
  txn::ReadRunner runner();
  void count_answer(uint64_t token, const Result<proto::RangeReply>& reply);
  void await_value(uint64_t read, const Bytes& key, Done<std::optional<Bytes>> done);

  void with_map(std::function<void()> next, std::function<void(const Error&)> failed);
  void get(std::shared_ptr<Get> op, const std::vector<size_t>& wanted);
  void get_group(const std::shared_ptr<Get>& op, std::vector<size_t> group);
  void get_halves(const std::shared_ptr<Get>& op, const std::vector<size_t>& group);
  void lock_some(const std::shared_ptr<Locking>& op);
  void lock_next(const std::shared_ptr<Locking>& op);
  void lock_one(Bytes key, env::Lock mode, bool waits, Done<std::optional<Bytes>> done);

  ClusterClient& cluster;
  const env::Lease* const lease;
  const std::atomic<bool>* interrupted;
  std::atomic<bool>* waiting = nullptr;
  txn::Coordinator coordinator;
  Instant deadline{};  // of the call under way
  size_t longest_request = 0;  // bytes, at least, of what is being committed
  uint64_t steps = 0;  // that the coordinator had done when it was last looked at
  std::map<uint64_t, ReadCallback> reads;
  std::vector<env::ReadTrace>* trace = nullptr;
  env::ReadCounts* counts = nullptr;
  std::shared_ptr<StatementState> statement;  // may be null
  uint64_t last_token = 0;  // that was sent; tokens rise
  uint64_t trip_token = 0;  // requests up to this one belong to round trips that are counted
  Scans scans;
  Done<Timestamp> committed;
  Timestamp offered;  // for the first read
  bool writes = false;  // what is being committed
  bool ended = false;   // the outcome is out
  std::optional<net::Timer> renewal;
  std::optional<Duration> lock_patience;  // nullopt: without end
  std::optional<Instant> waits_until;     // for locks, at most
  Instant kept{};                         // when its locks were last kept
  Instant reusable_until{};               // its last timestamp (P16)
  Instant prefetched_until{};             // PF3
  bool watched = false;
  bool may_lock = false;  // it has made a call that locks or waits
  std::optional<Bytes> repeated;     // the key of the last request that was sent again, since the clock was started, until it is answered
  uint64_t repeated_token = 0;       // of that copy
  std::optional<Bytes> given_up_at;  // while errors go out because nobody answered for this key
};

void Txn::Impl::pump() {
  const auto self = shared_from_this();  // a callback may drop the transaction
  if (waiting != nullptr && *waiting) *waiting = coordinator.is_waiting();
  while (coordinator.has_effects()) {
    auto effects = coordinator.take();
    if (effects.want_timestamp && !(effects.spare_will_do && give_spare())) want_timestamp(effects.known_above);
    for (auto& wanted : effects.sends) send(std::move(wanted), effects.sends.size() > 1);
    for (auto& read : effects.reads) {
      auto callback = reads.extract(read.id);
      if (given_up_at && !read.reply) name_range(read.reply.error(), cluster.router(), *given_up_at);
      if (callback) callback.mapped()(std::move(read.reply));  // else it was dropped meanwhile
    }
    if (effects.outcome) {
      ended = true;
      renewal.reset();
      count(*effects.outcome);
      if (given_up_at && !*effects.outcome) name_range(effects.outcome->error(), cluster.router(), *given_up_at);
      committed(std::move(*effects.outcome));
    }
  }
  if (!ended && !renewal && coordinator.has_attempt()) renew_later();
  // A look between two requests of one call finds neither a lock nor a wait, and ends the watch: then nobody would keep the locks that
  // come later, or end their wait.
  if (may_lock && !watched && !ended && needs_watch()) {
    watched = true;
    cluster.locks().add(*this);
  }
}

/// V4, J3. A renewal does not wait for the oracle: it tells the timestamp that was asked for with the one before.
void Txn::Impl::renew_later() {
  if (!renewal) renewal.emplace(cluster.loop());
  renewal->after(coordinator.may_postpone() ? postpone_interval : renew_interval, [weak = weak_from_this()] {
    const auto self = weak.lock();
    if (!self || self->ended) return;
    self->renew_later();
    self->coordinator.renew();
    self->pump();
    if (!self->coordinator.may_postpone()) return;
    self->cluster.oracle().timestamp([weak](const Result<Timestamp>& given) {
      if (const auto txn = weak.lock(); txn && given) txn->coordinator.postpone(*given);
    });
  });
}

/// K10, and the limits that the caller has set to its waits.
void Txn::Impl::look(Instant now) {
  const auto self = shared_from_this();
  if (coordinator.is_waiting()) {
    if (waiting != nullptr) *waiting = true;
    if (interrupted != nullptr && *interrupted) coordinator.stop_waiting(interruption().error());
    else if (waits_until && now >= *waits_until) coordinator.stop_waiting({Code::busy, {}, {}, {}});
    else if (writes && !ended && lease != nullptr && lease->left() == Duration{}) coordinator.stop_waiting(lease_over());  // SC15
  }
  if (now >= prefetched_until && !coordinator.prefetched().empty()) {
    if (reads.empty()) start_clock();
    coordinator.discard_prefetched();
  }
  if (!needs_watch()) {
    watched = false;
    cluster.locks().remove(*this);
  } else if (now - kept >= keep_interval) {
    if (!coordinator.is_waiting() && reads.empty() && !committed) start_clock();  // between calls the last one's deadline has passed
    if (kept != Instant{}) coordinator.keep_locks();
    kept = now;
  }
  pump();
}

void Txn::Impl::count(const Result<Timestamp>& outcome) {
  if (!writes) return;
  if (regional::Clock& clock = cluster.oracle().clock(); clock.is_watched() && outcome) clock.committed(*outcome, net::Loop::now());
  Figures& figures = cluster.figures();
  ++(!outcome ? figures.commits_failed : coordinator.over_several_ranges() ? figures.commits_several_ranges : figures.commits_one_range);
}

void Txn::Impl::want_timestamp(Timestamp known_above) {
  if (cluster.oracle().clock().is_on()) return want_regional(known_above);
  if (const Timestamp first = std::exchange(offered, {}); first && !writes && !coordinator.read_ts()) return give_timestamp(first);
  const Timestamp known = known_above ? cluster.oracle().recent_timestamp() : Timestamp{};
  if (known > known_above) return give_timestamp(known);
  cluster.oracle().timestamp([self = shared_from_this()](Result<Timestamp> ts) {
    const regional::Clock& clock = self->cluster.oracle().clock();  // this answer may be its first word of regional clocks
    if (clock.is_on() && ts && !clock.will_do(*ts, self->coordinator.highest_used())) return self->await_timestamp_above();
    self->give_timestamp(std::move(ts));
    self->pump();
  });
}

/// RC3, RC6.
void Txn::Impl::want_regional(Timestamp known_above) {
  const Timestamp above = coordinator.highest_used();
  if (const Timestamp own = cluster.oracle().clock().next(above, net::Loop::now()).ts) return give_timestamp(own);
  const Timestamp known = known_above ? cluster.oracle().recent_timestamp() : Timestamp{};
  known > std::max(known_above, above) ? give_timestamp(known) : await_timestamp_above();
}

void Txn::Impl::await_timestamp_above() {
  cluster.oracle().timestamp_above(coordinator.highest_used(), OracleClient::From::nearest, [self = shared_from_this()](Result<Timestamp> ts) {
    self->give_timestamp(std::move(ts));
    self->pump();
  });
}

/// P14. A leader that is far from this gateway may be far from the oracle, too. False: there is none.
bool Txn::Impl::give_spare() {
  if (cluster.oracle().clock().is_on()) return false;
  const Duration left = lease != nullptr ? lease->left() : Duration::max();
  if (left <= Duration{} || !cluster.router().leads_near(coordinator.anchor())) return false;
  const Timestamp spare = cluster.oracle().spare_timestamp();
  if (spare) coordinator.spare_timestamp(spare, lease != nullptr ? env::last_before_end(spare, left) : Timestamp{});
  return static_cast<bool>(spare);
}

/// SC5: a commit takes only timestamps that were given under its lease.
void Txn::Impl::give_timestamp(Result<Timestamp> ts) {
  if (!writes) reusable_until = net::Loop::now() + reuse_age_max;
  if (!ts || !writes || ended || lease == nullptr) return coordinator.timestamp(std::move(ts));
  const Duration left = cluster.oracle().clock().usable(lease->left());
  if (left > Duration{}) return coordinator.timestamp(*ts, env::last_before_end(*ts, left));
  coordinator.timestamp(std::unexpected(lease_over()));
}

void Txn::Impl::send(txn::Send wanted, bool has_company) {
  const Instant expires = statement ? statement->deadline : Instant::max();
  if (wanted.repeats > 0 && interrupted != nullptr && *interrupted && net::Loop::now() >= expires) {  // OV4
    const auto* read = std::get_if<proto::ReadRequest>(wanted.body.get());
    if (read != nullptr && !read->update_id) return coordinator.reply(wanted.token, interruption().error());
  }
  const proto::Urgency urgency = urgency_of(wanted, has_company);
  last_token = wanted.token;
  if (wanted.repeats > 0) repeated = wanted.key, repeated_token = wanted.token;
  cluster.router().send(wanted.key, std::move(wanted.body), wanted.repeats, deadline,
                        [self = shared_from_this(), token = wanted.token](Result<proto::RangeReply>&& reply) {
                          self->answered(token, std::move(reply));
                        }, wanted.errand, expires, [this] { return extend_clock(); }, urgency);
}

void Txn::Impl::count_answer(uint64_t token, const Result<proto::RangeReply>& reply) {
  ++counts->requests;
  if (reply && std::holds_alternative<proto::BoundReply>(*reply)) ++counts->late_timestamps;
  if (token > trip_token) {
    ++counts->round_trips;
    trip_token = last_token;
  }
  if (const auto* read = reply ? std::get_if<proto::ReadReply>(&*reply) : nullptr) counts->rows_examined += rows_returned(*read) + read->skipped;
}

void Txn::Impl::answered(uint64_t token, Result<proto::RangeReply>&& reply) {
  if (counts != nullptr) count_answer(token, reply);
  if (statement && is_blocked(reply)) statement->was_blocked = true;
  const bool unanswered = !reply || std::holds_alternative<proto::Redirect>(*reply);
  // A call over many ranges makes progress with each answer, even if its caller gets no row yet.
  const auto* const search = reply ? std::get_if<proto::FindLocksReply>(&*reply) : nullptr;
  const bool is_page = reply && !reads.empty() && std::holds_alternative<proto::ReadReply>(*reply);
  if (is_page || (search != nullptr && search->keys.empty())) extend_clock();
  if (!unanswered && token == repeated_token) repeated.reset();
  if (reply) {
    coordinator.reply(token, std::move(*reply));
  } else if (reply.error().code == Code::wrong_range || reply.error().code == Code::too_long) {
    coordinator.reply(token, std::move(reply.error()));
  } else {
    coordinator.no_answer(token, reply.error());
  }
  // A large commit takes its time: what is limited is how long it does not get on.
  if (std::exchange(steps, coordinator.steps()) != coordinator.steps()) start_clock();
  if (net::Loop::now() >= deadline) {
    if (unanswered) given_up_at = repeated;
    coordinator.give_up();
  }
  pump();
  given_up_at.reset();
}

uint64_t Txn::Impl::read(const Bytes& key, proto::ReadRequest request, ReadCallback callback) {
  const uint64_t id = coordinator.read(key, std::move(request));
  reads.emplace(id, trace == nullptr ? std::move(callback) : traced(key, std::move(callback)));
  return id;
}

Txn::Impl::ReadCallback Txn::Impl::traced(const Bytes& key, ReadCallback callback) {
  return [this, key, callback = std::move(callback)](Result<proto::ReadReply> reply) mutable {
    if (reply && trace != nullptr) {
      const auto* route = cluster.ranges().map().find(key);
      env::ReadTrace& line = trace->emplace_back(key, route != nullptr ? route->descriptor.id : RangeId{});
      for (const auto& value : reply->values) line.bytes += value ? value->size() : 0;
      for (const auto& value : reply->followed) line.bytes += value ? value->size() : 0;
      const auto answerer = reply->from_cache ? Router::Answerer{{}, "cached in the gateway"} : cluster.router().answerer();
      line.address = answerer.address;
      line.reason = answerer.reason;
      line.rows = rows_returned(*reply);
      line.examined = line.rows + reply->skipped;
      for (const auto& row : reply->rows) line.bytes += row.key.size() + row.value.size();
    }
    callback(std::move(reply));
  };
}

txn::ReadRunner Txn::Impl::runner() {
  return {coordinator, cluster.ranges().map(), [this](uint64_t id, const Bytes& key, ReadCallback callback) {
            reads.emplace(id, trace == nullptr ? std::move(callback) : traced(key, std::move(callback)));
          }};
}

void Txn::Impl::drop(uint64_t read) {
  coordinator.drop(read);
  reads.erase(read);
}

/// Of a read of one key.
void Txn::Impl::await_value(uint64_t read, const Bytes& key, Done<std::optional<Bytes>> done) {
  ReadCallback callback = [done = std::move(done)](Result<proto::ReadReply> reply) mutable {
    if (!reply) return done(std::unexpected(std::move(reply.error())));
    done(std::move(reply->values.front()));
  };
  reads.emplace(read, trace == nullptr ? std::move(callback) : traced(key, std::move(callback)));
}

/// Reads are cut by range: the map must be there.
void Txn::Impl::with_map(std::function<void()> next, std::function<void(const Error&)> failed) {
  if (cluster.ranges().loaded()) return next();
  cluster.ranges().load([self = shared_from_this(), next = std::move(next), failed = std::move(failed)](Result<void> loaded) {
    if (!loaded) return failed(loaded.error());
    next();
    self->pump();
  });
}

void Txn::Impl::get(std::shared_ptr<Get> op, const std::vector<size_t>& wanted) {
  std::map<Bytes, std::vector<size_t>> groups;
  for (const size_t i : wanted) groups[cluster.ranges().map().range_of(op->keys[i]).start].push_back(i);
  op->reads_left += groups.size();
  for (auto& [start, group] : groups) get_group(op, std::move(group));
}

void Txn::Impl::get_group(const std::shared_ptr<Get>& op, std::vector<size_t> group) {
  proto::ReadRequest request;
  for (const size_t i : group) request.keys.push_back(op->keys[i]);
  request.select = op->select;
  const Bytes key = request.keys.front();
  const uint64_t id = read(key, std::move(request), [this, op, group = std::move(group)](Result<proto::ReadReply> reply) mutable {
    --op->reads_left;
    if (!op->done) return;
    if (!reply && reply.error().code == Code::wrong_range && ++op->regroupings <= regroupings_max) return get(op, group);
    if (!reply && reply.error().code == Code::too_long && group.size() > 1) return get_halves(op, group);
    if (!reply) {
      for (const uint64_t other : op->reads) drop(other);  // or a commit that follows would find them under way
      return std::exchange(op->done, nullptr)(std::unexpected(std::move(reply.error())));
    }
    for (size_t i = 0; i < group.size(); ++i) op->values[group[i]] = std::move(reply->values[i]);
    if (op->reads_left == 0) std::exchange(op->done, nullptr)(std::move(op->values));
  });
  op->reads.push_back(id);
}

/// The values are too much for one answer.
void Txn::Impl::get_halves(const std::shared_ptr<Get>& op, const std::vector<size_t>& group) {
  const auto middle = group.begin() + static_cast<std::ptrdiff_t>(group.size() / 2);
  op->reads_left += 2;
  get_group(op, {group.begin(), middle});
  get_group(op, {middle, group.end()});
}

/// As many as are free, of those in one range.
void Txn::Impl::lock_some(const std::shared_ptr<Locking>& op) {
  const size_t first = op->values.size();
  if (first == op->keys.size()) return op->done(std::move(op->values));
  const env::KeySpan range = cluster.ranges().map().range_of(op->keys[first]);
  std::vector<Bytes> keys;
  for (size_t i = first; i < op->keys.size() && keys.size() < op->together && codec::contains(range, op->keys[i]); ++i) keys.push_back(op->keys[i]);
  if (keys.size() == 1 && lock_patience != Duration{}) return lock_next(op);
  const uint64_t id = coordinator.lock(keys, op->mode, false);
  reads.emplace(id, [this, op, keys = std::move(keys)](Result<proto::ReadReply> reply) {
    const Code trouble = reply ? Code{} : reply.error().code;
    if (trouble == Code::wrong_range && ++op->regroupings <= regroupings_max) return lock_some(op);
    if (trouble == Code::too_long && keys.size() > 1) {
      op->together = keys.size() / 2;
      return lock_some(op);
    }
    if (!reply) return op->done(std::unexpected(std::move(reply.error())));
    const size_t locked = keys.size() - reply->busy.size();
    std::move(reply->values.begin(), reply->values.begin() + static_cast<std::ptrdiff_t>(locked), std::back_inserter(op->values));
    if (reply->busy.empty()) return lock_some(op);
    if (lock_patience == Duration{}) return op->done(std::unexpected(txn::busy(keys[locked])));
    lock_next(op);
  });
}

/// K11: it waits at one place at a time.
void Txn::Impl::lock_next(const std::shared_ptr<Locking>& op) {
  lock_one(op->keys[op->values.size()], op->mode, true, [this, op](Result<std::optional<Bytes>> value) {
    if (!value) return op->done(std::unexpected(std::move(value.error())));
    op->values.push_back(*std::move(value));
    lock_some(op);
  });
}

/// K10. A slow or distant leader also makes a wait time out, so one more request, which does not wait, checks whether the row is locked.
void Txn::Impl::lock_one(Bytes key, env::Lock mode, bool waits, Done<std::optional<Bytes>> done) {
  const uint64_t id = coordinator.lock({key}, mode, waits);
  ReadCallback callback = [this, key, mode, waits, done = std::move(done)](Result<proto::ReadReply>&& reply) mutable {
    if (waits && !reply && reply.error().code == Code::busy) return start_clock(), lock_one(std::move(key), mode, false, std::move(done));
    if (!reply) return done(std::unexpected(std::move(reply.error())));
    if (!reply->busy.empty()) return done(std::unexpected(txn::busy(key)));
    done(std::move(reply->values.front()));
  };
  reads.emplace(id, trace == nullptr ? std::move(callback) : traced(key, std::move(callback)));
}

Txn::Txn(ClusterClient& cluster, const txn::Options& options, const env::Lease* lease, const std::atomic<bool>* interrupted,
         std::atomic<bool>* waiting, std::optional<uint64_t> database)
    : impl_{std::make_shared<Impl>(cluster, options, lease, interrupted)},
      reader_{cluster.readers().add([impl = impl_.get()] { return impl->coordinator.oldest_ts(); }, database)} {
  impl_->waiting = waiting;
}

Txn::~Txn() {
  impl_->trace = nullptr;
  impl_->counts = nullptr;
  impl_->statement = nullptr;
  impl_->interrupted = nullptr;
  if (impl_->waiting != nullptr) *std::exchange(impl_->waiting, nullptr) = false;
  impl_->scans.leave_all();
  impl_->coordinator.leave();
  impl_->start_clock();
  impl_->pump();
}

void Txn::get(std::vector<Bytes> keys, Done<Values> done, Bytes select) {
  auto op = std::make_shared<Get>();
  op->select = std::move(select);
  op->values.resize(keys.size());
  op->keys = std::move(keys);
  op->done = std::move(done);
  if (op->keys.empty()) return op->done(Values{});
  impl_->start_clock();
  std::vector<size_t> all(op->keys.size());
  for (size_t i = 0; i < all.size(); ++i) all[i] = i;
  impl_->with_map([impl = impl_.get(), op, all = std::move(all)] { impl->get(op, all); },
                  [op](const Error& error) { op->done(std::unexpected(error)); });
  impl_->pump();
}

void Txn::get_for_update(Bytes key, Done<std::optional<Bytes>> done) {
  impl_->start_lock_clock();
  impl_->lock_one(std::move(key), env::LockMode::no_key_update, impl_->lock_patience != Duration{}, std::move(done));
  impl_->pump();
}

void Txn::lock(std::vector<Bytes> keys, env::Lock mode, Done<Values> done) {
  auto op = std::make_shared<Locking>();
  op->mode = mode;
  op->keys = std::move(keys);
  op->done = std::move(done);
  impl_->start_lock_clock();
  impl_->with_map([impl = impl_.get(), op] { impl->lock_some(op); },
                  [op](const Error& error) { op->done(std::unexpected(error)); });
  impl_->pump();
}

void Txn::lock_timeout(std::optional<Duration> most) { impl_->lock_patience = most; }

env::LockMark Txn::lock_mark() const { return impl_->coordinator.lock_mark(); }

void Txn::unlock_since(env::LockMark mark) {
  impl_->start_clock();
  impl_->coordinator.unlock_since(mark);
  impl_->pump();
}

env::HeldLocks Txn::pass_locks() { return impl_->coordinator.pass_locks(); }

/// They are confirmed at the first look, because the last confirmation may be two seconds old.
void Txn::take_locks(const env::HeldLocks& locks) {
  impl_->coordinator.take_locks(locks);
  impl_->start_lock_clock();
  impl_->kept = net::Loop::now() - keep_interval;
}

void Txn::read_anew() {
  impl_->scans.leave_all();
  impl_->coordinator.read_anew();
}

void Txn::get_now(Bytes key, Done<std::optional<Bytes>> done) {
  impl_->start_clock();
  impl_->await_value(impl_->coordinator.read_now(key), key, std::move(done));
  impl_->pump();
}

void Txn::got_now(Bytes key, Result<proto::RangeReply> reply, Instant deadline, Done<std::optional<Bytes>> done) {
  impl_->deadline = deadline;
  impl_->await_value(impl_->coordinator.read_now(key, true), key, std::move(done));
  impl_->answered(impl_->coordinator.take().sends.at(0).token, std::move(reply));
}

void Txn::scan(env::ScanRequest request, Done<env::ScanPage> done) {
  if (is_empty(request.span)) return done(env::ScanPage{});
  impl_->start_clock();
  const auto waiting = std::make_shared<Done<env::ScanPage>>(std::move(done));
  impl_->with_map([impl = impl_.get(), request = std::move(request), waiting] { impl->scans.scan(request, std::move(*waiting)); },
                  [waiting](const Error& error) { (*waiting)(std::unexpected(error)); });
  impl_->pump();
}

void Txn::read_batch(env::BatchRequest request, Done<env::BatchPage> done) {
  impl_->start_clock();
  const auto finish = [waiting = std::make_shared<decltype(done)>(std::move(done))](auto page) { (*waiting)(std::move(page)); };
  impl_->with_map([impl = impl_.get(), request = std::move(request), finish] { txn::read_batch(impl->runner(), request, finish); },
                  [finish](const Error& error) { finish(std::unexpected(error)); });
  impl_->pump();
}

void Txn::read_cells(env::Cells cells) { impl_->coordinator.read_cells(cells); }

void Txn::note_read(env::KeySpan span) { impl_->coordinator.note_read(std::move(span)); }

void Txn::get_together(std::vector<env::KeyGroup> groups, Done<std::vector<env::KeyGroup>> done) {
  impl_->start_lock_clock();
  const auto finish = [waiting = std::make_shared<decltype(done)>(std::move(done))](auto read) { (*waiting)(std::move(read)); };
  impl_->with_map([impl = impl_.get(), groups = std::move(groups), finish] { txn::get_together(impl->runner(), groups, finish); },
                  [finish](const Error& error) { finish(std::unexpected(error)); });
  impl_->pump();
}

void Txn::prefetch(std::vector<env::KeyGuess> guesses, Done<void> done) {
  impl_->start_lock_clock();
  if (impl_->coordinator.prefetched().empty()) impl_->prefetched_until = net::Loop::now() + prefetch_age_max;
  const auto finish = [waiting = std::make_shared<Done<void>>(std::move(done))] { (*waiting)(Result<void>{}); };
  impl_->with_map([impl = impl_.get(), guesses = std::move(guesses), finish] { txn::prefetch(impl->runner(), guesses, finish); },
                  [finish](const Error&) { finish(); });
  impl_->pump();
}

/// A thread that has stood still may come here before the watch looks.
bool Txn::has_prefetched() const { return impl_->coordinator.has_prefetched() && net::Loop::now() < impl_->prefetched_until; }

void Txn::discard_prefetched() {
  if (impl_->coordinator.prefetched().empty()) return;
  impl_->start_clock();
  impl_->coordinator.discard_prefetched();
  impl_->pump();
}

void Txn::run_for(std::shared_ptr<StatementState> statement) { impl_->statement = std::move(statement); }

void Txn::count_in(env::ReadCounts* counts) { impl_->counts = counts; }

/// What was read ahead was not asked for under that word.
void Txn::validate_reads(bool on) {
  if (on) impl_->scans.leave_all();
  impl_->coordinator.validate_reads(on);
}

void Txn::next_statement(bool again) {
  impl_->scans.leave_all();
  impl_->coordinator.next_statement(again);
}

/// A regional clock gives fresh timestamps for nothing.
void Txn::choose_snapshot(env::Snapshot source) {
  if (ClusterClient& cluster = impl_->cluster; source == env::Snapshot::current) {
    if (!impl_->offered && !cluster.oracle().clock().is_on() && !cluster.router().has_node_below(level_of_current_reads))
      impl_->coordinator.read_current(cluster.oracle().lately().given);
    return;
  }
  if (source == env::Snapshot::reused && (impl_->cluster.oracle().clock().is_on() || net::Loop::now() > impl_->reusable_until)) return;
  impl_->coordinator.choose_snapshot(source);
}

bool Txn::reuses_snapshot() const { return impl_->coordinator.reuses_snapshot(); }
env::ReadSet Txn::read_set() { return impl_->coordinator.read_set(); }
void Txn::add_reads(env::ReadSet reads) { impl_->coordinator.add_reads(std::move(reads)); }

void Txn::keep(std::span<const Bytes> keys, bool alone) { impl_->coordinator.keep(keys, alone); }

void Txn::leave(const env::KeySpan& rest) { impl_->scans.leave(rest); }

void Txn::trace(std::vector<env::ReadTrace>* to) { impl_->trace = to; }

void Txn::attach(std::shared_ptr<const env::SpilledWrites> more) {
  impl_->longest_request = std::max({impl_->longest_request, more->value_bytes_max, txn::Options{}.whole_bytes_max});
  impl_->coordinator.attach(std::move(more));
}

void Txn::commit(std::vector<env::Write> writes, Done<Timestamp> done) {
  impl_->scans.leave_all();
  impl_->committed = std::move(done);
  impl_->writes = !writes.empty();
  size_t bytes = 0;
  for (const env::Write& write : writes) {
    bytes += write.value.size();
    impl_->longest_request = std::max(impl_->longest_request, write.value.size());
  }
  impl_->longest_request = std::max(impl_->longest_request, std::min(bytes, txn::Options{}.whole_bytes_max));
  impl_->start_lock_clock();
  impl_->coordinator.commit(std::move(writes));
  impl_->pump();
}

void Txn::offer_timestamp(Timestamp first) { impl_->offered = first; }

Timestamp Txn::read_ts() const { return impl_->coordinator.read_ts(); }
uint32_t Txn::restarts() const { return impl_->coordinator.restarts(); }

}  // namespace ddb::client
