#include "lock_pairs.hpp"

#include <array>

#include "env/span.hpp"
#include "range/lock_floors.hpp"

namespace sim {

namespace {

/// How a transaction learns of the other's booking.
enum class Look : uint8_t {
  later,           // by another statement
  with_lock,       // by the statement that takes the lock
  at_unique_cells  // by the seat itself, whose key the other changes
};

/// A way to lock a row, with the calls that SQL makes for it.
struct LockKind {
  const char* name;
  ddb::env::LockMode mode;
  bool is_kept;
  bool writes_row;
  Look look = Look::later;
};

constexpr std::array<LockKind, 9> lock_kinds{
    {{"FOR KEY SHARE or a reference", ddb::env::LockMode::key_share, false, false},
     {"FOR SHARE", ddb::env::LockMode::share, true, false},
     {"FOR NO KEY UPDATE", ddb::env::LockMode::no_key_update, true, false},
     {"FOR UPDATE", ddb::env::LockMode::update, true, false},
     {"UPDATE", ddb::env::LockMode::no_key_update, false, true},
     {"UPDATE that leaves the row alone", ddb::env::LockMode::no_key_update, false, false},
     {"FOR UPDATE and UPDATE", ddb::env::LockMode::update, true, true},
     {"UPDATE with a subquery", ddb::env::LockMode::no_key_update, false, false, Look::with_lock},
     {"FOR KEY SHARE of a unique key", ddb::env::LockMode::key_share, false, false, Look::at_unique_cells}}};
constexpr std::array level_names{"serializable", "snapshot isolation", "read committed"};  // by env::Isolation
constexpr size_t lock_roles = lock_kinds.size() * level_names.size();

bool meet(const LockKind& a, const LockKind& b) {
  const auto can_see = [](const LockKind& one, const LockKind& other) {
    return one.look != Look::at_unique_cells || other.writes_row;
  };
  return ddb::range::modes_conflict(a.mode, b.mode) && can_see(a, b) && can_see(b, a);
}

class LockPairClient final : public Loop {
 public:
  LockPairClient(std::unique_ptr<Client> first, std::unique_ptr<Client> second, size_t number, size_t& next_pair)
      : Loop{std::move(first), {.pause_max = 20ms}},
        second_{std::move(second)},
        seat_{"k" + std::to_string(number) + "seat"},
        next_pair_{next_pair} {}

 private:
  struct Side {
    Client* client = nullptr;
    const LockKind* kind = nullptr;
    ddb::Bytes booking{};  // the key that it writes
    bool has_seen_other = false;
    bool may_miss_other = false;
    bool is_committing = false;
    bool is_over = false;
    ddb::Timestamp committed{};
  };

  void operate() override {
    if (!has_seat_) return add_seat();
    ++round_;
    do {
      const size_t pair = next_pair_++;
      sides_ = {side_of(client(), pair % lock_roles, 'a'), side_of(*second_, pair / lock_roles % lock_roles, 'b')};
    } while (!meet(*sides_[0].kind, *sides_[1].kind));
    lock(sides_[0]);
    pause([this] { lock(sides_[1]); });
  }

  void add_seat() {
    client().begin();
    client().commit({{ddb::env::WriteKind::put, seat_, "free"}},
                    [this](const auto& result) { done(has_seat_ = result.has_value()); });
  }

  /// The booking is in the range of the seat, or in another.
  Side side_of(Client& one, size_t role, char name) {
    one.isolate(static_cast<ddb::env::Isolation>(role / lock_kinds.size()));
    const ddb::Bytes booking = (world().chance(0.4) ? "" : name == 'a' ? "l" : "r") + seat_ + name + std::to_string(round_);
    return {.client = &one, .kind = &lock_kinds[role % lock_kinds.size()], .booking = booking};
  }

  Side& other(const Side& side) { return sides_[&side == sides_.data() ? 1 : 0]; }
  void pause(std::function<void()> then) {
    world().after(world().between(0ms, world().chance(0.5) ? 10ms : 600ms), std::move(then));
  }

  void lock(Side& side) {
    side.client->begin();
    side.client->lock(seat_, side.kind->mode, std::nullopt, [this, &side](const ddb::Result<Client::Values>& seat) {
      if (!seat || !seat->front()) return end(side);
      if (side.kind->is_kept) side.client->coordinator().keep({&seat_, 1}, side.kind->mode > ddb::env::LockMode::share);
      // As in PostgreSQL, a snapshot may be older than a commit that precedes the lock.
      side.may_miss_other = side.client->isolation() == ddb::env::Isolation::snapshot && other(side).is_committing;
      if (side.kind->look == Look::at_unique_cells) {
        side.client->coordinator().note_read(ddb::env::with_cells(ddb::env::point_span(seat_), ddb::env::least_cells));
        side.has_seen_other = seat->front() == other(side).booking;
        return pause([this, &side] { book(side); });
      }
      side.client->read_in_parallel([&](const ddb::txn::ReadRunner& runner) { look(side, runner); });
    });
  }

  /// Not by Client::read(), which may lock the key.
  void look(Side& side, const ddb::txn::ReadRunner& runner) {
    if (side.kind->look == Look::later) {
      runner.coordinator.next_statement(false);
      if (world().chance(0.5)) runner.coordinator.choose_snapshot(ddb::env::Snapshot::reused);
    }
    const ddb::Bytes& key = other(side).booking;
    ddb::proto::ReadRequest request;
    request.keys = {key};
    runner.await(runner.coordinator.read(key, request), key, [this, &side](const ddb::Result<ddb::proto::ReadReply>& reply) {
      if (!reply) return end(side);
      side.has_seen_other = reply->values.front().has_value();
      pause([this, &side] { book(side); });
    });
  }

  void book(Side& side) {
    std::vector<ddb::env::Write> writes{{ddb::env::WriteKind::put, side.booking, "booked"}};
    if (side.kind->writes_row) writes.push_back({ddb::env::WriteKind::put, seat_, side.booking});
    side.is_committing = true;
    side.client->commit(std::move(writes), [this, &side](const ddb::Result<ddb::Timestamp>& outcome) {
      side.committed = outcome.value_or(ddb::Timestamp{});
      end(side);
    });
  }

  void end(Side& side) {
    side.is_over = true;
    if (!side.is_committing) side.client->vanish();
    if (!other(side).is_over) return;
    const Side& later = side.committed > other(side).committed ? side : other(side);
    const Side& earlier = other(later);
    const bool is_tie = earlier.committed == later.committed && earlier.may_miss_other;
    require(!earlier.committed || later.has_seen_other || later.may_miss_other || is_tie,
            "two bookings for " + seat_ + ": " + name_of(later) + " has not seen " + name_of(earlier));
    if (stopped_) second_->vanish();
    done(static_cast<bool>(later.committed));
  }

  static std::string name_of(const Side& side) {
    return std::string{side.kind->name} + " at " + level_names.at(static_cast<size_t>(side.client->isolation()));
  }

  const std::unique_ptr<Client> second_;
  const ddb::Bytes seat_;
  size_t& next_pair_;
  bool has_seat_ = false;
  uint64_t round_ = 0;
  std::array<Side, 2> sides_;
};

}  // namespace

std::unique_ptr<Workload> make_lock_pair_client(std::unique_ptr<Client> first, std::unique_ptr<Client> second, size_t number,
                                                size_t& next_pair) {
  return std::make_unique<LockPairClient>(std::move(first), std::move(second), number, next_pair);
}

}  // namespace sim
