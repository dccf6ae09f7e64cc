#include "pg/catalog/open_writers.hpp"

#include <algorithm>

namespace ddb::pg {

OpenWriters::OpenWriters(gateway::AllGateways& gateways, uint32_t own, const sql::Schema& schema,
                         const std::vector<std::string>& tables)
    : gateways_{gateways}, own_{own} {
  for (const std::string& name : tables)
    if (const sql::Table* const table = schema.find_table(name)) tables_.insert(table->id);
}

Result<std::vector<uint32_t>> OpenWriters::remaining() {
  std::vector<uint32_t> sessions;
  if (tables_.empty()) return sessions;
  const auto answers = gateways_.sessions();
  if (!answers.asked) return std::unexpected(answers.asked.error());
  Transactions open;
  for (const gateway::Activity& one : answers.rows) {
    const bool writes = std::ranges::any_of(one.written, [&](uint64_t table) { return tables_.contains(table); });
    if (!writes || one.process == own_ || (awaited_ && !awaited_->contains({one.process, one.transaction_at}))) continue;
    open.emplace(one.process, one.transaction_at);
    sessions.push_back(one.process);
  }
  awaited_ = std::move(open);
  return sessions;
}

}  // namespace ddb::pg
