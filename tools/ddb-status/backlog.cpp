#include "backlog.hpp"

#include "client/admin_client.hpp"
#include "keeper/leader_election.hpp"
#include "policy/copies.hpp"

namespace ddb::status {

Result<void> print_backlog(cli::Context& context, const std::vector<net::Address>& oracles) {
  net::Loop loop;
  client::ClusterClient cluster{loop, {.oracles = oracles, .timeout = std::chrono::seconds{10}}};
  client::LoopScheduler scheduler{loop};
  client::MetaClient meta{cluster.oracle(), scheduler};
  const auto office = meta.range(keeper::office_key, {});
  if (!office) return std::unexpected(office.error());
  if (office->entries.empty()) return fail(Code::unavailable, "no process manages the ranges", "run ddb-split auto");
  const auto stored = meta.range(policy::backlog_key, {});
  if (!stored) return std::unexpected(stored.error());
  const policy::Backlog backlog = policy::read_backlog(*stored);
  context.out().columns({"copies", "running", "bytes", "seconds"});
  context.out().row(backlog.copies, backlog.running, backlog.bytes, backlog.seconds);
  return {};
}

}  // namespace ddb::status
