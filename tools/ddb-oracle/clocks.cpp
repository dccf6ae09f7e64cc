#include "clocks.hpp"

#include <thread>

#include "base/brief.hpp"
#include "cli/text.hpp"
#include "regional/grants.hpp"
#include "server/store_host.hpp"
#include "status.hpp"

namespace ddb::oracle {

namespace {

constexpr Duration between_clock_looks = std::chrono::milliseconds{100};
constexpr Duration leader_patience = std::chrono::seconds{2};

Result<void> write_setting(Session& session, const std::string& setting) {
  if (setting == "on") {
    const auto levels = session.ask<proto::LevelReply>(proto::LevelRequest{});
    if (!levels) return std::unexpected(levels.error());
    if (levels->level < proto::level_of_regional_clocks)
      return fail(Code::refused, "regional clocks cannot be used while the cluster may go back to an earlier release",
                  "once all machines have this release, run ddb-oracle upgrade");
  }
  const auto done = session.ask<env::MetaTxnResult>(
      proto::MetaTxnRequest{{}, {{.key = proto::config_regional_clocks, .value = setting, .end = {}, .lease = {}}}, 0});
  return done ? Result<void>{} : std::unexpected(done.error());
}

/// How far the cluster's time is behind this machine's clock.
Result<std::chrono::milliseconds> measure_lag(Session& session) {
  const auto given = session.ask<proto::TimestampReply>(proto::TimestampRequest{});
  if (!given) return std::unexpected(given.error());
  return std::chrono::milliseconds{server::wall_clock_millis()} - std::chrono::milliseconds{given->first.millis()};
}

Result<void> order_leap(Session& session) {
  const auto done = session.ask<proto::DoneReply>(proto::LeapRequest{server::wall_clock_millis()});
  if (!done && done.error().code == Code::bad_data)  // UP4
    return fail(Code::refused, "the oracle's leader runs an earlier release", "start it with this one");
  // A timestamp of the new time proves that the leap is durable.
  const auto lag = done ? measure_lag(session) : std::unexpected(done.error());
  if (!lag) return std::unexpected(lag.error());
  if (lag->count() > proto::clock_tolerance_ms) return fail(Code::try_again, "the oracle's leader has changed", "run this again");
  return {};
}

}  // namespace

Result<void> clocks(cli::Context& context, const ClientOptions& client, const std::string& setting) {
  auto session = Session::open(context, client);
  if (!session) return std::unexpected(session.error());
  if (auto written = setting.empty() ? Result<void>{} : write_setting(**session, setting); !written) return written;
  const Instant deadline = net::Loop::now() + client.timeout + regional::timestamp_slack;  // RC7: nodes get notice first
  for (;; std::this_thread::sleep_for(between_clock_looks)) {
    const auto leader = ask_leader(*context.oracles(), leader_patience);
    const bool is_over = setting.empty() || net::Loop::now() >= deadline;
    if (!leader && is_over) return std::unexpected(leader.error());
    if (!leader) continue;
    const proto::ClocksStatus& status = leader->clocks;
    const std::string state = regional::name_of(status.state);
    if (state != setting && !is_over) continue;
    context.out().columns({"state", "reason"});
    context.out().row(state, status.reason);
    if (setting.empty() || state == setting) return {};
    return fail(Code::unavailable, "regional clocks are turned " + setting + ", but that has not taken effect yet",
                "it will by itself when the reason is gone; see ddb-status clocks");
  }
}

Result<void> leap(cli::Context& context, const ClientOptions& client, bool yes) {
  auto session = Session::open(context, client);
  const auto lag = session ? measure_lag(**session) : std::unexpected(session.error());
  if (!lag) return std::unexpected(lag.error());
  if (proto::clocks_agree(lag->count(), 0)) {
    context.note("the cluster's time agrees with this machine's clock");
    return {};
  }
  if (lag->count() < 0)
    return fail(Code::refused,
                "the cluster's time is " + brief_time(-*lag) + " ahead of this machine's clock, and never goes back",
                "see Time in ddb-oracle(1)");
  if (auto done = yes ? order_leap(**session) : Result<void>{}; !done) return done;
  const std::string what = fmt::format("by {}, to {}", brief_time(*lag), cli::utc(server::wall_clock_millis()));
  context.note(yes ? "the cluster's time has advanced " + what
                   : "the cluster's time would advance " + what + ", which cannot be undone: to do so, say --yes");
  return {};
}

}  // namespace ddb::oracle
