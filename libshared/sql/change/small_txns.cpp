#include "sql/change/small_txns.hpp"

namespace ddb::sql {

namespace {
constexpr int silences_max = 3;  // each takes as long as a request may
}

bool WorkControl::repeats(const Error& error) {
  if (was_refused_) return false;
  if (error.code == Code::unavailable) return ++silences_ < silences_max;  // a node is gone, and soon replaced
  return error.code == Code::conflict || error.code == Code::unknown_outcome || error.code == Code::try_again;
}

Result<void> walk(env::Kv& kv, env::KeySpan span, WorkControl& control, const Step& step) {
  for (int attempts = 0;;) {
    auto txn = kv.begin({});
    if (!txn) return std::unexpected(txn.error());
    auto rest = step(**txn, span);
    if (rest && !*rest) return {};
    if (rest) {
      span = std::move(**rest);
      attempts = 0;
    } else if (!control.repeats(rest.error()) || ++attempts == small_txn_attempts_max) {
      return std::unexpected(rest.error());
    }
  }
}

Result<void> without_exists(const Result<Timestamp>& committed) {
  if (committed) return {};
  Error error = committed.error();
  if (error.code == Code::exists) error.code = Code::conflict;
  return std::unexpected(std::move(error));
}

Result<void> commit_small(env::KvTxn& txn, std::vector<env::Write> writes) {
  return without_exists(txn.commit(std::move(writes)));
}

}  // namespace ddb::sql
