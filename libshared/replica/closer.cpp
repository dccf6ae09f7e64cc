#include "replica/closer.hpp"

#include <algorithm>

#include "proto/closed_lag.hpp"

namespace ddb::replica {

namespace {
constexpr Duration look_interval = std::chrono::seconds{10};
constexpr Duration request_interval_max = std::chrono::milliseconds{100};  // as for quiesced ranges (F11)
}  // namespace

void Closer::catch_up(Replica& leader) {
  is_wanted_ = true;
  leader.close(closed_, timestamps_.latest());
}

/// E1, E5: promises for the future must be renewed before they run out.
bool Closer::needs_fresh_timestamps() const {
  return std::ranges::any_of(quiescence_.steady_leaders(), [&](RangeId range) { return replicas_.find(range)->looks_ahead(); });
}

void Closer::tick(Instant now) {
  if (asking_ || now < next_ || (quiescence_.steady_leaders().empty() && !is_wanted_)) return;
  next_ = now + interval;
  if (now >= next_look_) read_lag(now);
  if (!needs_fresh_timestamps()) {
    const bool can_share = timestamps_.latest() > used_;
    if (!can_share && now < next_request_) return;
    next_request_ = now + std::min<Duration>(lag_ * 2 / 5, request_interval_max);
    if (can_share) return close(timestamps_.latest());
  }
  asking_ = true;
  timestamps_.want([this](Timestamp fresh) { close(fresh); });
}

void Closer::read_lag(Instant now) {
  next_look_ = now + look_interval;
  calls_.call(proto::MetaRangeRequest{proto::config_closed_lag, {}}, [this](const Result<proto::OracleReply>& reply) {
    if (const auto* setting = reply ? std::get_if<env::MetaRange>(&*reply) : nullptr) {
      lag_ = proto::read_closed_lag(*setting).value_or(default_lag_);
    }
  });
}

/// Behind the present, so that few commits on their way have to take another timestamp (P8).
void Closer::close(Timestamp fresh) {
  asking_ = is_wanted_ = false;
  used_ = fresh;
  const uint64_t lag = Timestamp::of(static_cast<uint64_t>(lag_ / std::chrono::milliseconds{1}), 0).value;
  if (fresh.value <= lag) return;
  closed_ = timestamps_.past_part(Timestamp{fresh.value - lag});
  for (const RangeId range : quiescence_.steady_leaders()) replicas_.find(range)->close(closed_, fresh);
}

}  // namespace ddb::replica
