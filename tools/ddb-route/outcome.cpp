#include "outcome.hpp"

#include "cli/text.hpp"
#include "client/kv_client.hpp"
#include "sql/catalog/find_database.hpp"
#include "sql/catalog/named_txn.hpp"

namespace ddb::route {

namespace {

Result<void> tell(cli::Output& out, env::Kv& kv, const sql::TxnName& name) {
  const auto settled = sql::settle_outcome(kv, name);
  if (!settled) return std::unexpected(settled.error());
  const bool committed = settled->outcome == sql::TxnOutcome::committed;
  out.columns({"name", "outcome", "time"});
  out.row(name.name, sql::name_of(settled->outcome), cli::utc(settled->since.millis()));
  return committed ? Result<void>{} : fail(Code::failed, {});
}

}  // namespace

Result<void> outcome(cli::Context& context, std::chrono::microseconds timeout, const OutcomeOptions& options) {
  if (auto checked = sql::check_txn_name(options.name); !checked) return checked;
  auto oracles = context.oracles();
  if (!oracles) return std::unexpected(oracles.error());
  net::Loop loop;
  client::ClusterClient cluster{loop, {.oracles = *std::move(oracles), .timeout = timeout}};
  client::LoopScheduler scheduler{loop};
  client::KvClient kv{cluster, scheduler};
  sql::TxnName name{options.name};
  if (options.database) {
    client::MetaClient meta{cluster.oracle(), scheduler};
    const auto number = sql::find_database_number(meta, *options.database);
    if (!number && number.error().code == Code::not_found) return fail(Code::usage, number.error().message, "--database '' is the main one");
    if (!number) return std::unexpected(number.error());
    name.database = *number;
  }
  return options.forget ? sql::forget_outcome(kv, name) : tell(context.out(), kv, name);
}

}  // namespace ddb::route
