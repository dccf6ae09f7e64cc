// How an oracle's leader runs regional clocks (RC1, RC7): regional/grants.hpp decides.
#include "oracle/machine.hpp"
#include "oracle/metadata.hpp"

namespace ddb::oracle {

namespace {
constexpr Duration forget_interval = std::chrono::seconds{1};
}

proto::ClocksStatus Machine::clocks() const {
  if (!host_.leads()) return {.error_us = grants_.error_us()};
  proto::ClocksStatus status = grants_.status(host_.now());
  status.time = wall_.status();
  return status;
}

void Machine::read_clock_settings() {
  clock_settings_at_ = record_.revision;
  is_clocks_noted_ = read_entry(host_.state(), proto::regional_clocks_key).has_value();
  const auto wanted = read_entry(host_.state(), proto::config_regional_clocks);
  regional::Grants::Settings settings{.is_wanted = wanted && wanted->value == "on",
                                      .is_noted = is_clocks_noted_ && clocks_note_ == 0};
  if (settings.is_wanted && options_.alone) settings.refusal = "the database is in one process";
  if (settings.is_wanted && level() < proto::level_of_regional_clocks)
    settings.refusal = "the cluster may go back to an earlier release: run ddb-oracle upgrade";
  grants_.configure(std::move(settings));
}

void Machine::tend_clocks() {
  const Instant now = host_.now();
  if (now >= clocks_due_) {
    clocks_due_ = now + forget_interval;
    grants_.forget_silent(now);
  }
  if (clock_settings_at_ != record_.revision) read_clock_settings();
  if (grants_.is_active()) clock_.skip_to(grants_.advance(clock_.peek(now, wall_.trusted()), now));
  tell_clocks();
  if (clocks_note_ != 0 || grants_.wants_note() == is_clocks_noted_) return;
  const auto value = is_clocks_noted_ ? std::nullopt : std::optional<Bytes>{""};
  const proto::MetaTxnRequest change{{}, {{.key = proto::regional_clocks_key, .value = value, .end = {}, .lease = {}}}, 0};
  if (!host_.propose(codec::encode(Command{change}), ++last_cookie_)) return;
  clocks_note_ = last_cookie_;
  read_clock_settings();
  clock_settings_at_ = {};  // it may change nothing, if somebody else does the same
}

void Machine::tell_clocks() {
  std::pair state{grants_.state(), grants_.reason()};
  if (state == told_clocks_) return;
  told_clocks_ = std::move(state);
  if (options_.clocks_changed) options_.clocks_changed(told_clocks_.first, told_clocks_.second);
}

void Machine::hear_clock(replica::RequestToken from, const proto::ClockReport& report) {
  grants_.hear(report, [&] { return options_.address_of ? options_.address_of(from.connection) : std::string{}; }, host_.now());
}

/// RC1: the timestamps must fit into the oracle's counters of one millisecond.
Result<void> Machine::prepare_timestamps(replica::RequestToken from, const proto::TimestampRequest& request) {
  if (request.clock) hear_clock(from, *request.clock);
  const Instant now = host_.now();
  clock_.skip_to(grants_.advance(clock_.peek(now, wall_.trusted()), now));
  if (!grants_.shares_counters()) return {};
  if (request.count > regional::oracle_counters)
    return fail(Code::usage, std::to_string(request.count) + " timestamps are asked for while regional clocks are on",
                "ask for 1 to " + std::to_string(regional::oracle_counters));
  const Timestamp next = clock_.peek(now, wall_.trusted());
  if (next.counter() + request.count > regional::oracle_counters) clock_.skip_to(Timestamp::of(next.millis() + 1, 0));
  return {};
}

proto::RegionalTime Machine::regional_time(const proto::TimestampRequest& request, Timestamp first) {
  const Timestamp last{first.value + request.count - 1};
  proto::RegionalTime time = grants_.answer(request.clock ? request.clock->id : 0, last, clock_.mark(), host_.now());
  time.revision = record_.revision;
  return time;
}

}  // namespace ddb::oracle
