#include "range/riders.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

#include "base/rule.hpp"
#include "codec/group_key.hpp"

namespace ddb::range {

namespace {

constexpr size_t riders_max = 128;  // reads search them
constexpr size_t forgotten_bytes_max = 1 << 20;
constexpr size_t forgotten_name_bytes = 96;  // besides its key
constexpr Duration forgetting_patience = std::chrono::milliseconds{100};

/// What the two kinds of riders have in common.
struct Resolution {
  proto::Attempt attempt;
  Timestamp commit_ts;
  const std::vector<Bytes>* keys = nullptr;

  bool names(BytesView key) const { return std::ranges::find(*keys, key) != keys->end(); }
};

Resolution resolution_of(const CommandBody& command) {
  const auto of = [](const auto& c) { return Resolution{c.attempt, c.commit_ts.value_or(Timestamp{}), &c.keys}; };
  const auto* decide = std::get_if<DecideCommand>(&command);
  return decide != nullptr ? of(*decide) : of(std::get<ResolveCommand>(command));
}

std::vector<Riders::Rider> take_riders(std::vector<Riders::Rider>& riders, const auto& is_taken) {
  std::vector<Riders::Rider> taken;
  for (Riders::Rider& rider : riders)
    if (is_taken(rider)) taken.push_back({rider.task, std::move(rider.command)});
  std::erase_if(riders, is_taken);
  return taken;
}

}  // namespace

bool Riders::admits(const proto::RangeRequestBody& request, const CommandBody& command) const {
  const auto* decide = std::get_if<proto::DecideRequest>(&request);
  const auto* resolve = std::get_if<proto::ResolveRequest>(&request);
  const bool may_ride =
      decide != nullptr ? decide->may_ride && decide->certain : resolve != nullptr && resolve->may_ride && resolve->commit_ts;
  if (!may_ride || std::holds_alternative<ForgetCommand>(command) || riders_.size() >= riders_max) return false;
  return !has(resolution_of(command).attempt);
}

Timestamp Riders::add(Rider rider, Instant due) {
  if (!any_waiting()) due_ = due;
  was_used_ = true;
  return resolution_of(riders_.emplace_back(std::move(rider)).command).commit_ts;
}

void Riders::forget(const proto::ForgetRequest& request) {
  const auto note = [&](const Bytes& key) {
    if (forgotten_bytes_ >= forgotten_bytes_max) return;
    forgotten_bytes_ += forgotten_name_bytes + key.size();
    forgotten_.push_back({request.attempt, key});
  };
  note(request.anchor);
  std::ranges::for_each(request.more, note);
}

bool Riders::has(const proto::Attempt& attempt) const {
  return std::ranges::any_of(riders_, [&](const Rider& rider) { return resolution_of(rider.command).attempt == attempt; });
}

bool Riders::is_due(Instant now) const {
  return (any_waiting() && now >= due_) || (any_to_forget() && now >= forgetting_due_) ||
         forgotten_bytes_ >= forgotten_bytes_max / 8;
}

std::vector<CommandBody> Riders::waiting() const {
  std::vector<CommandBody> commands;
  for (const Rider& rider : riders_)
    if (rider.carrier == 0) commands.push_back(rider.command);
  return commands;
}

ForgetCommand Riders::forgetting(const env::KeySpan& range) const {
  ForgetCommand command;
  std::ranges::copy_if(forgotten_, std::back_inserter(command.records),
                       [&](const auto& name) { return codec::contains(range, name.anchor); });
  return command;
}

void Riders::board(TaskId carrier, Instant now) {
  forgetting_due_ = now + forgetting_patience;
  for (Rider& rider : riders_)
    if (rider.carrier == 0) rider.carrier = carrier;
  forgotten_ = std::vector<ForgetCommand::Name>{};
  forgotten_bytes_ = 0;
}

std::vector<Riders::Rider> Riders::take(TaskId carrier) {
  return take_riders(riders_, [&](const Rider& rider) { return rider.carrier == carrier; });
}

std::vector<Riders::Rider> Riders::take_outdated(uint64_t split) {
  return take_riders(riders_, [&](const Rider& rider) { return rider.split != split; });
}

Timestamp Riders::commit_of(BytesView key, const mvcc::Lock& lock) const {
  if (lock.rows != 0) return {};  // lock modes (K5) and references (P12) ask the versions whether a row exists
  for (const Rider& rider : riders_) {
    const Resolution resolution = resolution_of(rider.command);
    if (resolution.attempt == proto::Attempt{lock.attempt.id, lock.attempt.c0} && resolution.names(key))
      return resolution.commit_ts;
  }
  return {};
}

std::optional<Riders::Update> Riders::update_of(env::State& state, const Bytes& key) const {
  if (std::ranges::none_of(riders_, [&](const Rider& rider) { return resolution_of(rider.command).names(key); }))
    return std::nullopt;
  const mvcc::Tentatives none;
  auto lock = mvcc::LockReader{state, true, none}.at(key);
  const Timestamp ts = lock && *lock ? commit_of(key, **lock) : Timestamp{};
  if (!ts || !DDB_KEEPS("P18.read")) return std::nullopt;
  return Update{ts, std::move((*lock)->row)};
}

bool is_visible(const Riders* riders, const mvcc::LockAt& lock, Timestamp read_ts) {
  const Timestamp ts = riders != nullptr ? riders->commit_of(lock.key, lock.lock) : Timestamp{};
  return ts && ts <= read_ts;
}

}  // namespace ddb::range
