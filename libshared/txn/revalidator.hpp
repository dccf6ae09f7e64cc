// The revalidator finds out whether all that a transaction has read still holds at a later timestamp, so that read_ts can move
// there (K2).
#pragma once

#include <cstddef>
#include <functional>
#include <vector>

#include "base/result.hpp"
#include "env/kv.hpp"
#include "txn/calls.hpp"
#include "txn/dependencies.hpp"
#include "txn/options.hpp"
#include "txn/ranges.hpp"
#include "txn/recovery.hpp"
#include "txn/statements.hpp"
#include "txn/timeline.hpp"
#include "txn/write_set.hpp"

namespace ddb::txn {

/// Each validation calls `passed` or `failed` once, perhaps before it returns.
class Revalidator {
 public:
  /// All arguments outlive it.
  Revalidator(Calls& calls, Recovery& recovery, const Ranges& ranges, const Options& options, const Timeline& timeline,
              Dependencies& dependencies)
      : calls_{calls},
        recovery_{recovery},
        ranges_{ranges},
        cache_{usable_cache(options)},
        timeline_{timeline},
        dependencies_{dependencies} {}
  Revalidator(const Revalidator&) = delete;  // callbacks point to it
  Revalidator& operator=(const Revalidator&) = delete;

  /// Validates every span that was read; at read committed, by the present statement.
  void validate_reads(Timestamp since, Timestamp at, std::function<void()> passed, std::function<void(Error)> failed);
  /// P13: validates the parts of `statements` that were read later than `after`, each from its own timestamp.
  void validate_statements(Statements& statements, Timestamp after, Timestamp at, std::function<void()> passed,
                           std::function<void(Error)> failed);
  /// P13: validates the spilled writes from this batch on. `writes` outlive the validation.
  void validate_spilled(const WriteSet& writes, size_t batch, Timestamp at, std::function<void()> passed,
                        std::function<void(Error)> failed);

 private:
  void validate(Timestamp since, Timestamp at, std::vector<env::KeySpan> spans, std::function<void()> passed,
                std::function<void(Error)> failed);

  Calls& calls_;
  Recovery& recovery_;
  const Ranges& ranges_;
  const ReadCache* const cache_;
  const Timeline& timeline_;
  Dependencies& dependencies_;
};

}  // namespace ddb::txn
