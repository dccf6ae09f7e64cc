#include "clocks.hpp"

#include <thread>

#include "regional/grants.hpp"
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

}  // namespace ddb::oracle
