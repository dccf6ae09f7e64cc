// Work in small transactions, each of which is tried again until it has passed.
#pragma once

#include <functional>
#include <optional>
#include <utility>
#include <vector>

#include "env/kv.hpp"
#include "sql/change/backfill.hpp"

namespace ddb::sql {

constexpr int small_txn_attempts_max = 100;  // of one small transaction, against its neighbours

/// Asks the WorkWatch whether the work may go on. After a refusal, no error is retried.
class WorkControl {
 public:
  explicit WorkControl(const WorkWatch& watch) : watch_{watch} {}
  Result<void> guard() { return noted(watch_.guard()); }
  Result<void> went_on(uint64_t rows) { return noted(watch_.went_on(rows)); }
  /// Another try makes sense.
  bool repeats(const Error& error);

 private:
  Result<void> noted(Result<void> answer) {
    was_refused_ |= !answer;
    return answer;
  }

  const WorkWatch& watch_;
  bool was_refused_ = false;
  int silences_ = 0;
};

/// The rest of a span after one transaction over its beginning; nullopt: all done.
using Rest = std::optional<env::KeySpan>;
using Step = std::function<Result<Rest>(env::KvTxn&, const env::KeySpan&)>;

Result<void> walk(env::Kv& kv, env::KeySpan span, WorkControl& control, const Step& step);

/// A key that appeared since it was looked for is a conflict like any other here.
Result<void> without_exists(const Result<Timestamp>& committed);
Result<void> commit_small(env::KvTxn& txn, std::vector<env::Write> writes);

}  // namespace ddb::sql
