#include "sql/change/pipelined_commits.hpp"

namespace ddb::sql {

namespace {
constexpr size_t under_way_max = 3;  // a range writes one commit while the next is in transit
}

PipelinedCommits::~PipelinedCommits() {
  for (const Flight& flight : pipeline_) (void)flight.outcome();
}

Result<void> PipelinedCommits::add(std::unique_ptr<env::KvTxn> txn, std::vector<env::Write> writes, Landed landed) {
  if (failed()) return outcome_;
  Flight& flight = pipeline_.emplace_back(std::move(txn), std::move(landed));
  flight.outcome = flight.txn->start_commit(std::move(writes));
  return pipeline_.size() < under_way_max ? Result<void>{} : land();
}

Result<void> PipelinedCommits::land_all() {
  while (!failed() && !pipeline_.empty()) (void)land();
  return outcome_;
}

Result<void> PipelinedCommits::land() {
  const Flight oldest = std::move(pipeline_.front());
  pipeline_.pop_front();
  return outcome_ = oldest.landed(oldest.outcome());
}

}  // namespace ddb::sql
