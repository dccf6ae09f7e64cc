#include "upgrade.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <thread>

#include "status.hpp"

namespace ddb::oracle {

namespace {

constexpr Duration between_raises = std::chrono::milliseconds{50};
constexpr Duration leader_timeout = std::chrono::seconds{2};
constexpr Duration start_patience =
    std::chrono::seconds{2};  // a member that was just started serves before it has told its level

/// UP4: a leader of an earlier release cannot read the question.
Error explain_refusal(Error error, const std::vector<net::Address>& oracles) {
  if (error.code != Code::bad_data) return error;
  const auto leader = ask_leader(oracles, leader_timeout);
  const auto member = leader ? std::ranges::find(leader->members, leader->self, &proto::OracleMember::id)
                             : std::vector<proto::OracleMember>::const_iterator{};
  const std::string who = leader && member != leader->members.end() ? fmt::format("oracle {} at {}", member->id, member->address)
                                                                    : "the oracle's leader";
  return {Code::refused, who + " has not been started with this release yet", "start each with it", {}};
}

/// Until all nodes have heard of it. True: it was that high already.
Result<bool> raise_level(Session& session, Duration timeout) {
  bool raised = false;
  for (const Instant began = net::Loop::now();; std::this_thread::sleep_for(between_raises)) {
    std::optional<Result<proto::OracleReply>> reply;
    session.oracle.call(proto::LevelRequest{.raise = true}, [&](Result<proto::OracleReply> got) { reply = std::move(got); });
    session.loop.run_until([&] { return reply.has_value(); });
    if (*reply && std::holds_alternative<proto::DoneReply>(**reply)) return !raised;
    raised |= reply->has_value();
    if (*reply) continue;
    const Code code = reply->error().code;
    const Duration wait_max = code == Code::try_again ? timeout
                              : code == Code::refused ? std::min(timeout, start_patience)
                                                      : Duration{};
    if (net::Loop::now() - began >= wait_max) return std::unexpected(reply->error());
  }
}

void print_levels(cli::Context& context, const proto::LevelReply& levels) {
  context.out().columns({"member", "address", "level"});
  for (const auto& member : levels.members) context.out().row(member.name, member.address, member.level);
  const auto knows = [&](const proto::LevelReply::Member& member) { return member.level.value_or(0) >= levels.highest; };
  context.note(levels.level >= levels.highest
                   ? fmt::format("the cluster is at level {}, the highest that this release knows", levels.level)
               : std::ranges::all_of(levels.members, knows)
                   ? fmt::format("the cluster is at level {}; all know level {}: ddb-oracle upgrade raises it", levels.level,
                                 levels.highest)
                   : fmt::format("the cluster is at level {}, until everybody knows level {}", levels.level, levels.highest));
}

}  // namespace

Result<void> upgrade(cli::Context& context, const ClientOptions& client, bool check) {
  auto session = Session::open(context, client);
  if (!session) return std::unexpected(session.error());
  const auto oracles = *context.oracles();
  if (check) {
    const auto levels = (*session)->ask<proto::LevelReply>(proto::LevelRequest{});
    if (!levels) return std::unexpected(explain_refusal(levels.error(), oracles));
    print_levels(context, *levels);
    return {};
  }
  const auto was_raised = raise_level(**session, client.timeout);
  if (!was_raised) return std::unexpected(explain_refusal(was_raised.error(), oracles));
  context.note(*was_raised ? "the cluster uses all that this release knows already"
                           : "from now on the cluster uses all that this release knows; earlier ones are not let in any more");
  return {};
}

}  // namespace ddb::oracle
