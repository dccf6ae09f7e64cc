#include "sessions.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cmath>
#include <functional>
#include <optional>
#include <vector>

#include "gateway/all_gateways.hpp"
#include "gateway/gateway.hpp"
#include "status/sessions.hpp"

namespace ddb::route {

namespace {

using gateway::Activity;
using gateway::StatementTotals;

constexpr Duration end_poll = std::chrono::milliseconds{100};

/// Runs `body` in a fiber. Nothing here needs a range, so it works when statements hang.
Result<void> with_gateways(server::Cluster& cluster,
                           const std::function<Result<void>(gateway::Gateway&, gateway::AllGateways&)>& body) {
  gateway::Gateway own{cluster.loop(), cluster.options()};
  gateway::AllGateways all{
      {.meta = own.meta(), .loop = cluster.loop(), .scheduler = own.fibers(), .sleep = [&](Duration time) { own.sleep(time); }}};
  return own.run([&] { return body(own, all); });
}

Result<void> all_answered(const std::vector<std::string>& silent) {
  if (silent.empty()) return {};
  return fail(Code::unavailable, fmt::format("no answer from the gateway at {}", fmt::join(silent, ", ")),
              "its clients are missing; a gateway that is gone is forgotten after 10 seconds");
}

std::optional<double> seconds_since(int64_t moment, const Activity& one) {
  if (moment == 0) return std::nullopt;
  return std::round(static_cast<double>(std::max<int64_t>(one.seen_at - moment, 0)) / 1000) / 1000;
}

void print_session(cli::Output& out, const Activity& one, const std::string& awaited) {
  out.row(one.process, one.state, seconds_since(one.statement_at, one), seconds_since(one.transaction_at, one), awaited,
          fmt::format("{}", fmt::join(one.blocked_by, ",")), one.user, one.database, one.application,
          one.pid == 0 ? one.address : one.machine, one.gateway, name_of(one.protocol), one.statement,
          one.pid == 0 ? std::nullopt : std::optional<uint64_t>{one.pid});
}

double weight_of(const StatementTotals& one, const std::string& by) {
  if (by == "mean") return one.mean();
  if (by == "max") return one.most;
  if (by == "calls") return one.calls;
  if (by == "rows") return one.rows;
  return by == "errors" ? static_cast<double>(one.errors) : static_cast<double>(one.total);
}

Result<Activity> find_session(gateway::AllGateways& all, const EndOptions& options) {
  auto heard = all.sessions();
  if (!heard.asked) return std::unexpected(heard.asked.error());
  std::erase_if(heard.rows, [&](const Activity& one) {
    return one.process != options.session || (!options.gateway.empty() && one.gateway != options.gateway);
  });
  if (heard.rows.size() == 1) return heard.rows.front();
  if (!heard.rows.empty())
    return fail(Code::usage, fmt::format("several gateways have a session {}", options.session),
                fmt::format("add --gateway {} or --gateway {}", heard.rows[0].gateway, heard.rows[1].gateway));
  if (const auto answered = all_answered(heard.silent); !answered) return std::unexpected(answered.error());
  return fail(Code::not_found, fmt::format("there is no session {}", options.session), "ddb-route sessions lists them");
}

}  // namespace

Result<void> sessions(cli::Context& context, server::Cluster& cluster) {
  return with_gateways(cluster, [&](gateway::Gateway& own, gateway::AllGateways& all) {
    const auto list = status::list_sessions(all, own.meta(), [&](uint32_t most) { return own.row_locks(most, true); });
    if (!list) return Result<void>{std::unexpected(list.error())};
    context.out().columns({"id", "state", "seconds", "transaction_seconds", "waits_for", "blocked_by", "user", "database",
                           "application", "client", "gateway", "protocol", "statement", "pid"});
    for (const status::Session& one : list->sessions) print_session(context.out(), one.activity, one.waits_for);
    return list->row_locks ? all_answered(list->silent) : list->row_locks;
  });
}

Result<void> top(cli::Context& context, server::Cluster& cluster, const TopOptions& options) {
  return with_gateways(cluster, [&](gateway::Gateway&, gateway::AllGateways& all) {
    auto heard = options.reset ? all.reset_statements() : all.statements();
    if (!heard.asked) return heard.asked;
    if (options.reset) return all_answered(heard.silent);
    std::ranges::stable_sort(heard.rows, std::greater{}, [&](const StatementTotals& one) { return weight_of(one, options.by); });
    if (options.count > 0 && heard.rows.size() > options.count) heard.rows.resize(options.count);
    context.out().columns({"calls", "errors", "total_ms", "mean_ms", "max_ms", "rows", "user", "database", "shape", "statement"});
    for (const StatementTotals& one : heard.rows) {
      context.out().row(one.calls, one.errors, one.total / 1000.0, std::round(one.mean()) / 1000, one.most / 1000.0, one.rows,
                        one.user, one.database, static_cast<int64_t>(one.shape), one.text);
    }
    return all_answered(heard.silent);
  });
}

Result<void> end_session(server::Cluster& cluster, const EndOptions& options) {
  return with_gateways(cluster, [&](gateway::Gateway& own, gateway::AllGateways& all) -> Result<void> {
    const auto session = find_session(all, options);
    if (!session) return std::unexpected(session.error());
    if (options.cancel && session->state != "active")
      return fail(Code::failed, fmt::format("session {} runs no statement", options.session),
                  "without --cancel its connection ends");
    if (auto sent = all.signal(*session, !options.cancel); !sent) return sent;
    const auto goes_on = [&](const Activity& one) {
      const bool same = one.process == session->process && one.connected_at == session->connected_at;
      return same && (!options.cancel || (one.state == "active" && one.statement_at == session->statement_at));
    };
    for (const Instant until = net::Loop::now() + cluster.options().timeout; net::Loop::now() < until; own.sleep(end_poll)) {
      const auto heard = all.sessions();
      if (!heard.asked) return heard.asked;
      if (std::ranges::none_of(heard.rows, goes_on)) return {};
    }
    if (session->pid != 0)
      return fail(Code::try_again, fmt::format("session {} was told, but goes on", options.session),
                  fmt::format("on {}: kill {}", session->machine, session->pid));
    return fail(Code::try_again, fmt::format("session {} at {} was told, but goes on", options.session, session->gateway),
                "it may wait for a node: see ddb-status");
  });
}

}  // namespace ddb::route
