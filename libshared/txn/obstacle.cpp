#include "txn/obstacle.hpp"

#include <string>

namespace ddb::txn {

Error Obstacle::as_error() const {
  return {
      Code::unavailable,
      "key " + to_hex(key) + " is locked by transaction " + std::to_string(holder.value) + ", whose commit has not ended in time",
      "try again, or allow more time: a large commit takes a while, and one whose gateway is gone is aborted within seconds",
      key};
}

Error unanswered(const Error& trouble) {
  if (trouble.code == Code::try_again) return trouble;
  return {Code::unavailable, trouble.message.empty() ? "no answer in time" : trouble.message, trouble.hint, trouble.detail};
}

}  // namespace ddb::txn
