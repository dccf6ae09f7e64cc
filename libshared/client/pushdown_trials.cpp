#include "client/pushdown_trials.hpp"

#include "base/assert.hpp"
#include "codec/archive.hpp"
#include "codec/selection.hpp"

namespace ddb::client {

namespace {

/// Leaves out the constants of a selection. A program keeps them: it runs long enough to afford a trial.
size_t shape_digest(const Bytes& select) {
  auto selection = codec::decode<codec::Selection>(select);
  if (!selection) return std::hash<Bytes>{}(select);
  for (codec::SelectStep& step : selection->condition) step.parts.clear();
  return std::hash<Bytes>{}(codec::encode(*selection));
}

}  // namespace

PushdownTrials::Turn PushdownTrials::turn_of(const proto::ReadRequest& read, uint64_t table, NodeId node, Instant now) {
  const auto [trial, is_new] = trials_.try_emplace({read.read_ts, read.select}, node);
  if (is_new) return Turn::trial;
  if (trial->second.node == node) return Turn::free;
  const auto proof = proven_until_.find({table, shape_digest(read.select)});
  return proof != proven_until_.end() && now < proof->second ? Turn::free : Turn::later;
}

void PushdownTrials::wait(const proto::ReadRequest& read, std::move_only_function<void()> resume) {
  trials_.at({read.read_ts, read.select}).waiting.push_back(std::move(resume));
}

void PushdownTrials::end(const proto::ReadRequest& read, uint64_t table, bool is_answered, Instant now) {
  const auto trial = trials_.extract({read.read_ts, read.select});
  DDB_ASSERT(trial);
  // Most reads ask one node, and never need a proof or its digest.
  if (is_answered && !trial.mapped().waiting.empty()) {
    if (proven_until_.size() >= proofs_max) proven_until_.clear();
    proven_until_[{table, shape_digest(read.select)}] = now + proof_lasts;
  }
  for (auto& resume : trial.mapped().waiting) resume();
}

}  // namespace ddb::client
