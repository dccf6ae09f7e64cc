#include "client/clock_metrics.hpp"

namespace ddb::client {

void add_clock_error(net::Exposition& out, std::optional<uint64_t> error_us) {
  out.family(net::Exposition::Type::gauge, "ddb_clock_error_seconds",
             "The most that this machine's clock is wrong by, if that is known.");
  if (error_us) out.sample({}, net::in_seconds(regional::from_us(*error_us)));
}

void add_clock_metrics(net::Exposition& out, const regional::Clock& clock, Instant now) {
  const proto::ClockReport report = clock.report(now);
  add_clock_error(out, report.error_us);
  out.gauge("ddb_oracle_round_trip_seconds", "The last round trip to the oracle's leader.",
            net::in_seconds(regional::from_us(report.round_trip_us)));
  out.family(net::Exposition::Type::gauge, "ddb_clock_gain_seconds",
             "What regional clocks save a commit here, or would; if the error is small enough.");
  if (const auto gain = regional::gain(report)) out.sample({}, net::in_seconds(*gain));
  out.gauge("ddb_clock_in_use", "1 if timestamps come from the regional clock.",
            clock.is_watched() && clock.obstacle(now).empty() ? 1 : 0);
  out.counter("ddb_clock_timestamps_total", "Timestamps that the regional clock has given.", clock.counts().given);
  out.counter("ddb_clock_contradictions_total", "Times that this clock has contradicted another one.",
              clock.counts().contradictions);
}

}  // namespace ddb::client
