#include "wall_clocks.hpp"

#include <fmt/format.h>

namespace sim {

WallClocks::WallClocks(World& world, Network& network, const Directory& directory, Processes& processes, bool lie, bool trace)
    : world_{world},
      network_{network},
      directory_{directory},
      processes_{processes},
      lie_{lie},
      trace_{trace},
      error_max_{world.chance(0.7) ? ddb::regional::error_max : 2ms},
      real_time_{world, !lie} {}

ddb::regional::Source WallClocks::add() {
  Clock& clock = clocks_.emplace_back();
  clock.error = world_.chance(0.5) ? error_max_ : world_.between(0ms, error_max_);
  return [this, &clock] { return read(clock); };
}

/// Mostly at one end of its bound.
ddb::regional::Reading WallClocks::read(Clock& clock) {
  if (world_.now() >= clock.wanders_at) {
    clock.wanders_at = world_.now() + world_.between(1ms, 2s);
    clock.offset = world_.chance(0.3)   ? world_.between(-clock.error, clock.error + 1us)
                   : world_.chance(0.5) ? clock.error
                                        : -clock.error;
  }
  const Duration wall = World::epoch + world_.now().time_since_epoch() + clock.offset;
  if (world_.now() >= clock.unbounded_until) return {wall + (lie_ && !healed_ ? clock.false_offset : 0ms), clock.error};
  return {wall + clock.false_offset,
          clock.false_offset < 0ms ? std::nullopt : std::optional{ddb::regional::error_max + 1ms + clock.false_offset}};
}

void WallClocks::begin(std::vector<std::unique_ptr<Client>> probes) {
  probes_ = std::move(probes);
  real_time_.on_news = [this] {
    if (lie_) return world_.after({}, [this] { read_twice(); });
    for (auto& probe : probes_) probe->probe();
  };
  // Safety must not rest on RC8. Where that is at work, lasting lies stay below the trip to the oracle.
  OracleStub::hides_bounds = lie_ && world_.chance(0.75);
  const Duration lie_max = !lie_ ? 0ms : OracleStub::hides_bounds ? world_.between(50ms, 400ms) : network_.oracle_distance / 2;
  for (size_t i = directory_.oracles.size(); i < clocks_.size(); ++i) {
    const bool is_node = i < processes_.size();  // a slow one would delay all its commits
    if (world_.chance(0.5)) clocks_[i].false_offset = world_.between(is_node ? -lie_max / 8 : -lie_max, lie_max + 1us);
  }
  if (OracleStub::hides_bounds) {
    clocks_[clocks_.size() - probes_.size()].false_offset = 300ms;
    clocks_[clocks_.size() - probes_.size() + 1].false_offset = -300ms;
  }
  next();
}

void WallClocks::end() {
  healed_ = true;
  OracleStub::hides_bounds = false;
}

void WallClocks::next() {
  world_.after(world_.between(50ms, 2s), [this] {
    if (healed_) return;
    const uint64_t kind = world_.random().below(lie_ ? 40 : 20);
    if (kind < 8) lose_bound();
    else if (kind < 11) cut_off_from_oracle(directory_.clients, 0.3, world_.between(100ms, 3s));
    else if (kind < 13) cut_off_from_oracle(directory_.nodes, 0.3, world_.between(100ms, 3s));
    else if (kind < 15) oracle_loses_bound();
    else if (kind < 17) oracle_hands_over();
    else if (kind < 20) turn("off");
    else if (kind < 21) leave_bound();
    else read_ahead_and_hand_over();
    next();
  });
}

/// One that has lost its bound may be anywhere.
void WallClocks::lose_bound() {
  tell("a clock loses its bound");
  Clock& clock = clocks_[world_.random().below(world_.chance(0.5) ? processes_.size() : clocks_.size())];
  clock.unbounded_until = world_.now() + world_.between(10ms, 3s);
  if (!lie_) clock.false_offset = world_.between(-300ms, 100ms);
}

/// RC7: some gateways do not hear of it.
void WallClocks::oracle_loses_bound() {
  tell("the oracle's clocks lose their bounds, and fall behind");
  cut_off_from_oracle(directory_.clients, 0.5, 1s);
  for (size_t i = 0; i < directory_.oracles.size(); ++i) {
    clocks_[i].unbounded_until = world_.now() + 500ms;
    if (!lie_) clocks_[i].false_offset = -300ms;
  }
}

/// RC7: after an election the grants of the last leader have expired anyway.
void WallClocks::oracle_hands_over() {
  tell("the oracle's leader hands over");
  cut_off_from_oracle(directory_.clients, 0.5, 1s);
  for (auto& process : processes_)
    if (process->is_oracle()) process->hand_over();
}

void WallClocks::leave_bound() {
  tell("a clock jumps far beyond its bound");
  clocks_[world_.random().below(clocks_.size())].false_offset = world_.between(-1s, 1s);
}

/// RC2: writers come to the next leaders before the time of that read.
void WallClocks::read_ahead_and_hand_over() {
  tell("a fast clock reads, and nodes hand their leaderships over");
  Client& reader = *probes_.front();
  reader.begin(1s);
  reader.read_in_parallel([&](const ddb::txn::ReadRunner& runner) {
    for (const ddb::Bytes key : {"l0", "l1", "l2", "l3", "l4", "l5", "r0", "r1", "r2", "r3"}) {
      ddb::proto::ReadRequest request;
      request.keys = {key};
      runner.await(runner.coordinator.read(key, request), key, [this, &reader, key](ddb::Result<ddb::proto::ReadReply> reply) {
        if (reply && reply->values.at(0)) real_time_.read(key, *reply->values[0], reader.read_ts());
      });
    }
  });
  world_.after(10ms, [this] {
    for (auto& process : processes_)
      if (!process->is_oracle() && !healed_ && world_.chance(0.7)) process->hand_over();
  });
}

/// RC6: a slow clock's transaction reads a key as of now, and only then needs a timestamp.
void WallClocks::read_twice() {
  const ddb::Bytes key = "r" + std::to_string(world_.random().below(2));
  Client& reader = *probes_[1];
  reader.begin(1s);
  reader.read_in_parallel([&](const ddb::txn::ReadRunner& runner) {
    runner.await(runner.coordinator.read_now(key), key, [this, &reader, key](ddb::Result<ddb::proto::ReadReply> first) {
      if (!first || !first->values.at(0)) return;
      reader.scan({key + "a", key + "b"}, [this, &reader, key, value = *first->values[0]](const auto& second) {
        if (second) real_time_.read(key, value, reader.read_ts());
      });
    });
  });
}

/// As a region may be. They still reach each other.
void WallClocks::cut_off_from_oracle(const std::vector<Endpoint>& endpoints, double share, Duration length) {
  for (const Endpoint endpoint : endpoints) {
    if (!world_.chance(share)) continue;
    for (const Endpoint oracle : directory_.oracles) network_.cut(oracle, endpoint);
  }
  world_.after(length, [this] { network_.heal(); });
}

/// Off is followed by on.
void WallClocks::turn(const char* setting) {
  tell(setting);
  const ddb::proto::MetaTxnRequest put{{}, {{ddb::proto::config_regional_clocks, setting, {}, {}}}, 0};
  probes_.front()->oracle().call(put, 3s, [this, was_off = setting == std::string_view{"off"}](const auto& reply) {
    if (was_off || !reply) world_.after(world_.between(1ms, 2s), [this] { turn("on"); });
  });
}

void WallClocks::tell(const char* what) const {
  if (trace_) fmt::print(stderr, "{:8} ms  regional clocks: {}\n", world_.now().time_since_epoch() / 1ms, what);
}

}  // namespace sim
