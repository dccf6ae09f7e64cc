#include "range/applier.hpp"

#include <algorithm>
#include <variant>
#include <vector>

#include "base/overloaded.hpp"
#include "base/rule.hpp"
#include "codec/archive.hpp"
#include "mvcc/key.hpp"

namespace ddb::range {

namespace {

/// Reads the place of each version that resolving these locks will write.
void touch_versions(env::State& state, const std::vector<Bytes>& keys, std::optional<Timestamp> commit_ts) {
  if (!commit_ts) return;
  for (const Bytes& key : keys) (void)state.get(env::Table::data, mvcc::version_key(mvcc::encode_key(key), *commit_ts));
}

}  // namespace

proto::RangeDescriptor raised(proto::RangeDescriptor range, const RaiseCommand& command) {
  range.epoch.split = command.split;
  return range;
}

void Applier::load() {
  state_.load(host_.state(), host_.descriptor().id);
  changes_.loaded(host_);
  if (DDB_KEEPS("CC4.snapshot")) columns_.drop({});
  growth_ = {};
}

bool Applier::awaits_neighbour(const DataCommand& command) {
  const auto* absorb = std::get_if<AbsorbCommand>(&command.body);
  return absorb != nullptr && state_.takes(command, host_.descriptor()) && !host_.has_reached(absorb->right);
}

std::optional<bool> Applier::apply(const proto::Base& at, const DataCommand& command, env::WriteBatch& out) {
  const auto taken = change_state(at, command, out);
  if (taken) columns_.invalidate(out);
  return taken;
}

std::optional<bool> Applier::change_state(const proto::Base& at, const DataCommand& command, env::WriteBatch& out) {
  const auto change = [&] { return state_.apply(at, command, host_.descriptor(), host_.state(), out); };
  const bool reads_rows =
      !std::holds_alternative<CommitCommand>(command.body) && !std::holds_alternative<AbsorbCommand>(command.body);
  if ((!reads_rows && command.riders.empty()) || !host_.may_postpone_entry()) return change();
  DataState before = state_;
  const bool is_taken = disk_.compute(host_.state(), env::Priority::foreground, [&] {
    const bool done = change();
    if (host_.state().misses() > 0) read_ahead_in_log();
    return done;
  });
  if (!disk_.has_missed() || !DDB_KEEPS("OV6.apply")) return is_taken;
  state_ = std::move(before);
  out = {};
  return std::nullopt;
}

/// A leader reads for many requests at once. A follower that read for one entry at a time would fall behind it.
void Applier::read_ahead_in_log() {
  const auto touch = [&](const CommandBody& body) {
    if (const auto* decide = std::get_if<DecideCommand>(&body)) touch_versions(host_.state(), decide->keys, decide->commit_ts);
    if (const auto* resolve = std::get_if<ResolveCommand>(&body))
      touch_versions(host_.state(), resolve->keys, resolve->commit_ts);
  };
  for (const BytesView bytes : host_.next_commands()) {
    const auto command = codec::decode<DataCommand>(bytes);
    if (!command) return;
    touch(command->body);
    std::ranges::for_each(command->riders, touch);
  }
}

void Applier::note_applied(const CommandBody& command) {
  note_growth(command);
  changes_.applied(command, host_);
  reshape(command);
}

void Applier::note_growth(const CommandBody& command) {
  replica::Load* load = host_.load();
  if (load == nullptr) return;
  const auto rows = growth_.count(command, host_.now());
  if (rows.all > 0) load->grew(rows.all, rows.in_order, host_.now());
}

/// What the entry makes of the range itself.
void Applier::reshape(const CommandBody& done) {
  std::visit(Overloaded{[&](const SplitCommand& c) {
                          host_.split(c.left, c.right);
                          if (DDB_KEEPS("CC4")) columns_.drop(mvcc::stored_span(c.right.span));
                          growth_ = {};
                        },
                        [&](const AbsorbCommand& c) {
                          host_.become(c.merged, c.right.right);
                          growth_ = {};
                        },
                        [&](const RaiseCommand& c) { host_.become(raised(host_.descriptor(), c), {}); }, [](const auto&) {}},
             done);
}

}  // namespace ddb::range
