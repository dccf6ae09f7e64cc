#include "gateway/gateway_metrics.hpp"

#include <algorithm>
#include <vector>

#include "client/clock_metrics.hpp"
#include "net/loop.hpp"

namespace ddb::gateway {

void add_session_metrics(net::Exposition& out, const Sessions& sessions) {
  const std::vector<Activity> all = sessions.list();
  const auto state_of = [](const Activity& one) -> std::string_view {
    if (one.awaits != Awaits::nothing) return "waiting";
    return one.state.starts_with("idle in") ? "idle_in_transaction" : std::string_view{one.state};
  };
  out.family(net::Exposition::Type::gauge, "ddb_sessions", "Sessions of clients.");
  for (const Protocol protocol : {Protocol::postgresql, Protocol::rpc, Protocol::http}) {
    for (const std::string_view state : {"active", "waiting", "idle", "idle_in_transaction"}) {
      const auto fits = [&](const Activity& one) { return one.protocol == protocol && state_of(one) == state; };
      out.sample({{"protocol", name_of(protocol)}, {"state", state}}, std::ranges::count_if(all, fits));
    }
  }
  Duration transaction{}, waiting{};
  for (const Activity& one : all) {
    if (one.transaction_at != 0) transaction = std::max(transaction, Duration{one.seen_at - one.transaction_at});
    if (one.awaits != Awaits::nothing) waiting = std::max(waiting, Duration{one.seen_at - one.statement_at});
  }
  out.gauge("ddb_oldest_transaction_seconds", "The age of the oldest open transaction.", net::in_seconds(transaction));
  out.gauge("ddb_oldest_waiting_statement_seconds", "The age of the oldest statement that waits for a lock.",
            net::in_seconds(waiting));
  out.counter("ddb_connections_total", "Connections that clients have opened.", sessions.accepted());
}

void add_cluster_metrics(net::Exposition& out, const client::Figures& figures) {
  out.family(net::Exposition::Type::counter, "ddb_commits_total", "Commits of transactions that wrote.");
  out.sample({{"outcome", "one_range"}}, figures.commits_one_range);
  out.sample({{"outcome", "several_ranges"}}, figures.commits_several_ranges);
  out.sample({{"outcome", "failed"}}, figures.commits_failed);
  out.counter("ddb_commit_restarts_total", "Commits that were repeated without the client noticing.", figures.restarts);
  out.counter("ddb_recoveries_total", "Transactions of others whose locks had to be cleared.", figures.recoveries);
  out.counter("ddb_sent_requests_total", "Requests to ranges, including repetitions.", figures.requests);
  out.counter("ddb_sent_requests_misrouted_total", "Requests that reached the wrong node or range.", figures.requests_misrouted);
  out.counter("ddb_sent_requests_refused_total", "Requests that an overloaded node refused.", figures.requests_refused);
  out.counter("ddb_timestamp_requests_total", "Round trips to the oracle for timestamps.", figures.timestamp_requests);
  if (figures.clock != nullptr) client::add_clock_metrics(out, *figures.clock, net::Loop::now());
}

}  // namespace ddb::gateway
