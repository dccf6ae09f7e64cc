#include "txn/one_range_commit.hpp"

#include <variant>

namespace ddb::txn {

void OneRangeCommit::note_answer(const Answer& answer) {
  in_doubt_ = in_doubt_ || answer.in_doubt;
  obstacle_.reset();
  if (const auto* locked = std::get_if<proto::Locked>(&answer.reply)) obstacle_.emplace(*locked);
}

Calls::Trouble OneRangeCommit::trouble() const {
  const Calls::Trouble trouble = calls_.trouble(call_);
  return {obstacle_ ? obstacle_->as_error() : trouble.why, in_doubt_ || trouble.in_doubt};
}

}  // namespace ddb::txn
